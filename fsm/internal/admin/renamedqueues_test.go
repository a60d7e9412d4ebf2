package admin_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestOnlyARenamedQueuesAgentsAreResynced(t *testing.T) {
	put := func(d *fsmpb.DeviceSetup) *fsmpb.Command {
		d.Kind = fsmpb.DeviceKind_ACD
		return fsmtest.PutDevices(false, d)
	}
	for level, want := range map[uint32][4]uint64{18: {}, 19: {1, 1, 2, 2}} {
		r := fsmtest.NewRig(t, "A", "B")
		fsmtest.Data(r.M).Level = level
		r.Change("B", func(d *fsmpb.Device) { d.Queues = []*fsmpb.Membership{{Queue: "support"}} })
		for i, step := range []struct {
			stored string // the queue of agent A
			change *fsmpb.Command
		}{
			{"sales", put(&fsmpb.DeviceSetup{Id: "7002", Aliases: []string{"sales"}})},
			{"7002", put(&fsmpb.DeviceSetup{Id: "7002", Aliases: []string{"sales"}, DisplayName: "Sales"})},
			{"7002", &fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"7002"}}}}},
			{"sales", put(&fsmpb.DeviceSetup{Id: "sales"})},
		} {
			r.Change("A", func(d *fsmpb.Device) { d.Queues = []*fsmpb.Membership{{Queue: step.stored}} })
			r.Apply(step.change)
			a, _ := r.M.View().Device("pbx", "A")
			b, _ := r.M.View().Device("pbx", "B")
			if a.Resync != want[i] || b.Resync != 0 {
				t.Errorf("level %d, step %d: %d and %d resyncs, want %d and 0", level, i, a.Resync, b.Resync, want[i])
			}
		}
	}
}
