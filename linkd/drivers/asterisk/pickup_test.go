package asterisk

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/ami"
)

// In the recording, 5552100 rings at 1201, and 1202 dials **1201 and is answered.
func TestOnlyAPickupCodeDelaysItsAnswer(t *testing.T) {
	events := eventsOf(t, "flows/directed-pickup")
	events = events[:indexOf(t, events, "Pickup", "")]
	for _, x := range []struct {
		number, peer  string
		awaitsAPickup bool
	}{
		{"*8", "<unknown>", true},
		{"*81201", "<unknown>", true},
		{"**1201", "<unknown>", true},
		{"*201201", "5552100", true},
		{"**1203", "<unknown>", false},
		{"*1201", "<unknown>", false},
		{"*721201", "<unknown>", false},
		{"*721201", "*72", false},
		{"*801201", "1201", false},
	} {
		s, dialled := followingScene(t, scope{}), strings.NewReplacer("**1201", x.number, "5552100", x.peer)
		for _, m := range events {
			if m.Get("Exten") == "**1201" {
				m = &ami.Message{Headers: slices.Clone(m.Headers)}
				for i, h := range m.Headers {
					m.Headers[i].Value = dialled.Replace(h.Value)
				}
			}
			s.play([]*ami.Message{m})
		}
		if _, wait := s.p.NextDue(); wait <= 0 || wait > time.Second != x.awaitsAPickup {
			t.Errorf("%+v: the answer is reported after %v", x, wait)
		}
	}
}
