package driver

import (
	"context"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// State is a driver's read-only view of the replicated state of its switch. It is safe for concurrent use.
// Each call reads the latest applied entry, so two calls may see different states. Only Responds blocks.
//
// Most drivers need only the first two groups of methods. Tests embed [EmptyState].
type State interface {
	// Configuration.

	// Level returns the cluster's feature level, which is at least fsm.OldestLevel and can rise at any time.
	// All nodes must derive the same facts from the same events, so new behaviour must wait for its level.
	Level() uint32
	// DN returns the device that has name as its ID or as an alias, or "" if there is none.
	DN(name string) string
	// Kind returns the kind of a device.
	Kind(device string) fsmpb.DeviceKind
	// Aliases returns the other names of a device.
	Aliases(device string) []string
	// Wanted reports whether a device is to be monitored.
	Wanted(device string) bool
	// MonitorBarred reports whether the monitor budget forbids starting a monitor on a device.
	MonitorBarred(device string) bool
	// OnTrial reports whether the driver must change nothing at the switch on its own initiative.
	// The state machine already rejects the clients' requests during a trial.
	OnTrial() bool
	// HasJournal reports whether the switch's calls are recorded for applications.
	HasJournal() bool
	// PublicNumbers returns the setting public_numbers.
	PublicNumbers() []string

	// Calls and devices.

	// Calls returns the calls in which a device has a connection.
	Calls(device string) []Call
	// CallByID returns the live call that has, or once had, one of the switch's call IDs.
	CallByID(id string) (Call, bool)
	// Offered reports whether the call of a routing dialogue is ringing at an agent.
	Offered(switchRoute string) bool
	// GuestAgents returns the IDs of the agents that are logged on at another DN than their own, by DN.
	GuestAgents() map[string]string
	// ResponsiveDevice returns any device whose requests the switch answers, or "" if none is known.
	ResponsiveDevice() string
	// Attachment identifies the client connection that holds a session. It returns 0 if none does.
	Attachment(session uint64) uint64

	// Continuity across a failover.

	Store
	// Epoch returns the switch's epoch. heldByOther is true if another link, or this link on another node,
	// claimed that epoch and may still be active.
	Epoch() (epoch uint64, heldByOther bool)
	// Resynced reports whether any device has been resynced in the given epoch or a later one.
	Resynced(epoch uint64) bool
	// LastEvent returns the position of a device's last applied event.
	LastEvent(device string) EventPosition
	// Applied reports whether some facts of an event were applied, and whether all are known to have been.
	Applied(event string) (some, all bool)

	// Servers that several switches share, and switches that have several servers.

	// ServerSharedWith returns another switch that has a link to the same address, or "" if there is none.
	ServerSharedWith() string
	// Cluster returns the whole state and the name of the driver's switch, so that a driver can find the
	// other tenants of its server. The state is nil if the link is opened outside a cluster.
	Cluster() (v *fsm.State, sw string)
	// IsSeparateServer reports whether this view is restricted to one of a switch's separate servers.
	IsSeparateServer() bool
	// OtherServers returns the stores of the other separate servers, by link.
	OtherServers() map[string]Store
	// ReachableServers returns the links of the other separate servers that are not reported as lost.
	ReachableServers() []string

	// Nodes, for a driver that releases the resources which a lost node holds at the switch.

	// Node returns this node's ID.
	Node() string
	// UnresponsiveNodes returns the nodes that have sent nothing lately. A new leader may simply not have
	// contacted them yet, so the caller must confirm a loss with Responds.
	UnresponsiveNodes() []string
	// Responds probes a node and waits briefly for the result.
	Responds(ctx context.Context, node string) bool
	// SubscriptionHost returns nil if the node cannot have subscriptions of its own.
	SubscriptionHost() SubscriptionHost
}

// Store is a driver's replicated key-value state. A driver writes it by attaching Notes to a fact, so
// that both are committed together, and reads it to continue after a failover. The values are stored data:
// a driver must be able to read those of every earlier release.
type Store interface {
	// StoredValue returns the value of a key, or "" if there is none.
	StoredValue(key string) string
	// StoredValues returns a copy of all keys and values, as of one Raft log entry.
	StoredValues() map[string]string
}

// EventPosition identifies an event of a switch that numbers the events of each subscription.
type EventPosition struct {
	Subscription string
	Sequence     uint32
}

// Call is a call in the replicated state.
type Call struct {
	// Tracking has the switch's IDs of the call. The first is the present one.
	Tracking []string
	// Calling and Called are the original parties, which may have left.
	Calling, Called string
	// Connections has all connections of the call.
	Connections []Connection

	// Talking is the number of connected or holding parties if the device that was passed to [State.Calls] is
	// one of them, and otherwise 0.
	Talking int
	// Holds is true if that device has the call on hold.
	Holds bool
}

// Connection is a device's connection to a call.
type Connection struct {
	Device string
	State  fsmpb.ConnectionState
}
