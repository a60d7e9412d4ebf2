package provision

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"google.golang.org/protobuf/testing/protocmp"
)

func TestFileWithoutDNsChangesTheSameWithoutReadingThem(t *testing.T) {
	const dns = thousands + "dn \"9000\" {\n kind = \"acd\"\n aliases = [\"sales\"]\n}\n"
	client := func(dns string) string {
		return fmt.Sprintf("client \"a\" {\n addresses = [\"10.0.0.1\"]\n dns = [%q]\n}\n", dns)
	}
	v := newCluster(t, pbxWith("", dns)).View()
	warned := 0
	for _, text := range []string{
		client("10001"), client("sales"), "limits { sessions = 77 }\n", pbxWith(`site = "east"`, `link "b" { address = "h:2" }`),
		"switch \"other\" {\n link \"a\" { address = \"h:1\" }\n}\n",
	} {
		file := parsed(t, text)
		got, want := NewChange(v, file), &Change{Now: Of(v), To: file.Over(Of(v)), v: v}
		if n := got.Now.CountDNs(); n != 1 {
			t.Errorf("%s: %d DNs are read, want only the queue", text, n)
		}
		outcome := func(c *Change) []any { return []any{c.Now.Changes(c.To), c.To.GroupWarnings(), c.steps()} }
		if diff := cmp.Diff(outcome(want), outcome(got), protocmp.Transform()); diff != "" || len(got.steps()) == 0 {
			t.Errorf("%s: %d steps, %s", text, len(got.steps()), diff)
		}
		warned += len(got.To.GroupWarnings())
	}
	if warned != 1 {
		t.Errorf("%d warnings, want one of the client without a queue", warned)
	}
}

func TestBoundOfTheExportIsNeverTooLow(t *testing.T) {
	for seed := range uint64(200) {
		v := randomSwitch(t, rand.New(rand.NewPCG(seed, 0))).View()
		if bound, size := len(WithoutDNs(v).Write())+storedDNBytes(v), len(Of(v).Write()); bound < size {
			t.Fatalf("bound %d for %d bytes:\n%s", bound, size, Of(v).Write())
		}
	}
}

func TestSmallChangeCannotTakeTheExportPastItsLimit(t *testing.T) {
	const dnBytes = 60 << 10
	m := emptySwitch(t)
	device := func(n, size int) *fsmpb.PutDevices {
		d := &fsmpb.DeviceSetup{Id: fmt.Sprint(n), DefaultRoute: strings.Repeat("x", size)}
		return &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{d}}
	}
	for n := range config.MaxBytes / dnBytes {
		if !store(t, m, &fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: device(n, dnBytes-60)}}) {
			t.Fatal("a DN is refused")
		}
	}
	v := m.View()
	room := config.MaxBytes - len(Of(v).Write())
	for size, fits := range map[int]bool{room - 1000: true, room + 1000: false} {
		if err := CheckGrowth(v, device(-1, size)); err == nil != fits {
			t.Errorf("a DN of %d bytes, with room for %d: %v", size, room, err)
		}
		file := &config.Shared{Clients: slices.Clone(Of(v).Clients)}
		file.Clients[0].Applications = []string{strings.Repeat("x", size)}
		if err := NewChange(v, file).CheckGrowth(); err == nil != fits {
			t.Errorf("a client of %d bytes, with room for %d: %v", size, room, err)
		}
	}
}
