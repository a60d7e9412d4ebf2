package contract

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/driver"
)

// State is all that Holdline's drivers read of the replicated state.
type State interface {
	driver.State
	driver.Directory
	driver.Notebook
	driver.Scope
	driver.Sessions
	Tenant
	Trial
	Calls
	Nodes
	OtherServers
	ReachableServers
	// Level and Routes are driver.Level and driver.Routes.
	Level() uint32
	Routes() bool
	// IsSeparateServer reports whether the state is that of one of a switch's separate servers.
	IsSeparateServer() bool
}

// Tenant lets a driver find the other switches of its server.
type Tenant interface {
	// Cluster returns the whole state, and the name of the driver's switch. The state is nil if it is unknown.
	Cluster() (v *fsm.State, sw string)
}

// Trial restricts a driver's own initiative. The state machine rejects the clients' requests.
type Trial interface {
	// OnTrial reports whether the driver must change nothing at the switch.
	OnTrial() bool
	// Barred reports whether it must request no new monitor on a device.
	Barred(device string) bool
}

// Calls has what BroadWorks' snapshots do not show. xsilink.Replicated documents it.
type Calls interface {
	Call(tracking string) (driver.Part, bool)
	KeepsOffers() bool
	Offered(callID string) bool
	Guests() map[string]string
}

// Nodes lets the active link release what lost nodes still hold at the switch.
type Nodes interface {
	// Node returns this node's ID.
	Node() string
	// UnheardNodes lists the nodes that have sent nothing lately. A new leader may just not have contacted them.
	UnheardNodes() []string
	// Responds probes a node, and waits briefly for the result.
	Responds(ctx context.Context, node string) bool
	// Host returns nil if the node cannot have subscriptions of its own.
	Host() Host
}

// OtherServers gives a separate server the notes of the others, by link.
type OtherServers interface {
	OtherServers() map[string]driver.Notebook
}

// ReachableServers gives a separate server the links of the others that have not been reported as lost.
type ReachableServers interface{ ReachableServers() []string }
