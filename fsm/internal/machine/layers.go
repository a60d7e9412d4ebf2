package machine

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/calls/tracks"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/links/gaps"
	"github.com/holdline/holdline/fsm/internal/sites"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Layers are the owners of one store's tables. No layer knows this type: each gets its own tables
// and the lower layers that it calls.
type Layers struct {
	Store *state.Store
	Txn   *state.Txn

	Calls        *callmodel.Calls
	Devices      *callmodel.Devices
	Relay        *streams.Relay
	Tracks       *tracks.Tracks
	SignOns      *signon.SignOns
	Intents      *requests.Intents
	Routes       *requests.Routes
	Routers      *requests.Routers
	Sessions     *sessions.Sessions
	Monitors     *sessions.Monitors
	Links        *links.Links
	Gaps         *gaps.Lists
	Sites        *sites.Sites
	Islands      *sites.Islands
	Operators    *admin.Operators
	Alarms       *admin.Alarms
	Provisioning *admin.Provisioning
	Journals     *journal.Journals

	// FactApplied, if set, observes each fact that takes effect from feature level 11 on. Nodes leave it nil.
	FactApplied func(*fsmpb.Fact, callmodel.Verdict)

	src      callmodel.Source // of the fact being applied; kept here so that a fact allocates none
	released []*fsmpb.Fact    // the waiting facts that the present command has applied
	followed state.Position   // up to which the journals have followed the feed
}

// NewLayers connects the layers, lowest first.
func NewLayers(store *state.Store) *Layers {
	txn, w := store.Txn(), store.Writers()
	t := &Layers{Store: store, Txn: txn}
	t.Operators = admin.NewOperators(txn, w.Tokens, w.Actions)
	t.Alarms = admin.NewAlarms(txn, w.Alarms)

	notify := new(callmodel.Observers)
	t.Calls, t.Devices = callmodel.New(txn, callmodel.Tables{
		Calls: w.Calls, Tombstones: w.Tombstones, Devices: w.Devices, Switches: w.Switches, ClientCallIDs: w.ClientCallIDs,
	}, notify)
	t.Relay = streams.New(txn, streams.Tables{RelayedCalls: w.RelayedCalls, Switches: w.Switches}, t.Calls, t.Devices)
	t.Tracks = tracks.New(txn, tracks.Tables{Waiting: w.WaitingFacts, Switches: w.Switches}, t.Calls, t.Relay, t.applyFact)
	t.SignOns = signon.New(txn, w.SignOns, t.Devices)
	t.Intents, t.Routes, t.Routers = requests.New(txn,
		requests.Tables{Intents: w.Intents, Routes: w.Routes, Registrations: w.Registrations, KeyedOutcomes: w.KeyedOutcomes},
		t.Calls, t.Devices, t.Relay, t.Operators)
	t.Sessions, t.Monitors = sessions.New(txn,
		sessions.Tables{Sessions: w.Sessions, Monitors: w.Monitors, Expired: w.ExpiredMonitors, Switches: w.Switches},
		sessions.Deps{Calls: t.Calls, Devices: t.Devices, Relay: t.Relay, SignOns: t.SignOns, Intents: t.Intents, Routes: t.Routes, Routers: t.Routers})
	t.Gaps = gaps.New(txn, w.GapLists, t.Devices)
	t.Links = links.New(txn,
		links.Tables{Links: w.Links, Switches: w.Switches, SeenEvents: w.SeenEvents, Notes: w.Notes},
		links.Deps{Calls: t.Calls, Devices: t.Devices, Relay: t.Relay, Intents: t.Intents, Routes: t.Routes, Monitors: t.Monitors, Gaps: t.Gaps})
	t.Journals = journal.New(txn, journal.Tables{
		Subscriptions: w.Subscriptions, Journals: w.Journals, Entries: w.JournalEntries,
		CallRecords: w.CallRecords, JoinedCalls: w.JoinedCalls, EndedCalls: w.EndedCalls, Webhooks: w.Webhooks,
	}, t.Calls, t.Devices, t.Gaps)
	t.Gaps.Observer = t.Journals
	t.Sites, t.Islands = sites.New(txn,
		sites.Tables{
			Nodes: w.Nodes, IslandParts: w.IslandParts, Switches: w.Switches, Links: w.Links,
			OfClients: []interface{ Clear() }{w.Sessions, w.Monitors, w.Intents, w.Registrations, w.Routes, w.Subscriptions},
		},
		sites.Deps{Calls: t.Calls, Devices: t.Devices, Relay: t.Relay, SignOns: t.SignOns, Intents: t.Intents, Sessions: t.Sessions, Links: t.Links, Journals: t.Journals})
	t.Provisioning = admin.NewProvisioning(txn,
		admin.Tables{Switches: w.Switches, Links: w.Links, Nodes: w.Nodes, Clients: w.Clients, Plans: w.Plans, Steps: w.Steps, Notes: w.Notes},
		admin.Deps{
			Calls: t.Calls, Devices: t.Devices, Relay: t.Relay, SignOns: t.SignOns, Intents: t.Intents, Routes: t.Routes,
			Sessions: t.Sessions, Sites: t.Sites, Islands: t.Islands, Operators: t.Operators,
		})

	*notify = callmodel.Observers{Streams: t.Relay, Monitors: t.Monitors, Intents: t.Intents, Routes: t.Routes, Gaps: t.Gaps, Alarms: t.Alarms, Journals: t.Journals}
	return t
}

// Begin starts an entry. Store.End finishes it.
func (t *Layers) Begin(index, term uint64, timeMS int64) {
	t.Links.BeginEntry()
	t.Relay.SetSource(nil)
	previousMS := t.Txn.TimeMS
	if newTerm := t.Store.Begin(index, term, timeMS); newTerm {
		t.Sessions.ExtendDeadlines()
		t.Gaps.NewTerm(previousMS)
	}
}
