package xsilink

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/xsi"
)

// ownPrefix and a user ID stand for all of a node's own subscriptions to that user. That ID is the same on
// every node, so the state's sequence numbers and the notes stay valid when another node takes over.
const ownPrefix = "own/"

// ownSource presents a node's own subscriptions to each user as one, which has all packages and never expires.
type ownSource struct {
	c       *Conn
	feed    *ownset.Feed
	evictor *evictor
}

// claimOwnSet makes the node's own subscriptions the source of a connection that has just been claimed. It must be
// called in turn, after the notes have been restored.
func (c *Conn) claimOwnSet(s *standby) {
	feed, unconfirmed := s.set.Claim(func(device string, t ownset.Target) bool {
		wanted := c.subs.packages(device)
		return slices.Contains(c.targets(device), t.User) && t.IsWithin(wanted) && t.Packages[0] == wanted[0]
	})
	s.follow(c)
	c.subs.source = &ownSource{c: c, feed: feed, evictor: newEvictor(c, ownServer{s, c.o.RequestTimeout}, feed)}
	for _, device := range unconfirmed {
		c.views.forgetServices(device)
	}
	close(c.channels.fenced) // no other node's channel takes these events
	context.AfterFunc(c.Context(), feed.Close)
	c.Go(func() { c.inbox.readFeed(feed) })
}

// endIfSuperseded ends a re-elected leader's connection if another has been claimed meanwhile. Its feed would repeat
// that one's events, whereas a new claim skips them.
func (c *Conn) endIfSuperseded() {
	v, name := c.o.state().Cluster()
	sw, _ := v.Switch(name)
	last, _ := v.Link(sw.GetLink())
	if last.GetNode() != c.o.state().Node() || last.GetName() != c.o.Link {
		c.leaveStandby(nil)
		c.End(driver.ErrClosed)
	}
}

func (s *ownSource) combined(device, user string) *xsi.Subscription {
	return &xsi.Subscription{
		SubscriptionID: ownPrefix + user, TargetID: user, Packages: s.c.subs.packages(device),
		ChannelSetID: s.c.o.SetID, ApplicationID: s.c.o.ApplicationID,
	}
}

func (s *ownSource) subscribe(ctx context.Context, device, user string) (*xsi.Subscription, error) {
	if err := s.addPackages(ctx, device, user); err != nil {
		return nil, err
	}
	return s.combined(device, user), nil
}

// addPackages subscribes to the packages that a device lacks.
func (s *ownSource) addPackages(ctx context.Context, device, user string) error {
	subs := s.c.subs
	t := ownset.Target{User: user, Packages: subs.packages(device)}
	return s.feed.Subscribe(ctx, device, t, func(ctx context.Context, user string, p xsi.Package) (*xsi.Subscription, error) {
		made, err := s.evictor.subscribe(ctx, user, p)
		if p != t.Packages[0] {
			subs.refusals.note(extra{device, p}, err)
		}
		return made, err
	})
}

func (s *ownSource) refresh(ctx context.Context, id string) (*xsi.Subscription, error) {
	return new(xsi.Subscription), s.feed.Refresh(ctx, strings.TrimPrefix(id, ownPrefix))
}

func (s *ownSource) unsubscribe(ctx context.Context, id string) error {
	user := strings.TrimPrefix(id, ownPrefix)
	defer s.c.subs.retargeted.add(s.c.device(user))
	return s.feed.Unsubscribe(ctx, user)
}

// list has only the devices whose events continue the Raft log. The others are subscribed again, which reports their gap.
func (s *ownSource) list(string) (all []xsi.Subscription, err error) {
	for device, t := range s.feed.Targets() {
		all = append(all, *s.combined(device, t.User))
	}
	return all, nil
}

func (*ownSource) continues(string, string) bool { return true }

// retryRefused goes on while the server accepts, so a raised limit is used up within one audit.
func (s *ownSource) retryRefused() {
	subs := s.c.subs
	lacking := s.feed.Targets()
	maps.DeleteFunc(lacking, func(device string, t ownset.Target) bool { return len(t.Packages) == len(subs.packages(device)) })
	devices := slices.Collect(maps.Keys(lacking))
	refusals := 0
	for _, i := range rand.Perm(len(devices)) {
		device, before := devices[i], lacking[devices[i]]
		if refusals >= retriesPerAudit || !subs.is(device, ownPrefix+before.User) {
			continue
		}
		_ = s.addPackages(s.c.Context(), device, before.User) // the target shows what it has achieved
		if s.target(device).Equal(before) {
			refusals++
			continue
		}
		subs.retargeted.add(device)
		s.c.InTurn(func() {
			s.c.Tell(driver.MissedFact(device, "a subscription of device "+device+" was refused for a time"))
		})
	}
}

func (s *ownSource) target(device string) ownset.Target { return s.feed.Target(device) }

func (s *ownSource) serveRound(number uint64, devices []string) {
	s.feed.ServeRound(s.c.Context(), number, devices)
}
