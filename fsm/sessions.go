package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/requests"
	"github.com/holdline/holdline/fsm/internal/sessions"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Seat separates a client's name from the part of its identity that distinguishes its instances.
// Limits apply to all instances together.
const Seat = state.Seat

// SessionsFull is how many sessions' worth of monitors one client may have.
const SessionsFull = sessions.SessionsFull

// LeftRoutePoint is the operation error with which a driver refuses to move a caller who no longer waits.
const LeftRoutePoint = requests.LeftRoutePoint

// Session finds a client's session.
func (s *State) Session(id uint64) (*Session, bool) { return s.data().Sessions.Get(id) }

// Sessions yields the sessions by ID.
func (s *State) Sessions() iter.Seq[*Session] { return s.data().Sessions.Values() }

// Holders lists the sessions of a client's name whose connections must answer a probe before the
// client can open one.
func Holders(s *State, c *fsmpb.OpenSession) []*Session {
	_, held := sessions.Candidates(s.data(), c)
	return held
}

// NeedsProbe reports whether one of the Holders attached after they were probed. The next
// OpenSession probes it.
func (s *State) NeedsProbe(o *Session) bool { return sessions.NeedsProbe(s.data(), o) }

// Asked is the log index of the latest probe of a session's holder.
func (s *State) Asked() uint64 { return s.data().LastProbe }

// Monitor finds a client's monitor by its cross-reference ID.
func (s *State) Monitor(xref uint64) (*Monitor, bool) { return s.data().Monitors.Get(xref) }

// Monitors yields the clients' monitors by cross-reference ID.
func (s *State) Monitors() iter.Seq[*Monitor] { return s.data().Monitors.Values() }

// MonitorCount is the number of the clients' monitors.
func (s *State) MonitorCount() int { return s.data().Monitors.Len() }

// MonitorsOf is the number of a session's monitors.
func (s *State) MonitorsOf(session uint64) uint32 { return s.data().MonitorCounts.At(session) }

// OldestUnread is the position up to which every client of a switch has read its events.
func (s *State) OldestUnread(sw string) Position {
	return Position(sessions.OldestUnread(s.data(), sw))
}

// Awaited reports whether a client's MonitorStart waits for a device's snapshot.
func Awaited(s *State, d *Device) bool { return sessions.Awaited(s.data(), d) }

// Waiting returns a session whose MonitorStart on a device is pending, or 0.
func Waiting(s *State, d *Device) uint64 { return sessions.Waiting(s.data(), d) }

// Intent finds a request that has no outcome yet.
func (s *State) Intent(id uint64) (*Intent, bool) { return s.data().Intents.Get(id) }

// Intents yields the requests that have no outcome yet, oldest first.
func (s *State) Intents() iter.Seq[*Intent] { return s.data().Intents.Values() }

// Registrations yields the route registrations by ID.
func (s *State) Registrations() iter.Seq[*RouteRegistration] { return s.data().Registrations.Values() }

// Route finds an open routing dialogue by Holdline's crossRefIdentifier.
func (s *State) Route(id uint64) (*Route, bool) { return s.data().Routes.Get(id) }

// Routes yields the open routing dialogues by ID.
func (s *State) Routes() iter.Seq[*Route] { return s.data().Routes.Values() }
