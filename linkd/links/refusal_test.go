package links

import (
	"cmp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/switchsim"
)

// refusalCase is a cluster of nodes a, b and c, in which a leads on l1.
type refusalCase struct {
	settings []string // names and values
	nodes    int      // 0: three
	limits   func(*switchsim.Options)
	err      string // of the fault
}

func (c refusalCase) run(t *testing.T, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, c.limits, []string{"a", "b", "c"}[:cmp.Or(c.nodes, 3)]...)
		defer r.close()
		r.configure("failback_after", "5s")
		for i := 0; i < len(c.settings); i += 2 {
			r.configure(c.settings[i], c.settings[i+1])
		}
		r.leadWithSurveys(func(*rigNode, *Options) {})
		r.await(0, "the best link", monitoredOn("l1"))
		test(r)
	})
}

func oneMonitor(o *switchsim.Options)     { o.CSTA.MaxDeviceMonitors = 1 }
func oneAssociation(o *switchsim.Options) { o.CSTA.MaxAssociations = 1 }

var refusalCases = map[string]refusalCase{
	"hot":             {},
	"no spare":        {settings: []string{"spares", "0"}},
	"ignoring":        {err: "none"},
	"invalid devices": {err: "operation/invalidDeviceID"},
	"warm":            {settings: []string{"standby", "warm"}},
	"warm, ignoring":  {settings: []string{"standby", "warm"}, err: "none"},
	"cold":            {settings: []string{"standby", "cold"}, limits: oneAssociation},
	"cold, ignoring":  {settings: []string{"standby", "cold"}, limits: oneAssociation, err: "none"},
	"one monitor":     {limits: oneMonitor},
	"one association": {limits: oneAssociation, nodes: 1},
}

func (r *rig) detach(link int, d time.Duration, err string) {
	r.fault(switchsim.Fault{Kind: "detach", Link: link, Seconds: d.Seconds(), Error: err})
}

// monitoredOn returns a test for a ready switch with all monitors on a link.
func monitoredOn(link string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		n := v.Census("sw")
		return (link == "" || sw.Link == link) && ready(v) && n.Monitored >= 24
	}
}

func (r *rig) wantClaims(since uint64, want int) {
	r.t.Helper()
	if got := int(r.epoch() - since); got != want {
		r.t.Errorf("there were %d claims, want %d", got, want)
	}
}

