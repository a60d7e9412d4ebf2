package cstaface

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
)

// faults are those that hit associations, one by one.
var faults = map[string]func(a *association, f host.Fault){
	"drop":      func(a *association, f host.Fault) { a.end("fault: dropped", !f.Orderly) },
	"blackhole": func(a *association, _ host.Fault) { a.blind = true },
	"late":      func(a *association, f host.Fault) { a.delay(f.Duration()) },
	"deafen":    func(a *association, _ host.Fault) { a.monitors = newMonitors() },
	"stopmonitor": func(a *association, f host.Fault) {
		for _, m := range a.monitors.of(f.Device) {
			a.stopMonitor(m)
		}
	},
	"stoprouter":   func(a *association, f host.Fault) { a.f.routers.abort(a, f.Device) },
	"stopregister": func(a *association, _ host.Fault) { a.abortRegistration() },
	"stopsession":  func(a *association, _ host.Fault) { a.terminate("resourceLimitation") },
	"grant":        func(a *association, f host.Fault) { a.session.most = int(f.Seconds) },
}

// Cause causes a fault of links, associations or requests.
func (f *Face) Cause(x host.Fault) (known bool, err error) {
	if suffer := faults[x.Kind]; suffer != nil {
		f.on(x, func(l *link) { l.each(x.Association, func(a *association) { suffer(a, x) }) })
		return true, nil
	}
	switch x.Kind {
	case "crash":
		f.on(host.Fault{}, func(l *link) {
			l.each(0, func(a *association) { a.end("fault: dropped", true) })
			l.Refuse(x.Duration())
		})
	case "restart":
		f.restart(x.Duration())
	case "refuse":
		f.on(x, func(l *link) { l.Refuse(x.Duration()) })
	case "hang":
		f.on(x, func(l *link) {
			l.hung.Stop()
			l.hung = f.s.Model.After(x.Duration(), func() { l.hung = nil })
		})
	case "detach":
		f.on(x, func(l *link) { f.detach(l, x) })
	case "lose":
		loss, err := x.Loss()
		if err != nil {
			return true, err
		}
		f.on(x, func(l *link) { l.losing = loss })
	case "slow":
		f.slow = f.rules(x, x.DelayMS > 0)
	case "mute":
		f.mute = f.rules(x, x.Count >= 0)
	case "deny":
		f.deny = f.rules(x, x.Count >= 0)
	case "status":
		return true, f.changeStatus(x.Status)
	case "rename":
		if !x.Rename.Valid() {
			return true, fmt.Errorf("rename calls: %q is not one of off, distinct, swapped", x.Rename)
		}
		f.opt.Rename = x.Rename
	case "clear":
		f.clear()
	default:
		return false, nil
	}
	return true, nil
}

// detach separates a link's server from the switch.
func (f *Face) detach(l *link, x host.Fault) {
	x.Error = cmp.Or(x.Error, "systemResourceAvailibility/resourceOutOfService")
	l.detached = host.NewRule(host.Fault{Error: x.Error, Seconds: x.Seconds}, f.s.Model.Now)
	l.each(0, func(a *association) {
		faults["stopmonitor"](a, host.Fault{})
		f.routers.abort(a, "")
	})
}

// refusedByDetachedServer reports whether a request needed the switch that its server has lost.
func (q *request) refusedByDetachedServer() bool {
	f, name := q.a.f, q.n.Name
	l := f.links[q.log.Link-1]
	if l.detached == nil || strings.Contains(name, "System") || strings.Contains(name, "ApplicationSession") {
		return false
	}
	rule := host.Pick([]*host.Rule{l.detached}, q.log, q.m.Now, f.rng)
	switch {
	case rule == nil:
		return false
	case rule.Error == "none" || oneWay[name]:
		q.log.Result = "ignored"
	default:
		q.refuse(denial(rule.Fault))
	}
	return true
}

// restart restarts the switch behind a CTI server that keeps the associations.
func (f *Face) restart(lasts time.Duration) {
	f.s.Model.Restart()
	f.numbers = newNumbers(f.opt.Numbering)
	for _, l := range f.links {
		l.each(0, func(a *association) {
			a.lagging.flush()
			a.monitors = newMonitors()
		})
	}
	_ = f.changeStatus("enabled") // both are valid
	f.s.Model.After(lasts, func() { _ = f.changeStatus("normal") })
}

// on does something with the links that a fault is about.
func (f *Face) on(x host.Fault, do func(l *link)) {
	for _, l := range f.links {
		if x.About(l.Number) {
			do(l)
		}
	}
}

// rules are the standing fault of requests that replaces the one before, if it is on.
func (f *Face) rules(x host.Fault, on bool) []*host.Rule {
	if !on {
		return nil
	}
	if x.Kind != "deny" {
		x.Link = 0
	}
	x.Percent, x.Seconds = 0, 0 // only Xsi's know these
	return []*host.Rule{host.NewRule(x, f.s.Model.Now)}
}

// clear ends all standing faults. A black hole stays: its associations are lost.
func (f *Face) clear() {
	f.slow, f.mute, f.deny, f.opt.Rename = nil, nil, nil, host.RenameOff
	for _, l := range f.links {
		l.hung.Stop()
		l.hung, l.losing, l.detached = nil, host.Loss{}, nil
		l.Allow()
	}
	if f.status != "normal" {
		_ = f.changeStatus("normal") // a valid status
	}
}
