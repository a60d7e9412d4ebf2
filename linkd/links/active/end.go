package active

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/links/factsink"
	"github.com/holdline/holdline/linkd/links/phase"
)

// This file settles the requests of a link that stops being the active one.

// TakeBackRequests stops the connection's requests. The unwritten ones go to the switch's next link.
func (l *Link) TakeBackRequests() {
	l.halted.Store(true)
	l.c.Conn.Halt()
	l.c.Mailbox.Run()
	l.term.mu.Lock()
	defer l.term.mu.Unlock()
	for _, d := range l.term.deliveries {
		if d.attempt != nil && d.attempt.takeBack() {
			d.attempt = nil
		}
	}
}

// AwaitResponses gives the switch a moment to read the written requests and to respond. After the next
// claim its responses do not count, and the connection ends with a TCP reset.
func (l *Link) AwaitResponses(ctx context.Context) {
	read := false
	l.c.Conn.RequestStatus(func() { l.c.Mailbox.Post(func() { read = true }) })
	limit := time.After(phase.ResponseWait)
	l.c.Mailbox.Run()
	for !read || len(l.unanswered()) > 0 {
		select {
		case <-l.c.Mailbox.Posted:
			l.c.Mailbox.Run()
		case <-limit:
			return
		case <-l.c.Conn.Done():
			return
		case <-ctx.Done():
			return
		}
	}
	l.c.Sink.Flush(ctx, factsink.FlushLimit)
}

// AbandonRequests stops waiting for responses. The next link's events and snapshots decide the outcomes.
func (l *Link) AbandonRequests(ctx context.Context) {
	l.c.Mailbox.Run()
	v := l.node.Replica.View()
	for id, t := range l.unanswered() {
		t.finish()
		if i, ok := v.Intent(id); ok {
			l.term.reportSent(ctx, i)
		}
	}
}

// CancelRoutes ends the route registrations of a link whose requests have been taken back. Without them
// the switch routes calls at once, and accepts another router. It does not use the Term.
func (l *Link) CancelRoutes() {
	if !l.c.Proof.Traits().OwnMonitors { // only such a connection registers at its switch
		return
	}
	l.c.Conn.Resume()
	for device := range l.routers.jobs {
		l.c.Conn.UnregisterRouter(device, func() {})
	}
}

// unanswered returns the attempts that may have reached the switch and have no response, by intent.
func (l *Link) unanswered() map[uint64]*attempt {
	l.term.mu.Lock()
	defer l.term.mu.Unlock()
	all := make(map[uint64]*attempt)
	for id, d := range l.term.deliveries {
		if d.attempt != nil && d.attempt.awaitsResponse() {
			all[id] = d.attempt
		}
	}
	return all
}
