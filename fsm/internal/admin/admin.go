package admin

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/sites"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Tables are the tables that Provisioning changes.
type Tables struct {
	Switches state.Writer[string, *fsmpb.Switch]
	Links    state.Writer[string, *fsmpb.Link]
	Nodes    state.Writer[string, *fsmpb.Node]
	Clients  state.Writer[string, *fsmpb.Client]
	Plans    state.Writer[uint64, *fsmpb.Plan]
	Steps    state.Writer[uint32, *fsmpb.Step]
	Notes    state.Writer[string, *fsmpb.Note]
}

// Deps are what Provisioning calls when a change affects live objects.
type Deps struct {
	Calls     *callmodel.Calls
	Devices   *callmodel.Devices
	Relay     *streams.Relay
	SignOns   *signon.SignOns
	Intents   *requests.Intents
	Routes    *requests.Routes
	Sessions  *sessions.Sessions
	Sites     *sites.Sites
	Islands   *sites.Islands
	Operators *Operators
}

// Provisioning changes the configuration: switches, links, devices, clients, nodes and settings.
type Provisioning struct {
	*state.Txn
	tables    Tables
	calls     *callmodel.Calls
	devices   *callmodel.Devices
	relay     *streams.Relay
	signOns   *signon.SignOns
	intents   *requests.Intents
	routes    *requests.Routes
	sessions  *sessions.Sessions
	sites     *sites.Sites
	islands   *sites.Islands
	operators *Operators

	inPlan bool // the command is a step of the accepted plan
}

// NewProvisioning returns the configuration layer.
func NewProvisioning(txn *state.Txn, w Tables, d Deps) *Provisioning {
	return &Provisioning{
		Txn: txn, tables: w, calls: d.Calls, devices: d.Devices, relay: d.Relay, signOns: d.SignOns, intents: d.Intents,
		routes: d.Routes, sessions: d.Sessions, sites: d.Sites, islands: d.Islands, operators: d.Operators,
	}
}

// needsQuorum reports whether a command's effect must outlast an island.
func needsQuorum(c *fsmpb.Command) bool {
	switch c.Kind.(type) {
	case *fsmpb.Command_DrainNode, *fsmpb.Command_DeleteNode, *fsmpb.Command_PutToken, *fsmpb.Command_RevokeToken, *fsmpb.Command_DraftPlan, *fsmpb.Command_Erase,
		*fsmpb.Command_RenewToken, *fsmpb.Command_Restore, *fsmpb.Command_ArchiveProgress:
		return true
	}
	return IsConfiguration(c)
}

// RefuseOnIsland refuses a command whose effect would be lost when this island ends.
func (t *Provisioning) RefuseOnIsland(c *fsmpb.Command) state.Result {
	if t.Island == nil || !needsQuorum(c) {
		return state.Result{}
	}
	return state.Refuse("operation", "requestIncompatibleWithObject", "node %s is cut off, and what is changed here would be forgotten: change it where the cluster's majority is, or once the node hears the others again", t.Island.Node)
}

// IsConfiguration reports whether a command changes the configuration.
func IsConfiguration(c *fsmpb.Command) bool {
	switch c.Kind.(type) {
	case *fsmpb.Command_PutSwitch, *fsmpb.Command_DeleteSwitch, *fsmpb.Command_PutLink, *fsmpb.Command_DeleteLink,
		*fsmpb.Command_PutDevices, *fsmpb.Command_DeleteDevices, *fsmpb.Command_PutSettings, *fsmpb.Command_PutClient, *fsmpb.Command_DeleteClient:
		return true
	}
	return false
}

// Configure applies a command for which IsConfiguration is true. While a plan is being carried
// out, only its steps may change the configuration.
func (t *Provisioning) Configure(c *fsmpb.Command) state.Result {
	if t.Level < state.LevelOperators {
		return t.configure(c)
	}
	if p, ok := t.Plan(); ok && p.Steps > 0 && !t.inPlan {
		return state.Refuse("operation", "requestIncompatibleWithObject", "other changes of the configuration are being carried out: try again in a moment")
	}
	r := t.configure(c)
	if r.Err == nil {
		t.Counters.Provisioned++
	}
	return r
}

func (t *Provisioning) configure(c *fsmpb.Command) state.Result {
	switch k := c.Kind.(type) {
	case *fsmpb.Command_PutSwitch:
		return t.putSwitch(k.PutSwitch)
	case *fsmpb.Command_DeleteSwitch:
		return t.deleteSwitch(k.DeleteSwitch.Name)
	case *fsmpb.Command_PutLink:
		return t.putLink(k.PutLink)
	case *fsmpb.Command_DeleteLink:
		return t.deleteLink(k.DeleteLink.Name)
	case *fsmpb.Command_PutDevices:
		return t.putDevices(k.PutDevices)
	case *fsmpb.Command_DeleteDevices:
		return t.deleteDevices(k.DeleteDevices)
	case *fsmpb.Command_PutClient:
		return t.putClient(k.PutClient)
	case *fsmpb.Command_DeleteClient:
		return t.deleteClient(k.DeleteClient.Name)
	}
	return t.putSettings(c.GetPutSettings().GetSettings())
}
