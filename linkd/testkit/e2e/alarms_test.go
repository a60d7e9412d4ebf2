package e2e

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
)

// A link that is cut for a while tells a syslog server so once, and once that it is over.
func TestALostLinkIsTold(t *testing.T) { testbed.Run(t, testLostLink) }

func testLostLink(t *testing.T, bed *testbed.Bed) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	r := start(t, bed, drill.SceneOptions{Extra: fmt.Sprintf("alarms {\n  syslog = \"udp://%s\"\n}\n", server.LocalAddr())})
	for _, f := range []switchsim.Fault{{Kind: "refuse", Link: 2, Seconds: 15}, {Kind: "drop", Link: 2}} {
		if err := r.Switch.Break(f); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(3 * patience) // an alarm clears 30 s after the link is back; the real socket keeps the datagrams
	want := []string{"<27>1 link_lost b minor", "<27>1 no_spare_link pbx minor", "<29>1 link_lost b cleared", "<29>1 no_spare_link pbx cleared"}
	form := regexp.MustCompile(`^(<\d+>1) \S+ \S+ holdline n[123] (\S+) \[alarm resource="(\S+)" probableCause="\w+" perceivedSeverity="(\w+)"\] .`)
	var told []string
	for range want {
		_ = server.SetReadDeadline(time.Now().Add(patience))
		buf := make([]byte, 2048)
		n, _, err := server.ReadFrom(buf)
		if err != nil {
			t.Fatalf("told %q: %v", told, err)
		}
		m := form.FindSubmatch(buf[:n])
		if m == nil {
			t.Fatalf("told %q", buf[:n])
		}
		told = append(told, fmt.Sprintf("%s %s %s %s", m[1], m[2], m[3], m[4]))
	}
	slices.Sort(told)
	if !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
}
