package active

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"golang.org/x/time/rate"
)

// overloadedShare divides resync_rate while any node is overloaded. The resync never stops, so it ends
// even if the overload does not.
const overloadedShare = 10

// snapshots resyncs the unverified devices, after a claim and on request.
type snapshots struct {
	link     *Link
	jobs     jobs
	waiting  worklist
	limit    *rate.Limiter
	underWay int
	began    time.Time // when the first could have been requested
	yieldEnd time.Time // under overload, the earliest time for the next one that nothing awaits

	sincePromotion int // snapshots that were not urgent, since promoteCalls last read the state
}

// limiter returns the limiter for the current resync_rate.
func (s *snapshots) limiter() *rate.Limiter {
	if perSecond := s.link.c.Settings().ResyncRate; s.limit == nil || s.limit.Limit() != rate.Limit(perSecond) {
		s.limit = rate.NewLimiter(rate.Limit(perSecond), max(1, perSecond/10))
	}
	return s.limit
}

// step requests snapshots at resync_rate: first for the devices of clients' requests, then for those with
// calls. The rate does not apply to a device for which a MonitorStart waits. Under overload, the devices
// for which nothing waits come last, at a fraction of the rate.
func (s *snapshots) step(v *fsm.State) {
	l := s.link
	if l.node.SkipResync || !l.fenced || s.waitForMonitors(v) {
		return
	}
	if sw, _ := v.Switch(l.sw); l.hasApplied(v, 0) && sw.GetReady() == l.readiness.isReady() { // the backlog and the status go first
		s.waiting.fill(v, v.Unverified(l.sw), func(d *fsm.Device) bool { return s.mayTake(v, d) })
	}
	s.promoteCalls(v)
	first, most := s.ofRequests(v), max(1, l.c.MaxOutstanding/2)
	yields := len(s.waiting.devices) > 0 && l.readiness.isReady() && l.node.Overloaded()
	if yields {
		first.devices = append(first.devices, s.ofMonitors(v, most-s.underWay)...)
	}
	for {
		list := &first
		if len(list.devices) == 0 {
			list = &s.waiting
		}
		if len(list.devices) == 0 {
			return
		}
		id := list.devices[0]
		d, ok := v.Device(l.sw, id)
		if !ok || v.Verified(d) || !v.Reported(d) || !s.mayTake(v, d) {
			list.next()
			continue
		}
		if list == &s.waiting && l.postponesRecheck(v, d) {
			list.next()
			continue
		}
		urgent := list == &first || len(d.Calls) > 0
		if s.underWay >= s.places(most, urgent) {
			return
		}
		if !fsm.Awaited(v, d) && !s.reserve(yields && list == &s.waiting) {
			return
		}
		list.next()
		s.take(v, d, urgent)
	}
}

// places is how many snapshots may be under way. While monitors are starting, the others wait in the
// driver's queue, so they leave half of the places to urgent ones.
func (s *snapshots) places(most int, urgent bool) int {
	if urgent || s.link.monitors.underWay == 0 {
		return most
	}
	return (most + 1) / 2
}

// promoteCalls lets the devices with calls overtake a long list, as when thousands of phones have returned
// to service. It reads all unverified devices, so it does that only after a part of the list.
func (s *snapshots) promoteCalls(v *fsm.State) {
	if s.sincePromotion < max(turnsAtOnce, len(s.waiting.devices)/maxRefills) {
		return
	}
	s.sincePromotion = 0
	var withCalls []string
	for d := range v.Unverified(s.link.sw) {
		if len(d.Calls) > 0 && s.mayTake(v, d) {
			withCalls = append(withCalls, d.Id)
		}
	}
	s.waiting.devices = append(withCalls, s.waiting.devices...)
}

// reserve reports whether the rate permits a snapshot now. If not, step runs again when it does.
func (s *snapshots) reserve(yields bool) bool {
	now, limit := time.Now(), s.limiter()
	if yields {
		if now.Before(s.yieldEnd) {
			s.link.wakeAt(s.yieldEnd)
			return false
		}
		s.yieldEnd = now.Add(overloadedShare * time.Second / time.Duration(limit.Limit()))
	}
	slot := limit.ReserveN(now, 1)
	wait := slot.DelayFrom(now)
	if wait > 0 {
		slot.CancelAt(now)
		s.link.wakeAt(now.Add(wait))
	}
	return wait == 0
}

