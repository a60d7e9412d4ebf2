package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Type aliases, so that readers of this package need one import.
type (
	Call              = fsmpb.Call
	Connection        = fsmpb.Connection
	Device            = fsmpb.Device
	Switch            = fsmpb.Switch
	Link              = fsmpb.Link
	Node              = fsmpb.Node
	Session           = fsmpb.Session
	Monitor           = fsmpb.Monitor
	Intent            = fsmpb.Intent
	Route             = fsmpb.Route
	RouteRegistration = fsmpb.RouteRegistration
	Tombstone         = fsmpb.Tombstone
	Heard             = fsmpb.Heard
	Token             = fsmpb.Token
	Action            = fsmpb.Action
	Client            = fsmpb.Client
	Plan              = fsmpb.Plan
	Step              = fsmpb.Step
	Alarm             = fsmpb.Alarm
	SignOn            = fsmpb.SignOn
	Record            = fsmpb.Record
)

// State is the whole replicated state, as readers have it. A State that View returned
// never changes, and neither do the objects in it: copy before you change one.
type State struct{ data }

const sep = "\x00"

func deviceKey(sw, id string) string { return sw + sep + id }

// Index is the Raft index of the last applied entry, Term its term.
func (s *State) Index() uint64 { return s.index }

// Term is the Raft term of the last applied entry.
func (s *State) Term() uint64 { return s.term }

// TimeMS is the log time of the last applied entry, ms since the Unix epoch.
func (s *State) TimeMS() int64 { return s.timeMS }

// ClusterID is empty until the cluster is bootstrapped.
func (s *State) ClusterID() string { return s.clusterID }

// Seeding tells whether a leader must go on with the seed of a new cluster.
func (s *State) Seeding() bool { return s.seeding }

// Level is the committed feature level.
func (s *State) Level() uint32 { return s.level }

// Formed is the feature level at which the cluster was formed; 0 if an older release than
// that of LevelOperators did it. What is closed in new clusters stays open in older ones.
func (s *State) Formed() uint32 { return s.formed }

// Hash is the state hash and the index of the entry after which it was taken.
func (s *State) Hash() (hash, index uint64) { return s.hash, s.hashIndex }

// Counters count what happened since the cluster began.
func (s *State) Counters() *fsmpb.Counters { return s.counters }

// Settings are the limits and times that operators have set up, or their defaults.
func (s *State) Settings() *fsmpb.Settings { return s.settings }

// Feed is the recent part of the feed.
func (s *State) Feed() *Feed { return &s.feed }

// Call finds a live call.
func (s *State) Call(id uint64) (*Call, bool) { return s.calls.get(id) }

// Calls yields the live calls by ID.
func (s *State) Calls() iter.Seq[*Call] { return values(s.calls.all()) }

// CallsAfter yields the live calls with IDs above id, by ID.
func (s *State) CallsAfter(id uint64) iter.Seq[*Call] { return values(s.calls.from(id + 1)) }

// CallCount is the number of live calls.
func (s *State) CallCount() int { return s.calls.len() }

// Tombstone finds a call that ended less than the tombstone time ago.
func (s *State) Tombstone(id uint64) (*Tombstone, bool) { return s.tombstones.get(id) }

// CallByName finds the live call that a link names so.
func (s *State) CallByName(link, name string) (*Call, bool) {
	return s.calls.get(s.named(link, name))
}

// AgentAt is the device at which an agent is signed on; empty: none.
func (s *State) AgentAt(sw, agent string) string {
	for _, device := range under(&s.signedOn, deviceKey(sw, agent)+sep) {
		return device
	}
	return ""
}

// Device finds a device by its ID or one of its aliases.
func (s *State) Device(sw, id string) (*Device, bool) {
	return s.devices.get(deviceKey(sw, s.DeviceID(sw, id)))
}

// DeviceID resolves an alias; an unknown name stays as it is.
func (s *State) DeviceID(sw, id string) string {
	if to, ok := s.aliases.get(deviceKey(sw, id)); ok {
		return to
	}
	return id
}

