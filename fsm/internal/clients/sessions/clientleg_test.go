package sessions

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestClientLeg(t *testing.T) {
	at := func(index uint64) *fsmpb.Position { return &fsmpb.Position{Index: index} }
	for name, test := range map[string]struct {
		change  func(*fsmpb.Session, *fsmpb.Monitor)
		from    uint64
		verdict Continuity
	}{
		"the client left":   {func(*fsmpb.Session, *fsmpb.Monitor) {}, 40, Continued},
		"its node was lost": {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.NodeLost = true }, 50, Continued},
		"CSTA, node lost":   {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.NodeLost, s.NeedsConfirmation = true, true }, 40, Continued},
		"CSTA, unprobed, node lost": {func(s *fsmpb.Session, _ *fsmpb.Monitor) {
			s.Unprobed, s.NodeLost, s.NeedsConfirmation = true, true, true
		}, 50, Unproven},
		"unprobed":                    {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Unprobed = true }, 50, Unproven},
		"unprobed, node lost":         {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Unprobed, s.NodeLost = true, true }, 50, Continued},
		"unprobed, all confirmed":     {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Unprobed, s.Confirmed = true, at(50) }, 50, Continued},
		"attached at a lower level":   {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Confirmed = nil }, 50, Continued},
		"last replay unconfirmed":     {func(_ *fsmpb.Session, m *fsmpb.Monitor) { m.Started = at(45) }, 20, Continued},
		"monitor unclaimed":           {func(_ *fsmpb.Session, m *fsmpb.Monitor) { m.Claimed = false }, 20, Continued},
		"messagesLost confirmed":      {func(_ *fsmpb.Session, m *fsmpb.Monitor) { m.Gap = true }, 40, Continued},
		"messagesLost unconfirmed":    {func(_ *fsmpb.Session, m *fsmpb.Monitor) { m.Gap, m.Started = true, at(45) }, 20, Unproven},
		"another client read less":    {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Behind = at(35) }, 35, Continued},
		"another client may be back":  {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.Ambiguous = true }, 40, Unproven},
		"the feed lacks the position": {func(_ *fsmpb.Session, m *fsmpb.Monitor) { m.Claimed, m.ResumeFrom = false, at(9) }, 9, Broken},
		"resume = snapshot":           {func(s *fsmpb.Session, _ *fsmpb.Monitor) { s.SnapshotResume = true }, 40, Broken},
	} {
		s, m := &fsmpb.Session{Confirmed: at(40), Delivered: at(50)}, &fsmpb.Monitor{Claimed: true, ResumeFrom: at(20), Started: at(30)}
		test.change(s, m)
		if from, verdict := Resume(s, m, s.Behind, state.Position{Index: 10}); from.Index != test.from || verdict != test.verdict {
			t.Errorf("%s: from %d with verdict %d, want %d with %d", name, from.Index, verdict, test.from, test.verdict)
		}
	}
}
