package active

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// routers are the link's registrations as the router of route points.
type routers struct {
	link *Link
	jobs jobs
}

// step registers at the switch for each route point that a client routes or that has a
// default route, and cancels the others. An empty device stands for all route points.
func (r *routers) step(v *fsm.State) {
	wanted, pending := make(map[string]bool), make(map[string]bool)
	for g := range v.Registrations() {
		if g.Switch == r.link.sw {
			wanted[g.Device] = true
			pending[g.Device] = pending[g.Device] || g.Pending
		}
	}
	if !wanted[""] {
		// A switch sends route requests only to a registered application.
		for point := range v.DefaultRouted(r.link.sw) {
			wanted[point.Id] = true
		}
	}
	if v.OnTrial(r.link.sw) { // the clients' registrations take effect again after it
		clear(wanted)
	}
	stored, _ := v.Link(r.link.c.Name)
	for device := range wanted {
		_, routed := pending[device]
		switch j := r.jobs.of(device); {
		case j.open || j.up || stored.GetLastOrdinal() < j.fact:
		case time.Until(j.notBefore) > 0 && (time.Until(j.notBefore) <= jobRetry || !routed):
			r.link.wakeAt(j.notBefore)
		default:
			r.register(device, j, routed)
		}
	}
	for device, j := range r.jobs {
		switch {
		case !j.up || j.open:
		case pending[device] && stored.GetLastOrdinal() >= j.fact:
			r.confirm(device, j)
		case !wanted[device]:
			j.open = true
			r.link.c.Conn.UnregisterRouter(device, func() {
				r.link.c.Mailbox.Post(func() { j.open, j.up = false, false })
			})
		}
	}
}

// confirm responds to a client with the registration that the switch already has.
func (r *routers) confirm(device string, j *job) {
	j.open = true
	r.link.node.Tasks.Go(func() { // the sink may wait for the Raft log
		r.link.c.Sink.Submit(driver.RouterFact(&fsmpb.RouterUp{Device: device, Up: true}))
		last := r.link.c.Sink.LastOrdinal()
		r.link.c.Mailbox.Post(func() { j.open, j.fact = false, last })
	})
}

// register requests a registration. The pauses after failures grow, unless a client routes the device.
func (r *routers) register(device string, j *job, routed bool) {
	j.open = true
	r.link.c.Conn.RegisterRouter(device, func(up, answered bool) {
		last := r.link.c.Sink.LastOrdinal()
		r.link.c.Mailbox.Post(func() {
			j.up = up
			j.finish(up, last)
			if !up && routed {
				j.notBefore = time.Now().Add(jobRetry)
			}
		})
	}, func() {
		r.link.c.Mailbox.Post(func() { j.up, j.notBefore = false, time.Now().Add(jobRetry) })
	})
}
