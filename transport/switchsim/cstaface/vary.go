package cstaface

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Variety makes the switch less uniform, in ways that real ones are. The zero value changes nothing.
type Variety struct {
	// Extras adds elements, attributes and private data that differ per monitor, vendor events,
	// identical consecutive events, DTMF events, and the vendor service Echo.
	Extras bool
	// Stamps adds a timestamp to each event's private data that differs per association.
	Stamps bool
	// LinkLag delays everything that every second association sends.
	LinkLag time.Duration
	// MonitorLag delays the events of devices with an odd number, but not past a response.
	MonitorLag time.Duration
	// LateMonitors delays the events of every third station, past responses too. Which stations
	// these are differs between associations.
	LateMonitors time.Duration
}

// VendorNamespace is that of the elements and the service that Variety adds.
const VendorNamespace = "urn:holdline:switchsim"

// VendorDigits are sent as DTMF after each answer, with Variety.Extras.
const VendorDigits = "4929#8817*3306"

// copies writes what a monitor gets for an event: its copy, and the events that Variety adds.
func (a *association) copies(m *monitor, ev *model.Event, state model.State) []*writer {
	v := a.f.opt.Variety
	all := []*writer{a.event(m.ref, a.f.opt.Vendor.asSeenBy(m.device, ev), state)}
	switch {
	case !v.Extras:
	case ev.Kind == model.EvEstablished:
		for range 2 {
			all = append(all, a.event(m.ref, &model.Event{Kind: model.EvCallInformation, Conn: ev.Conn, Device: ev.Device}, state))
		}
		for range 2 {
			w := a.message("LineQualityEvent", "monitorCrossRefID", m.ref)
			w.connection("measuredConnection", ev.Conn)
			all = append(all, w)
		}
		all = append(all, a.event(m.ref, &model.Event{Kind: model.EvDigitsGenerated, Conn: ev.Conn, Digits: VendorDigits}, state))
	case strings.HasPrefix(string(ev.Kind), "agent"):
		all = append(all, a.event(m.ref, ev, state))
	}
	for _, w := range all {
		if v.Extras {
			w.b = append(w.b, `<v:line xmlns:v="`+VendorNamespace+`" v:kind="a&amp;b">Z&#252;rich `+m.device+`<v:empty/></v:line>`...)
		}
		if v.Extras || v.Stamps {
			w.b = append(w.b, `<extensions><privateData><private><copy xmlns="`+VendorNamespace+`" for="`+m.device+`">`...)
			if v.Stamps {
				w.text("stamp", strconv.FormatInt(a.f.s.Model.Now.UnixMilli(), 10)+"."+strconv.Itoa(a.id))
			}
			w.b = append(w.b, `</copy></private></privateData></extensions>`...)
		}
	}
	return all
}

// echo serves the vendor service Echo, and reports whether the request was one.
func (q *request) echo() bool {
	if !q.a.f.opt.Variety.Extras || q.n.Space != VendorNamespace || q.n.Name != "Echo" {
		return false
	}
	q.w = (&writer{root: "EchoResponse"}).begin(VendorNamespace)
	q.w.text("text", q.n.Value("text"))
	q.settle(nil)
	q.finish()
	return true
}

// delayLine runs functions in order, each after the same delay.
type delayLine struct {
	waiting []func()
	flushed int // timers that have nothing left to run
}

func (d *delayLine) add(m *model.Model, delay time.Duration, f func()) {
	d.waiting = append(d.waiting, f)
	m.After(delay, func() {
		if d.flushed > 0 {
			d.flushed--
			return
		}
		next := d.waiting[0]
		d.waiting = d.waiting[1:]
		next()
	})
}

func (d *delayLine) flush() {
	waiting := d.waiting
	d.waiting, d.flushed = nil, d.flushed+len(waiting)
	for _, f := range waiting {
		f()
	}
}

// sendCopy sends an event on a monitor, late if the monitor lags.
func (a *association) sendCopy(m *monitor, w *writer) {
	v, pbx := a.f.opt.Variety, a.f.s.Model
	switch n, _ := strconv.Atoi(m.device); {
	case v.LateMonitors > 0 && (n+a.id)%3 == 0 && pbx.Own(m.device, model.Station) != nil:
		pbx.After(v.LateMonitors, func() {
			if a.monitors.byRef[m.ref] == m {
				a.send(eventInvokeID, w)
			}
		})
	case v.MonitorLag > 0 && n%2 == 1:
		a.lagging.add(pbx, v.MonitorLag, func() { a.send(eventInvokeID, w) })
	default:
		a.send(eventInvokeID, w)
	}
}

// send sends a message, late if the association lags.
func (a *association) send(id int, w *writer) {
	if id != eventInvokeID {
		a.lagging.flush()
	}
	if lag := a.f.opt.Variety.LinkLag; lag > 0 && a.id%2 == 0 && !a.surplus {
		a.behind.add(a.f.s.Model, lag, func() { a.queue(id, w) })
		return
	}
	a.queue(id, w)
}

// tap gives Options.Tap what a monitor on each device would get on the first link.
func (f *Face) tap(ev *model.Event) {
	a := &association{f: f, link: f.links[0], edition: f.opt.TapEdition, tapped: true}
	for _, p := range ev.Heard {
		for _, w := range a.copies(&monitor{ref: "0", device: p.Device}, ev, p.State) {
			f.opt.Tap(p.Device, w.end())
		}
	}
}
