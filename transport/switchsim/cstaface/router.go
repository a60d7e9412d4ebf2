package cstaface

import (
	"errors"
	"slices"
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// routers are the registrations for route points and the routeing dialogues that are open.
type routers struct {
	f          *Face
	registered []*router // oldest first
	dialogues  []*dialogue
	lastRef    int
}

// A router is an association that routes the calls of a route point, or of all of them.
type router struct {
	a     *association
	id    string // routeRegisterReqID
	point string // "" = all
}

// A dialogue is one RouteRequest that waits for its RouteSelect.
type dialogue struct {
	*router
	ref   string // crossRefIdentifier
	c     *model.Call
	point string
	limit *model.Timer
	tries int
}

const maxRouteTries = 3

// ask sends a RouteRequest to the router that registered last, if there is one.
func (x *routers) ask(c *model.Call, point string) bool {
	for _, r := range slices.Backward(x.registered) {
		if r.point != "" && r.point != point {
			continue
		}
		x.open(r, c, point)
		return true
	}
	return false
}

func (x *routers) open(r *router, c *model.Call, point string) {
	x.lastRef++
	d := &dialogue{router: r, ref: strconv.Itoa(5000 + x.lastRef), c: c, point: point}
	x.dialogues = append(x.dialogues, d)
	d.startLimit()
	x.f.s.Model.Behind(d.ask)
}

// take closes a dialogue, and reports whether it was open; whoever takes it decides where the call goes.
func (x *routers) take(d *dialogue) bool {
	open := slices.Contains(x.dialogues, d)
	d.limit.Stop()
	x.dialogues = model.Without(x.dialogues, d)
	return open
}

// forget ends the dialogue of a call that left its route point in another way.
func (x *routers) forget(c *model.Call) {
	if i := slices.IndexFunc(x.dialogues, func(d *dialogue) bool { return d.c == c }); i >= 0 {
		d := x.dialogues[i]
		x.take(d)
		d.end(model.WrongState("invalidObjectState"))
	}
}

// abort ends an association's registrations for a route point, "" for all, from the switch's side. What they were being
// asked goes the default way.
func (x *routers) abort(a *association, point string) {
	for _, r := range slices.Clone(x.registered) {
		if r.a != a || point != "" && r.point != point {
			continue
		}
		x.release(func(d *dialogue) bool { return d.router == r }, model.Operation("invalidRouteRegistrationCrossRefID"))
		x.registered = model.Without(x.registered, r)
		a.tell(a.message("RouteRegisterAbort", "routeRegisterReqID", r.id))
	}
}

// drop forgets what an association registered; calls that wait for it take the default way.
func (x *routers) drop(a *association) {
	x.registered = slices.DeleteFunc(slices.Clone(x.registered), func(r *router) bool { return r.a == a })
	if !x.f.opt.Connectors { // there, other clients can still route the calls
		x.release(func(d *dialogue) bool { return d.a == a }, nil)
	}
}

// release ends dialogues, and lets their calls go the default way.
func (x *routers) release(which func(*dialogue) bool, why error) {
	for _, d := range slices.Clone(x.dialogues) {
		if which(d) && x.take(d) {
			d.end(why)
			x.f.s.Model.After(0, func() { x.f.s.Model.RouteDefault(d.c, d.point) })
		}
	}
}

func (d *dialogue) startLimit() {
	m := d.a.f.s.Model
	d.limit.Stop()
	d.limit = m.After(d.a.f.opt.ReplyTimeout, func() {
		d.giveUp(model.Operation("routeingTimerExpired"))
	})
}

// giveUp ends the dialogue and lets the call go the default way.
func (d *dialogue) giveUp(why error) {
	if d.a.f.routers.take(d) {
		d.end(why)
		d.a.f.s.Model.RouteDefault(d.c, d.point)
	}
}

// tell sends one message of the dialogue, unless the client is gone.
func (d *dialogue) tell(message string, inside func(w *writer)) {
	if d.a.ended {
		return
	}
	w := d.a.message(message, "crossRefIdentifier", d.ref, "routeRegisterReqID", d.id)
	inside(w)
	d.a.tell(w)
}

func (d *dialogue) ask() {
	d.tell("RouteRequest", func(w *writer) {
		w.device("currentRoute", d.point)
		w.device("callingDevice", d.c.Calling)
		w.device("routeingDevice", d.point)
		w.connection("routedCall", model.Ref{Call: d.c.ID, Device: d.point})
		w.number("replyTimeout", int(d.a.f.opt.ReplyTimeout.Milliseconds()))
		w.data("correlatorData", d.c.Correlator)
		w.callLinkage("callLinkageData", d.c.Linkage)
	})
}

// askAgain asks once more, or gives up after three tries.
func (d *dialogue) askAgain() {
	if d.tries++; d.tries >= maxRouteTries {
		d.giveUp(model.ErrDestination)
		return
	}
	d.startLimit()
	d.tell("ReRoute", func(w *writer) {
		w.number("replyTimeout", int(d.a.f.opt.ReplyTimeout.Milliseconds()))
		w.data("correlatorData", d.c.Correlator)
	})
}

// end ends a dialogue towards the client, with an error or without.
func (d *dialogue) end(why error) {
	d.tell("RouteEnd", func(w *writer) {
		if refusal, is := errors.AsType[*model.Refusal](why); is {
			w.within("errorValue", func() { w.text(refusal.Category, refusal.Value) })
		}
	})
}

func serveRouteRegister(q *request) error {
	point := q.n.Value("routeingDevice")
	if point != "" && q.m.Own(point, model.RoutePoint) == nil {
		return model.ErrDevice
	}
	taken := func(r *router) bool { return r.a != q.a && (r.point == point || r.point == "" || point == "") }
	if q.a.f.opt.OneRouter && slices.ContainsFunc(q.a.f.routers.registered, taken) {
		return model.WrongState("invalidObjectState")
	}
	r := &router{q.a, q.a.nextRef(), point}
	q.a.f.routers.registered = append(q.a.f.routers.registered, r)
	q.w.text("routeRegisterReqID", r.id)
	return nil
}

func serveRouteRegisterCancel(q *request) error {
	x, id := &q.a.f.routers, q.n.Value("routeRegisterReqID")
	i := slices.IndexFunc(x.registered, func(r *router) bool { return r.a == q.a && r.id == id })
	if i < 0 {
		return model.Operation("invalidRouteRegistrationCrossRefID")
	}
	x.registered = slices.Delete(x.registered, i, i+1)
	return nil
}

// inDialogue makes a service of what a router answers; if there is no such dialogue the client hears so with RouteEnd.
func inDialogue(do func(q *request, d *dialogue) error) service {
	return func(q *request) error {
		x, ref := &q.a.f.routers, q.n.Value("crossRefIdentifier")
		i := slices.IndexFunc(x.dialogues, func(d *dialogue) bool { return d.ref == ref && d.a == q.a })
		if i < 0 {
			err := model.Operation("invalidRouteingCrossRefID")
			(&dialogue{router: &router{a: q.a, id: q.n.Value("routeRegisterReqID")}, ref: ref}).end(err)
			return err
		}
		return do(q, x.dialogues[i])
	}
}

func serveRouteSelect(q *request, d *dialogue) error {
	choices := []string{q.n.Value("routeSelected")}
	if more := q.n.Get("alternateRoutes"); more != nil {
		for _, alternate := range more.Children {
			choices = append(choices, alternate.Value())
		}
	}
	i := slices.IndexFunc(choices, func(to string) bool {
		target := q.m.Device(to)
		return target != nil && target.Service != model.OutOfService && d.c.At(to) == nil
	})
	if i < 0 {
		d.askAgain()
		return model.ErrDestination
	}
	q.a.f.routers.take(d)
	d.c.Give(model.Data{Correlator: q.data().Correlator})
	if q.n.True("routeUsedReq") {
		d.tell("RouteUsed", func(w *writer) {
			w.device("routeUsed", choices[i])
			w.device("callingDevice", d.c.Calling)
		})
	}
	d.end(nil)
	q.m.Route(d.c, d.point, choices[i])
	return nil
}

// decline sends a call the default way because its router won't choose.
func decline(q *request, d *dialogue) error {
	q.a.f.routers.take(d)
	if q.n.Name == "RouteReject" {
		d.end(nil)
	}
	q.m.RouteDefault(d.c, d.point)
	return nil
}
