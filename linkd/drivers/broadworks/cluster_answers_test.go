package broadworks_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// An event is answered as soon as BroadWorks takes answers again, however long it didn't:
// the next events of its user may wait for that.
func TestBroadWorksAnswersAfterAnOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"eventresponse"}, HTTPStatus: 503, Seconds: 3})
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		r.Await(time.Second, "the call is known", func(v *fsm.State) bool { return v.CallCount() == 1 })
		r.Do(switchsim.Move{Action: "answer", Device: "1900", Call: call})
		r.Do(switchsim.Move{Action: "hold", Device: "1900", Call: call})
		r.Do(switchsim.Move{Action: "clear", Device: "1900", Call: call})
		time.Sleep(3 * time.Second)
		r.Await(500*time.Millisecond, "the call is over", func(v *fsm.State) bool { return v.CallCount() == 0 })
		if told, want := r.CallsTold(fsm.Position{}), "DELIVERED ESTABLISHED HELD CONNECTION_CLEARED CONNECTION_CLEARED"; told != want {
			t.Errorf("told %s, want %s", told, want)
		}
		r.Violations()
	})
}

// An event whose answer didn't arrive comes again, on a channel of a node that doesn't
// lead. The state has it, and so it is answered there.
func TestBroadWorksFollowersAnswerWhatIsKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2")
		defer r.Close()
		r.Begin("n1")
		before := r.Sim.Xsi().Counters
		r.Fault(switchsim.Fault{Kind: "answer", Link: 1, Services: []string{"eventresponse"}, HTTPStatus: 503, Seconds: 60})
		r.Do(switchsim.Move{Action: "inbound", Device: "+19005550100", To: "1900"})
		synctest.Sleep(45 * time.Second) // it tries one channel after the other
		x := r.Sim.Xsi().Counters
		if x.Unanswered == before.Unanswered {
			t.Fatal("no event came again")
		}
		if x.Refused != before.Refused || x.Delivered == before.Delivered {
			t.Errorf("%d events were refused, %d answered: the state has them", x.Refused-before.Refused, x.Delivered-before.Delivered)
		}
	})
}
