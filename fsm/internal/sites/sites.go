package sites

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Tables are the tables that this package changes. An island starts by emptying those of clients.
type Tables struct {
	Nodes       state.Writer[string, *fsmpb.Node]
	IslandParts state.Writer[string, *fsmpb.IslandPart]
	Switches    state.Writer[string, *fsmpb.Switch]
	Links       state.Writer[string, *fsmpb.Link]
	OfClients   []interface{ Clear() }
}

// Deps are the lower layers that this package calls.
type Deps struct {
	Calls    *callmodel.Calls
	Devices  *callmodel.Devices
	Relay    *streams.Relay
	SignOns  *signon.SignOns
	Intents  *requests.Intents
	Sessions *sessions.Sessions
	Links    *links.Links
	Journals *journal.Journals
}

// New returns the package's two parts.
func New(txn *state.Txn, w Tables, d Deps) (*Sites, *Islands) {
	s := &Sites{Txn: txn, nodeTable: w.Nodes, switchTable: w.Switches, signOns: d.SignOns, sessions: d.Sessions}
	return s, &Islands{
		Txn: txn, partTable: w.IslandParts, nodeTable: w.Nodes, switchTable: w.Switches, linkTable: w.Links, clientTables: w.OfClients,
		calls: d.Calls, devices: d.Devices, relay: d.Relay, signOns: d.SignOns, intents: d.Intents, sessions: d.Sessions, links: d.Links,
		journals: d.Journals, sites: s,
	}
}
