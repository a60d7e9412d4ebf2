package links

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/transport/switchsim"
)

// coverageRig has leader a and a settled standby b. A client monitors every device. The switch
// refuses the monitor of DN 8000, which monitor_all wants. gaps receives the count of b's claim.
func coverageRig(t *testing.T, level uint32, standby Standby) (r *rig, gaps <-chan int) {
	r = stillRigAt(t, level, nil, "a", "b")
	counted := make(chan int, 1)
	r.nodes["b"].adjust = func(o *Options) { o.Gaps = func(_ string, devices int) { counted <- devices } }
	r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{{Id: "8000"}}}}})
	r.configure("standby", string(standby))
	for _, n := range r.nodes {
		n.start()
	}
	r.begin("a")
	r.configure("monitor_all", "true")
	r.awaitRefusal("8000")
	time.Sleep(3 * mirror.Quiet)
	return r, counted
}

func (r *rig) awaitRefusal(device string) {
	r.t.Helper()
	r.await(time.Minute, "the refusal of "+device, func(v *fsm.State) bool { d, _ := v.Device("sw", device); return d.GetRefused() })
}

// loseActiveMonitor has the switch end a's monitor of a device and refuse the next. The standby keeps its own.
func (r *rig) loseActiveMonitor(device string) {
	r.t.Helper()
	r.fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: device, Error: "operation/generic"})
	for _, x := range r.sim.CSTA.Associations() {
		if x.Peer == "node:a" && x.Link == 1 {
			r.fault(switchsim.Fault{Kind: "stopmonitor", Association: x.ID, Device: device})
		}
	}
	r.awaitRefusal(device)
	time.Sleep(3 * mirror.Quiet)
}

// releaseMonitor removes all demand for a device. Its monitor runs on until the release time.
func (r *rig) releaseMonitor(device string) {
	r.t.Helper()
	r.configure("monitor_all", "false")
	r.await(time.Hour, "the end of monitor_all", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return !sw.Watched })
	for m := range r.state().Monitors() {
		if m.Device != device {
			continue
		}
		if res := r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}}); res.Err != nil {
			r.t.Fatal(res.Err)
		}
	}
	r.await(time.Second, "a monitor without a client", func(v *fsm.State) bool {
		d, _ := v.Device("sw", device)
		return !v.Wanted(d) && v.Reported(d)
	})
}

func TestClaimCountsOnlyInterruptedMonitors(t *testing.T) {
	const all = -1 // every device of the switch
	crash := func(r *rig) { r.nodes["a"].kill() }
	switchover := func(r *rig) { r.nodes["a"].resign() }
	for name, test := range map[string]struct {
		level   uint32
		standby Standby
		change  func(*rig)
		want    int
	}{
		"switchover with hot standby":  {fsm.MaxLevel, Hot, switchover, 0},
		"switchover with warm standby": {fsm.MaxLevel, Warm, switchover, 0},
		"crash with hot standby":       {fsm.MaxLevel, Hot, crash, 0},
		"crash with a mirror":          {fsm.LevelGaps, Hot, crash, 0},
		"switchover with a mirror":     {fsm.LevelGaps, Warm, switchover, 0},
		"crash with warm standby":      {fsm.MaxLevel, Warm, crash, all},
		"switchover after a client stopped a monitor": {fsm.MaxLevel, Warm, func(r *rig) {
			r.releaseMonitor("1905")
			switchover(r)
		}, 0},
		"crash with a standby that lacks a monitor": {fsm.MaxLevel, Hot, func(r *rig) {
			r.nodes["b"].dropStandbyMonitor("1905")
			crash(r)
		}, 1},
		"crash when each link lacks another monitor": {fsm.MaxLevel, Hot, func(r *rig) {
			r.loseActiveMonitor("1906")
			r.nodes["b"].dropStandbyMonitor("1905")
			crash(r)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, gaps := coverageRig(t, test.level, test.standby)
				defer r.close()
				test.change(r)
				want := test.want
				if want == all {
					want = len(r.sim.Truth().Devices)
				}
				lost := r.takeOver("b", r.state().Feed().Last())
				if got := <-gaps; got != want || lost != (want > 0) {
					t.Errorf("the claim counted %d devices with a gap, want %d; messagesLost: %t", got, want, lost)
				}
			})
		})
	}
}

// LinkInfo.Covered is the source of linkctl status and of holdline_link_covered_devices.
func TestStandbyCoversOnlyRunningMonitors(t *testing.T) {
	for _, level := range []uint32{fsm.LevelGaps, fsm.MaxLevel} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, _ := coverageRig(t, level, Hot)
				defer r.close()
				check := func(when string, wantCovered, wantMonitored int) {
					t.Helper()
					covered, monitored := r.nodes["b"].link("l1").Covered, r.state().Census("sw").Monitored
					if covered != wantCovered || monitored != wantMonitored {
						t.Errorf("%s: %d of %d devices are covered, want %d of %d", when, covered, monitored, wantCovered, wantMonitored)
					}
				}
				n := len(r.sim.Truth().Devices)
				check("with a refused DN", n, n)
				r.loseActiveMonitor("1906")
				check("with a monitor that only the standby has", n-1, n-1)
				r.nodes["b"].dropStandbyMonitor("1905")
				if level >= fsm.LevelContinuity {
					check("when each link lacks another monitor", n-2, n-1)
				} else {
					check("when the mirror lacks a monitor", 0, n-1)
				}
			})
		})
	}
}
