package clients

import "time"

// Place is where clients connect, and which switch they find there.
type Place struct {
	Name    string   `hcl:"name,label" form:"name"` // of the listener; the same on all nodes
	Address string   `hcl:"address,required" form:"listen"`
	Switch  string   `hcl:"switch,required" form:"name"`
	Proxies *Proxies `hcl:"proxy_protocol,block"`
}

// Resume says what a client that comes back is told of the time between.
type Resume string

// The ways to come back.
const (
	Replay   Resume = "replay"   // the events that it missed
	Snapshot Resume = "snapshot" // messagesLost, so that it takes snapshots
)

// Serve says which nodes tell clients that the switch is usable.
type Serve string

// Who serves.
const (
	ServeLeader Serve = "leader" // the leader alone
	ServeAny    Serve = "any"    // each node whose copy of the state is live: a follower hands requests on
)

// Scope says of which calls and devices clients hear.
type Scope string

// The scopes.
const (
	ClusterScope Scope = "cluster" // all of them
	LocalScope   Scope = "local"   // those of the node's site
)

// Strangers says what becomes of clients that nobody named.
type Strangers string

// The ways to treat strangers; without one it is as the cluster's age has it.
const (
	RefuseStrangers Strangers = "refuse"
	ServeStrangers  Strangers = "serve"
)

// Options are what every listener has, whatever is spoken there.
type Options struct {
	Resume Resume `hcl:"resume" oneof:"replay|snapshot" default:"replay"`
	Scope  Scope  `hcl:"scope" oneof:"cluster|local" default:"cluster"`
	// Strangers: see ServesStrangers.
	Strangers Strangers `hcl:"strangers" oneof:"refuse|serve"`
	// SessionLife is how long a session and its monitors outlive the client's last sign of life.
	SessionLife time.Duration `hcl:"session_life" range:"30s..24h" default:"180s"`
	// Heartbeat is the silence after which the client is asked for a sign of life; 0: never.
	Heartbeat  time.Duration `hcl:"heartbeat" range:"1s..10m" off:"true" default:"30s"`
	Misses     int           `hcl:"heartbeat_misses" range:"1..10" default:"2"` // unanswered ones before the connection is dropped
	MaxClients int           `hcl:"max_clients" range:"1..10000" default:"1000"`
	// MaxPerAddress keeps one host from taking all places.
	MaxPerAddress int `hcl:"max_per_address" range:"1..10000" default:"100"`
	// QueueRecords and QueueBytes bound what waits for one client: records of the feed, and
	// bytes to be written. Beyond, it is cut off.
	QueueRecords int           `hcl:"queue_records" range:"100..1000000" default:"20000"`
	QueueBytes   int           `hcl:"queue_bytes" range:"131072..1073741824" default:"16777216"`
	WriteTimeout time.Duration `hcl:"write_timeout" range:"100ms..5m" default:"10s"` // for one write to make progress
	TLS          *TLS          `hcl:"tls,block"`
}

// Limits that are not settings.
const (
	holdLimit     = time.Second      // a response waits this long for a leader, a link or the end of a failover
	failoverLimit = 10 * time.Second // a failover may last this long before it is reported to clients
	awaitSnapshot = time.Second      // a request waits so long for an unverified device
	openLimit     = 10 * time.Second // for a session to be opened and attached
	closeLimit    = time.Second      // for what is still to be written, and for the client to close
	cleanupLimit  = 5 * time.Second  // for what is proposed after a connection ended
	maxBacklog    = 1 << 30          // bytes that wait for all clients of a node: no less than the largest queue_bytes
	maxRequests   = 1024             // calls, features and snapshots that one connection waits for
)
