package hotstandby

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
)

// A node's set has a single channel, because a server may spread events over all channels and lose those of a dead
// one. The node's connections open none. They only offer their paths to the XSPs, and the channel takes the best one.

const (
	// reviewEvery is the period of the search for the best path.
	reviewEvery = 100 * time.Millisecond
	// channelLinger is how long the channel stays open on a node without a connection, as when a link is reopened.
	channelLinger = 10 * time.Second
	// standbyLinger is how long such a node keeps its backlog. It outlasts a leader's wait for a quorum.
	standbyLinger = 3 * time.Minute
)

// standby is a node's own subscriptions to a switch, with their channel. It outlives the node's connections.
type standby struct {
	host   driver.SubscriptionHost
	set    *ownset.Set
	server server
	wake   work.Signal
	// tasks has the goroutines that run waits for.
	tasks sync.WaitGroup

	mu sync.Mutex
	// paths are those on offer, oldest first.
	paths []*path
	// active is the one among them that was claimed last, or nil.
	active *path
	// leftAt is when the last path was withdrawn.
	leftAt time.Time
	// channel is nil while none is open. replaced is closed when that field changes.
	channel  *channel
	replaced chan struct{}
	// ended is true once no path may join.
	ended bool
}

func newStandby(first *path) *standby {
	o := first.conn.Options()
	s := &standby{host: first.host, wake: work.NewSignal(), replaced: make(chan struct{})}
	s.server = server{standby: s, channelWait: o.RequestTimeout}
	s.set = ownset.New(ownset.Options{Server: s.server, Cluster: s.host, SnapshotWait: o.RequestTimeout, Audit: first.o.Audit, Logger: o.Logger})
	return s
}

func (s *standby) join(p *path) (joined bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return false
	}
	s.paths = append(s.paths, p)
	s.wake.Raise()
	return true
}

// leave withdraws a connection's path. If that has failed, so has a channel on it.
func (s *standby) leave(p *path, failure error) {
	if ch, _ := s.currentChannel(); ch != nil && ch.path == p && failure != nil {
		ch.conn.End(failure)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paths = slices.DeleteFunc(s.paths, func(other *path) bool { return other == p })
	if s.active == p {
		s.active = nil
	}
	s.leftAt = time.Now()
	s.wake.Raise()
}

// follow moves the channel to the active link, so that its events share the fate of its requests.
func (s *standby) follow(active *path) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = active
	s.wake.Raise()
}

// currentChannel returns the channel, which may be nil or have just ended, and what announces its successor.
func (s *standby) currentChannel() (*channel, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.channel, s.replaced
}

func (s *standby) setChannel(ch *channel) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.channel = ch
	close(s.replaced)
	s.replaced = make(chan struct{})
}

// awaitChannel waits until a channel is open.
func (s *standby) awaitChannel(ctx context.Context) (*channel, error) {
	for {
		ch, replaced := s.currentChannel()
		if ch != nil && ch.conn.Err() == nil {
			return ch, nil
		}
		select {
		case <-replaced:
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for this node's event channel: %v", ctx.Err()) // not wrapped: no request has timed out
		}
	}
}

// run keeps the channel on the best path, until the node stops or has no use for the subscriptions.
func (s *standby) run(ctx context.Context) {
	defer s.tasks.Wait()
	defer s.dropChannel()
	maintained, stop := context.WithCancel(ctx)
	defer stop()
	s.tasks.Go(func() { s.set.Run(maintained) })
	for !s.endIfUnused() {
		s.review()
		select {
		case <-s.wake:
		case <-time.After(reviewEvery):
		case <-ctx.Done():
			return
		}
	}
	stop()
	if ch, _ := s.currentChannel(); ch != nil && !s.host.Wanted() {
		defer context.AfterFunc(ctx, func() { ch.conn.End(driver.ErrClosed) })()
		ch.path.purge(ch.conn, ch.conn.Options().ApplicationID, func() bool { return !s.host.Wanted() })
	}
}

// endIfUnused reports whether the standby has ended.
func (s *standby) endIfUnused() bool {
	wanted := s.host.Wanted()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = len(s.paths) == 0 && (!wanted || time.Since(s.leftAt) >= standbyLinger)
	return s.ended
}

// review replaces a channel that has ended, or that has a better path.
func (s *standby) review() {
	ch, _ := s.currentChannel()
	if ch != nil && ch.conn.Err() != nil {
		s.dropChannel()
		ch = nil
	}
	switch best, alone := s.bestPath(); {
	case best == nil && alone >= channelLinger:
		s.dropChannel()
	case best != nil && (ch == nil || ch.path != best):
		s.moveChannel(ch, best)
	}
}

// bestPath prefers the active link, then the planned one, and then the present one. Without any, it returns how
// long the node has had no connection.
func (s *standby) bestPath() (best *path, alone time.Duration) {
	planned := s.host.PlannedLink()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, suits := range []func(*path) bool{
		func(p *path) bool { return p == s.active },
		func(p *path) bool { return p.conn.Options().Link == planned },
		func(p *path) bool { return s.channel != nil && p == s.channel.path },
		func(*path) bool { return true },
	} {
		for _, p := range s.paths {
			if p.conn.Err() == nil && suits(p) {
				return p, 0
			}
		}
	}
	return nil, time.Since(s.leftAt)
}

// moveChannel opens the next channel before it deletes the old one, which may be nil. No event is lost that way.
func (s *standby) moveChannel(old *channel, to *path) {
	old.enter(moving)
	next, err := openChannel(s, to)
	if err != nil {
		old.enter(serving)
		to.role.channelFailed(err)
		return
	}
	s.setChannel(next)
	if old != nil {
		old.retire()
		s.tasks.Go(old.closeWhenIdle)
	}
	next.conn.Go(next.watchSet)
}

func (s *standby) dropChannel() {
	ch, _ := s.currentChannel()
	if ch == nil {
		return
	}
	s.setChannel(nil)
	ch.close()
	s.set.Interrupt()
}

// canServe reports whether the node's channel receives its set's events, and can keep route points in service.
func (s *standby) canServe() bool {
	ch, _ := s.currentChannel()
	return ch != nil && !ch.awaitsController() && !s.set.Status().IntactSince.IsZero()
}
