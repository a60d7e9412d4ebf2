package cstalink

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
)

// lull is the silence after events from which a probe does not wait for the keepalive. Only a lost probe
// reveals a short hang.
const lull = time.Second

// keepAlive probes an idle switch.
func (p *pulse) keepAlive() {
	var heard time.Time
	asked := 0 // keepalives since then
	for wait := min(p.o.Keepalive, lull); p.Sleep(wait); {
		if last := p.silence.State().Heard; !last.Equal(heard) {
			heard, asked = last, 0
		}
		idle := time.Since(heard)
		if p.isBehind() {
			idle = 0
		}
		due := min(int(idle/p.o.Keepalive), p.o.KeepaliveMisses)
		if due > asked || idle >= lull && p.lively.Load() {
			asked = due
			p.lively.Store(false)
			p.RequestStatus(nil)
		}
		wait = min(lull-idle%lull, p.o.Keepalive-idle%p.o.Keepalive)
	}
}

// isBehind reports whether this node is slow, rather than the switch.
func (p *pulse) isBehind() bool { return p.BusyFor() != 0 }

// tolerance gives each of keepalive_misses its interval.
func (s *Settings) tolerance() silence.Tolerance {
	if s.Keepalive == 0 {
		return silence.Tolerance{SinceProbe: silence.Forever}
	}
	misses := s.Keepalive * time.Duration(s.KeepaliveMisses)
	return silence.Tolerance{SinceResponse: s.Keepalive + misses, SinceProbe: misses}
}

func (p *pulse) watchSilence() {
	p.silence.Establish()
	p.End(p.silence.Run(p.Context(), silence.Socket{Conn: p.nc, Behind: p.isBehind, TakesProbes: p.takesProbes.Load}))
}

// hold is the gate of driver.Queue.
func (p *pulse) hold(class driver.Priority) time.Duration {
	if wait := driver.SilenceGate(p.silence)(class); wait > 0 {
		return wait
	}
	return p.window.hold(class)
}
