package gaps

import "github.com/holdline/holdline/fsm/fsmpb"

// adoptOutages continues the outages and changes that last while the cluster reaches state.LevelGapList.
func (t *Lists) adoptOutages() {
	for s := range t.Switches.Values() {
		if t.GapLists.At(s.Name) != nil {
			continue
		}
		t.edit(s.Name, func(l list) {
			switch {
			case l.isOpen() && s.Epoch == 0:
				l.last().Provisional = true
			case l.isOpen():
				l.last().SeenUntilMs = t.Journals.At(s.Name).SeenUntilMs
				t.awaitResync(l)
			case s.Epoch != 0:
				t.adoptChange(l, s)
			}
		})
		if s.Epoch != 0 {
			t.NoLink(s.Name)
		}
	}
}

// adoptChange stores the change that a switch is in, if any. The earlier level has not dated it, but the
// clock's offsets show whether it began with a time without a leader.
func (t *Lists) adoptChange(l list, s *fsmpb.Switch) {
	noticedMS := t.TimeMS
	if !s.Ready {
		noticedMS = s.SinceMs
	}
	untilMS, paused := t.BeforePauses(noticedMS, t.unnoticedMS(s.Name))
	change := &fsmpb.Outage{Cause: CauseFailover, FirstTerm: t.Term, SeenUntilMs: untilMS}
	switch {
	case !s.LinkUp && !paused:
		l.Change = &fsmpb.Outage{Cause: causeNoLink, SeenUntilMs: untilMS}
	case !t.LinkUsable(s.Name):
		l.Change = change
	case paused && (!s.Ready || t.CountResyncSteps(s.Name) > 0):
		l.Change = change
		t.beginChange(l, CauseFailover) // as its claim would have
		t.awaitResync(l)
	}
}
