package hotstandby

import (
	"iter"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// Advice lists what the server refuses the node's standby, if its channel takes this path.
func (p *path) Advice() (all []driver.Advice) {
	ch := p.channelHere()
	if ch == nil {
		return nil
	}
	node, names := p.o.State.Node(), ch.conn.Options().Names
	if ch.owner.set.Status().Limited {
		all = append(all, driver.Advice{
			Name:   finding.SubscriptionRefused.Name,
			Text:   "refuses subscriptions of the hot standby on " + node + ", which the leader has",
			Remedy: "have the server's limit on subscriptions raised to one per node, user and package, or shorten the packages setting",
		})
	}
	if reason := ch.unready.Load(); reason != nil {
		all = append(all, driver.Advice{
			Name:   finding.ControllerRefused.Name,
			Text:   "does not set the application controller " + names.Controller + " to ready (" + *reason + "), so " + node + " cannot keep route points in service",
			Remedy: "have that controller provisioned for the channel set " + names.SetID,
		})
	}
	return all
}

// SubscriptionStatus implements driver.OwnSubscriptions.
func (p *path) SubscriptionStatus() driver.SubscriptionStatus {
	var status ownset.Status
	if s := p.standby.Load(); s != nil {
		status = s.set.Status()
	}
	return driver.SubscriptionStatus{
		Here: p.channelHere() != nil, Since: status.IntactSince, LastEvent: status.LastEvent, Limited: status.Limited,
		DifferedAt: status.Difference.At, DifferedFor: status.Difference.Device,
	}
}

// Cover implements driver.OwnSubscriptions.
func (p *path) Cover(devices iter.Seq[string]) (covered, gaps int, oldest time.Time) {
	if s := p.standby.Load(); s != nil {
		if ch, _ := s.currentChannel(); ch != nil && !ch.isInDoubt() {
			cover := s.set.Cover(devices)
			return cover.Covered, cover.Gaps, cover.Oldest
		}
	}
	for range devices {
		gaps++
	}
	return 0, gaps, time.Time{}
}
