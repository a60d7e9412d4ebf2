package standbyproof

import (
	"iter"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/placement"
)

// ownCopies is the proof for a node that has its own subscriptions. The driver pairs their events with the
// Raft log, commits the backlog and reports the gaps.
//
// Any of the node's connections can claim that backlog. But only the link that receives the events shows
// that they still arrive, so only it counts as a standby.
type ownCopies struct {
	redelivery
	set driver.OwnSubscriptions
}

func newOwnCopies(l Link) Continuity {
	set := l.Conn.Capabilities().OwnSubscriptions
	if set == nil || !set.InUse() {
		return nil
	}
	return ownCopies{redelivery{l}, set}
}

func (ownCopies) Traits() Traits { return Traits{Probed: true} }

// devices yields those that have events to lose.
func (o ownCopies) devices(v *fsm.State) iter.Seq[string] {
	return func(yield func(string) bool) {
		for d := range v.Devices(o.link.Switch) {
			if (v.Reported(d) || v.Wanted(d) && !d.Refused) && !yield(d.Id) {
				return
			}
		}
	}
}

func (o ownCopies) gaps(v *fsm.State) int {
	_, gaps, _ := o.set.Cover(o.devices(v))
	return gaps
}

func (o ownCopies) Describe(v *fsm.State, p *placement.Path, needed bool) {
	r := o.set.SubscriptionStatus()
	p.Limited = r.Limited
	if r.Here {
		p.Standby = age(r.Since)
	}
	if r.Here && !r.LastEvent.IsZero() {
		p.Event = min(p.Event, age(r.LastEvent))
		p.Heard = min(p.Heard, p.Event)
	}
	if needed {
		covered, gaps, oldest := o.set.Cover(o.devices(v))
		p.Gap, p.Uncommitted = gaps > 0, age(oldest)
		p.Proven = r.Here && gaps == 0 && covered > 0
	}
}

func (o ownCopies) Continues(v *fsm.State) bool {
	return o.set.SubscriptionStatus().Here && o.gaps(v) == 0
}

func (o ownCopies) Covered(v *fsm.State) (int, bool) {
	if !o.set.SubscriptionStatus().Here {
		return 0, false
	}
	covered, _, _ := o.set.Cover(o.devices(v))
	return covered, true
}

func (o ownCopies) Differs() bool {
	return time.Since(o.set.SubscriptionStatus().DifferedAt) < differsFor
}

func (o ownCopies) Violations(*fsm.State) []Violation {
	r := o.set.SubscriptionStatus()
	if !r.Here || time.Since(r.DifferedAt) >= reportedFor {
		return nil
	}
	return []Violation{{
		Name:   "event_order",
		Text:   "sent two nodes different events of device " + r.DifferedFor + ": a failover can cause messagesLost",
		Remedy: "compare the nodes with linkctl trace link, and remove hot_standby if their events keep differing",
	}}
}

func (o ownCopies) NeedsOverlap() bool { return o.gaps(o.link.View()) > 0 }

func (o ownCopies) Unsettled() bool { return o.NeedsOverlap() }

func (ownCopies) MayLose(_ *fsm.State, c Claim, own placement.Path) bool {
	return !c.Resumed && !own.Proven
}

func (o ownCopies) Open(before *fsm.State, c Claim) Opening {
	if c.Resumed {
		return Opening{}
	}
	return Opening{Gaps: o.gaps(before)}
}
