package clients

import (
	"crypto/tls"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
)

// A client that responds to a request has read everything before it. Each SystemStatus is such a
// request, and a connection sends an extra one, a probe, while events are unconfirmed. The state
// machine decides from the confirmed position where a returning client resumes.

const (
	// probeAfter is how long an event stays unconfirmed before a probe follows it.
	probeAfter = time.Second
	// maxAwaited bounds the requests whose responses are awaited. The oldest is dropped.
	maxAwaited = 64
)

// checkpoint is a place in the stream to a client.
type checkpoint struct {
	events uint64       // messages before it that a replay would have to repeat
	at     fsm.Position // records up to here are before it
}

type awaited struct {
	invoke uint32
	asked  time.Time
	checkpoint
}

// confirmations tracks how far a client has read. The loop, the reader and Progress share it.
type confirmations struct {
	mu         sync.Mutex
	sent, read checkpoint
	awaited    []awaited // oldest first
	responses  uint64
	optional   bool // the client need not respond to SystemStatus

	spacing atomic.Int64 // see SpaceProbes
}

// add counts messages that need confirmation.
func (k *confirmations) add(events int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.sent.events += uint64(events)
}

// reach notes that the messages for all records up to a position are counted.
func (k *confirmations) reach(at fsm.Position) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.sent.at = at
	k.catchUp()
}

// catchUp confirms the records that had nothing for the client. The caller holds mu.
func (k *confirmations) catchUp() {
	if k.read.events == k.sent.events {
		k.read = k.sent
	}
}

// waive takes everything that was sent as read.
func (k *confirmations) waive() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.read = k.sent
}

func (k *confirmations) await(invoke uint32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.awaited = append(k.awaited[max(0, len(k.awaited)+1-maxAwaited):], awaited{invoke, time.Now(), k.sent})
}

// respond takes a response for the oldest request with its invoke ID, which may have been reused.
func (k *confirmations) respond(invoke uint32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	i := slices.IndexFunc(k.awaited, func(a awaited) bool { return a.invoke == invoke })
	if i < 0 {
		return
	}
	if a := k.awaited[i]; a.events > k.read.events {
		k.read = a.checkpoint
	}
	k.awaited = k.awaited[i+1:]
	k.responses++
	k.catchUp()
}

// state returns the confirmed position, whether events follow it, and the number of responses so far.
func (k *confirmations) state() (at fsm.Position, open bool, responses uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.read.at, k.read.events < k.sent.events, k.responses
}

// neverResponds reports whether the connection's first request is overdue. Until then it counts as
// one that confirms, so that its early end needs no messagesLost.
func (k *confirmations) neverResponds() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.responses == 0 && len(k.awaited) > 0 && time.Since(k.awaited[0].asked) > probeAfter
}

// AwaitResponse notes that the dialect has just appended a request to Out. The response to it
// confirms everything before it.
func (c *Conn) AwaitResponse(invoke uint32) {
	c.confirmations.reach(c.ledger.Position())
	c.confirmations.await(invoke)
}

// Responded notes a response of the client. Dialect.Read calls it, so that a response still counts
// while the connection ends.
func (c *Conn) Responded(invoke uint32) { c.confirmations.respond(invoke) }

// probes reports whether the client may be probed.
func (c *Conn) probes() bool { return c.l.o.Heartbeat > 0 && !c.Unasking }

// SpaceProbes leaves the client alone for an interval between two heartbeats, and sends no probes. Such a
// client counts as one that confirms nothing.
func (c *Conn) SpaceProbes(interval time.Duration) { c.confirmations.spacing.Store(int64(interval)) }

func (c *Conn) spaced() bool { return c.confirmations.spacing.Load() > 0 }

// heartbeat is the silence after which the client is asked for a sign of life.
func (c *Conn) heartbeat() time.Duration {
	return max(c.l.o.Heartbeat, time.Duration(c.confirmations.spacing.Load()))
}

// probeOverdue reports whether a heartbeat, or more than one SystemStatus, has no response.
func (c *Conn) probeOverdue() bool {
	k := &c.confirmations
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.awaited) > 1 || len(k.awaited) == 1 && c.missed > 0
}

// ignoresProbes reports whether the client is of a kind that responds to the first SystemStatus only.
// Its silence then proves nothing, and TCP decides whether it is alive.
func (c *Conn) ignoresProbes() bool {
	k := &c.confirmations
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.responses <= 1 && k.optional
}

// MakeResponsesOptional permits the client to respond to the first SystemStatus only.
func (c *Conn) MakeResponsesOptional() {
	k := &c.confirmations
	k.mu.Lock()
	defer k.mu.Unlock()
	k.optional = true
}

// confirm sends a probe when one is due. An unanswered one is repeated only at the heartbeat
// interval: a lagging client that writes repeatedly to a dead node gets an error, and stops reading.
func (c *Conn) confirm(now time.Time) {
	if c.View().Level() < fsm.LevelConfirmed {
		c.confirmations.waive()
		return
	}
	_, open, responses := c.confirmations.state()
	if responses != c.responses {
		c.responses, c.probeDue = responses, time.Time{}
		if r := c.Session.reports; r != nil {
			r.Sent(1)
		}
	}
	switch {
	case !open || !c.probes() || c.spaced() || Leaves(c.Switch.Told): // the status that makes it leave is a probe too
		c.probeDue = time.Time{}
	case c.probeDue.IsZero():
		c.probeDue = now.Add(probeAfter)
	case !now.Before(c.probeDue):
		c.probeDue = now.Add(c.l.o.Heartbeat)
		c.dialect.Ping()
	}
}

// delivery is what Progress records for a connection.
type delivery struct {
	Delivery
	c *Conn
}

// Confirmed implements confirming.
func (d delivery) Confirmed() (at fsm.Position, probed bool) {
	at, _, _ = d.c.confirmations.state()
	return at, d.c.probes() && !d.c.spaced() && !d.c.confirmations.neverResponds() && !d.c.ignoresProbes()
}

// CanConfirm implements confirming.
func (d delivery) CanConfirm() bool { return !d.c.Unasking }

// finalPositions is what the log records when the connection has ended. acknowledged is the position
// that the client's TCP has acknowledged.
func (c *Conn) finalPositions(why error, acknowledged fsm.Position) positions {
	p, _ := positionsOf(c.Session.reports.delivery)
	_, secured := c.nc.(*tls.Conn)
	_, viaProxy := socketOf(c.nc)
	switch {
	case c.View().Level() < fsm.LevelConfirmed:
		p.delivered, p.confirmed = acknowledged, acknowledged
	case !c.Unasking || viaProxy:
	case !secured && errors.Is(c.readErr, ErrGone):
		// Without probes, FIN is the only evidence: a host that has unread bytes sends a reset instead.
		// The end of a TLS stream precedes either.
		p.delivered, p.confirmed = acknowledged, acknowledged
	case endsService(why):
		p.confirmed = p.delivered // the replay margin applies, as after a crash
	}
	return p
}
