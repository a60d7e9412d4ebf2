package active_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// takeOverStoppedLink stops the events of l1, and has the follower that stands by on it replace the leader.
func takeOverStoppedLink(r *linktest.Rig) {
	next := "b"
	if r.Nodes["b"].Link("l1").State != links.StandingBy {
		next = "c"
	}
	r.Fault(switchsim.Fault{Kind: "deafen", Link: 1})
	r.Nodes["a"].Kill()
	r.Leads(next)
}

func forwardTo(n int) *fsmpb.Request {
	return &fsmpb.Request{
		Service: fsmpb.Service_SET_FORWARDING, Device: "1900", Option: "forwardBusy", On: true,
		Destination: fmt.Sprintf("+1900555%04d", n),
	}
}

// The stopped link still carries out requests and returns snapshots, which are ahead of its events.
func TestRequestsOnAStoppedLinkCauseNoGap(t *testing.T) {
	for name, c := range map[string]struct {
		level      uint32
		unanswered int
	}{
		"all answered":             {fsm.MaxLevel, -1},
		"one unanswered":           {fsm.MaxLevel, 1},
		"level 18, all answered":   {fsm.LevelStoppedLinks - 1, -1},
		"level 18, one unanswered": {fsm.LevelStoppedLinks - 1, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstartedAt(t, c.level, nil, "a", "b", "c")
				defer r.Close()
				r.Configure("resync_rate", "100")
				r.LeadWithTransfers(nil)
				start := r.Now()
				takeOverStoppedLink(r)
				for n, device := range []string{"1901", "1902", "1903"} {
					r.Do(switchsim.Move{Action: "inbound", Device: fmt.Sprint("+1900555100", n), To: device})
				}
				for n := range 40 {
					if n == c.unanswered {
						r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"SetForwarding"}, Execute: true, Count: 1})
					}
					r.Request(forwardTo(n))
					time.Sleep(700 * time.Millisecond)
				}
				r.Await(0, "the other link", linktest.LinkUp("l2"))
				if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
					t.Errorf("gaps were reported: %v", gaps)
				}
			})
		})
	}
}

// The caller has hung up unnoticed, and a client sends a request on that call while its recheck is postponed.
func TestRequestOnADoubtedCallDoesNotHastenItsRecheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstartedAt(t, fsm.LevelStoppedLinks-1, nil, "a", "b", "c")
		defer r.Close()
		r.Configure("resync_rate", "100")
		r.LeadWithTransfers(nil)
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1900"})
		time.Sleep(10 * time.Second)
		station, _ := r.State().Device("sw", "1900")
		start := r.Now()

		r.Fault(switchsim.Fault{Kind: "deafen", Link: 1})
		time.Sleep(2 * time.Second)
		r.Do(switchsim.Move{Action: "clearcall", Call: call})
		for n, device := range []string{"1901", "1902", "1903"} {
			r.Do(switchsim.Move{Action: "inbound", Device: fmt.Sprint("+1900555100", n), To: device})
		}
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "sw", Device: "1900", Audit: true}}})
		time.Sleep(13 * time.Second) // The standby takes over 2 s later, before the request is overdue.
		r.Fault(switchsim.Fault{Kind: "mute", Services: []string{"AnswerCall"}, Count: 1})
		r.Request(&fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: station.Calls[0], Device: "1900"}})

		r.Await(20*time.Second, "the other link", linktest.LinkUp("l2"))
		r.Settle()
		if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
			t.Errorf("gaps were reported: %v", gaps)
		}
	})
}