// mayTake reports whether a device's last snapshot has been applied.
func (s *snapshots) mayTake(v *fsm.State, d *fsm.Device) bool {
	return s.link.mayStart(v, s.jobs[d.Id]) && !v.SnapshotWaits(d.Switch, d.Id)
}

// ofRequests lists the devices of clients' requests. Some requests need the snapshot before they are sent,
// and others get their outcome from it.
func (s *snapshots) ofRequests(v *fsm.State) (w worklist) {
	for d := range v.Holding(s.link.sw) {
		w.devices = append(w.devices, d.Id)
	}
	for i := range v.Intents() {
		if i.Switch != s.link.sw || i.Request.Relay.GetQuery() && !awaitsNames(v, i) {
			continue
		}
		for _, x := range subjects(i.Request) {
			if x.device != "" && !s.canWait(v, i, x.device) {
				w.devices = append(w.devices, x.device)
			}
		}
	}
	return w
}

// ofMonitors lists up to n devices whose snapshots MonitorStarts await.
func (s *snapshots) ofMonitors(v *fsm.State, n int) (ids []string) {
	for d := range fsm.AwaitedDevices(v, s.link.sw) {
		if len(ids) >= n {
			break
		}
		if s.mayTake(v, d) {
			ids = append(ids, d.Id)
		}
	}
	return ids
}

// take requests a device's snapshot. An urgent one does not wait behind the monitors that are starting.
func (s *snapshots) take(v *fsm.State, d *fsm.Device, urgent bool) {
	j := s.jobs.of(d.Id)
	j.open = true
	s.underWay++
	if !urgent {
		s.sincePromotion++
	}
	person := d.Kind == fsmpb.DeviceKind_STATION || d.Kind == fsmpb.DeviceKind_OTHER
	again := d.Tries > 0 || d.Resync != j.resync || d.EventsLost
	j.resync = d.Resync
	continuous := d.Compared && !d.EventsLost
	ask := driver.SnapshotOptions{Agents: person, Features: person, Fresh: again, Continuous: continuous, Early: urgent && s.link.monitors.underWay > 0}
	isRetry := j.fails > 0
	s.link.c.Conn.Snapshot(d.Id, ask, func(ok bool) {
		if !ok && d.EventsLost && s.isUnrepairable(isRetry) { // its clients must not wait for a repair that may never come
			s.link.c.Sink.FactIfOpen(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{
				Device: d.Id, Reason: "the switch returned no snapshot of device " + d.Id, Unrepaired: true,
			}}})
		}
		last := s.link.c.Sink.LastOrdinal()
		s.link.c.Mailbox.Post(func() {
			s.underWay--
			j.finish(ok, last)
			s.link.node.Metrics.Snapshot(s.link.c.Name, ok)
		})
	})
}

// isUnrepairable reports whether a snapshot that has just failed ends its device's gap without a repair. A
// lost or halted link leaves the repair to its successor. A silent one is probably only late, so it gets a second attempt.
func (s *snapshots) isUnrepairable(isRetry bool) bool {
	conn := s.link.c.Conn
	if conn.Err() != nil || s.link.halted.Load() {
		return false
	}
	return isRetry || !conn.Capabilities().Silence.IsSilent()
}

// firstWait bounds the wait for monitors before the first snapshots.
const firstWait = time.Second

// waitForMonitors reports whether the first snapshots wait for the monitors, so that the devices with calls
// really come first. That is worthwhile only for a connection whose monitors need no request.
func (s *snapshots) waitForMonitors(v *fsm.State) bool {
	if s.link.c.Proof.Traits().OwnMonitors {
		return false
	}
	if s.began.IsZero() {
		s.began = time.Now()
	}
	end := s.began.Add(firstWait)
	if !time.Now().Before(end) {
		return false
	}
	for d := range v.Unwatched(s.link.sw) {
		if v.Wanted(d) {
			s.link.wakeAt(end)
			return true
		}
	}
	return false
}
