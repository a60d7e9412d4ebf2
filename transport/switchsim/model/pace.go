package model

import "time"

// PaceLeft returns how long an action on a call must still wait to keep Options.Pace. A held call and the
// other calls of its holder count as one, because a transfer or conference changes them together.
func (m *Model) PaceLeft(c *Call) time.Duration {
	if m.opt.Pace == 0 {
		return 0
	}
	last := c.lastEvent
	for _, k := range c.Conns {
		for _, other := range m.Calls.At(k.Device) {
			related := k.State == Hold || other.State(k.Device) == Hold
			if related && other.lastEvent.After(last) {
				last = other.lastEvent
			}
		}
	}
	return max(0, last.Add(m.opt.Pace).Sub(m.Now))
}

// laterIn is later for an action on a call, which also waits for Options.Pace.
func (p *people) laterIn(c *Call, mean time.Duration, move func()) (t *Timer) {
	t = p.later(mean, func() {
		if left := p.m.PaceLeft(c); left > 0 {
			t.At = p.m.Now.Add(left)
			p.m.insert(t)
			return
		}
		move()
	})
	return t
}
