package xsilink

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/linkd/links/internal/work"
)

// With hot_standby, each node has its own application, channel set and subscriptions. Its set has a single
// channel, because a server may spread events over all channels and lose those of a dead one. The node's
// connections open none. They only offer their paths to the XSPs, and the channel takes the best of those.

const (
	// reviewEvery is the period of the search for the best path.
	reviewEvery = 100 * time.Millisecond
	// channelLinger is how long the channel stays open on a node without a connection, as when a link is reopened.
	channelLinger = 10 * time.Second
	// standbyLinger is how long such a node keeps its backlog. It outlasts a leader's wait for a quorum.
	standbyLinger = 3 * time.Minute
)

// ofNode returns the options for a node's own subscriptions.
func (o Options) ofNode(node string) Options {
	o.SetID += ":" + strings.ReplaceAll(node, "/", "_")
	o.ApplicationID += "-" + node
	if o.Controller != "" {
		o.Controller += "-" + node
	}
	return o
}

// standby is a node's own subscriptions to a switch, with their channel. It outlives the node's connections.
type standby struct {
	host contract.Host
	set  *ownset.Set
	wake work.Signal
	// tasks has the goroutines that run waits for.
	tasks sync.WaitGroup

	mu sync.Mutex
	// conns are the connections that offer their paths, oldest first.
	conns []*Conn
	// active is the one among them that was claimed last, or nil.
	active *Conn
	// leftAt is when the last connection left.
	leftAt time.Time
	// channel is nil while none is open. replaced is closed when that field changes.
	channel  *ownChannel
	replaced chan struct{}
	// ended is true once no connection may join.
	ended bool
}

// standbyKey finds a standby in driver.Link.Shared.
type standbyKey struct{ set, user, application string }

// joinStandby offers a connection's path to its node's standby, which it starts if there is none.
func (c *Conn) joinStandby() *standby {
	key := standbyKey{c.shared.SetID, c.o.User, c.shared.ApplicationID}
	for {
		stored, existed := c.o.node.LoadOrStore(key, newStandby(c.o))
		s := stored.(*standby)
		if !s.join(c) {
			c.o.node.CompareAndDelete(key, s)
			continue
		}
		if !existed {
			s.host.Go(func(ctx context.Context) {
				s.run(ctx)
				c.o.node.CompareAndDelete(key, s)
			})
		}
		c.standby.Store(s)
		return s
	}
}

func newStandby(o Options) *standby {
	s := &standby{host: o.state().Host(), wake: work.NewSignal(), replaced: make(chan struct{})}
	s.set = ownset.New(ownset.Options{
		Server: ownServer{s, o.RequestTimeout}, Cluster: s.host, SnapshotWait: o.RequestTimeout, Audit: o.Audit, Logger: o.Logger,
	})
	return s
}

func (s *standby) join(c *Conn) (joined bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return false
	}
	s.conns = append(s.conns, c)
	s.wake.Raise()
	return true
}

// leave withdraws a connection's path. If that has failed, so has a channel on it.
func (s *standby) leave(c *Conn, failure error) {
	if ch, _ := s.currentChannel(); ch != nil && ch.path == c && failure != nil {
		ch.End(failure)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns = slices.DeleteFunc(s.conns, func(other *Conn) bool { return other == c })
	if s.active == c {
		s.active = nil
	}
	s.leftAt = time.Now()
	s.wake.Raise()
}

// follow moves the channel to the active link, so that its events share the fate of its requests.
func (s *standby) follow(active *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.active = active
	s.wake.Raise()
}

// currentChannel returns the channel, which may be nil or have just ended, and what announces its successor.
func (s *standby) currentChannel() (*ownChannel, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.channel, s.replaced
}

func (s *standby) setChannel(ch *ownChannel) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.channel = ch
	close(s.replaced)
	s.replaced = make(chan struct{})
}

// awaitChannel waits until a channel is open.
func (s *standby) awaitChannel(ctx context.Context) (*ownChannel, error) {
	for {
		ch, replaced := s.currentChannel()
		if ch != nil && ch.Err() == nil {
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
		defer context.AfterFunc(ctx, func() { ch.End(driver.ErrClosed) })()
		ch.purge(ch.o.ApplicationID, func() bool { return !s.host.Wanted() })
	}
}

// endIfUnused reports whether the standby has ended.
func (s *standby) endIfUnused() bool {
	wanted := s.host.Wanted()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = len(s.conns) == 0 && (!wanted || time.Since(s.leftAt) >= standbyLinger)
	return s.ended
}

// review replaces a channel that has ended, or that has a better path.
func (s *standby) review() {
	ch, _ := s.currentChannel()
	if ch != nil && ch.Err() != nil {
		s.dropChannel()
		ch = nil
	}
	switch path, alone := s.bestPath(); {
	case path == nil && alone >= channelLinger:
		s.dropChannel()
	case path != nil && (ch == nil || ch.path != path):
		s.moveChannel(ch, path)
	}
}

// bestPath prefers the active link, then the planned one, and then the present one. Without any, it returns how
// long the node has had no connection.
func (s *standby) bestPath() (path *Conn, alone time.Duration) {
	planned := s.host.PlannedLink()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, suits := range []func(*Conn) bool{
		func(c *Conn) bool { return c == s.active },
		func(c *Conn) bool { return c.o.Link == planned },
		func(c *Conn) bool { return s.channel != nil && c == s.channel.path },
		func(*Conn) bool { return true },
	} {
		for _, c := range s.conns {
			if c.Err() == nil && suits(c) {
				return c, 0
			}
		}
	}
	return nil, time.Since(s.leftAt)
}

// moveChannel opens the next channel before it deletes the old one, which may be nil. No event is lost that way.
func (s *standby) moveChannel(old *ownChannel, path *Conn) {
	old.enter(moving)
	next, err := openOwnChannel(s, path)
	if err != nil {
		old.enter(serving)
		path.failChannel(err)
		return
	}
	s.setChannel(next)
	if old != nil {
		old.retire()
		s.tasks.Go(old.closeWhenIdle)
	}
	next.Go(next.watchSet)
}

func (s *standby) dropChannel() {
	ch, _ := s.currentChannel()
	if ch == nil {
		return
	}
	s.setChannel(nil)
	ch.Close()
	s.set.Interrupt()
}
