package mirror

import (
	"maps"
	"slices"
	"time"
)

// A credit is discarded when its copy seems lost. But our connection may only be lagging, and a
// copy without its credit looks like a new event, which a claim would commit a second time. So the
// device's flows do not start aligned until the switch has responded to a later request on our
// connection: the response comes after every copy that was still under way.

// writeOff notes that credits of a device are discarded without their copies.
func (m *Mirror) writeOff(device string, credits []keptFact) {
	u := m.ownMonitors[device]
	if u.fact != nil && slices.ContainsFunc(credits, func(c keptFact) bool { return c.proposed.Sub(u.started) > settle }) {
		m.overdue[device] = time.Now()
	}
}

// Overdue reports whether copies of a device's events may still arrive without a credit.
func (m *Mirror) Overdue(device string) bool {
	_, is := m.overdue[device]
	return is
}

// NeedsProbe reports whether any device is overdue.
func (m *Mirror) NeedsProbe() bool { return len(m.overdue) > 0 }

// Probed notes the switch's response to a request that our connection sent at some time.
func (m *Mirror) Probed(sent time.Time) {
	if m.NeedsProbe() {
		m.readAll(time.Now()) // the late copies must still find their devices overdue
		maps.DeleteFunc(m.overdue, func(_ string, since time.Time) bool { return !since.After(sent) })
	}
}
