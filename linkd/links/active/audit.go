package active

import (
	"time"

	"github.com/holdline/holdline/fsm"
)

// auditShare divides resync_rate for an audit.
const auditShare = 20

// audit slowly compares the devices that have stayed verified across a takeover with the switch, first those
// with calls. At the first lasting difference, the state machine hands the others to the resync.
type audit struct {
	link    *Link
	waiting worklist
	due     time.Time // of the next snapshot
}

// step requests one snapshot if it is due. It leaves most places to the resync.
func (a *audit) step(v *fsm.State) {
	l := a.link
	if !l.readiness.isReady() || l.node.SkipResync {
		return
	}
	if time.Now().Before(a.due) {
		l.wakeAt(a.due)
		return
	}
	if l.snapshots.underWay >= max(1, l.c.MaxOutstanding/4) {
		return
	}
	d := a.next(v)
	if d == nil {
		return
	}
	l.snapshots.take(v, d, false)
	a.due = time.Now().Add(a.pause())
	l.wakeAt(a.due)
}

// next returns nil if no device can be audited now.
func (a *audit) next(v *fsm.State) *fsm.Device {
	l := a.link
	wanted := func(d *fsm.Device) bool {
		return v.Verified(d) && d.VerifiedEpoch != l.epoch && l.snapshots.mayTake(v, d)
	}
	for {
		a.waiting.fill(v, v.Unaudited(l.sw), wanted)
		id, ok := a.waiting.next()
		if !ok {
			return nil
		}
		if d, _ := v.Device(l.sw, id); wanted(d) {
			return d
		}
	}
}

// pause is the time between two snapshots.
func (a *audit) pause() time.Duration {
	pause := auditShare * time.Second / time.Duration(a.link.c.Settings().ResyncRate)
	if a.link.node.Overloaded() {
		return overloadedShare * pause
	}
	return pause
}