func TestRefusingLinkIsLeftUntilItWorksAgain(t *testing.T) {
	for name, c := range refusalCases {
		t.Run(name, func(t *testing.T) {
			c.run(t, func(r *rig) {
				epoch := r.epoch()
				r.detach(1, time.Minute, c.err)
				r.await(20*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(35 * time.Second)
				r.wantClaims(epoch, 1)
				if !strings.HasPrefix(name, "cold") { // which never fails back
					r.await(time.Minute, "the failback", monitoredOn("l1"))
					r.wantClaims(epoch, 2)
				}
			})
		})
	}
}

func TestCoveringStandbyLosesNothingToARefusingLink(t *testing.T) {
	for _, name := range []string{"hot", "no spare", "ignoring"} {
		t.Run(name, func(t *testing.T) {
			c := refusalCases[name]
			c.run(t, func(r *rig) {
				start := r.now()
				r.detach(1, time.Minute, c.err)
				r.script()
				r.await(5*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(time.Second)
				if n := r.sameEvents(start); n == 0 {
					r.t.Error("no event was compared")
				}
				if gaps := r.reportedGaps(start.feed); len(gaps) > 0 {
					r.t.Errorf("gaps were reported: %v", gaps)
				}
			})
		})
	}
}

func TestMonitorsThatEndOneByOneLeaveNoGap(t *testing.T) {
	refusalCase{}.run(t, func(r *rig) {
		start := r.now()
		r.fault(switchsim.Fault{Kind: "deny", Link: 1, Services: []string{"MonitorStart"}, Error: "operation/generic"})
		for _, d := range r.sim.Truth().Devices {
			r.fault(switchsim.Fault{Kind: "stopmonitor", Link: 1, Device: d.ID})
			time.Sleep(150 * time.Millisecond)
		}
		r.await(5*time.Second, "the other link", monitoredOn("l2"))
		if gaps := r.reportedGaps(start.feed); len(gaps) > 0 {
			r.t.Errorf("gaps were reported: %v", gaps)
		}
	})
}

func TestLinkThatKeepsEndingItsMonitorsIsLeft(t *testing.T) {
	refusalCases["warm"].run(t, func(r *rig) {
		epoch := r.epoch()
		for range 30 {
			r.fault(switchsim.Fault{Kind: "stopmonitor", Link: 1})
			time.Sleep(2 * time.Second)
		}
		r.await(time.Second, "the other link", monitoredOn("l2"))
		r.wantClaims(epoch, 1)
	})
}

func TestSwitchThatRefusesWorkOnAllLinksIsDownUntilItReturns(t *testing.T) {
	for name, c := range refusalCases {
		t.Run(name, func(t *testing.T) {
			c.run(t, func(r *rig) {
				epoch := r.epoch()
				r.detach(0, 70*time.Second, c.err)
				time.Sleep(69 * time.Second)
				r.wantClaims(epoch, 0)
				if sw, _ := r.state().Switch("sw"); sw.Status != fsm.StatusPartiallyDisabled || sw.LinkUp || !strings.HasPrefix(sw.DownReason, driver.ErrRefusesWork.Error()) {
					r.t.Errorf("the status is %s (%s), want that of a lost link", sw.Status, sw.DownReason)
				}
				r.await(15*time.Second, "the monitors", monitoredOn(""))
			})
		})
	}
}

func TestNewLeaderDoesNotClaimARefusingLink(t *testing.T) {
	for _, name := range []string{"hot", "warm", "cold"} {
		t.Run(name, func(t *testing.T) {
			refusalCases[name].run(t, func(r *rig) {
				r.detach(1, time.Hour, "")
				r.await(10*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(15 * time.Second)
				epoch := r.epoch()
				r.nodes["a"].kill()
				r.nodes["b"].lead()
				time.Sleep(30 * time.Second)
				r.await(0, "the working link", monitoredOn("l2"))
				r.wantClaims(epoch, 1)
			})
		})
	}
}

// The leader dies as its link fails. One follower stands by on that link, and the other has the events.
func TestNewLeaderWithARefusingStandbyLosesNothing(t *testing.T) {
	refusalCase{}.run(t, func(r *rig) {
		next := "b"
		if r.nodes["b"].link("l1").State != StandingBy {
			next = "c"
		}
		start, epoch := r.now(), r.epoch()
		r.detach(1, time.Hour, "")
		r.nodes["a"].kill()
		r.script()
		r.nodes[next].lead()
		r.await(10*time.Second, "the other link", monitoredOn("l2"))
		time.Sleep(time.Second)
		r.sameEvents(start)
		r.wantClaims(epoch, 1)
	})
}

func TestRefusingStandbyLinkIsDownAndCoversNothing(t *testing.T) {
	refusalCase{}.run(t, func(r *rig) {
		epoch := r.epoch()
		r.detach(2, time.Minute, "")
		time.Sleep(5 * time.Second)
		for range 200 {
			time.Sleep(100 * time.Millisecond)
			for _, n := range r.nodes {
				if l := n.link("l2"); l.Covered > 0 || l.CoversAll {
					r.t.Fatalf("%s counts on the link: %+v", n.id, l)
				}
			}
		}
		if l := r.nodes["a"].link("l2"); l.State != Down || !strings.HasPrefix(l.LastError, driver.ErrRefusesWork.Error()) {
			r.t.Errorf("the spare is %s (%s)", l.State, l.LastError)
		}
		for _, id := range []string{"b", "c"} {
			if !r.nodes[id].link("l1").CoversAll {
				r.t.Errorf("%s has no standby on the working link", id)
			}
		}
		r.await(90*time.Second, "the spare", func(*fsm.State) bool { return r.nodes["a"].link("l2").CoversAll })
		r.wantClaims(epoch, 0)
	})
}

func TestRefusalsThatAreNoFailureCauseNoClaim(t *testing.T) {
	for _, err := range []string{
		"systemResourceAvailibility/overallMonitorLimitExceeded", "subscribedResourceAvailability/generic",
		"operation/privilegeViolationSpecifiedDevice", "security/generic",
	} {
		for _, name := range []string{"hot", "warm", "cold"} {
			t.Run(err+" "+name, func(t *testing.T) {
				refusalCases[name].run(t, func(r *rig) {
					epoch := r.epoch()
					r.fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Error: err})
					r.fault(switchsim.Fault{Kind: "stopmonitor"})
					time.Sleep(time.Minute)
					r.wantClaims(epoch, 0)
					if sw, _ := r.state().Switch("sw"); sw.Status != fsm.StatusNormal || r.state().Census("sw").Monitored != 0 {
						r.t.Errorf("the status is %s, with %d monitors", sw.Status, r.state().Census("sw").Monitored)
					}
				})
			})
		}
	}
}

// monitorOnly starts a cluster whose client keeps requesting monitors on some devices, for a minute.
func (r *rig) monitorOnly(devices ...string) {
	r.reaching(false)
	for _, n := range r.nodes {
		n.start()
	}
	r.leads("a")
	for range 12 {
		for _, id := range devices {
			if d, _ := r.state().Device("sw", id); d.GetMonitors() == 0 {
				r.client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: id, Filter: ^uint64(0)}}})
			}
		}
		time.Sleep(5 * time.Second)
	}
}

func TestMistypedDNsCauseNoChangeOfLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b")
		defer r.close()
		r.configure("failback_after", "5s")
		r.monitorOnly("8100", "8101", "8102", "8103")
		if asked, _ := r.asked("MonitorStart"); asked < 12 || !ready(r.state()) {
			t.Errorf("%d monitors were requested, and ready is %t", asked, ready(r.state()))
		}
		r.wantClaims(0, 1)
	})
}

func TestLinkThatHasNeverWorkedYieldsToOneThatDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a", "b")
		defer r.close()
		r.configure("failback_after", "5s")
		r.detach(1, time.Hour, "")
		r.monitorOnly("1900")
		if d, _ := r.state().Device("sw", "1900"); !r.state().Reported(d) {
			t.Error("the device has no monitor")
		}
		r.wantClaims(0, 2)
	})
}

func TestOnlyMonitoredPhoneDoesNotTakeItsLinkDown(t *testing.T) {
	for _, err := range []string{"operation/invalidDeviceID", "systemResourceAvailibility/resourceOutOfService"} {
		t.Run(err, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, nil, "a", "b")
				defer r.close()
				r.monitorOnly("1900")
				r.fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1900", Error: err})
				r.fault(switchsim.Fault{Kind: "stopmonitor"})
				time.Sleep(time.Minute)
				if sw, _ := r.state().Switch("sw"); sw.Status != fsm.StatusNormal {
					t.Errorf("the status is %s (%s)", sw.Status, sw.DownReason)
				}
				r.wantClaims(0, 1)
			})
		})
	}
}

func TestRefusingServerOfAnotherProtocolIsLeft(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"BroadWorks": broadworks, "Asterisk": asterisk} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, protocol, "a", "b")
				defer r.close()
				r.configure("failback_after", "5s")
				for _, n := range r.nodes {
					n.start()
				}
				r.begin("a")
				time.Sleep(10 * time.Second)
				epoch := r.epoch()
				r.detach(1, time.Minute, "")
				r.do(switchsim.Move{Action: "inbound", Device: "+190055501", To: "1900"})
				r.await(5*time.Second, "the call on the other link", func(v *fsm.State) bool { return v.Census("sw").Calls == 1 })
				time.Sleep(50 * time.Second)
				r.wantClaims(epoch, 1)
				r.await(time.Minute, "the failback", linkUp("l1"))

				epoch = r.epoch()
				r.detach(0, time.Minute, "")
				time.Sleep(55 * time.Second)
				if sw, _ := r.state().Switch("sw"); sw.LinkUp || sw.Epoch > epoch+1 {
					t.Errorf("after %d claims, the status is %s", sw.Epoch-epoch, sw.Status)
				}
				r.await(20*time.Second, "a link", ready)
			})
		})
	}
}
