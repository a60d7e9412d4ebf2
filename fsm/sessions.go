package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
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
func (s *State) Session(id uint64) (*Session, bool) { return dataOf(s).Sessions.Get(id) }

// Sessions yields the sessions by ID.
func (s *State) Sessions() iter.Seq[*Session] { return dataOf(s).Sessions.Values() }

// Holders lists the sessions of a client's name whose connections must answer a probe before the
// client can open one.
func Holders(s *State, c *fsmpb.OpenSession) []*Session {
	_, held := sessions.Candidates(dataOf(s), c)
	return held
}

// SessionsOf lists the sessions of one identity on a switch.
//
//go:noinline
func (s *State) SessionsOf(sw, identity string) []*Session { return dataOf(s).SessionsOf(sw, identity) }

// NeedsProbe reports whether one of the Holders attached after they were probed. The next
// OpenSession probes it.
//
//go:noinline
func (s *State) NeedsProbe(o *Session) bool { return sessions.NeedsProbe(dataOf(s), o) }

// Asked is the log index of the latest probe of a session's holder.
//
//go:noinline
func (s *State) Asked() uint64 { return dataOf(s).LastProbe }

// Monitor finds a client's monitor by its cross-reference ID.
func (s *State) Monitor(xref uint64) (*Monitor, bool) { return dataOf(s).Monitors.Get(xref) }

// Monitors yields the clients' monitors by cross-reference ID.
func (s *State) Monitors() iter.Seq[*Monitor] { return dataOf(s).Monitors.Values() }

// MonitorsAfter is Monitors, starting after a cross-reference ID.
//
//go:noinline
func (s *State) MonitorsAfter(xref uint64) iter.Seq[*Monitor] {
	return state.Values(dataOf(s).Monitors.From(xref + 1))
}

// MonitorCount is the number of the clients' monitors.
//
//go:noinline
func (s *State) MonitorCount() int { return dataOf(s).Monitors.Len() }

// MonitorsOf is the number of a session's monitors.
func (s *State) MonitorsOf(session uint64) uint32 { return dataOf(s).MonitorCounts.At(session) }

// OldestUnread is the position up to which every client of a switch has read its events.
func (s *State) OldestUnread(sw string) Position {
	return Position(sessions.OldestUnread(dataOf(s), sw))
}

// Awaited reports whether a client's MonitorStart waits for a device's snapshot.
func Awaited(s *State, d *Device) bool { return sessions.Awaited(dataOf(s), d) }

// AwaitedDevices yields the devices of a switch for which Awaited is true.
func AwaitedDevices(s *State, sw string) iter.Seq[*Device] {
	return sessions.AwaitedDevices(dataOf(s), sw)
}

// Waiting returns a session whose MonitorStart on a device is pending, or 0.
func Waiting(s *State, d *Device) uint64 { return sessions.Waiting(dataOf(s), d) }

// Intent finds a request that has no outcome yet.
func (s *State) Intent(id uint64) (*Intent, bool) { return dataOf(s).Intents.Get(id) }

// Intents yields the requests that have no outcome yet, oldest first.
func (s *State) Intents() iter.Seq[*Intent] { return dataOf(s).Intents.Values() }

// Registrations yields the route registrations by ID.
func (s *State) Registrations() iter.Seq[*RouteRegistration] { return dataOf(s).Registrations.Values() }

// Route finds an open routing dialogue by Holdline's crossRefIdentifier.
func (s *State) Route(id uint64) (*Route, bool) { return dataOf(s).Routes.Get(id) }

// Routes yields the open routing dialogues by ID.
func (s *State) Routes() iter.Seq[*Route] { return dataOf(s).Routes.Values() }
