package clients

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/internal/liveness"
)

// A client that responds to a request has read everything before it. Each SystemStatus is such a
// request, and a connection sends an extra one, a probe, while events are unconfirmed. The state
// machine decides from the confirmed position where a returning client resumes.

// maxAwaited bounds the requests whose responses are awaited. The oldest is dropped.
const maxAwaited = 64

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
	mu sync.Mutex
	// sent is the end of the stream to the client. read is how far it is confirmed, and never passes sent.
	sent, read checkpoint
	// awaited has the requests without a response, oldest first.
	awaited []awaited
	// lastEvent is when sent last counted a message.
	lastEvent time.Time

	// responses counts the responses to awaited requests. It changes under mu.
	responses atomic.Uint64
	// optional is true once the client need not respond to SystemStatus.
	optional atomic.Bool
	// spacing is the interval of SpaceProbes, or 0.
	spacing atomic.Int64
}

func (k *confirmations) minInterval() time.Duration { return time.Duration(k.spacing.Load()) }

// ignored reports whether the client is of a kind that responds to the first SystemStatus only.
func (k *confirmations) ignored() bool { return k.optional.Load() && k.responses.Load() <= 1 }

// responds reports whether the client has responded, and is expected to do so again.
func (k *confirmations) responds() bool { return k.responses.Load() > 0 && !k.ignored() }

// overdue reports whether a heartbeat, or more than one SystemStatus, has no response.
func (k *confirmations) overdue(heartbeatSent bool) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.awaited) > 1 || len(k.awaited) == 1 && heartbeatSent
}

// waitedAfter returns how long the first request after some time has had no response, or 0 if there is none.
func (k *confirmations) waitedAfter(t time.Time) time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, a := range k.awaited {
		if a.asked.After(t) {
			return time.Since(a.asked)
		}
	}
	return 0
}

// add counts messages that need confirmation.
func (k *confirmations) add(events int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if events > 0 {
		k.sent.events += uint64(events)
		k.lastEvent = time.Now()
	}
}

// sentWithin reports whether a message that needs confirmation was sent in the last d.
func (k *confirmations) sentWithin(d time.Duration) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return time.Since(k.lastEvent) < d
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
	k.responses.Add(1)
	k.catchUp()
}

// state returns the confirmed position, whether events follow it, and the number of responses so far.
func (k *confirmations) state() (at fsm.Position, open bool, responses uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.read.at, k.read.events < k.sent.events, k.responses.Load()
}

// neverResponds reports whether a request is overdue before the client has shown that it responds. Until then
// the connection counts as one that confirms, so that its early end needs no messagesLost.
func (k *confirmations) neverResponds() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.responds() && len(k.awaited) > 0 && time.Since(k.awaited[0].asked) > liveness.ProbeAfter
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

// SpaceProbes leaves the client alone for an interval between two heartbeats, and sends no probes. Such a
// client counts as one that confirms nothing.
func (c *Conn) SpaceProbes(interval time.Duration) { c.confirmations.spacing.Store(int64(interval)) }

// MakeResponsesOptional permits the client to respond to the first SystemStatus only.
func (c *Conn) MakeResponsesOptional() { c.confirmations.optional.Store(true) }
