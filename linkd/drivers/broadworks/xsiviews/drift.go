package xsiviews

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Events are ordered only per user. One that arrives minutes late can leave a party in a call that has long
// ended. So the state's calls are compared with the views, which needs no request, and a lasting difference
// causes a snapshot.

// Devices lists the devices that have a view.
func (vs *Views) Devices() []string { return slices.Collect(maps.Keys(vs.byDevice)) }

// CheckDrift returns the fact that requests a device's snapshot, or nil if it needs none. A pass calls it
// for all Devices, and then EndDriftPass. Two passes must be much further apart than a commit takes.
func (vs *Views) CheckDrift(device string) *fsmpb.Fact {
	differedBefore := vs.drifting[device]
	delete(vs.drifting, device)
	switch {
	case vs.leftBehind(device):
		return driver.ResyncFact(device, "a call left its queue without an event")
	case !vs.differs(device):
		return nil
	case differedBefore:
		return driver.ResyncFact(device, "the device's calls differ from those that its events reported")
	}
	vs.drifting[device] = true
	return nil
}

// EndDriftPass ends a pass of CheckDrift.
func (vs *Views) EndDriftPass() { vs.moves = moves{before: vs.moves.now} }

// differs reports whether the state and the view disagree on the calls that a user is in.
func (vs *Views) differs(device string) bool {
	v := vs.byDevice[device]
	if v == nil || !v.whole || !vs.users.IsPerson(device) {
		return false
	}
	live, parts := v.live(), vs.o.State.Calls(device)
	lacksHalf := func(p driver.Call) bool {
		return !slices.ContainsFunc(live, func(h *half) bool { return h.accountsFor(p, parts) })
	}
	lacksPart := func(h *half) bool {
		return !slices.ContainsFunc(parts, func(p driver.Call) bool { return h.goesBy(p.Tracking...) })
	}
	return slices.ContainsFunc(parts, lacksHalf) || slices.ContainsFunc(live, lacksPart)
}

// accountsFor reports whether a half is the part p of its device's parts. A former tracking ID
// counts only while no part has the present one: otherwise the state holds the call twice.
func (h *half) accountsFor(p driver.Call, parts []driver.Call) bool {
	present := func(p driver.Call) bool { return slices.Contains(p.Tracking, h.tracking) }
	return present(p) || h.goesBy(p.Tracking...) && !slices.ContainsFunc(parts, present)
}

// moves has the devices at which calls were answered or began to wait, by tracking ID. If a queue's last event
// is lost, no sequence number shows that. But a call waits in one place only, so its move does.
type moves struct {
	now    map[string]string // since the last pass
	before map[string]string // in the period before, whose events have all had time to arrive
}

func (m *moves) note(tracking, device string) {
	if m.now == nil {
		m.now = make(map[string]string)
	}
	m.now[tracking] = device
}

// leftBehind reports whether a queue still has a call that moved on before the last pass.
func (vs *Views) leftBehind(device string) bool {
	v := vs.byDevice[device]
	return v != nil && !vs.users.IsPerson(device) && slices.ContainsFunc(v.live(), func(h *half) bool {
		at, moved := vs.moves.before[h.tracking]
		_, again := vs.moves.now[h.tracking]
		return moved && !again && at != device
	})
}
