package sim

import (
	"context"
	"maps"
	"slices"
	"time"
)

// ClientKind is a kind of client beside the XML T-Servers.
type ClientKind string

// The kinds of client.
const (
	BERClient    ClientKind = "ber"     // one more of Options.Clients, which speaks BER
	CiscoClient  ClientKind = "cisco"   // a GED-188 application with ALL_EVENTS
	CiscoDesktop ClientKind = "desktop" // one with the CLIENT_EVENTS of a station
	Desk         ClientKind = "desk"    // the first T-Server leads consultations
	Router       ClientKind = "router"  // it keeps callers waiting at a route point
	AppClient    ClientKind = "app"     // a reader of the event stream, and a webhook's receiver
)

// attachment is a client of the first switch with checks of its own.
type attachment interface {
	// settings returns the blocks that it adds to a node's configuration.
	settings(m *machine) string
	// run returns when ctx ends.
	run(ctx context.Context)
	// disturb runs beside the faults of an episode.
	disturb()
	// lacks says why it is not served; empty: it is.
	lacks() string
	// disagreement says how it differs from the switch while the traffic is paused; empty: it does not.
	disagreement() string
	// check verifies a settled episode, and starts the next.
	check(ep *episodeRun)
}

var attachments = map[ClientKind]func(*world) attachment{
	CiscoClient:  newCiscoClient,
	CiscoDesktop: newCiscoDesktop,
	Desk:         newDesk,
	Router:       newRouter,
	AppClient:    newAppClient,
}

// ClientKinds lists the kinds of client.
func ClientKinds() []ClientKind { return append(slices.Sorted(maps.Keys(attachments)), BERClient) }

// shorten returns the duration of an attachment's disturbance.
func (o *Options) shorten(d time.Duration) time.Duration {
	if o.Brief {
		return d / 8
	}
	return d
}
