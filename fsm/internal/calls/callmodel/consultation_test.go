package callmodel_test

import (
	"cmp"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestConsultationIsRecognisedIfItsTargetReportsItFirst(t *testing.T) {
	const (
		hold    = "A: Held x/A\n"
		ringing = "C: Delivered y/C calling=A called=C cause=newCall"
	)
	for name, c := range map[string]struct {
		protocol, events string
		level            uint32
		consults         bool
	}{
		"a phone":           {events: hold + ringing, consults: true},
		"a queue":           {events: hold + "C: Queued y/C calling=A called=C", consults: true},
		"no held call":      {events: ringing},
		"a click-to-dial":   {events: hold + "A: ServiceInitiated y/A cause=makeCall\n" + ringing},
		"a redirected call": {events: hold + ringing + " last=B"},
		"CSTA":              {events: hold + ringing, protocol: "csta"},
		"a closed level":    {events: hold + ringing, level: state.LevelOvertakenConsultation - 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.Connected(t, "C")
			r.Raise(cmp.Or(c.level, state.LevelOvertakenConsultation))
			fsmtest.Data(r.M).Switches.At("pbx").Protocol = cmp.Or(c.protocol, "broadworks")
			r.Say("A: CallInformation x/A data=blue").Seen()
			r.Say(c.events + "\nA: Originated y/A calling=A called=C cause=consultation")
			var causes []string
			for _, record := range r.Seen() {
				if ch := record.GetCall(); ch.GetType() == fsmpb.EventType_ORIGINATED {
					causes = append(causes, ch.Cause)
				}
			}
			if len(causes) != 1 || (causes[0] == "consultation") != c.consults {
				t.Errorf("Originated has the causes %q, want a consultation: %t", causes, c.consults)
			}
			call, _ := fsmtest.Live(r.M).Call(2)
			if inherits := string(call.GetData().GetCorrelator()) == "blue"; inherits != c.consults {
				t.Errorf("the call inherits data: %t, want %t", inherits, c.consults)
			}
		})
	}
}
