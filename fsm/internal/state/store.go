package state

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// View hides a Data from packages that do not import this one. fsm.State is defined as a View.
type View struct {
	// data is a *Data. The compiler instantiates every generic table again in each package that can
	// reach its type, through a field, a method or an inlined function.
	data any
}

// DataOf returns the state behind a view. That of the zero View has no tables.
func DataOf(v *View) *Data {
	if s, ok := v.data.(*Data); ok {
		return s
	}
	return new(Data)
}

// Store owns the one mutable state of a node and its hash. Only its holder can obtain Writers.
// It is not safe for concurrent use; its views are.
type Store struct {
	data Data
	txn  Txn
	sums sums
}

// NewStore returns the state of a new cluster.
func NewStore() *Store {
	st := new(Store)
	st.data.init()
	st.txn.Data, st.sums = &st.data, newSums(&st.data)
	return st
}

// Trial returns a private copy of a state on which configuration changes can be tried. It has no
// feed, hash or bindings. Trial must not run twice at once on one Data.
func Trial(s *Data) *Store {
	st := NewStore()
	c := &st.data
	c.Index, c.Term, c.TimeMS, c.Level, c.ClusterID = s.Index, s.Term, s.TimeMS, s.Level, s.ClusterID
	c.Settings, c.Counters = s.Settings, copyCounters(s.Counters)
	for _, t := range &schema {
		t.of(c).adopt(t.of(s))
	}
	indexes := s.indexes()
	for i, x := range c.indexes() {
		x.adopt(indexes[i])
	}
	return st
}

// Txn returns the store's transaction, which is the same for all entries.
func (st *Store) Txn() *Txn { return &st.txn }

// Live returns a view that changes with the store.
func (st *Store) Live() *View { return &View{&st.data} }

// View returns an immutable copy in constant time: tables and feed are copied on write.
func (st *Store) View() *View {
	st.data.Feed.shared = true
	for _, t := range &schema {
		t.of(&st.data).freeze()
	}
	for _, x := range st.data.indexes() {
		x.freeze()
	}
	c := new(st.data)
	c.Counters, c.recent, c.bindings, c.secondBindings = copyCounters(c.Counters), nil, nil, nil
	for _, t := range &schema {
		t.of(c).detach()
	}
	return &View{c}
}

// Begin starts an entry, and reports whether it is the first of a Raft term.
func (st *Store) Begin(index, term uint64, timeMS int64) (newTerm bool) {
	s := &st.data
	newTerm = term > s.Term
	s.Index, s.Term = index, term
	previousMS := s.TimeMS
	s.TimeMS = max(s.TimeMS, timeMS) // log time never goes back
	if newTerm {
		s.awaitWallTime(previousMS)
	}
	s.Entries++
	st.txn.offset, st.txn.ReceivedMS, st.txn.SilentMS = 0, 0, 0
	return newTerm
}

// End finishes an entry: it trims the feed and stores the state hash every HashEvery entries.
func (st *Store) End() {
	s := &st.data
	s.Feed.trim(s.MaxFeedRecords(), s.MaxFeedBytes())
	if done := s.Entries % HashEvery; done == 0 {
		st.TakeHash()
	} else {
		st.sums.keepUp(HashEvery - done)
	}
}

// Hash computes the hash of the present state.
func (st *Store) Hash() uint64 { return st.sums.hash(&st.data) }

// TakeHash stores the hash of the present state in the state.
func (st *Store) TakeHash() {
	st.data.Hash, st.data.HashIndex = st.Hash(), st.data.Index
}

// ObjectSum is the sum of the objects' hashes as entries wrote them. WriteSnapshot returns the same
// sum unless memory is corrupt.
func (st *Store) ObjectSum() uint64 { return st.sums.objects(&st.data) }

