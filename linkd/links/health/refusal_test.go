package health_test

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// refusalCase is a cluster of nodes a, b and c, in which a leads on l1.
type refusalCase struct {
	settings []string // names and values
	nodes    int      // 0: three
	limits   func(*switchsim.Options)
	err      string // of the fault
	// losesClosings drops the reports of closed links, so that the state never shows why one has ended.
	losesClosings bool
}

func (c refusalCase) run(t *testing.T, test func(*linktest.Rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, c.limits, []string{"a", "b", "c"}[:cmp.Or(c.nodes, 3)]...)
		defer r.Close()
		r.Configure("failback_after", "5s")
		for i := 0; i < len(c.settings); i += 2 {
			r.Configure(c.settings[i], c.settings[i+1])
		}
		r.LeadWithTransfers(func(_ *linktest.Node, o *linktest.Setup) {
			if c.losesClosings {
				o.Log = logWithoutClosings{o.Log}
			}
		})
		r.Await(0, "the best link", monitoredOn("l1"))
		test(r)
	})
}

type logWithoutClosings struct{ proposer.Log }

func (l logWithoutClosings) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	if c.GetLinkReport().GetClosed() {
		return fsm.Result{}, context.DeadlineExceeded
	}
	return l.Log.Propose(ctx, c)
}

func oneMonitor(o *switchsim.Options) { o.CSTA.MaxDeviceMonitors = 1 }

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

func detach(r *linktest.Rig, link int, d time.Duration, err string) {
	r.Fault(switchsim.Fault{Kind: "detach", Link: link, Seconds: d.Seconds(), Error: err})
}

// monitoredOn returns a test for a ready switch with all monitors on a link.
func monitoredOn(link string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		n := v.Census("sw")
		return (link == "" || sw.Link == link) && linktest.Ready(v) && n.Monitored >= 24
	}
}

func wantClaims(r *linktest.Rig, since uint64, want int) {
	r.T.Helper()
	if got := int(r.Epoch() - since); got != want {
		r.T.Errorf("there were %d claims, want %d", got, want)
	}
}

