package active_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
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
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) { o.Agents = 300 }, "a")
		defer r.Close()
		r.Configure("standby", "cold")
		r.Nodes["a"].Start()
		r.Begin("a")
		r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Settle()
		epoch := r.Epoch()
		r.Fault(switchsim.Fault{Kind: "slow", DelayMS: 900})
		r.Fault(switchsim.Fault{Kind: "drop"})
		r.Await(time.Minute, "the claim", func(*fsm.State) bool { return r.Epoch() > epoch })
		r.Await(time.Minute, "the snapshots", verified("1900", "1901"))
		if n := r.State().Census("sw"); n.Monitored > n.Devices/2 {
			t.Errorf("the snapshots came after %d of %d monitors", n.Monitored, n.Devices)
		}
	})
}

func TestDeviceWithACallOvertakesALongResync(t *testing.T) {
	const turnsAtOnce = 256 // the length of a worklist
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.Agents = 2 * turnsAtOnce }, "a")
		defer r.Close()
		r.Begin("a")
		r.Configure("resync_rate", "100")
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", ForClient: true}}})
		r.Settle()
		r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
		r.Await(time.Minute, "the snapshots", verified("1900", "1901"))
		if left := r.State().UnverifiedCount(); left < turnsAtOnce/2 {
			t.Errorf("only %d idle devices came later", left)
		}
	})
}
