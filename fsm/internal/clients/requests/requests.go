package requests

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Tables are the tables that this package changes.
type Tables struct {
	Intents       state.Writer[uint64, *fsmpb.Intent]
	Routes        state.Writer[uint64, *fsmpb.Route]
	Registrations state.Writer[uint64, *fsmpb.RouteRegistration]
	KeyedOutcomes state.Writer[uint64, *fsmpb.KeyedOutcome]
}

// AuditLog records requests to record or listen to a call.
type AuditLog interface {
	// Note adds an action, or completes the one with its ID.
	Note(*fsmpb.Action) state.Result
}

// New returns the package's three parts.
func New(txn *state.Txn, w Tables, calls *callmodel.Calls, devices *callmodel.Devices, relay *streams.Relay, audit AuditLog) (*Intents, *Routes, *Routers) {
	intents := &Intents{Txn: txn, table: w.Intents, keyedTable: w.KeyedOutcomes, calls: calls, devices: devices, relay: relay, effects: effects{txn.Data}, auditLog: audit}
	intents.routes = &Routes{Txn: txn, table: w.Routes, calls: calls, relay: relay, intents: intents}
	return intents, intents.routes, &Routers{Txn: txn, table: w.Registrations, devices: devices, routes: intents.routes}
}
