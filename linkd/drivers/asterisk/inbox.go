package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// maxInbox bounds the messages that wait for a link while the Raft log takes none of its facts.
const maxInbox = 1 << 16

// maxStall is how long a link with a full inbox may take for one turn.
const maxStall = time.Second

// arrivalsPerTurn spreads the cost of a turn, and bounds the wait of a request for its own.
const arrivalsPerTurn = 16

// delivery is a batch of arrivals, which links share.
type delivery struct {
	arrivals []*arrival
	size     int // in messages
}

// inbox separates a link from the reader of its connection, so that other tenants continue while it stalls.
type inbox struct {
	size            atomic.Int64  // of the deliveries that are not completely handled
	filled, drained chan struct{} // signal a change of size

	mu         sync.Mutex
	deliveries []delivery
	actions    uint64                 // numbers the awaited responses
	awaited    map[uint64]func(error) // their callbacks, for the end of the link
}

func newInbox() *inbox {
	return &inbox{filled: make(chan struct{}, 1), drained: make(chan struct{}, 1), awaited: make(map[uint64]func(error))}
}

func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// post queues a delivery for a link, and waits while its inbox is full. It ends a link that is also
// stalled, if other tenants wait for it.
func (s *server) post(c *Conn, d delivery) {
	b := c.inbox
	for b.size.Load() >= maxInbox && c.Err() == nil {
		if len(s.tenants.Load().links) > 1 && c.BusyFor() >= maxStall {
			c.End(driver.ErrStalled)
		}
		s.throttled.note()
		select {
		case <-b.drained:
		case <-c.Done():
		case <-time.After(maxStall / 4):
		}
	}
	if c.Err() != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.deliveries = append(b.deliveries, d)
	b.size.Add(int64(d.size))
	signal(b.filled)
}

// drain handles the deliveries until the link ends.
func (c *Conn) drain() {
	defer c.failAwaited()
	for b := c.inbox; ; {
		select {
		case <-b.filled:
		case <-c.Done():
			return
		}
		b.mu.Lock()
		deliveries := b.deliveries
		b.deliveries = nil
		b.mu.Unlock()
		for i, d := range deliveries {
			deliveries[i] = delivery{} // frees its messages
			for some := range slices.Chunk(d.arrivals, arrivalsPerTurn) {
				c.HandleMessage(func() { c.takeAll(some) })
			}
			b.size.Add(-int64(d.size))
			signal(b.drained)
		}
	}
}

// exchange calls write with the callback for a response. done then runs once and with the event lock held: in the place
// of that response, or when the link ends. It does not run if exchange returns an error.
func (c *Conn) exchange(write func(func(ami.Answer, error)) error, done func(ami.Answer, error)) error {
	id, err := c.awaitResponse(func(err error) { done(ami.Answer{}, err) })
	if err != nil {
		return err
	}
	err = write(func(a ami.Answer, err error) {
		c.server.receive(c, func(*Conn) {
			c.inbox.forget(id)
			done(a, err)
		})
	})
	if err == nil {
		return nil
	}
	wasAwaited := c.inbox.forget(id)
	if !wasAwaited {
		return nil // the end of the link has called done
	}
	return err
}

func (c *Conn) awaitResponse(failed func(error)) (id uint64, err error) {
	b := c.inbox
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.Err() != nil {
		return 0, c.closedError()
	}
	b.actions++
	b.awaited[b.actions] = failed
	return b.actions, nil
}

func (b *inbox) forget(id uint64) (wasAwaited bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, wasAwaited = b.awaited[id]
	delete(b.awaited, id)
	return wasAwaited
}

// failAwaited ends the waits for responses, once the link has ended.
func (c *Conn) failAwaited() {
	b := c.inbox
	b.mu.Lock()
	awaited := b.awaited
	b.awaited = nil
	b.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(awaited)) {
		c.WithEventLock(func() { awaited[id](c.closedError()) })
	}
}

// closedError does not wrap the link's error, which says nothing about the fate of an action.
func (c *Conn) closedError() error { return fmt.Errorf("%w: %v", ami.ErrClosed, c.Err()) }
