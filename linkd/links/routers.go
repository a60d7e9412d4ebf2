package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// routers are the driven link's registrations as the router of route points.
type routers struct {
	a    *activeLink
	jobs jobs
}

// step registers at the switch for each route point that a client routes or that has a
// default route, and cancels the others. The empty route point is every one.
func (r *routers) step(v *fsm.State) {
	wanted, pending := make(map[string]bool), make(map[string]bool)
	for g := range v.Registrations() {
		if g.Switch == r.a.sw {
			wanted[g.Device], pending[g.Device] = true, pending[g.Device] || g.Pending
		}
	}
	if !wanted[""] {
		// A switch sends route requests only to a registered application.
		for point := range v.DefaultRouted(r.a.sw) {
			wanted[point.Id] = true
		}
	}
	l, _ := v.Link(r.a.link.name)
	for device := range wanted {
		_, routed := pending[device]
		switch j := r.jobs.of(device); {
		case j.open || j.up || l.GetLastOrdinal() < j.fact:
		case time.Until(j.again) > 0 && (time.Until(j.again) <= jobRetry || !routed):
			r.a.wakeAt(j.again)
		default:
			r.register(device, j, routed)
		}
	}
	for device, j := range r.jobs {
		switch {
		case !j.up || j.open:
		case pending[device] && l.GetLastOrdinal() >= j.fact:
			r.confirm(device, j)
		case !wanted[device]:
			j.open = true
			r.a.conn.Unroute(device, func() {
				r.a.post(func() { j.open, j.up = false, false })
			})
		}
	}
}

// confirm answers a client with the registration that the switch already has.
func (r *routers) confirm(device string, j *job) {
	j.open = true
	r.a.m.wg.Go(func() { // the sink may wait for the Raft log
		r.a.sink.Fact(driver.RouterFact(&fsmpb.RouterUp{Device: device, Up: true}))
		last := r.a.sink.Last()
		r.a.post(func() { j.open, j.fact = false, last })
	})
}

// register retries ever more seldom, unless a client routes the device.
func (r *routers) register(device string, j *job, routed bool) {
	j.open = true
	r.a.conn.Route(device, func(up, answered bool) {
		last := r.a.sink.Last()
		r.a.post(func() {
			j.up = up
			if j.finish(up, last); !up && routed {
				j.again = time.Now().Add(jobRetry)
			}
		})
	}, func() {
		r.a.post(func() { j.up, j.again = false, time.Now().Add(jobRetry) })
	})
}
