package xsiintake

import (
	"cmp"
	"time"
)

// A source may add minutes of backlog at once. If one user's event waited even briefly, the other users' later
// events would overtake it. During such a replay, waits are therefore measured by the events' times of arrival,
// which repeats the order of a node that has led all along.

// age returns how long an event has waited.
func (in *Intake) age(e *Event) time.Duration {
	return cmp.Or(in.replayAt, time.Now()).Sub(e.At)
}

// ReplayUntil advances a replay to the arrival of its next event, and maps the events whose waits end by then.
func (in *Intake) ReplayUntil(at time.Time) {
	in.endWaitsBefore(at)
	in.setReplayTime(at)
}

// EndReplay returns to the present time, once the source has no further event.
func (in *Intake) EndReplay() {
	in.endWaitsBefore(time.Now())
	in.setReplayTime(time.Time{})
}

func (in *Intake) setReplayTime(at time.Time) {
	in.replayAt = at
	if in.conn.Err() == nil {
		in.Unblock()
	}
}

// endWaitsBefore stops a replay at the end of each wait, so that the older of two waiting events is mapped first.
func (in *Intake) endWaitsBefore(limit time.Time) {
	for !in.replayAt.IsZero() && in.conn.Err() == nil {
		next := limit
		for _, q := range in.blocked {
			for _, wait := range [...]time.Duration{CauseWait, CauseWait + in.lagOfCauses(q.events[0]), CertainWait, CauseLimit} {
				end := q.events[0].At.Add(wait)
				if end.After(in.replayAt) && end.Before(next) {
					next = end
				}
			}
		}
		if next.Equal(limit) {
			return
		}
		in.setReplayTime(next)
	}
}
