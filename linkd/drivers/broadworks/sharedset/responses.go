package sharedset

import (
	"sync"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// An event can wait for a leader, an older event, its cause and its commit. The server's timeout is
// unknown and can be 2 s, after which it may end the channel. So one deadline covers all these waits:
// an event that reaches it is refused with 500, and still keeps its place.
//
// A server that keeps refused events sends a copy, which is recognised by its ID. If the server drops
// the event, this node still has it.

// ackDeadline leaves half a second of the shortest timeout for the network.
const ackDeadline = 1500 * time.Millisecond

// maxDone is the least number of finished events whose copies are recognised.
const maxDone = 16384

// responses answers each event once its fate is known. It is safe for concurrent use.
type responses struct {
	mu sync.Mutex
	// deadlines has the timer of each unanswered event's refusal, by event ID.
	deadlines map[string]*time.Timer
	// pending has the events that the Intake has, until their commits have settled.
	pending map[string]*arrival
	// done has the latest events that were committed or dismissed, and doneBefore the maxDone before those.
	done, doneBefore map[string]bool
}

func newResponses() *responses {
	return &responses{deadlines: make(map[string]*time.Timer), pending: make(map[string]*arrival), done: make(map[string]bool)}
}

// startDeadline takes an event that has just arrived. A duplicate shares the deadline of the first copy.
func (r *responses) startDeadline(a *arrival) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.deadlines[a.ID] == nil {
		channel, id := a.channel, a.ID
		r.deadlines[id] = time.AfterFunc(ackDeadline, func() { r.send(channel, id, xsi.StatusTryNext) })
	}
}

// send ends an event's deadline, and sends its response. A delivery is refused only once, because a second refusal
// could take the event from the channel that has it by then.
func (r *responses) send(channel Acknowledger, event string, status xsi.ResponseStatus) {
	r.mu.Lock()
	deadline := r.deadlines[event]
	delete(r.deadlines, event)
	r.mu.Unlock()
	if deadline != nil {
		deadline.Stop()
	}
	if deadline != nil || status != xsi.StatusTryNext {
		channel.Acknowledge(event, status)
	}
}

// takeCopy reports whether an event is a copy of a done or pending one, and then sees to its response.
func (r *responses) takeCopy(a *arrival) bool {
	r.mu.Lock()
	first, isDone := r.pending[a.ID], r.done[a.ID] || r.doneBefore[a.ID]
	if first != nil {
		first.channel = a.channel
	}
	r.mu.Unlock()
	if isDone {
		r.send(a.channel, a.ID, xsi.StatusDelivered)
	}
	return isDone || first != nil
}

// awaitCommit has an event answered when its commit has settled.
func (r *responses) awaitCommit(a *arrival) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pending[a.ID] = a
	a.Settled = func(applied bool) { r.finish(a, applied) }
}

// dismiss answers an event that has no effect any more.
func (r *responses) dismiss(a *arrival) {
	a.Discard()
	r.finish(a, true)
}

// finish answers an event. Unless it is done, the server sends it again, and it then counts as new.
func (r *responses) finish(a *arrival, done bool) {
	status := xsi.StatusTryNext
	r.mu.Lock()
	delete(r.pending, a.ID)
	if done {
		status = xsi.StatusDelivered
		r.noteDone(a.ID)
	}
	channel := a.channel
	r.mu.Unlock()
	r.send(channel, a.ID, status)
}

// noteDone needs the lock.
func (r *responses) noteDone(event string) {
	if len(r.done) >= maxDone {
		r.doneBefore = r.done
		r.done = make(map[string]bool)
	}
	r.done[event] = true
}