// Devices yields the devices of a switch by ID; of all switches if sw is empty.
func (s *State) Devices(sw string) iter.Seq[*Device] {
	if sw == "" {
		return values(s.devices.all())
	}
	return values(under(&s.devices.tree, sw+sep))
}

// DevicesAfter yields the devices of a switch (empty: of all) that follow one of a switch.
func (s *State) DevicesAfter(sw, afterSwitch, after string) iter.Seq[*Device] {
	return func(yield func(*Device) bool) {
		for _, d := range s.devices.from(deviceKey(afterSwitch, after) + sep) {
			if (sw == "" || d.Switch == sw) && !yield(d) {
				return
			}
		}
	}
}

// Switch finds a switch.
func (s *State) Switch(name string) (*Switch, bool) { return s.switches.get(name) }

// Switches yields the switches by name.
func (s *State) Switches() iter.Seq[*Switch] { return values(s.switches.all()) }

// Link finds a link.
func (s *State) Link(name string) (*Link, bool) { return s.links.get(name) }

// Links yields the links by name.
func (s *State) Links() iter.Seq[*Link] { return values(s.links.all()) }

// Node finds a node.
func (s *State) Node(id string) (*Node, bool) { return s.nodes.get(id) }

// Nodes yields the nodes by ID.
func (s *State) Nodes() iter.Seq[*Node] { return values(s.nodes.all()) }

// Client finds a client that operators named.
func (s *State) Client(name string) (*Client, bool) { return s.clients.get(name) }

// Clients yields the clients that operators named, by name.
func (s *State) Clients() iter.Seq[*Client] { return values(s.clients.all()) }

// ClientsChanged is the index of the entry that last changed a client; 0 if the cluster
// never had one of its own.
func (s *State) ClientsChanged() uint64 { return s.clientsChanged }

// Session finds a client's session.
func (s *State) Session(id uint64) (*Session, bool) { return s.sessions.get(id) }

// Sessions yields the sessions by ID.
func (s *State) Sessions() iter.Seq[*Session] { return values(s.sessions.all()) }

// Monitors yields the clients' monitors by cross reference ID.
func (s *State) Monitors() iter.Seq[*Monitor] { return values(s.monitors.all()) }

// MonitorCount is the number of the clients' monitors.
func (s *State) MonitorCount() int { return s.monitors.len() }

// Intents yields the intents without an outcome, oldest first.
func (s *State) Intents() iter.Seq[*Intent] { return values(s.intents.all()) }

// Intent finds an intent without an outcome.
func (s *State) Intent(id uint64) (*Intent, bool) { return s.intents.get(id) }

// Registrations yields the route registrations by ID.
func (s *State) Registrations() iter.Seq[*RouteRegistration] { return values(s.registrations.all()) }

// Routes yields the open routing dialogues by ID.
func (s *State) Routes() iter.Seq[*Route] { return values(s.routes.all()) }

// Route finds an open routing dialogue by our crossRefIdentifier.
func (s *State) Route(id uint64) (*Route, bool) { return s.routes.get(id) }

// Alarms yields what needs a person, or did, as it was raised.
func (s *State) Alarms() iter.Seq[*Alarm] { return values(s.alarms.all()) }

// MonitorsOf is how many monitors a session has.
func (s *State) MonitorsOf(session uint64) uint32 { return s.owning.at(session) }

func hasAny[V any](seq iter.Seq[V], fits func(V) bool) bool {
	for v := range seq {
		if fits(v) {
			return true
		}
	}
	return false
}

// ofSwitch lists what belongs to a switch. It may be changed meanwhile.
func ofSwitch[V interface{ GetSwitch() string }](all iter.Seq[V], sw string) (list []V) {
	for v := range all {
		if v.GetSwitch() == sw {
			list = append(list, v)
		}
	}
	return list
}

func values[K any, V any](seq iter.Seq2[K, V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for _, v := range seq {
			if !yield(v) {
				return
			}
		}
	}
}