func TestRefusingLinkIsLeftUntilItWorksAgain(t *testing.T) {
	for name, c := range short.FirstNamed(refusalCases) {
		t.Run(name, func(t *testing.T) {
			c.run(t, func(r *linktest.Rig) {
				epoch := r.Epoch()
				detach(r, 1, time.Minute, c.err)
				r.Await(20*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(35 * time.Second)
				wantClaims(r, epoch, 1)
				switch {
				case strings.HasPrefix(name, "cold"): // It never fails back.
				case name == "one monitor": // A failback would be a gap, so it waits for an operator.
					time.Sleep(2 * time.Minute)
					wantClaims(r, epoch, 1)
				default:
					r.Await(time.Minute, "the failback", monitoredOn("l1"))
					wantClaims(r, epoch, 2)
				}
			})
		})
	}
}

func TestCoveringStandbyLosesNothingToARefusingLink(t *testing.T) {
	for _, name := range []string{"hot", "no spare", "ignoring"} {
		t.Run(name, func(t *testing.T) {
			c := refusalCases[name]
			c.run(t, func(r *linktest.Rig) {
				start := r.Now()
				detach(r, 1, time.Minute, c.err)
				r.Script()
				r.Await(5*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(time.Second)
				if n := r.SameEvents(start); n == 0 {
					r.T.Error("no event was compared")
				}
				if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
					r.T.Errorf("gaps were reported: %v", gaps)
				}
			})
		})
	}
}

// A server without its PBX can call every device unknown. The resync comes before the verdict on its link.
func TestRefusingLinkClearsNoCallOfAnUnknownDevice(t *testing.T) {
	for _, standby := range []string{"hot", "warm"} {
		t.Run(standby, func(t *testing.T) {
			refusalCase{settings: []string{"standby", standby}}.run(t, func(r *linktest.Rig) {
				r.Do(switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
				time.Sleep(10 * time.Second)
				calls := func() []uint64 {
					d, _ := r.State().Device("sw", "1900")
					return d.Calls
				}
				before := calls()
				earlier, _ := r.Asked("SnapshotDevice")

				detach(r, 1, time.Minute, "operation/invalidDeviceID")
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", Device: "1900"}}})
				time.Sleep(50 * time.Millisecond)
				if asked, _ := r.Asked("SnapshotDevice"); asked != earlier+1 {
					r.T.Errorf("the refusing link received %d snapshot requests, want 1", asked-earlier)
				}
				r.Await(20*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(5 * time.Second)
				if after := calls(); len(before) != 1 || !slices.Equal(after, before) {
					r.T.Errorf("device 1900 has the calls %v, want %v", after, before)
				}
			})
		})
	}
}

// After an outage, the leader can read that its monitors have ended before the standby's retransmission arrives.
func TestSilentStandbyLosesNothingToEndedMonitors(t *testing.T) {
	for _, later := range []time.Duration{0, 1500 * time.Millisecond} {
		t.Run(later.String(), func(t *testing.T) {
			refusalCase{}.run(t, func(r *linktest.Rig) {
				const outage = 6 * time.Second
				r.OneCall()
				// Each link is probed a second after its last event. All those probes must fall into the outage.
				r.Do(switchsim.Move{Action: "dial", Device: "1902", To: "1903"})
				time.Sleep(500 * time.Millisecond)
				start := r.Now()
				r.Fault(switchsim.Fault{Kind: "late", Link: 1, Seconds: outage.Seconds()})
				r.Fault(switchsim.Fault{Kind: "late", Link: 2, Seconds: (outage + later).Seconds()})
				r.Fault(switchsim.Fault{Kind: "stopmonitor", Link: 1})
				r.Do(switchsim.Move{Action: "dial", Device: "1900", To: "1901"})
				time.Sleep(3 * outage)
				if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
					r.T.Fatalf("gaps were reported: %v", gaps)
				}
				if n := r.SameEvents(start); n == 0 {
					r.T.Error("no event was compared")
				}
			})
		})
	}
}

func TestMonitorsThatEndOneByOneLeaveNoGap(t *testing.T) {
	refusalCase{}.run(t, func(r *linktest.Rig) {
		start := r.Now()
		r.Fault(switchsim.Fault{Kind: "deny", Link: 1, Services: []string{"MonitorStart"}, Error: "operation/generic"})
		for _, d := range r.Sim.Truth().Devices {
			r.Fault(switchsim.Fault{Kind: "stopmonitor", Link: 1, Device: d.ID})
			time.Sleep(150 * time.Millisecond)
		}
		r.Await(5*time.Second, "the other link", monitoredOn("l2"))
		if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
			r.T.Errorf("gaps were reported: %v", gaps)
		}
	})
}

func TestLinkThatKeepsEndingItsMonitorsIsLeft(t *testing.T) {
	refusalCases["warm"].run(t, func(r *linktest.Rig) {
		epoch := r.Epoch()
		for range 30 {
			r.Fault(switchsim.Fault{Kind: "stopmonitor", Link: 1})
			time.Sleep(2 * time.Second)
		}
		r.Await(time.Second, "the other link", monitoredOn("l2"))
		wantClaims(r, epoch, 1)
	})
}

func TestSwitchThatRefusesWorkOnAllLinksIsDownUntilItReturns(t *testing.T) {
	for name, c := range short.FirstNamed(refusalCases) {
		t.Run(name, func(t *testing.T) {
			c.run(t, func(r *linktest.Rig) {
				epoch := r.Epoch()
				detach(r, 0, 70*time.Second, c.err)
				time.Sleep(69 * time.Second)
				wantClaims(r, epoch, 0)
				if sw, _ := r.State().Switch("sw"); sw.Status != fsm.StatusPartiallyDisabled || sw.LinkUp || !strings.HasPrefix(sw.DownReason, driver.ErrRefusesWork.Error()) {
					r.T.Errorf("the status is %s (%s), want that of a lost link", sw.Status, sw.DownReason)
				}
				r.Await(15*time.Second, "the monitors", monitoredOn(""))
			})
		})
	}
}

// A cold link can connect before the node has seen the last link's end in the state.
func TestLinkThatOpensJustAfterARefusalNeedsAnExam(t *testing.T) {
	c := refusalCases["cold"]
	c.losesClosings = true
	c.run(t, func(r *linktest.Rig) {
		epoch := r.Epoch()
		detach(r, 0, time.Minute, c.err)
		time.Sleep(30 * time.Second)
		wantClaims(r, epoch, 0)
	})
}

func TestNewLeaderDoesNotClaimARefusingLink(t *testing.T) {
	for _, name := range []string{"hot", "warm", "cold"} {
		t.Run(name, func(t *testing.T) {
			refusalCases[name].run(t, func(r *linktest.Rig) {
				detach(r, 1, time.Hour, "")
				r.Await(10*time.Second, "the other link", monitoredOn("l2"))
				time.Sleep(15 * time.Second)
				epoch := r.Epoch()
				r.Nodes["a"].Kill()
				r.Nodes["b"].Lead()
				time.Sleep(30 * time.Second)
				r.Await(0, "the working link", monitoredOn("l2"))
				wantClaims(r, epoch, 1)
			})
		})
	}
}

// The leader dies as its link fails. One follower stands by on that link, and the other has the events.
func TestNewLeaderWithARefusingStandbyLosesNothing(t *testing.T) {
	refusalCase{}.run(t, func(r *linktest.Rig) {
		next := "b"
		if r.Nodes["b"].Link("l1").State != links.StandingBy {
			next = "c"
		}
		start, epoch := r.Now(), r.Epoch()
		detach(r, 1, time.Hour, "")
		r.Nodes["a"].Kill()
		r.Script()
		r.Nodes[next].Lead()
		r.Await(10*time.Second, "the other link", monitoredOn("l2"))
		time.Sleep(time.Second)
		r.SameEvents(start)
		wantClaims(r, epoch, 1)
	})
}

func TestRefusingStandbyLinkIsDownAndCoversNothing(t *testing.T) {
	refusalCase{}.run(t, func(r *linktest.Rig) {
		epoch := r.Epoch()
		detach(r, 2, time.Minute, "")
		time.Sleep(5 * time.Second)
		for range 200 {
			time.Sleep(100 * time.Millisecond)
			for _, n := range r.Nodes {
				if l := n.Link("l2"); l.Covered > 0 || l.CoversAll {
					r.T.Fatalf("%s counts on the link: %+v", n.ID, l)
				}
			}
		}
		if l := r.Nodes["a"].Link("l2"); l.State != links.Down || !strings.HasPrefix(l.LastError, driver.ErrRefusesWork.Error()) {
			r.T.Errorf("the spare is %s (%s)", l.State, l.LastError)
		}
		for _, id := range []string{"b", "c"} {
			if !r.Nodes[id].Link("l1").CoversAll {
				r.T.Errorf("%s has no standby on the working link", id)
			}
		}
		r.Await(90*time.Second, "the spare", func(*fsm.State) bool { return r.Nodes["a"].Link("l2").CoversAll })
		wantClaims(r, epoch, 0)
	})
}

func TestRefusingLinkStaysDownDuringItsNextExams(t *testing.T) {
	c := refusalCases["ignoring"] // each exam lasts until its timeout
	c.run(t, func(r *linktest.Rig) {
		detach(r, 1, 2*time.Minute, c.err)
		r.Await(20*time.Second, "the other link", monitoredOn("l2"))
		time.Sleep(30 * time.Second)
		for range 60 {
			time.Sleep(time.Second)
			if l := r.Nodes["a"].Link("l1"); l.State != links.Down {
				r.T.Fatalf("the refusing link is %s (%s), want down", l.State, l.LastError)
			}
		}
	})
}

func TestRefusalsThatAreNoFailureCauseNoClaim(t *testing.T) {
	for _, err := range short.First([]string{
		"systemResourceAvailibility/overallMonitorLimitExceeded", "subscribedResourceAvailability/generic",
		"operation/privilegeViolationSpecifiedDevice", "security/generic",
	}) {
		for _, name := range []string{"hot", "warm", "cold"} {
			t.Run(err+" "+name, func(t *testing.T) {
				refusalCases[name].run(t, func(r *linktest.Rig) {
					epoch := r.Epoch()
					r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Error: err})
					r.Fault(switchsim.Fault{Kind: "stopmonitor"})
					time.Sleep(time.Minute)
					wantClaims(r, epoch, 0)
					if sw, _ := r.State().Switch("sw"); sw.Status != fsm.StatusNormal || r.State().Census("sw").Monitored != 0 {
						r.T.Errorf("the status is %s, with %d monitors", sw.Status, r.State().Census("sw").Monitored)
					}
				})
			})
		}
	}
}

