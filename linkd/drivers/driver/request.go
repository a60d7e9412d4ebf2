package driver

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// Request is a client's request, translated to the IDs of one link.
type Request struct {
	// Params has the service and its parameters. It belongs to the state, so the driver must not change it.
	Params *fsmpb.Request
	// First and Second are the connections of Params with this link's call IDs. Either may be nil.
	First, Second *fsmpb.SwitchConn
	// Client names the client of a request to record or to listen.
	Client string
	// Secret has the values that are kept out of the Raft log, such as digits. They must not be logged.
	Secret secret.Secret
	// Calls has this link's IDs for the calls of a relayed request, in the order of Params.Relay.
	Calls []string
	// Requesters await the response to a relayed request. There are several if identical queries were merged.
	Requesters []Requester
	// Deadline is when the client receives a timeout. The driver must not send the request after it.
	// The prepare function of [Conn.Execute] checks it, so a driver that sends at once need not.
	// Zero means that there is no deadline.
	Deadline time.Time
}

// Requester is an intent and the session that it belongs to.
type Requester struct{ Intent, Session uint64 }
