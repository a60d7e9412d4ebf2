package xsiintake

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Clients receive an event at every party of its call, so they lack a cause that is mapped too late, or is lost. An
// expired wait alone is no gap, because the server may never have sent that cause. A refresh of the awaited device
// decides: its snapshot follows the cause, or reveals a hole in the device's sequence numbers.

const (
	// maxOverdue bounds the overdue causes of one device.
	maxOverdue = 64
	// overdueFor bounds how long one is remembered if no snapshot arrives.
	overdueFor = time.Minute
)

// overdueCause is a cause whose effect has been mapped without it.
type overdueCause struct {
	xsiviews.Cause
	// affected is the effect's device.
	affected string
	since    time.Time
	// hasBarrier is true if the device's next snapshot follows the cause. One that was requested earlier may precede it.
	hasBarrier bool
	// isPlausible is true for a cause of that grade. It gets no refresh, which most phones that ring together would need.
	isPlausible bool
}

// hasLapsed reports whether the cause is too old, or has turned out to be none.
func (c overdueCause) hasLapsed() bool {
	return time.Since(c.since) > overdueFor || c.isPlausible && c.Certainty() <= xsiviews.Possible
}

func (c overdueCause) needsSnapshot() bool { return !c.isPlausible }

// NoteLoss takes a gap in a device's calls, which the caller reports. It reports the gap of each device that has had
// an event without its cause there.
func (in *Intake) NoteLoss(device string) {
	in.losses[device] = time.Now()
	for _, c := range in.overdueOf(device) {
		in.reportLostCause(c.affected, device)
	}
	delete(in.overdue, device)
}

// hasLoss reports whether a device has a gap that may hide the cause of an event that has arrived at some time.
func (in *Intake) hasLoss(device string, at time.Time) bool {
	last, ok := in.losses[device]
	return ok && (!in.views.IsWhole(device) || at.Sub(last) < CertainWait)
}

func (in *Intake) reportLostCause(affected, device string) {
	in.conn.Emit(driver.GapFact(affected, "the events of device "+device+" had a gap during a call with device "+affected))
}

// overdueOf returns the causes that are overdue at a device, without the lapsed ones.
func (in *Intake) overdueOf(device string) []overdueCause {
	if len(in.overdue[device]) > 0 {
		in.overdue[device] = slices.DeleteFunc(in.overdue[device], overdueCause.hasLapsed)
	}
	return in.overdue[device]
}

// giveUpCauses takes an event that is about to be mapped, and remembers its causes that are still missing.
func (in *Intake) giveUpCauses(e *Event) {
	if len(e.causes) == 0 || in.awaitsItself(e) {
		return
	}
	for _, c := range e.causes {
		switch certainty := c.Certainty(); {
		case certainty == xsiviews.NotMissing, certainty == xsiviews.Possible:
		case in.hasLoss(c.Device, e.At):
			e.lostCauseAt = c.Device
		default:
			in.keepOverdue(overdueCause{Cause: c, affected: e.Device, since: time.Now(), isPlausible: certainty == xsiviews.Plausible})
		}
	}
}

// keepOverdue remembers a cause until a snapshot has followed it.
func (in *Intake) keepOverdue(c overdueCause) {
	known := in.overdueOf(c.Device)
	switch {
	case !in.views.IsWhole(c.Device): // it awaits a snapshot anyway
		c.hasBarrier = true
	case c.needsSnapshot() && !slices.ContainsFunc(known, overdueCause.needsSnapshot) && !in.o.Subs.HasOpenRequest(c.Device):
		c.hasBarrier = true
		in.o.Subs.Refresh(c.Device, func(bool) {})
	}
	in.overdue[c.Device] = append(known[max(0, len(known)+1-maxOverdue):], c)
}

// takeOverdue returns the overdue causes that an event may be, before it is mapped. A snapshot is none of them.
func (in *Intake) takeOverdue(e *Event) (expected []overdueCause) {
	if xsiviews.IsResync(e.Data.EventType()) {
		in.NoteLoss(e.Device)
	}
	if isCallSnapshot(e) {
		in.closeLoss(e.Device)
		in.passBarrier(e.Device)
		return nil
	}
	for _, c := range in.overdueOf(e.Device) {
		if c.Certainty() >= xsiviews.Plausible {
			expected = append(expected, c)
		}
	}
	return expected
}

func isCallSnapshot(e *Event) bool {
	_, isOfAgent := e.Data.(*xsi.AgentSubscriptionEvent)
	return e.IsSnapshot() && !isOfAgent
}

// passBarrier takes a device's snapshot. It forgets the causes that should have preceded it, and requests another
// snapshot for the rest.
func (in *Intake) passBarrier(device string) {
	rest := slices.DeleteFunc(in.overdueOf(device), func(c overdueCause) bool { return c.hasBarrier })
	if len(rest) == 0 {
		delete(in.overdue, device)
		return
	}
	for i := range rest {
		rest[i].hasBarrier = true
	}
	in.overdue[device] = rest
	in.o.Subs.Refresh(device, func(bool) {})
}

// closeLoss precedes a device's snapshot. If that ends a gap, it takes the place of the causes that events await there.
func (in *Intake) closeLoss(device string) {
	if !in.hasLoss(device, time.Now()) {
		return
	}
	if !in.views.IsWhole(device) {
		in.losses[device] = time.Now() // effects of the lost events can still be on their way
	}
	for _, q := range in.blocked {
		e := q.events[0]
		if slices.ContainsFunc(e.causes, func(c xsiviews.Cause) bool { return c.Device == device && c.Certainty() >= xsiviews.Plausible }) {
			e.lostCauseAt = device
		}
	}
}

// reportCauses follows an event's facts. It reports a gap if the event has lost its cause, or is one of the expected
// causes of takeOverdue.
func (in *Intake) reportCauses(e *Event, expected []overdueCause) {
	if e.lostCauseAt != "" {
		in.reportLostCause(e.Device, e.lostCauseAt)
	}
	var devices []string
	for _, c := range expected {
		if c.Certainty() == xsiviews.NotMissing {
			devices = append(devices, c.affected, e.Device)
		}
	}
	if len(devices) == 0 {
		return
	}
	slices.Sort(devices)
	devices = slices.Compact(devices)
	in.conn.Log.Warn("an event arrived too late for the order of its call: requesting snapshots", "device", e.Device, "affected", devices)
	for _, device := range devices {
		in.conn.Emit(driver.GapFact(device, "an event of device "+e.Device+" arrived too late for the order of its call"))
	}
	in.overdue[e.Device] = slices.DeleteFunc(in.overdue[e.Device], func(c overdueCause) bool { return c.Certainty() == xsiviews.NotMissing })
}
