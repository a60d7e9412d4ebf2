package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// data is all that is replicated, and what is worked out from it.
type data struct {
	clusterID  string
	seeding    bool
	generation uint64 // counts the times that the cluster was begun anew with one node
	index      uint64 // last applied entry
	term       uint64
	timeMS     int64
	level      uint32
	formed     uint32 // feature level at which the cluster was formed; 0: below LevelOperators
	entries    uint64
	hash       uint64
	hashIndex  uint64

	clientsChanged uint64        // the entry that last changed a client; 0: there never was any
	island         *fsmpb.Island // whose this state is; nil: the cluster's

	settings *fsmpb.Settings // immutable
	counters *fsmpb.Counters // the machine's own; a view holds a copy

	switches      table[string, *Switch]
	links         table[string, *Link]
	nodes         table[string, *Node]
	devices       table[string, *Device] // by deviceKey
	calls         table[uint64, *Call]
	tombstones    table[uint64, *Tombstone] // by call ID
	sessions      table[uint64, *Session]
	monitors      table[uint64, *Monitor]
	intents       table[uint64, *Intent]
	registrations table[uint64, *RouteRegistration]
	routes        table[uint64, *Route]
	deadlines     table[string, *fsmpb.Deadline] // by kind and key
	heard         table[uint64, *Heard]          // by seq
	tokens        table[string, *Token]
	actions       table[uint64, *Action]
	clients       table[string, *Client]
	plans         table[uint64, *Plan] // one at most
	steps         table[uint32, *Step] // of the plan
	alarms        table[uint64, *Alarm]
	signOns       table[string, *SignOn] // by signOnKey
	islandParts   table[string, *fsmpb.IslandPart]
	relayed       table[uint64, *fsmpb.RelayedCall]
	feed          Feed

	// Worked out from the tables, as they change.
	aliases    tree[string, string]   // deviceKey of an alias → device ID
	signedOn   tree[string, string]   // deviceKey of an agent, and device → device ID
	names      tree[string, uint64]   // bearerKey → call ID, live and retired
	identities tree[string, uint64]   // switch, identity and session → session
	watchers   tree[string, uint64]   // deviceKey and xref → xref of a device monitor
	owned      tree[string, uint64]   // session and xref → xref
	owning     tree[uint64, uint32]   // session → number of its monitors
	heardBy    tree[string, uint64]   // heardKey → seq
	due        tree[string, string]   // deadlines by dueKey → key in deadlines
	roster     tree[string, string]   // groupKey and device ID → deviceKey
	tallies    tree[string, Tally]    // by groupKey
	starting   tree[string, uint64]   // switch and xref → xref of a pending monitor
	signedBy   tree[string, struct{}] // SignOn.By and signOnKey
	homes      tree[string, struct{}] // site and deviceKey of the DNs that it owns
	bound      tree[string, uint64]   // link and the switch's call ID → relayed call
	renames    uint64                 // counts changes of names and bound on this node: see lookup
	streams    tree[string, uint64]   // deviceKey and relayed call → relayed call, while the device has a connection
	sited      int                    // switches and devices that say where they are
	asked      uint64                 // the newest Session.Asked
	traits     tree[string, uint64]   // traitKey → call ID; the machine's own, a view doesn't read it
}

// baseLevel is the feature level of a new cluster.
const baseLevel = 1

func newState() *State {
	s := new(State)
	s.data = data{
		level:    baseLevel,
		settings: DefaultSettings(),
		counters: new(fsmpb.Counters),

		switches:      newTable((*Switch).GetName, s.switchChanged),
		links:         newTable((*Link).GetName, nil),
		nodes:         newTable((*Node).GetId, nil),
		devices:       newTable(func(d *Device) string { return deviceKey(d.Switch, d.Id) }, s.deviceChanged),
		calls:         newTable((*Call).GetId, s.callChanged),
		tombstones:    newTable((*Tombstone).GetCall, s.tombstoneChanged),
		sessions:      newTable((*Session).GetId, s.sessionChanged),
		monitors:      newTable((*Monitor).GetXref, s.monitorChanged),
		intents:       newTable((*Intent).GetId, nil),
		registrations: newTable((*RouteRegistration).GetId, nil),
		routes:        newTable((*Route).GetId, nil),
		deadlines:     newTable(func(d *fsmpb.Deadline) string { return deadlineKey(d.Kind, d.Key) }, s.deadlineChanged),
		heard:         newTable((*Heard).GetSeq, s.heardChanged),
		tokens:        newTable((*Token).GetName, nil),
		actions:       newTable((*Action).GetId, nil),
		clients:       newTable((*Client).GetName, nil),
		plans:         newTable((*Plan).GetId, nil),
		steps:         newTable((*Step).GetN, nil),
		alarms:        newTable((*Alarm).GetId, nil),
		signOns:       newTable(signOnKey, s.signOnChanged),
		islandParts:   newTable(islandPartKey, nil),
		relayed:       newTable((*fsmpb.RelayedCall).GetId, s.relayedChanged),
	}
	for _, x := range s.indexes() {
		x.clear()
	}
	s.traits.clear()
	return s
}

// stored is a table as copies, snapshots and the state hash see it.
type stored interface {
	fork()
	adopt(from any)
	share(kind byte) adder
	write(w *snapshotWriter, kind byte)
	load(proto.Message) bool
}

// tables lists the tables in the order of the snapshot: switches before devices, whose
// lists go by the switch's epoch. Their places are part of the hash.
func (s *data) tables() [tableCount]stored {
	return [...]stored{&s.switches, &s.links, &s.nodes, &s.devices, &s.calls, &s.tombstones, &s.sessions, &s.monitors,
		&s.intents, &s.registrations, &s.routes, &s.deadlines, &s.heard,
		&s.tokens, &s.actions, &s.clients, &s.plans, &s.steps, &s.alarms, &s.signOns, &s.islandParts, &s.relayed}
}

// index is worked out from the tables.
type index interface {
	clear()
	fork()
	adopt(from any)
}

// indexes lists what views have of the indexes.
func (s *data) indexes() [16]index {
	return [...]index{&s.aliases, &s.signedOn, &s.names, &s.identities, &s.watchers, &s.owned, &s.owning, &s.heardBy, &s.due,
		&s.roster, &s.tallies, &s.starting, &s.signedBy, &s.homes, &s.bound, &s.streams}
}

// trial is a copy of what operators have set up and of what that may stand in the way of. It may be
// changed; nobody sees it.
func (s *data) trial() *State {
	c := newState()
	c.index, c.term, c.timeMS, c.level, c.clusterID = s.index, s.term, s.timeMS, s.level, s.clusterID
	c.settings, c.counters = s.settings, proto.CloneOf(s.counters)
	from := s.tables()
	for i, t := range c.tables() {
		t.adopt(from[i])
	}
	indexes := s.indexes()
	for i, x := range c.indexes() {
		x.adopt(indexes[i])
	}
	return c
}

// picture is a copy of the state that never changes. It costs the same however large
// the state is: tables and feed are shared until the machine changes them.
func (s *data) picture() *State {
	s.feed.shared = true
	c := &State{*s}
	c.counters = proto.CloneOf(s.counters)
	for _, t := range c.tables() {
		t.fork()
	}
	for _, x := range c.indexes() {
		x.fork()
	}
	return c
}
