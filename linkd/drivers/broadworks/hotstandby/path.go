package hotstandby

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Options describe a connection. All must be set.
type Options struct {
	Conn  *xsp.Conn
	Users *xsiusers.Directory
	// State must have a Host.
	State driver.State
	Subs  *xsisubs.Table

	// Shared has the names of the cluster's shared set, from which each node's are derived.
	Shared xsp.Names
	// Node is driver.Link.Shared, in which the node's connections find their standby.
	Node *sync.Map
	// Audit is the setting audit.
	Audit time.Duration
}

// NamesOf returns the names of a node's own subscriptions.
func NamesOf(shared xsp.Names, node string) xsp.Names {
	own := xsp.Names{SetID: shared.SetID + ":" + strings.ReplaceAll(node, "/", "_"), ApplicationID: shared.ApplicationID + "-" + node}
	if shared.Controller != "" {
		own.Controller = shared.Controller + "-" + node
	}
	return own
}

// role is what differs between the paths of a Source and of a Changeover.
type role interface {
	// hasStandbys reports whether nodes pair their own events with the connection's facts.
	hasStandbys() bool
	// target describes a monitored device's subscriptions to those nodes.
	target(device string) ownset.Target
	// serveRound commits the barriers of a round.
	serveRound(number uint64, devices []string)
	// channelFailed takes the error of a channel that could not be opened on the path, and channelLost that of an open one.
	channelFailed(err error)
	channelLost(err error)
}

// path is a connection as its node's standby sees it: a way to one XSP. It is safe for concurrent use.
type path struct {
	o    Options
	conn *xsp.Conn
	host driver.SubscriptionHost
	role role
	// standby is nil unless the path is on offer.
	standby atomic.Pointer[standby]
}

func newPath(o Options, r role) *path {
	return &path{o: o, conn: o.Conn, host: o.State.SubscriptionHost(), role: r}
}

// standbyKey finds a standby in Options.Node.
type standbyKey struct{ set, user, application string }

// offer offers the path to the node's standby, which it starts if there is none.
func (p *path) offer() *standby {
	key := standbyKey{p.o.Shared.SetID, p.conn.Options().User, p.o.Shared.ApplicationID}
	for {
		stored, existed := p.o.Node.LoadOrStore(key, newStandby(p))
		s := stored.(*standby)
		if !s.join(p) {
			p.o.Node.CompareAndDelete(key, s)
			continue
		}
		if !existed {
			s.host.Go(func(ctx context.Context) {
				s.run(ctx)
				p.o.Node.CompareAndDelete(key, s)
			})
		}
		p.standby.Store(s)
		return s
	}
}

// Withdraw ends the offer of the path. failure is why its connection has ended, or nil.
func (p *path) Withdraw(failure error) {
	if errors.Is(failure, driver.ErrStalled) { // a stalled Raft log is no fault of the path
		failure = nil
	}
	if s := p.standby.Swap(nil); s != nil {
		s.leave(p, failure)
	}
}

// channelHere returns the node's channel if it takes this path, and otherwise nil.
func (p *path) channelHere() *channel {
	s := p.standby.Load()
	if s == nil {
		return nil
	}
	if ch, _ := s.currentChannel(); ch != nil && ch.path == p {
		return ch
	}
	return nil
}

// Lead starts what the active link does for the standbys. The server's subscriptions must be known.
func (p *path) Lead() {
	p.conn.Go(p.publishTargets)
	p.conn.Go(p.purgeApplications)
}

// Checksum returns the Fact.TextSum of an event's facts.
func (p *path) Checksum(data xsi.EventData) uint32 {
	if !p.role.hasStandbys() {
		return 0
	}
	return ownset.Sum(data)
}

// ServeRound implements driver.OwnSubscriptions.
func (p *path) ServeRound(number uint64, devices []string) {
	p.conn.Go(func() {
		select {
		case <-p.o.Subs.Learnt():
			p.role.serveRound(number, devices)
		case <-p.conn.Done():
		}
	})
}
