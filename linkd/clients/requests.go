package clients

import (
	"maps"
	"slices"
	"time"
)

// A connection is read until its queued commands take maxQueued bytes, counting commandBytes for each
// beside its encoding. That holds some 7,000 MonitorStarts, so that a keepalive or the close behind
// them is seen while they wait for admission.
const maxQueued, commandBytes = 4 << 20, 512

// requests holds a connection's requests from their submission until their response. Each is first queued,
// and then pending. The zero value is empty.
type requests struct {
	// queue has the commands that wait for the attachment, for admission or for room in the stream, oldest first.
	queue []Command
	// queueBytes is the sum of their sizes.
	queueBytes int
	// pending has the requests that were proposed, by their ordinal in the stream.
	pending map[uint64]Request
	// work counts the queued and pending requests that go to the switch.
	work int
	// due is when the oldest pending one of those expires. It is set only while commits are blocked.
	due time.Time
}

func (q *requests) empty() bool { return len(q.queue)+len(q.pending) == 0 }

func (q *requests) full() bool { return q.queueBytes >= maxQueued }

// all returns the requests, oldest first.
func (q *requests) all() (all []Request) {
	for _, ordinal := range slices.Sorted(maps.Keys(q.pending)) {
		all = append(all, q.pending[ordinal])
	}
	for _, m := range q.queue {
		all = append(all, m.Request)
	}
	return all
}

func (q *requests) enqueue(m Command) {
	if m.Work {
		q.work++
	}
	m.size = commandBytes + m.Ask.SizeVT() + len(m.secret)
	q.queue = append(q.queue, m)
	q.queueBytes += m.size
}

// dequeue removes the oldest command. It counts as work until take or finish.
func (q *requests) dequeue() Command {
	m := q.queue[0]
	q.queue = q.queue[1:]
	q.queueBytes -= m.size
	if len(q.queue) == 0 {
		q.queue = nil // frees the memory of a burst
	}
	return m
}

// clearQueue rejects all queued commands.
func (q *requests) clearQueue(reject func(Request)) {
	for _, m := range q.queue {
		q.finish(m.Request)
		reject(m.Request)
	}
	q.queue, q.queueBytes = nil, 0
}

// await makes a dequeued request pending.
func (q *requests) await(ordinal uint64, r Request) {
	if q.pending == nil {
		q.pending = make(map[uint64]Request)
	}
	q.pending[ordinal] = r
}

// take removes a pending request for its response. It fails if the request has had one.
func (q *requests) take(ordinal uint64) (r Request, ok bool) {
	r, ok = q.pending[ordinal]
	delete(q.pending, ordinal)
	q.finish(r)
	return r, ok
}

// finish stops counting a request as work.
func (q *requests) finish(r Request) {
	if r.Work {
		q.work--
	}
}

// checkDue clears a timer that has expired, and reports whether any request can be overdue.
func (q *requests) checkDue(now time.Time) bool {
	if now.Before(q.due) {
		return false
	}
	q.due = time.Time{}
	return q.work > 0
}

// expire fails the pending requests to the switch that are older than life, and sets the timer for the next.
func (q *requests) expire(now time.Time, life time.Duration, fail func(ordinal uint64, r Request)) {
	for _, ordinal := range slices.Sorted(maps.Keys(q.pending)) {
		r := q.pending[ordinal]
		if !r.Work {
			continue
		}
		if due := r.submitted.Add(life); now.Before(due) {
			q.due = due
			return
		}
		q.take(ordinal)
		fail(ordinal, r)
	}
}
