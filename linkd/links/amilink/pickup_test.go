package amilink

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/ami"
)

// In the recording, 5552100 rings at 1201, and 1202 dials **1201 and is answered.
func TestOnlyAPickupCodeDelaysItsAnswer(t *testing.T) {
	events := eventsOf(t, "flows/directed-pickup")
	events = events[:indexOf(t, events, "Pickup", "")]
	for _, x := range []struct {
		level         uint32
		number, peer  string
		awaitsAPickup bool
	}{
		{fsm.MaxLevel, "*8", "<unknown>", true},
		{fsm.MaxLevel, "*81201", "<unknown>", true},
		{fsm.MaxLevel, "**1201", "<unknown>", true},
		{fsm.MaxLevel, "*201201", "5552100", true},
		{fsm.MaxLevel, "**1203", "<unknown>", false},
		{fsm.MaxLevel, "*1201", "<unknown>", false},
		{fsm.MaxLevel, "*721201", "<unknown>", false},
		{fsm.MaxLevel, "*721201", "*72", false},
		{fsm.MaxLevel, "*801201", "1201", false},
		{15, "*721201", "<unknown>", true},
	} {
		s, dialled := followingScene(t, scope{}), strings.NewReplacer("**1201", x.number, "5552100", x.peer)
		s.p.Level = func() uint32 { return x.level }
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
