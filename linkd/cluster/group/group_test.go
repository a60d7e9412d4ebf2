package group

import (
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// A process can have groups beside each other: of one voter each, in memory, they need
// neither a disk nor a port.
func TestGroupsInOneProcess(t *testing.T) {
	var all sync.WaitGroup
	defer all.Wait()
	clusters := make(chan string, 2)
	for _, pbx := range []string{"a", "b"} {
		all.Go(func() {
			disk := store.Memory(store.Options{})
			defer disk.Close()
			trace, err := failover.New(nil)
			if err != nil {
				t.Error(err)
				return
			}
			g := New(Options{
				ID: "n1", Store: disk, Clock: clock.System(), Timing: timings["lan"], Logger: hclog.NewNullLogger(), Failover: trace,
				Settings: fsm.DefaultSettings(), Fatal: func(err error) { t.Error(err) },
				Seed: []*fsmpb.Command{{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Seed: true, Switch: &fsmpb.Switch{Name: pbx, Protocol: "csta"}}}}},
			})
			address, transport := raft.NewInmemTransport("")
			if err := g.Bootstrap(transport, []raft.Server{{ID: "n1", Address: address}}); err != nil {
				t.Error(err)
			}
			if err := g.Start(t.Context(), transport); err != nil {
				t.Error(err)
				return
			}
			if err := g.Register(t.Context(), &fsmpb.Node{Id: "n1", BootId: pbx, Level: fsm.MaxLevel}); err != nil {
				t.Error(err)
			}
			v, err := g.Replica().WaitFor(t.Context(), func(v *fsm.State) bool { return !v.Seeding() && v.Level() == fsm.MaxLevel })
			if err != nil {
				t.Error(err)
				return
			}
			for sw := range v.Switches() {
				if sw.Name != pbx {
					t.Errorf("the group with switch %s has %s", pbx, sw.Name)
				}
			}
			clusters <- v.ClusterID()
			if err := g.Stop(transport.Close); err != nil {
				t.Error(err)
			}
		})
	}
	if a, b := <-clusters, <-clusters; a == b {
		t.Errorf("both groups are cluster %s", a)
	}
}
