package sessions

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Tables are the tables that this package changes.
type Tables struct {
	Sessions state.Writer[uint64, *fsmpb.Session]
	Monitors state.Writer[uint64, *fsmpb.Monitor]
	Expired  state.Writer[string, *fsmpb.ExpiredMonitor]
	Switches state.Writer[string, *fsmpb.Switch]
}

// Deps are the lower layers that this package calls.
type Deps struct {
	Calls   *callmodel.Calls
	Devices *callmodel.Devices
	Relay   *streams.Relay
	SignOns *signon.SignOns
	Intents *requests.Intents
	Routes  *requests.Routes
	Routers *requests.Routers
}

// New returns the package's two parts.
func New(txn *state.Txn, w Tables, d Deps) (*Sessions, *Monitors) {
	monitors := &Monitors{
		Txn: txn, table: w.Monitors, expiredTable: w.Expired, switchTable: w.Switches,
		calls: d.Calls, devices: d.Devices, relay: d.Relay, signOns: d.SignOns, routers: d.Routers,
	}
	return &Sessions{Txn: txn, table: w.Sessions, monitors: monitors, signOns: d.SignOns, intents: d.Intents, routes: d.Routes, routers: d.Routers}, monitors
}
