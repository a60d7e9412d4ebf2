package active

import (
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
)

// quietParties lists the connections that stuck-call detection must examine. All switches share one list,
// which is made from the live calls without reading any device.
type quietParties struct {
	mu sync.Mutex
	// bySwitch has the connections that can reach any device's limit before validUntil.
	bySwitch   map[string][]quietParty
	validUntil time.Time
}

// of returns a switch's part of the list, which must not be changed.
func (q *quietParties) of(v *fsm.State, sw string, logMS int64) []quietParty {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now := time.Now(); !now.Before(q.validUntil) {
		q.bySwitch = quietAt(v, logMS+stuckCallsGap.Milliseconds())
		q.validUntil = now.Add(stuckCallsGap)
	}
	return q.bySwitch[sw]
}

// quietAt returns the connections that have reached the lowest possible limit at a log time, by switch.
func quietAt(v *fsm.State, logMS int64) map[string][]quietParty {
	bySwitch := make(map[string][]quietParty)
	for c := range v.Calls() {
		for _, x := range c.Connections {
			least := fsm.LeastStuckAfter(v, x.State)
			if least > 0 && quietFor(c, x, logMS).Milliseconds() >= least {
				bySwitch[c.Switch] = append(bySwitch[c.Switch], quietParty{c.Id, x.Device})
			}
		}
	}
	return bySwitch
}

// quietFor returns for how long a connection's call has had no event at a log time.
func quietFor(c *fsm.Call, x *fsm.Connection, logMS int64) time.Duration {
	return time.Duration(logMS-max(c.ChangedMs, x.SinceMs)) * time.Millisecond
}
