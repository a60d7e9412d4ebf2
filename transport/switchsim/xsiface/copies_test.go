package xsiface_test

import (
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
	"github.com/holdline/holdline/transport/xsi"
)

var leastHelpful = switchsim.Options{Xsi: xsiface.Options{LeastHelpful: true}}

// delayed returns the events that a listener has received once all delays are over.
func (l *listener) delayed() []*xsi.SubscriptionEvent {
	time.Sleep(time.Second) // in withXsi's synctest bubble
	return l.take()
}

func TestLeastHelpfulServerSendsEachEventOnceOnAnyChannel(t *testing.T) {
	for name, response := range map[string]xsi.ResponseStatus{"refused": xsi.StatusTryNext, "unanswered": 0} {
		t.Run(name, func(t *testing.T) {
			withXsi(t, leastHelpful, func(t *testing.T, r *xsiRig) {
				first, second := r.listen(1, "set", "app", 1), r.listen(2, "set", "app", 2)
				first.subscribe("1900", xsi.PackageDoNotDisturb)
				first.delayed()
				second.delayed()
				second.answers(always(response))
				for i := range 40 {
					r.do(switchsim.Move{Action: "dnd", Device: "1900", On: i%2 == 0})
				}
				time.Sleep(20 * time.Second)
				taken, lost := len(first.take()), len(second.take())
				if dropped := int(r.s.Xsi().Counters.Dropped); taken+lost != 40 || lost == 0 || dropped != lost {
					t.Errorf("the channels received %d and %d of 40 events, and %d were dropped", taken, lost, dropped)
				}
			})
		})
	}
}

func TestLeastHelpfulServerRepeatsServicesAndReplacesTheLoginsList(t *testing.T) {
	withXsi(t, leastHelpful, func(t *testing.T, r *xsiRig) {
		for _, name := range []string{"one", "two"} {
			l := r.listen(1, name, name, 1)
			_, err := l.Client.Subscribe(t.Context(), xsi.UserTarget("1900@pbx.example"), xsi.Subscription{
				Packages: []xsi.Package{xsi.PackageBasicCall, xsi.PackageDoNotDisturb}, ChannelSetID: name, ApplicationID: name,
			})
			r.ok(err)
			sameTexts(t, "first events", types(l.delayed()), "CallSubscriptionEvent", "DoNotDisturbEvent")
		}
		if n := len(r.s.Xsi().Subscriptions); n != 1 {
			t.Errorf("%d subscriptions are left, want only the second", n)
		}
	})
}

// A setting's subscription has no snapshot, and its next change may be hours away.
func TestResyncShowsThatASettingsLastEventWasLost(t *testing.T) {
	withXsi(t, switchsim.Options{}, func(t *testing.T, r *xsiRig) {
		l := r.listen(1, "set", "app", 1)
		l.subscribe("1900", xsi.PackageDoNotDisturb, xsi.PackageCallForwardingBusy)
		r.cause(switchsim.Fault{Kind: "losenumbers", Next: 1})
		r.do(switchsim.Move{Action: "dnd", Device: "1900", On: true})
		r.cause(switchsim.Fault{Kind: "resync"})
		events := l.delayed()
		if len(events) != 1 || events[0].Data.EventType() != xsi.DoNotDisturb || events[0].SequenceNumber != 2 {
			t.Errorf("received %q, want one DoNotDisturbEvent with the number 2", types(events))
		}
		r.cause(switchsim.Fault{Kind: "resync"})
		sameTexts(t, "without a loss", types(l.delayed()), []string{}...)
	})
}
