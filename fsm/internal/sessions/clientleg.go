package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The client leg runs from the feed to a client's monitor. A returning client resumes from the
// position that it confirmed by a response to a probe, however its connection ended. A TCP
// acknowledgement shows only that its host has the bytes: after a failed write, socket libraries
// close the connection unread.
//
// GED-188 has no probe. If its client's node is lost, the acknowledged position has to do, which
// that node has reported with a margin. Below LevelOneReplayRule that holds for every protocol.

// continuity is the verdict on a client leg.
type continuity int

const (
	continued continuity = iota // the replay contains every event that the client has not read
	unproven                    // it may lack some, so messagesLost follows it
	broken                      // there is no replay, only messagesLost
)

// clientLeg decides from where a monitor is replayed to its session's next attachment, and whether
// that replay is complete. behind, if not nil, is the latest start; floor is the feed's.
func clientLeg(s *fsmpb.Session, m *fsmpb.Monitor, behind *fsmpb.Position, floor state.Position) (from state.Position, verdict continuity) {
	from, proven := monitorReadUpTo(s, m)
	if behind != nil && state.PositionOf(behind).Before(from) {
		from = state.PositionOf(behind)
	}
	switch {
	case s.SnapshotResume || from.Before(floor):
		return from, broken
	case !proven || s.Ambiguous:
		return from, unproven
	}
	return from, continued
}

// monitorReadUpTo is how far a session's client has read one monitor's events.
func monitorReadUpTo(s *fsmpb.Session, m *fsmpb.Monitor) (at state.Position, proven bool) {
	if at, proven = readUpTo(s); m.Claimed && !at.Before(state.PositionOf(m.Started)) {
		return at, proven
	}
	return state.PositionOf(m.ResumeFrom), !m.Gap // the client has not finished the last replay
}

// readUpTo is how far a session's client has read. Without proof it is the acknowledged position.
// Below LevelConfirmed no session has a confirmed position.
func readUpTo(s *fsmpb.Session) (at state.Position, proven bool) {
	acknowledged, confirmed := state.PositionOf(s.Delivered), state.PositionOf(s.Confirmed)
	switch {
	case s.Confirmed == nil, s.NodeLost && !s.NeedsConfirmation, !confirmed.Before(acknowledged):
		return acknowledged, true
	case s.Unprobed:
		return acknowledged, false
	}
	return confirmed, true
}

// OldestUnread is the position up to which every client of a switch has read its events.
func OldestUnread(s *state.Data, sw string) state.Position {
	oldest := s.Feed.Last()
	for m := range s.Monitors.Values() {
		if m.Switch != sw || m.Pending {
			continue
		}
		if at, _ := monitorReadUpTo(s.Sessions.At(m.Session), m); at.Before(oldest) {
			oldest = at
		}
	}
	return oldest
}
