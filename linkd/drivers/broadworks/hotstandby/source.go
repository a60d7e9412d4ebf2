package hotstandby

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Source is a connection that reads its node's own subscriptions. It has no channel of its own.
type Source struct {
	*path
	items *Items
	views *xsiviews.Views
	// exclusive is closed by Claim.
	exclusive chan struct{}

	// feed and evictor are set by Claim, unless the path has been withdrawn.
	feed    *ownset.Feed
	evictor *evictor
}

// NewSource returns a Source that has not joined its standby yet. The connection must have the names of its node.
func NewSource(o Options, intake *xsiintake.Intake, views *xsiviews.Views) *Source {
	s := &Source{items: NewItems(o, intake), views: views, exclusive: make(chan struct{})}
	s.path = newPath(o, s)
	return s
}

// Open starts the connection, and waits until its node has a channel.
func (s *Source) Open(ctx context.Context) error {
	if err := s.conn.CheckService(ctx); err != nil {
		return err
	}
	s.conn.Start()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.conn.Context(), cancel)()
	if _, err := s.offer().awaitChannel(ctx); err != nil {
		return cmp.Or(s.conn.Err(), err)
	}
	s.conn.Go(func() { s.conn.WatchSilence(func() *xsp.Channel { return nil }) })
	s.conn.Go(func() {
		for range s.conn.Every(s.conn.Options().Heartbeat) {
			s.conn.Suspect() // without a channel, only a probe reveals a refusing XSP
		}
	})
	return nil
}

// Claim begins to read the standby's feed, with the backlog that the Raft log lacks. It must be called with the event
// lock held, after the Intake's Claim.
func (s *Source) Claim() {
	close(s.exclusive)
	node := s.standby.Load()
	if node == nil {
		return
	}
	feed, unconfirmed := node.set.Claim(s.accepts)
	node.follow(s.path)
	s.feed = feed
	s.evictor = newEvictor(s.path, node.server, feed)
	for _, device := range unconfirmed {
		s.views.ForgetServices(device)
	}
	s.items.Claim()
	context.AfterFunc(s.conn.Context(), feed.Close)
	s.conn.Go(s.readFeed)
}

// accepts reports whether the standby's subscriptions to a device suit the present settings.
func (s *Source) accepts(device string, t ownset.Target) bool {
	wanted := s.o.Users.Packages(device)
	return slices.Contains(s.o.Users.Targets(device), t.User) && t.IsWithin(wanted) && t.Packages[0] == wanted[0]
}

// readFeed returns when the connection has ended.
func (s *Source) readFeed() {
	for {
		s.items.Read(s.feed.Take)
		select {
		case <-s.feed.Ready():
		case <-s.conn.Done():
			return
		}
	}
}

// Reclaim ends a re-elected leader's connection if another has been claimed meanwhile. Its feed would repeat that
// one's events, whereas a new claim skips them. It must be called with the event lock held, and before the new claim,
// while the state still names the last active link.
func (s *Source) Reclaim() {
	v, name := s.o.State.Cluster()
	sw, _ := v.Switch(name)
	last, _ := v.Link(sw.GetLink())
	if last.GetNode() != s.o.State.Node() || last.GetName() != s.conn.Options().Link {
		s.Withdraw(nil)
		s.conn.End(driver.ErrClosed)
		return
	}
	s.items.intake.Unblock()
}

// TakeOver reports whether Claim has opened the feed. The server has nothing to change.
func (s *Source) TakeOver() bool { return s.feed != nil }

// Exclusive is closed by Claim, because no other node's channel takes these events.
func (s *Source) Exclusive() <-chan struct{} { return s.exclusive }

// Probe calls passed with the event lock held, after the XSP's response to a probe or the end of the wait for that.
func (s *Source) Probe(passed func()) {
	limit := time.Now().Add(s.conn.Options().RequestTimeout)
	var err error
	if ch := s.channelHere(); ch != nil {
		err = ch.probe(s.conn.Context())
	} else {
		_, err = s.conn.Client.Versions(s.conn.Context())
	}
	if _, responded := errors.AsType[*xsi.StatusError](err); err != nil && !responded {
		s.conn.Sleep(time.Until(limit)) // an earlier call would count as a response
	}
	s.conn.WithEventLock(passed)
}

// Silent is driver.Info.Silent. It includes the node's channel, if that takes this path.
func (s *Source) Silent() time.Duration {
	silent := s.conn.Info().Silent
	if ch := s.channelHere(); ch != nil {
		silent = max(silent, ch.conn.Info().Silent)
	}
	return silent
}

// Leave does nothing. The node's channel stays open after an orderly close, and Withdraw ends it if its path fails.
func (*Source) Leave() {}

// FollowSetting does nothing: the path stays on offer until ModeChanged has the connection replaced.
func (*Source) FollowSetting() {}

// InUse implements driver.OwnSubscriptions.
func (*Source) InUse() bool { return true }

// ModeChanged implements driver.OwnSubscriptions.
func (s *Source) ModeChanged() bool { return !s.host.Wanted() }

// The rest of this file implements role.

func (*Source) hasStandbys() bool { return true }

func (s *Source) target(device string) ownset.Target { return s.feed.Target(device) }

func (s *Source) serveRound(number uint64, devices []string) {
	s.feed.ServeRound(s.conn.Context(), number, devices)
}

func (s *Source) channelFailed(err error) { s.conn.End(err) }

// channelLost ends the connection, so that placement can choose a node that has the missing events.
func (s *Source) channelLost(err error) { s.conn.End(err) }
