package activity

import (
	"maps"
	"slices"
	"time"
)

// Presence is the state of a Use. Its values appear in the operator API.
type Presence string

// The presences.
const (
	Connected Presence = "connected"
	Silent    Presence = "silent" // connected, but it has stopped responding
	// Unmonitored is connected, but every monitor that it has requested was refused.
	Unmonitored Presence = "unmonitored"
	Active      Presence = "active" // it has no connection, but has made a recent request
	Away        Presence = "away"   // it has no connection, but has had a session
)

// Use is one client's use of one of the node's listeners. An absent client has that of its last session.
type Use struct {
	Client
	Presence Presence
	Listener string
	Proxied  bool
}

// Uses returns the distinct uses, in no order.
func (r *Register) Uses() []Use {
	if r == nil {
		return nil
	}
	contacts, open := r.snapshot()
	uses := make(map[Use]bool)
	add := func(u Use) {
		u.Name = printable(u.Name)
		uses[u] = true
	}
	for _, conn := range open {
		u := Use{Client: conn.client, Presence: Connected, Listener: conn.Listener, Proxied: conn.Proxied}
		if conn.Silent != nil && conn.Silent() {
			u.Presence = Silent
		} else if conn.Unmonitored != nil && conn.Unmonitored() {
			u.Presence = Unmonitored
		}
		add(u)
		delete(contacts, conn.client)
	}
	for c, x := range contacts {
		switch {
		case x.HadSession:
			add(Use{Client: c, Presence: Away, Listener: x.SessionListener})
		case x.Listener != "" && x.Last == Accepted && time.Since(x.Seen) <= Recent:
			add(Use{Client: c, Presence: Active, Listener: x.Listener})
		}
	}
	return slices.Collect(maps.Keys(uses))
}

// LastServed returns when the node last served any client, or the zero time. A connection that has never had
// a session, such as a port check, does not count.
func (r *Register) LastServed() (last time.Time) {
	for c, report := range r.Reports() {
		streams := c.Kind == Application && report.Connections > 0
		served := report.HadSession || report.Listener != "" || streams
		if served && report.Seen.After(last) {
			last = report.Seen
		}
	}
	return last
}
