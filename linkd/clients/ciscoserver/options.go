package ciscoserver

import (
	"time"

	"github.com/holdline/holdline/linkd/clients"
)

// Options are one listener's settings.
type Options struct {
	clients.Place   `hcl:",inline"`
	clients.Options `hcl:",inline"`
	// ConnectionDeviceID chooses how sessions without a device of their own identify connections.
	ConnectionDeviceID ConnectionIDs `hcl:"connection_device_id" oneof:"call|party" default:"call"`
	// ReplayMargin is how long an event that the client's TCP acknowledged is still replayed after a
	// node dies. The reset of the connection may discard events that the client has not read.
	ReplayMargin time.Duration `hcl:"replay_margin" range:"100ms..30s" off:"true" default:"500ms"`
}

// ConnectionIDs is the form of ConnectionDeviceID for ALL_EVENTS sessions and call monitors.
type ConnectionIDs string

// The forms of ConnectionDeviceID.
const (
	PerCall  ConnectionIDs = "call"  // one dynamic ID for the whole call, such as call7
	PerParty ConnectionIDs = "party" // the device of the party that an event is about, as Cisco's server sends it
)
