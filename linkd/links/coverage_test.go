package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
)

// coverageRig has leader a and a settled standby b. A client monitors every device. The switch
// refuses the monitor of DN 8000, which monitor_all wants. gaps receives the count of b's claim.
func coverageRig(t *testing.T, standby links.Standby) (r *linktest.Rig, gaps <-chan int) {
	r = linktest.NewUnstarted(t, nil, "a", "b")
	counted := make(chan int, 1)
	r.Nodes["b"].Adjust = func(o *linktest.Setup) { o.Gaps = func(_ string, devices int) { counted <- devices } }
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{{Id: "8000"}}}}})
	r.Configure("standby", string(standby))
	for _, n := range r.Nodes {
		n.Start()
	}
	r.Begin("a")
	r.Configure("monitor_all", "true")
	awaitRefusal(r, "8000")
	time.Sleep(3 * anchor.MaxLag)
	return r, counted
}

func awaitRefusal(r *linktest.Rig, device string) {
	r.T.Helper()
	r.Await(time.Minute, "the refusal of "+device, func(v *fsm.State) bool { d, _ := v.Device("sw", device); return d.GetRefused() })
}

// loseActiveMonitor has the switch end a's monitor of a device and refuse the next. The standby keeps its own.
func loseActiveMonitor(r *linktest.Rig, device string) {
	r.T.Helper()
	r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: device, Error: "operation/generic"})
	for _, x := range r.Sim.CSTA.Associations() {
		if x.Peer == "node:a" && x.Link == 1 {
			r.Fault(switchsim.Fault{Kind: "stopmonitor", Association: x.ID, Device: device})
		}
	}
	awaitRefusal(r, device)
	time.Sleep(3 * anchor.MaxLag)
}

// releaseMonitor removes all demand for a device. Its monitor runs on until the release time.
func releaseMonitor(r *linktest.Rig, device string) {
	r.T.Helper()
	r.Configure("monitor_all", "false")
	r.Await(time.Hour, "the end of monitor_all", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return !sw.Watched })
	for m := range r.State().Monitors() {
		if m.Device != device {
			continue
		}
		if res := r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}}); res.Err != nil {
			r.T.Fatal(res.Err)
		}
	}
	r.Await(time.Second, "a monitor without a client", func(v *fsm.State) bool {
		d, _ := v.Device("sw", device)
		return !v.Wanted(d) && v.Reported(d)
	})
}

func TestClaimCountsOnlyInterruptedMonitors(t *testing.T) {
	const all = -1 // every device of the switch
	crash := func(r *linktest.Rig) { r.Nodes["a"].Kill() }
	switchover := func(r *linktest.Rig) { r.Nodes["a"].Resign() }
	for name, test := range map[string]struct {
		standby links.Standby
		change  func(*linktest.Rig)
		want    int
	}{
		"switchover with hot standby":  {links.Hot, switchover, 0},
		"switchover with warm standby": {links.Warm, switchover, 0},
		"crash with hot standby":       {links.Hot, crash, 0},
		"crash with warm standby":      {links.Warm, crash, all},
		"switchover after a client stopped a monitor": {links.Warm, func(r *linktest.Rig) {
			releaseMonitor(r, "1905")
			switchover(r)
		}, 0},
		"crash with a standby that lacks a monitor": {links.Hot, func(r *linktest.Rig) {
			dropStandbyMonitor(r.Nodes["b"], "1905")
			crash(r)
		}, 1},
		"crash when each link lacks another monitor": {links.Hot, func(r *linktest.Rig) {
			loseActiveMonitor(r, "1906")
			dropStandbyMonitor(r.Nodes["b"], "1905")
			crash(r)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, gaps := coverageRig(t, test.standby)
				defer r.Close()
				test.change(r)
				want := test.want
				if want == all {
					want = len(r.Sim.Truth().Devices)
				}
				lost := takeOver(r, "b", r.State().Feed().Last())
				if got := <-gaps; got != want || lost != (want > 0) {
					t.Errorf("the claim counted %d devices with a gap, want %d; messagesLost: %t", got, want, lost)
				}
			})
		})
	}
}

// LinkInfo.Covered is the source of linkctl status and of holdline_link_covered_devices.
func TestStandbyCoversOnlyRunningMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := coverageRig(t, links.Hot)
		defer r.Close()
		check := func(when string, wantCovered, wantMonitored int) {
			t.Helper()
			covered, monitored := r.Nodes["b"].Link("l1").Covered, r.State().Census("sw").Monitored
			if covered != wantCovered || monitored != wantMonitored {
				t.Errorf("%s: %d of %d devices are covered, want %d of %d", when, covered, monitored, wantCovered, wantMonitored)
			}
		}
		n := len(r.Sim.Truth().Devices)
		check("with a refused DN", n, n)
		loseActiveMonitor(r, "1906")
		check("with a monitor that only the standby has", n-1, n-1)
		dropStandbyMonitor(r.Nodes["b"], "1905")
		check("when each link lacks another monitor", n-2, n-1)
	})
}
