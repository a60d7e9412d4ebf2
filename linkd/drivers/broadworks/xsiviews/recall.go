package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// After a gap, a user's view is incomplete until its next
// snapshot. Where an event's meaning depends on the call's past, the replicated calls supply it. If
// they are ambiguous, the event counts as lost.

// recall sets how a half was before its far end redirected the call, unless the view had it. Only a
// transfer changes the tracking ID; its call is then one that no known half accounts for.
func (m *mapping) recall(transfer bool) {
	if m.was != nil || m.v.whole {
		return
	}
	parts, same := m.o.State.Calls(m.device), func(p driver.Call) bool { return slices.Contains(p.Tracking, m.h.tracking) }
	i := slices.IndexFunc(parts, same)
	if i >= 0 {
		parts = parts[i : i+1]
	} else {
		parts = slices.DeleteFunc(slices.Clone(parts), func(p driver.Call) bool {
			return !transfer || slices.ContainsFunc(m.v.live(), func(h *half) bool { return h.goesBy(p.Tracking...) })
		})
	}
	var others []string
	for _, p := range parts {
		others = append(others, m.farEnds(p)...)
	}
	if len(parts) == 1 {
		m.was = &half{tracking: m.h.tracking}
		if i < 0 {
			m.was.tracking = parts[0].Tracking[0]
		}
	}
	switch {
	case len(parts) == 1 && len(others) == 1:
		m.was.far = others[0]
	case slices.ContainsFunc(others, func(far string) bool { return !m.o.Subscribed(far) }): // no other event reports it
		m.facts = append(m.facts, driver.GapFact(m.device, "no event reported who redirected the call of device "+m.device))
	}
}

// farEnds lists the other parties of the user's call. A called party without a monitor has no
// connection until it answers.
func (m *mapping) farEnds(p driver.Call) (devices []string) {
	for _, x := range p.Connections {
		if x.Device != m.device {
			devices = append(devices, x.Device)
		}
	}
	if len(devices) == 0 && p.Calling == m.device && p.Called != "" {
		return []string{p.Called}
	}
	return devices
}

// recallConference sets the half to the call that is the user's conference.
func (m *mapping) recallConference() {
	parts := m.o.State.Calls(m.device)
	if len(parts) > 1 {
		parts = slices.DeleteFunc(slices.Clone(parts), func(p driver.Call) bool { return len(p.Connections) <= 2 })
	}
	if len(parts) == 1 {
		m.h = &half{tracking: parts[0].Tracking[0]}
	} else {
		m.facts = append(m.facts, driver.GapFact(m.device, "no event reported which call is the conference of device "+m.device))
	}
}

// failedInState reports whether the state has a user's own connection in a call as failed. Its half
// does not show that.
func (vs *Views) failedInState(device, tracking string) bool {
	return slices.ContainsFunc(vs.o.State.Calls(device), func(p driver.Call) bool {
		failed := func(x driver.Connection) bool { return x.Device == device && x.State == fsmpb.ConnectionState_FAIL }
		return slices.Contains(p.Tracking, tracking) && slices.ContainsFunc(p.Connections, failed)
	})
}