// Writers has a Writer for each table but the deadlines, which Txn sets.
type Writers struct {
	Switches      Writer[string, *fsmpb.Switch]
	Links         Writer[string, *fsmpb.Link]
	Nodes         Writer[string, *fsmpb.Node]
	Devices       Writer[string, *fsmpb.Device]
	Calls         Writer[uint64, *fsmpb.Call]
	Tombstones    Writer[uint64, *fsmpb.Tombstone]
	Sessions      Writer[uint64, *fsmpb.Session]
	Monitors      Writer[uint64, *fsmpb.Monitor]
	Intents       Writer[uint64, *fsmpb.Intent]
	Registrations Writer[uint64, *fsmpb.RouteRegistration]
	Routes        Writer[uint64, *fsmpb.Route]
	SeenEvents    Writer[uint64, *fsmpb.Heard]
	Tokens        Writer[string, *fsmpb.Token]
	Actions       Writer[uint64, *fsmpb.Action]
	Clients       Writer[string, *fsmpb.Client]
	Plans         Writer[uint64, *fsmpb.Plan]
	Steps         Writer[uint32, *fsmpb.Step]
	Alarms        Writer[uint64, *fsmpb.Alarm]
	SignOns       Writer[string, *fsmpb.SignOn]
	IslandParts   Writer[string, *fsmpb.IslandPart]
	RelayedCalls  Writer[uint64, *fsmpb.RelayedCall]

	ClientCallIDs   Writer[uint64, *fsmpb.ClientCallID]
	ExpiredMonitors Writer[string, *fsmpb.ExpiredMonitor]
	Notes           Writer[string, *fsmpb.Note]
	WaitingFacts    Writer[string, *fsmpb.WaitingFact]

	Subscriptions  Writer[string, *fsmpb.Subscriptions]
	Journals       Writer[string, *fsmpb.Journal]
	JournalEntries HistoryWriter[*fsmpb.JournalEntry]
	GapLists       Writer[string, *fsmpb.GapList]
	JoinedCalls    Writer[uint64, *fsmpb.JoinedCall]
	CallRecords    Writer[uint64, *fsmpb.CallRecord]
	EndedCalls     HistoryWriter[*fsmpb.EndedCall]
	Webhooks       Writer[string, *fsmpb.Webhook]
	KeyedOutcomes  Writer[uint64, *fsmpb.KeyedOutcome]
}

// Writers returns the Writers of the store's tables.
func (st *Store) Writers() Writers {
	s := &st.data
	return Writers{
		Switches:      writerOf(&s.Switches),
		Links:         writerOf(&s.Links),
		Nodes:         writerOf(&s.Nodes),
		Devices:       writerOf(&s.Devices),
		Calls:         writerOf(&s.Calls),
		Tombstones:    writerOf(&s.Tombstones),
		Sessions:      Writer[uint64, *fsmpb.Session]{&s.Sessions, copySession},
		Monitors:      Writer[uint64, *fsmpb.Monitor]{&s.Monitors, copyMonitor},
		Intents:       writerOf(&s.Intents),
		Registrations: writerOf(&s.Registrations),
		Routes:        writerOf(&s.Routes),
		SeenEvents:    writerOf(&s.SeenEvents),
		Tokens:        writerOf(&s.Tokens),
		Actions:       writerOf(&s.Actions),
		Clients:       writerOf(&s.Clients),
		Plans:         writerOf(&s.Plans),
		Steps:         writerOf(&s.Steps),
		Alarms:        writerOf(&s.Alarms),
		SignOns:       writerOf(&s.SignOns),
		IslandParts:   writerOf(&s.IslandParts),
		RelayedCalls:  writerOf(&s.RelayedCalls),

		ClientCallIDs:   writerOf(&s.ClientCallIDs),
		ExpiredMonitors: writerOf(&s.ExpiredMonitors),
		Notes:           writerOf(&s.Notes),
		WaitingFacts:    writerOf(&s.WaitingFacts),

		Subscriptions:  writerOf(&s.Subscriptions),
		Journals:       writerOf(&s.Journals),
		JournalEntries: HistoryWriter[*fsmpb.JournalEntry]{&s.JournalEntries},
		GapLists:       writerOf(&s.GapLists),
		JoinedCalls:    writerOf(&s.JoinedCalls),
		CallRecords:    writerOf(&s.CallRecords),
		EndedCalls:     HistoryWriter[*fsmpb.EndedCall]{&s.EndedCalls},
		Webhooks:       writerOf(&s.Webhooks),
		KeyedOutcomes:  writerOf(&s.KeyedOutcomes),
	}
}

func writerOf[K keyType, V Row](t *Table[K, V]) Writer[K, V] {
	return Writer[K, V]{t, proto.CloneOf[V]}
}
