package model

import (
	"slices"
	"time"
)

// pause holds the people's timers while the traffic is paused.
type pause struct {
	since time.Time // zero: not paused
	held  []*Timer
}

// after plans a move of the people, which Pause holds back.
func (p *people) after(d time.Duration, move func()) *Timer {
	t := &Timer{At: p.m.Now.Add(d), move: move, pausable: true}
	if p.m.Paused() {
		p.pause.held = append(p.pause.held, t)
	} else {
		p.m.insert(t)
	}
	return t
}

// Pause stops all traffic, including that of calls in progress. The switch still serves requests.
func (m *Model) Pause() {
	if m.Paused() {
		return
	}
	p := &m.people.pause
	p.since = m.Now
	m.due = slices.DeleteFunc(m.due, func(t *Timer) bool {
		if t.pausable {
			p.held = append(p.held, t)
		}
		return t.pausable
	})
}

// Paused reports whether the traffic is paused.
func (m *Model) Paused() bool { return !m.people.pause.since.IsZero() }

// Resume continues the traffic where Pause stopped it.
func (m *Model) Resume() {
	p := m.people.pause
	m.people.pause = pause{}
	for _, t := range p.held {
		t.At = t.At.Add(m.Now.Sub(p.since))
		m.insert(t)
	}
}

// CallIn starts a call from an external party that goes on by itself, like those of the traffic.
func (m *Model) CallIn(to string) { m.people.callIn(to) }

// Restart drops all calls and logs all agents off, without events. Agents of the traffic log on again later.
func (m *Model) Restart() {
	for _, c := range m.Calls.All() {
		m.Calls.Forget(c)
	}
	m.Seq++
	for _, a := range m.Agents.All {
		d := m.devices[a.Device]
		if d == nil {
			continue
		}
		if group := a.Groups[0].Group; !d.Manual {
			m.people.later(breakTime, func() {
				if a.Device == "" && d.agent == nil {
					m.Agents.logOn(a, d, group)
					m.Agents.put(a, group, AgentReady)
				}
			})
		}
		d.agent, a.Device, a.Groups, a.Version = nil, "", nil, m.Seq
	}
}
