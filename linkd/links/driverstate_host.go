package links

import (
	"context"
	"errors"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/links/placement"
)

// errModeChanged replaces a connection when the nodes begin or cease to have their own subscriptions.
var errModeChanged = errors.New("the setting hot_standby has changed")

func (c *connection) modeChanged() bool {
	set := c.conn.Capabilities().OwnSubscriptions
	return set != nil && set.ModeChanged()
}

// subscriptionHost implements driver.Host.
type subscriptionHost struct {
	m  *Manager
	sw string
}

// SubscriptionHost implements driver.State.
func (s driverState) SubscriptionHost() driver.SubscriptionHost { return subscriptionHost{s.m, s.sw} }

// Wanted counts the voters too, because a new cluster's nodes register only after its first claim.
func (h subscriptionHost) Wanted() bool {
	v := h.m.o.Group.View()
	sw, _ := v.Switch(h.sw)
	if !survival.AsksForOwnSubscriptions(v, sw) {
		return false
	}
	return len(h.Nodes()) > 1 || h.m.o.Peers.Voters() > 1
}

func (h subscriptionHost) Nodes() (ids []string) {
	for n := range h.m.o.Group.View().CoreNodes() {
		ids = append(ids, n.Id)
	}
	return ids
}

func (h subscriptionHost) PlannedLink() string {
	planned := h.m.planFor(h.sw).Links
	if len(planned) == 0 || h.m.leads() {
		return ""
	}
	return planned[0]
}

func (h subscriptionHost) Record(link string) *evidence.Record {
	if l := h.m.link(link); l != nil {
		return &l.evidence
	}
	return nil
}

func (h subscriptionHost) Go(task func(context.Context)) { h.m.wg.Go(func() { task(h.m.run) }) }

func (h subscriptionHost) Watch(f func(*fsmpb.Fact)) (stop func()) {
	return h.m.o.Group.WatchFacts(func(fact *fsmpb.Fact) {
		from, _ := h.m.o.Group.View().Link(fact.GetLink())
		if fact == nil || from.GetSwitch() == h.sw {
			f(fact)
		}
	})
}

func (h subscriptionHost) StoredValues() map[string]string {
	return driverState{m: h.m, sw: h.sw}.StoredValues()
}

func (h subscriptionHost) MayMirror() bool {
	v := h.m.o.Group.View()
	sw, _ := v.Switch(h.sw)
	if h.m.current.Load() == nil || !sw.GetReady() || h.m.o.Group.Isolated() { // an isolated node may have been removed
		return false
	}
	const tolerated = 8 // a few devices that keep failing must not cost the others their cover
	waiting := 0
	for range v.Unwatched(h.sw) {
		waiting++
		if waiting > tolerated {
			return false
		}
	}
	return true
}

func (h subscriptionHost) RequestRound(ctx context.Context, number uint64, devices []string) bool {
	active := lastActive(h.m.o.Group.View(), h.sw)
	if active == nil {
		return false
	}
	return h.m.requestProbe(ctx, active.Node, &placement.Round{Switch: h.sw, Number: number, Devices: devices})
}