// monitorOnly starts a cluster whose client keeps requesting monitors on some devices, for a minute.
func monitorOnly(r *linktest.Rig, devices ...string) {
	r.AllowTransfers()
	for _, n := range r.Nodes {
		n.Start()
	}
	r.Leads("a")
	for range 12 {
		for _, id := range devices {
			if d, _ := r.State().Device("sw", id); d.GetMonitors() == 0 {
				r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: id, Filter: ^uint64(0)}}})
			}
		}
		time.Sleep(5 * time.Second)
	}
}

func TestMistypedDNsCauseNoChangeOfLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.Configure("failback_after", "5s")
		monitorOnly(r, "8100", "8101", "8102", "8103")
		if asked, _ := r.Asked("MonitorStart"); asked < 12 || !linktest.Ready(r.State()) {
			t.Errorf("%d monitors were requested, and ready is %t", asked, linktest.Ready(r.State()))
		}
		wantClaims(r, 0, 1)
	})
}

func TestLinkThatHasNeverWorkedYieldsToOneThatDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.Configure("failback_after", "5s")
		detach(r, 1, time.Hour, "")
		monitorOnly(r, "1900")
		if d, _ := r.State().Device("sw", "1900"); !r.State().Reported(d) {
			t.Error("the device has no monitor")
		}
		wantClaims(r, 0, 2)
	})
}

