package mirror

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A credit is discarded when its copy seems lost. But our connection may only be lagging, and a
// copy without its credit looks like a new event, which a claim would commit a second time. So the
// device's flows do not start aligned until a timely copy shows that the connection has caught up.

// writeOff notes that credits of a device are discarded without their copies.
func (m *Mirror) writeOff(device string, credits []keptFact) {
	u := m.ownMonitors[device]
	if u.fact != nil && slices.ContainsFunc(credits, func(c keptFact) bool { return c.proposed.Sub(u.proposed) > settle }) {
		m.overdue[device] = true
	}
}

// matched notes that our copy of a fact has arrived. Only call events count, because the others repeat.
func (m *Mirror) matched(f *fsmpb.Fact, arrived, proposed time.Time) {
	if len(m.overdue) > 0 && isCall(f) && arrived.Sub(proposed) <= settle {
		clear(m.overdue)
	}
}
