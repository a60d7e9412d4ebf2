package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// withSwitchover runs a test with the shared set, and with hot standby. User 1901 is not monitored.
// switchOver moves leadership from node a to b.
func withSwitchover(t *testing.T, test func(r *linktest.Rig, switchOver func())) {
	for mode, hot := range map[string]string{"shared": "false", "hot": "true"} {
		t.Run(mode, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, linktest.BroadWorks, "a", "b", "c")
				defer r.Close()
				r.Configure("hot_standby", hot)
				r.LeadWithTransfers(nil)
				(&linktest.Router{Rig: r}).Unmonitor("1901")
				time.Sleep(10 * time.Second)
				test(r, func() {
					r.Nodes["a"].Resign()
					r.Nodes["b"].Lead()
				})
			})
		})
	}
}

// No event shows the call of a user who is not monitored.
func TestSwitchoverKeepsTheOutcomeOfAWrittenRequest(t *testing.T) {
	withSwitchover(t, func(r *linktest.Rig, switchOver func()) {
		since := r.End()
		r.Fault(switchsim.Fault{Kind: "slow", Device: "1901", DelayMS: 400})
		written := r.Request(linktest.MakeCall("1901", "+19005550100"))
		time.Sleep(100 * time.Millisecond)
		switchOver()
		next := r.Request(linktest.MakeCall("1900", "1902"))
		for _, intent := range []uint64{written, next} {
			if got := r.Reply(intent, time.Minute).GetDone().Result; got != fsmpb.OutcomeResult_DONE {
				r.T.Errorf("request %d ends with %s", intent, got)
			}
		}
		if gaps := r.ReportedGaps(since); len(gaps) > 0 {
			r.T.Errorf("gaps at %v", gaps)
		}
	})
}

func TestSwitchoverBetweenTheStepsOfARequestGivesItsOutcome(t *testing.T) {
	for name, c := range map[string]struct {
		service     fsmpb.Service
		device      string
		want        fsmpb.OutcomeResult
		wantParties string
	}{
		"a hold that is undone":             {fsmpb.Service_CONSULTATION_CALL, "1900", fsmpb.OutcomeResult_REFUSED, "1900 connected, 1901 connected"},
		"the query for an unmonitored user": {fsmpb.Service_CLEAR_CONNECTION, "1901", fsmpb.OutcomeResult_DONE, ""},
	} {
		t.Run(name, func(t *testing.T) {
			withSwitchover(t, func(r *linktest.Rig, switchOver func()) {
				p := linktest.Phones{Rig: r}
				call := r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second).GetDone().Connection.Call
				time.Sleep(6 * time.Second)
				r.Do(switchsim.Move{Action: "answer", Device: "1901"})
				time.Sleep(time.Second)
				r.Fault(switchsim.Fault{Kind: "slow", DelayMS: 200})
				intent := r.Request(&fsmpb.Request{Service: c.service, First: &fsmpb.Conn{Call: call, Device: c.device}, Destination: "1902"})
				time.Sleep(100 * time.Millisecond)
				switchOver()
				if got := r.Reply(intent, time.Minute).GetDone().Result; got != c.want {
					r.T.Errorf("the request ends with %s, want %s", got, c.want)
				}
				time.Sleep(5 * time.Second)
				p.Want(call, c.wantParties)
			})
		})
	}
}

func TestSwitchoverWithoutAPendingRequestClaimsAtOnce(t *testing.T) {
	withSwitchover(t, func(r *linktest.Rig, switchOver func()) {
		r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second)
		epoch := r.Epoch()
		switchOver()
		synctest.Sleep(20 * time.Millisecond)
		if r.Epoch() == epoch {
			r.T.Error("the new leader has not claimed the link")
		}
	})
}
