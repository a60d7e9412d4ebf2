package active

import (
	"maps"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// overloadGap is the least time between two requests for one call or device while the switch reports an
// overload. It is T-Server's usual gap.
const overloadGap = 250 * time.Millisecond

// paceMemory is how long a request is remembered: longer than any gap.
const paceMemory = 10 * time.Second

// pace has the time of the last request for each call and device. The zero value is ready for use.
type pace struct {
	last  map[subject]time.Time
	swept time.Time
}

// due returns when a request may be sent, given the switch's status.
func (p *pace) due(q *fsmpb.Request, s Settings, status string) (at time.Time) {
	least := time.Duration(0)
	switch status {
	case fsm.StatusOverloadImminent, fsm.StatusOverloadReached:
		least = overloadGap
	}
	for _, x := range subjects(q) {
		gap := max(s.DeviceGap, least)
		if x.call != 0 {
			gap = max(s.CallGap, least)
		}
		if last, ok := p.last[x]; ok && last.Add(gap).After(at) {
			at = last.Add(gap)
		}
	}
	return at
}

// note records that a request is sent now.
func (p *pace) note(q *fsmpb.Request) {
	now := time.Now()
	if p.last == nil {
		p.last, p.swept = make(map[subject]time.Time), now
	}
	for _, x := range subjects(q) {
		p.last[x] = now
	}
	if now.Sub(p.swept) >= paceMemory {
		p.swept = now
		maps.DeleteFunc(p.last, func(_ subject, at time.Time) bool { return now.Sub(at) >= paceMemory })
	}
}

// subject is a call or a device that a request is about.
type subject struct {
	call   uint64
	device string
}

func subjects(q *fsmpb.Request) (all []subject) {
	for _, x := range []*fsmpb.Conn{q.GetFirst(), q.GetSecond()} {
		if x.GetCall() != 0 {
			all = append(all, subject{call: x.Call})
		}
		if x.GetDevice() != "" {
			all = append(all, subject{device: x.Device})
		}
	}
	if q.GetDevice() != "" {
		all = append(all, subject{device: q.Device})
	}
	return all
}
