package activity

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// Kind is the interface that a client uses.
type Kind string

// The kinds.
const (
	CSTA        Kind = "csta"
	Cisco       Kind = "cisco"
	Application Kind = "application"
	IVR         Kind = "ivr"
	Webhook     Kind = "webhook"
	Archive     Kind = "archive"
)

// Recent is how long a contact counts as present use.
const Recent = 5 * time.Minute

// Configured and unknown clients have separate limits, so that a port scan displaces no configured one.
const (
	maxConfigured = 4096
	maxUnknown    = 64
)

// Client identifies a client of one kind.
type Client struct {
	Kind       Kind
	Name       string
	Configured bool // Name is that of a client or webhook block, and not an address or an application ID
}

// Outcome is the kind of a client's last contact.
type Outcome int

// The outcomes.
const (
	Accepted Outcome = iota
	Failed           // a rejection, or a failed delivery
	Closed           // a connection or an event stream ended
)

// Contact is a client's history on this node.
type Contact struct {
	Peer      string // its last address
	Seen      time.Time
	Last      Outcome
	Rejected  time.Time
	Rejection string
	// Listener is that of its last accepted request; empty for a webhook.
	Listener string
	// HadSession is true once a session was attached, which a port check or a rejected login never does.
	HadSession bool
	// SessionListener is that of its last session.
	SessionListener string

	// mismatch is zero unless its last connection had the wrong encoding.
	mismatch Mismatch
	// trial is nil until it has sent a request to a switch on trial. The Register's lock guards its content.
	trial *trialRecord
}

// Report is a client's history, and the state of its open connections.
type Report struct {
	Contact
	Connections int
	Lag         uint64 // of the slowest, in events
}

// Origin describes how a client is connected.
type Origin struct {
	Peer, Listener string
	// Proxied is true if the connection began with a PROXY protocol header.
	Proxied bool
	// Silent reports whether the client has stopped responding. It may be nil, and is called from other goroutines.
	Silent func() bool
	// Unmonitored reports whether all its monitors were refused, on the same terms.
	Unmonitored func() bool
}

type connection struct {
	Origin
	client Client
	lag    func() uint64
}

// Register holds one node's records. The zero value is ready, and a nil Register records nothing.
type Register struct {
	mu                  sync.Mutex
	configured, unknown map[Client]*Contact
	open                map[*connection]struct{}
	tokens              map[string]TokenUse // by name
}

// Served records an accepted request or delivery.
func (r *Register) Served(c Client, peer, listener string) {
	r.update(c, peer, func(x *Contact) { x.Last, x.Listener = Accepted, listener })
}

// Attached records that a CSTA or Cisco client's session was attached.
func (r *Register) Attached(c Client, peer, listener string) {
	r.update(c, peer, func(x *Contact) { x.HadSession, x.SessionListener = true, listener })
}

// Rejected records a rejection. Every operator can read the reason, so it must not contain a caller's number.
func (r *Register) Rejected(c Client, peer, reason string) {
	reason = printable(reason)
	r.update(c, peer, func(x *Contact) { x.Last, x.Rejected, x.Rejection = Failed, x.Seen, reason })
}

// printable bounds a text that a peer may have chosen, and makes it valid for the operator API.
func printable(text string) string { return strings.ToValidUTF8(fmt.Sprintf("%.300s", text), "\uFFFD") }

func (r *Register) update(c Client, peer string, change func(*Contact)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.prepare()
	contacts, limit := r.unknown, maxUnknown
	if c.Configured {
		contacts, limit = r.configured, maxConfigured
	}
	if contacts[c] == nil {
		makeRoom(contacts, limit)
		contacts[c] = new(Contact)
	}
	x := contacts[c]
	x.Peer, x.Seen = peer, time.Now()
	change(x)
}

// prepare makes the maps. The caller holds mu.
func (r *Register) prepare() {
	if r.open == nil {
		r.configured, r.unknown = make(map[Client]*Contact), make(map[Client]*Contact)
		r.open, r.tokens = make(map[*connection]struct{}), make(map[string]TokenUse)
	}
}

// makeRoom removes the oldest contact of a full table.
func makeRoom(contacts map[Client]*Contact, limit int) {
	if len(contacts) >= limit {
		byAge := func(a, b Client) int { return contacts[a].Seen.Compare(contacts[b].Seen) }
		delete(contacts, slices.MinFunc(slices.Collect(maps.Keys(contacts)), byAge))
	}
}

// Open records a connection or an event stream until closed is called. lag may be nil, and is called from
// other goroutines.
func (r *Register) Open(c Client, from Origin, lag func() uint64) (closed func()) {
	if r == nil {
		return func() {}
	}
	conn := &connection{from, c, lag}
	r.update(c, from.Peer, func(x *Contact) {
		x.Last = Accepted
		r.open[conn] = struct{}{}
	})
	return func() {
		r.update(c, from.Peer, func(x *Contact) {
			x.Last = Closed
			delete(r.open, conn)
		})
	}
}

// Streams counts the applications' open event streams.
func (r *Register) Streams() (n uint64) {
	if r == nil {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for conn := range r.open {
		if conn.client.Kind == Application {
			n++
		}
	}
	return n
}

// Reports returns every configured client that has made contact, and the unknown ones that are connected or recent.
func (r *Register) Reports() map[Client]Report {
	if r == nil {
		return nil
	}
	contacts, open := r.snapshot()
	all := make(map[Client]Report)
	for c, x := range contacts {
		c.Name = printable(c.Name)
		all[c] = Report{Contact: x}
	}
	for _, conn := range open {
		c := conn.client
		c.Name = printable(c.Name)
		report := all[c]
		if report.Connections == 0 || conn.Peer < report.Peer {
			report.Peer = conn.Peer
		}
		report.Seen = time.Now()
		report.Connections++
		if conn.lag != nil {
			report.Lag = max(report.Lag, conn.lag())
		}
		all[c] = report
	}
	maps.DeleteFunc(all, func(c Client, x Report) bool { return !c.Configured && time.Since(x.Seen) > Recent })
	return all
}

func (r *Register) snapshot() (map[Client]Contact, []*connection) {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make(map[Client]Contact)
	for _, contacts := range []map[Client]*Contact{r.configured, r.unknown} {
		for c, x := range contacts {
			all[c] = *x
		}
	}
	return all, slices.Collect(maps.Keys(r.open))
}
