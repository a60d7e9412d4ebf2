package links

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
)

func verified(devices ...string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		return !slices.ContainsFunc(devices, func(id string) bool {
			d, _ := v.Device("sw", id)
			return d.VerifiedEpoch != sw.Epoch
		})
	}
}

func TestDevicesWithCallsAreRepairedWhileSlowMonitorsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, func(o *switchsim.Options) { o.Agents = 300 }, "a")
		defer r.close()
		r.configure("standby", "cold")
		r.nodes["a"].start()
		r.begin("a")
		r.do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.settle()
		epoch := r.epoch()
		r.fault(switchsim.Fault{Kind: "slow", DelayMS: 900})
		r.fault(switchsim.Fault{Kind: "drop"})
		r.await(time.Minute, "the claim", func(*fsm.State) bool { return r.epoch() > epoch })
		r.await(time.Minute, "the snapshots", verified("1900", "1901"))
		if n := r.state().Census("sw"); n.Monitored > n.Devices/2 {
			t.Errorf("the snapshots came after %d of %d monitors", n.Monitored, n.Devices)
		}
	})
}

func TestDeviceWithACallOvertakesALongResync(t *testing.T) {
	const turnsAtOnce = 256 // the length of a worklist
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(o *switchsim.Options) { o.Agents = 2 * turnsAtOnce }, "a")
		defer r.close()
		r.begin("a")
		r.configure("resync_rate", "100")
		r.apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", ForClient: true}}})
		r.settle()
		r.do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.await(time.Minute, "the snapshots", verified("1900", "1901"))
		if left := r.state().UnverifiedCount(); left < turnsAtOnce/2 {
			t.Errorf("only %d idle devices came later", left)
		}
	})
}
