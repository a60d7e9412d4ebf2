package state

import (
	"errors"
	"fmt"
	"maps"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Data is the replicated state and the indexes derived from it.
type Data struct {
	ClusterID  string
	Seeding    bool
	Generation uint64 // counts recoveries from a single node
	Index      uint64 // last applied entry
	Term       uint64
	TimeMS     int64
	Level      uint32
	Formed     uint32 // feature level at which the cluster was formed; 0: below LevelOperators
	Entries    uint64
	Hash       uint64
	HashIndex  uint64

	ClientsChanged uint64        // the entry that last changed a client, or 0
	Island         *fsmpb.Island // nil in the cluster's state

	callIDRanges []*fsmpb.CallIDRange // oldest first; immutable

	WallClock *fsmpb.WallClock // immutable; may be nil
	Settings  *fsmpb.Settings  // immutable
	Counters  *fsmpb.Counters  // the machine's own; a view holds a copy

	Switches      Table[string, *fsmpb.Switch]
	Links         Table[string, *fsmpb.Link]
	Nodes         Table[string, *fsmpb.Node]
	Devices       Table[string, *fsmpb.Device] // by DeviceKey
	Calls         Table[uint64, *fsmpb.Call]
	Tombstones    Table[uint64, *fsmpb.Tombstone] // by call ID
	Sessions      Table[uint64, *fsmpb.Session]
	Monitors      Table[uint64, *fsmpb.Monitor]
	Intents       Table[uint64, *fsmpb.Intent]
	Registrations Table[uint64, *fsmpb.RouteRegistration]
	Routes        Table[uint64, *fsmpb.Route]
	Deadlines     Table[string, *fsmpb.Deadline] // by kind and key
	SeenEvents    Table[uint64, *fsmpb.Heard]    // by seq
	Tokens        Table[string, *fsmpb.Token]
	Actions       Table[uint64, *fsmpb.Action]
	Clients       Table[string, *fsmpb.Client]
	Plans         Table[uint64, *fsmpb.Plan] // one at most
	Steps         Table[uint32, *fsmpb.Step] // of the plan
	Alarms        Table[uint64, *fsmpb.Alarm]
	SignOns       Table[string, *fsmpb.SignOn] // by SignOnKey
	IslandParts   Table[string, *fsmpb.IslandPart]
	RelayedCalls  Table[uint64, *fsmpb.RelayedCall]
	Feed          Feed

	ExpiredMonitors Table[string, *fsmpb.ExpiredMonitor] // by ExpiredKey
	Notes           Table[string, *fsmpb.Note]           // by NoteKey
	ClientCallIDs   Table[uint64, *fsmpb.ClientCallID]   // by call
	WaitingFacts    Table[string, *fsmpb.WaitingFact]    // by WaitingKey

	Subscriptions  Table[string, *fsmpb.Subscriptions] // by node
	Journals       Table[string, *fsmpb.Journal]
	JournalEntries History[*fsmpb.JournalEntry]
	CallRecords    Table[uint64, *fsmpb.CallRecord] // of the live calls of switches with a journal
	GapLists       Table[string, *fsmpb.GapList]    // by switch
	JoinedCalls    Table[uint64, *fsmpb.JoinedCall] // by the ID of the record
	EndedCalls     History[*fsmpb.EndedCall]
	Webhooks       Table[string, *fsmpb.Webhook]
	KeyedOutcomes  Table[uint64, *fsmpb.KeyedOutcome]

	// Derived from the tables as they change.
	Aliases         Tree[string, string]   // DeviceKey of an alias → device ID
	spellings       Tree[string, string]   // DeviceKey of a spelling, and device → device ID
	clientCalls     Tree[string, uint64]   // clientCallKey → call
	clientCallOrder Tree[string, uint64]   // ClientCallID.Checked and call → call
	signedOn        Tree[string, string]   // DeviceKey of an agent, and device → device ID
	callIDs         postings               // link and the switch's call ID → live calls, and retired ones
	identities      Tree[string, uint64]   // switch, identity and session → session
	deviceMonitors  postings               // device → xrefs of its monitors
	callFollowers   postings               // device → xrefs of those that are of the call type
	sessionMonitors Tree[string, uint64]   // session and xref → xref
	MonitorCounts   Tree[uint64, uint32]   // session → number of its monitors
	SeenByID        Tree[string, uint64]   // EventKey → seq
	deadlineOrder   Tree[string, string]   // dueKey → key in Deadlines
	roster          Tree[string, string]   // groupKey and device ID → DeviceKey
	tallies         Tree[string, Tally]    // by groupKey
	expiredOrder    Tree[string, string]   // log index and ExpiredKey → ExpiredKey
	pendingMonitors Tree[string, uint64]   // switch and xref → xref of a pending monitor
	SignOnsByOwner  Tree[string, struct{}] // SignOn.By and SignOnKey
	DevicesBySite   Tree[string, struct{}] // site and DeviceKey of its signed-on DNs
	idChanges       uint64                 // counts changes of callIDs and bindings on this node: see lookup
	streams         postings               // device → relayed calls in which it has a connection
	unreached       postings               // device → ended relayed calls that await it
	waitingOn       Tree[string, struct{}] // switch, a device or call ID of a waiting fact, and its WaitingKey
	endedByID       Tree[uint64, uint64]   // call ID → its highest EndedCall.Number
	endedEarlier    Tree[string, uint64]   // call ID and number → each lower number of a call that has ended more than once
	endedLegacy     Tree[uint64, uint64]   // see legacy_ended.go
	suspended       Tree[string, uint64]   // DeviceKey of a party, and call ID → call ID of a suspended record
	joinedBySegment Tree[uint64, uint64]   // call ID of a segment → key in JoinedCalls
	legs            Tree[string, uint64]   // see legKeys
	queues          Tree[string, string]   // DeviceKey of an ACD device → the same
	keyedByName     Tree[string, uint64]   // client and key → KeyedOutcome.Number
	keyedOrder      Tree[string, uint64]   // client and number → KeyedOutcome.Number
	KeyCounts       Tree[string, int]      // client → number of its KeyedOutcomes
	Sited           int                    // number of switches and devices with a site
	provisioned     int                    // number of provisioned DNs
	LastProbe       uint64                 // the newest Session.Asked
	traits          postings               // trait → live calls
	departures      postings               // see Departed

	// Only Apply reads these. They are nil in a view, which goroutines share.
	recent         *recentDevices
	bindings       bindings
	secondBindings bindings // of those with CallName.Second
}

// BaseLevel is the feature level of a new cluster.
const BaseLevel = 1

// init makes s the state of a new cluster. The tables keep pointers to s.
func (s *Data) init() {
	*s = Data{
		Level:    BaseLevel,
		Settings: DefaultSettings(),
		Counters: new(fsmpb.Counters),

		recent: new(recentDevices), bindings: make(bindings), secondBindings: make(bindings),
	}
	for _, t := range &schema {
		t.create(s)
	}
}

// index is derived from the tables.
type index interface {
	equal(other any) bool
	freeze()
	adopt(from any)
}

// indexes lists all indexes.
func (s *Data) indexes() [34]index {
	return [...]index{&s.Aliases, &s.signedOn, &s.callIDs, &s.identities, &s.deviceMonitors, &s.callFollowers, &s.sessionMonitors, &s.MonitorCounts, &s.SeenByID, &s.deadlineOrder,
		&s.roster, &s.tallies, &s.pendingMonitors, &s.SignOnsByOwner, &s.DevicesBySite, &s.streams, &s.unreached, &s.waitingOn, &s.expiredOrder,
		&s.spellings, &s.clientCalls, &s.clientCallOrder, &s.endedByID, &s.endedEarlier, &s.endedLegacy, &s.suspended, &s.queues, &s.keyedByName, &s.keyedOrder, &s.KeyCounts, &s.traits, &s.departures,
		&s.joinedBySegment, &s.legs}
}

// Plan returns the configuration plan, if there is one.
func (s *Data) Plan() (*fsmpb.Plan, bool) {
	for _, p := range s.Plans.All() {
		return p, true
	}
	return nil, false
}

// CompareDerived compares what a Raft snapshot does not hold: the data that is derived from tables
// and feed. A restored state must derive the same.
func CompareDerived(a, b *Data) error {
	others := b.indexes()
	for i, x := range a.indexes() {
		if !x.equal(others[i]) {
			return fmt.Errorf("index %d of Data.indexes differs", i)
		}
	}
	if !maps.Equal(a.bindings, b.bindings) || !maps.Equal(a.secondBindings, b.secondBindings) {
		return errors.New("bindings differ")
	}
	totals := func(s *Data) string {
		return fmt.Sprintf("%d DNs, %d objects with a site, %d of %d records in %d bytes up to %s", s.provisioned, s.Sited, s.Feed.count, s.Feed.seq, s.Feed.bytes, s.Feed.last)
	}
	if totals(a) != totals(b) {
		return fmt.Errorf("totals differ: %s; %s", totals(a), totals(b))
	}
	return compareFeeds(&a.Feed, &b.Feed)
}

// compareFeeds compares what readers select records by, in two feeds of one length.
func compareFeeds(a, b *Feed) (err error) {
	var stored []*storedRecord
	a.after(a.floor, func(i FeedItem) bool {
		stored = append(stored, i.k)
		return true
	})
	b.after(b.floor, func(i FeedItem) bool {
		if stored[0].recordTraits != i.k.recordTraits {
			err = fmt.Errorf("record %s of the feed differs", i.At())
		}
		stored = stored[1:]
		return err == nil
	})
	return err
}