func TestOnlyMonitoredPhoneDoesNotTakeItsLinkDown(t *testing.T) {
	for _, err := range []string{"operation/invalidDeviceID", "systemResourceAvailibility/resourceOutOfService"} {
		t.Run(err, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b")
				defer r.Close()
				monitorOnly(r, "1900")
				r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1900", Error: err})
				r.Fault(switchsim.Fault{Kind: "stopmonitor"})
				time.Sleep(time.Minute)
				if sw, _ := r.State().Switch("sw"); sw.Status != fsm.StatusNormal {
					t.Errorf("the status is %s (%s)", sw.Status, sw.DownReason)
				}
				wantClaims(r, 0, 1)
			})
		})
	}
}

func TestRefusingServerOfAnotherProtocolIsLeft(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"BroadWorks": linktest.BroadWorks, "Asterisk": linktest.Asterisk} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, protocol, "a", "b")
				defer r.Close()
				r.Configure("failback_after", "5s")
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(10 * time.Second)
				epoch := r.Epoch()
				detach(r, 1, time.Minute, "")
				r.Do(switchsim.Move{Action: "inbound", Device: "+190055501", To: "1900"})
				r.Await(5*time.Second, "the call on the other link", func(v *fsm.State) bool { return v.Census("sw").Calls == 1 })
				time.Sleep(50 * time.Second)
				wantClaims(r, epoch, 1)
				r.Await(time.Minute, "the failback", linktest.LinkUp("l1"))

				epoch = r.Epoch()
				detach(r, 0, time.Minute, "")
				time.Sleep(55 * time.Second)
				if sw, _ := r.State().Switch("sw"); sw.LinkUp || sw.Epoch > epoch+1 {
					t.Errorf("after %d claims, the status is %s", sw.Epoch-epoch, sw.Status)
				}
				r.Await(20*time.Second, "a link", linktest.Ready)
			})
		})
	}
}
