package xsilink

import (
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// An event can wait for a leader, an older event, its cause and its commit. The server's timeout is
// unknown and can be 2 s, after which it may end the channel. So one deadline covers all these waits:
// an event that reaches it is refused with 500, and still keeps its place in the inbox.
//
// A server that keeps refused events sends a copy, which is recognised by its ID. If the server drops
// the event, this node still has it.

// ackDeadline leaves half a second of the shortest timeout for the network.
const ackDeadline = 1500 * time.Millisecond

// ackDeadlines has the events whose response the server awaits. It is safe for concurrent use.
type ackDeadlines struct {
	acks *acks

	mu sync.Mutex
	// awaited has the timer of each event's refusal, by event ID.
	awaited map[string]*time.Timer
}

func newAckDeadlines(k *acks) *ackDeadlines {
	return &ackDeadlines{acks: k, awaited: make(map[string]*time.Timer)}
}

// start begins the deadline of an event that has just arrived. A duplicate shares that of the first copy.
func (d *ackDeadlines) start(channel *xsi.EventChannel, event string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.awaited[event] != nil {
		return
	}
	refusal := ack{channel, strings.Clone(event), xsi.StatusTryNext}
	d.awaited[refusal.event] = time.AfterFunc(ackDeadline, func() { d.answer(refusal) })
}

// answer ends an event's deadline, and sends its response. A delivery is refused only once, because a
// second refusal could take the event from the channel that has it by then.
func (d *ackDeadlines) answer(a ack) {
	wasAwaited := d.stop(a.event)
	if wasAwaited || a.status != xsi.StatusTryNext {
		d.acks.answer(a)
	}
}

func (d *ackDeadlines) stop(event string) (wasAwaited bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	timer := d.awaited[event]
	if timer == nil {
		return false
	}
	timer.Stop()
	delete(d.awaited, event)
	return true
}
