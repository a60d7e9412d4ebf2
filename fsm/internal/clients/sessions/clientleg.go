package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Continuity is the verdict on a client leg.
type Continuity int

const (
	Continued Continuity = iota // the replay contains every event that the client has not read
	Unproven                    // it may lack some, so messagesLost follows it
	Broken                      // there is no replay, only messagesLost
)

// Resume decides from where a monitor is replayed to its session's next attachment, and whether
// that replay is complete. behind, if not nil, is the latest start; floor is the feed's.
func Resume(s *fsmpb.Session, m *fsmpb.Monitor, behind *fsmpb.Position, floor state.Position) (from state.Position, verdict Continuity) {
	from, proven := MonitorReadUpTo(s, m)
	if behind != nil && state.PositionOf(behind).Before(from) {
		from = state.PositionOf(behind)
	}
	switch {
	case s.SnapshotResume || from.Before(floor):
		return from, Broken
	case !proven || s.Ambiguous:
		return from, Unproven
	}
	return from, Continued
}

// MonitorReadUpTo is how far a session's client has read one monitor's events.
func MonitorReadUpTo(s *fsmpb.Session, m *fsmpb.Monitor) (at state.Position, proven bool) {
	if at, proven = ReadUpTo(s); m.Claimed && !at.Before(state.PositionOf(m.Started)) {
		return at, proven
	}
	return state.PositionOf(m.ResumeFrom), !m.Gap // the client has not finished the last replay
}

// ReadUpTo is how far a session's client has read. Without proof it is the acknowledged position.
// Below LevelConfirmed no session has a confirmed position.
func ReadUpTo(s *fsmpb.Session) (at state.Position, proven bool) {
	acknowledged, confirmed := state.PositionOf(s.Delivered), state.PositionOf(s.Confirmed)
	// A client without probes is taken to have read the events that it acknowledged long before its node was lost.
	hasCaughtUp := s.NodeLost && !s.NeedsConfirmation && !s.RecentEvents
	switch {
	case s.Confirmed == nil, hasCaughtUp, !confirmed.Before(acknowledged):
		return acknowledged, true
	case s.Unprobed:
		return acknowledged, false
	}
	return confirmed, true
}
