package drill

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// relay is a further address of something that listens, until the test ends.
func (s *stage) relay(to string) string {
	t := s.t
	t.Helper()
	l, err := platform.ListenAny(s.Cluster.Platform)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			far, err := s.Cluster.Platform.Dialer("").DialContext(s.ctx, "tcp", to)
			if err != nil {
				near.Close()
				continue
			}
			pass := func(to, from net.Conn) {
				_, _ = io.Copy(to, from)
				to.Close()
				from.Close()
			}
			go pass(near, far)
			go pass(far, near)
		}
	}()
	return l.Addr().String()
}

// A PBX moves to another address, a link is added, DNs come by the thousand and a limit rises, under
// calls, and the leader dies in the middle: all of it is done, and no event is lost.
func TestApplyUnderCalls(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: times(50.0, 10), Seed: 61, Journal: true, Serve: "any"}, func(t *testing.T, s *stage) {
		if err := sleep(s.ctx, alignTime); err != nil {
			t.Fatal(err)
		}
		since := s.mark()
		file := filepath.Join(t.TempDir(), "pbx.hcl")
		text := s.ctl("export")
		text = strings.ReplaceAll(text, s.Links[0], s.relay(s.Links[0]))
		text = strings.Replace(text, "  link \"a\" {", "  link \"c\" {\n    address = \""+s.Links[1]+"\"\n  }\n  link \"a\" {", 1)
		text = strings.Replace(text, "  dn_range {", "  dn_range {\n    from = \"200000\"\n    to   = \""+fmt.Sprint(200000+times(50000, 12000)-1)+"\"\n  }\n  dn_range {", 1)
		text = strings.Replace(text, "limits {", "limits {\n  sessions = 2000", 1)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		leader := s.leader()
		var asked *Process // is not the one that dies: who asks it hears of the end
		for _, n := range s.Cluster.Nodes {
			if n != leader {
				asked = n
			}
		}
		done := make(chan error, 1)
		go func() {
			_, err := s.tryCtl("--endpoints", asked.Socket, "apply", "--yes", file)
			done <- err
		}()
		var devices uint64
		s.until("some of the DNs are there", func(ctx context.Context) bool {
			st, err := asked.status(ctx)
			if err == nil {
				devices = st.Switches[0].Devices
			}
			return devices > 1000
		})
		leader.Kill()
		t.Logf("killed when there were %d devices", devices)
		s.wholeCall()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		s.until("all is applied", func(ctx context.Context) bool {
			_ = sleep(ctx, time.Second) // links wait for some of them
			return strings.Contains(s.ctl("apply", "--dry-run", file), "nothing to change")
		})
		s.recovered()
		s.judge("all is applied, and the leader was killed")
		s.everyEventTold(since)
	})
}
