package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"golang.org/x/time/rate"
)

// snapshots compare the state with the switch after a claim, and whenever somebody asks
// for it: they are taken of each device that is unverified.
type snapshots struct {
	a        *activeLink
	jobs     jobs
	waiting  worklist
	limit    *rate.Limiter
	underWay int
	began    time.Time // when they could first be asked for
	yieldEnd time.Time // under overload, the earliest time for the next one that nothing awaits

	sincePromotion int // snapshots that were not urgent, since promoteCalls last read the state
}

func newSnapshots(a *activeLink) snapshots {
	return snapshots{a: a, jobs: make(jobs)}
}

// limiter returns the limiter for the current resync_rate.
func (s *snapshots) limiter() *rate.Limiter {
	if perSecond := s.a.current().ResyncRate; s.limit == nil || s.limit.Limit() != rate.Limit(perSecond) {
		s.limit = rate.NewLimiter(rate.Limit(perSecond), max(1, perSecond/10))
	}
	return s.limit
}

// step takes snapshots of the devices that wait for one: those of clients'
// requests first, then those with live calls, at the permitted rate. What a client's
// MonitorStart waits for is asked as fast as the client asks. Under overload, those that
// nothing awaits come last and at a fraction of the rate.
func (s *snapshots) step(v *fsm.State) {
	a := s.a
	if a.m.o.SkipResync || !a.fenced || s.waitForMonitors(v) {
		return
	}
	if sw, _ := v.Switch(a.sw); a.knows(v, 0) && sw.GetReady() == a.readiness.ready { // the backlog and the status go first
		s.waiting.fill(v, v.Unverified(a.sw), func(d *fsm.Device) bool { return s.mayTake(v, d) })
	}
	s.promoteCalls(v)
	first, most := s.ofRequests(v), max(1, a.settings.MaxOutstanding/2)
	yields := len(s.waiting.devices) > 0 && a.readiness.ready && a.m.overloaded()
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
		d, ok := v.Device(a.sw, id)
		if !ok || d.VerifiedEpoch == a.epoch || !v.Reported(d) || !s.mayTake(v, d) {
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
	if urgent || s.a.monitors.underWay == 0 {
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
	for d := range v.Unverified(s.a.sw) {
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
			s.a.wakeAt(s.yieldEnd)
			return false
		}
		s.yieldEnd = now.Add(overloadedShare * time.Second / time.Duration(limit.Limit()))
	}
	slot := limit.ReserveN(now, 1)
	wait := slot.DelayFrom(now)
	if wait > 0 {
		slot.CancelAt(now)
		s.a.wakeAt(now.Add(wait))
	}
	return wait == 0
}

// mayTake reports whether a device's last snapshot has been applied.
func (s *snapshots) mayTake(v *fsm.State, d *fsm.Device) bool {
	return s.a.free(v, s.jobs[d.Id]) && !v.SnapshotWaits(d.Switch, d.Id)
}

// ofRequests are the devices of clients' requests: some can't be sent before the snapshot,
// the outcome of others shows there.
func (s *snapshots) ofRequests(v *fsm.State) (w worklist) {
	for d := range v.Holding(s.a.sw) {
		w.devices = append(w.devices, d.Id)
	}
	for i := range v.Intents() {
		if i.Switch != s.a.sw || i.Request.Relay.GetQuery() && !awaitsNames(v, i) {
			continue
		}
		for _, x := range subjects(i.Request) {
			if x.device != "" {
				w.devices = append(w.devices, x.device)
			}
		}
	}
	return w
}

// ofMonitors lists up to n devices whose snapshots MonitorStarts await.
func (s *snapshots) ofMonitors(v *fsm.State, n int) (ids []string) {
	for d := range fsm.AwaitedDevices(v, s.a.sw) {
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
	continuous := v.Level() >= fsm.LevelContinuity && d.Compared && !d.EventsLost
	ask := driver.Ask{Agents: person, Features: person, Again: again, Continuous: continuous, Early: urgent && s.a.monitors.underWay > 0}
	s.a.conn.Snapshot(d.Id, ask, func(ok bool) {
		if !ok && d.EventsLost && s.a.conn.Err() == nil { // its clients must not wait for a repair that may never come
			s.a.sink.afterClaim(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{
				Device: d.Id, Reason: "the switch returned no snapshot of device " + d.Id, Unrepaired: true,
			}}})
		}
		last := s.a.sink.Last()
		s.a.post(func() {
			s.underWay--
			j.finish(ok, last)
			s.a.m.metrics.snapshot(s.a.link.name, ok)
		})
	})
}

// firstWait bounds the wait for monitors before the first snapshots.
const firstWait = time.Second

// waitForMonitors tells whether the first snapshots wait for monitors that are coming up,
// so that devices with live calls really are the first. That pays where monitors are there
// already, inherited from the leader before.
func (s *snapshots) waitForMonitors(v *fsm.State) bool {
	if s.a.proof.Traits().OwnMonitors {
		return false
	}
	if s.began.IsZero() {
		s.began = time.Now()
	}
	end := s.began.Add(firstWait)
	if !time.Now().Before(end) {
		return false
	}
	for d := range v.Unwatched(s.a.sw) {
		if v.Wanted(d) {
			s.a.wakeAt(end)
			return true
		}
	}
	return false
}
