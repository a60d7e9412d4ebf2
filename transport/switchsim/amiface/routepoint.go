package amiface

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The context holdline-route of Holdline's dialplan.

const (
	routeContext = "holdline-route"
	promptTime   = 2 * time.Second // the length of every sound file
	claimTime    = 5 * time.Second // for which a claimed caller stays after its time is over
)

// visit is a channel's stay at a route point.
type visit struct {
	call    *call
	point   string
	at      string // route point, visit and seconds, as the dialplan reports them
	next    *model.Timer
	collect int
	digits  string
}

func (b *book) set(x *channel, name, value string) {
	if x.variables == nil {
		x.variables = make(map[string]string)
	}
	x.variables[strings.TrimLeft(name, "_")] = value
	if !strings.HasSuffix(name, ")") { // a function has no event
		b.f.tell("VarSet", "", x, "Variable", name, "Value", value)
	}
}

// context is where a channel runs the dialplan.
func (c *channel) context() string {
	if c.visit != nil {
		return routeContext
	}
	return "from-trunk"
}

func (b *book) report(x *channel, state, detail string) {
	b.set(x, "HOLDLINE_STATE", state+","+x.visit.at+","+detail)
}

func (b *book) arrive(c *call, x *channel, point string) {
	b.visits++
	x.visit = &visit{call: c, point: point, at: fmt.Sprintf("%s,%s-%d,%g", point, x.id, b.visits, b.m.RouteWait().Seconds())}
	clear(c.failed)
	b.wait(x, "")
}

// then replaces what the dialplan does next.
func (b *book) then(x *channel, d time.Duration, do func()) {
	v := x.visit
	v.next.Stop()
	v.next = b.m.After(d, func() {
		if c := b.m.Calls.Live(v.call.id); x.visit == v && c != nil && c.At(v.point) != nil {
			do()
		}
	})
}

func (b *book) wait(x *channel, detail string) {
	x.visit.collect = 0
	b.report(x, "waiting", detail)
	b.then(x, b.m.RouteWait(), func() {
		if b.report(x, "leaving", ""); x.variables["HOLDLINE_CLAIM"] == "" {
			b.depart(x, "")
		} else {
			b.then(x, claimTime, func() { b.depart(x, "") })
		}
	})
}

// depart sends a caller to a destination, or to the default if that is empty.
func (b *book) depart(x *channel, to string) {
	v := x.visit
	b.report(x, "left", to)
	x.visit = nil
	if c := b.m.Calls.Live(v.call.id); to == "" {
		b.m.RouteDefault(c, v.point)
	} else {
		b.m.Route(c, v.point, to)
	}
}

// command is a Redirect to the context's extension "command".
func (b *book) command(x *channel) error {
	if x.visit == nil {
		b.f.s.Violate(host.Violation{Reason: "Redirect of " + x.name + ", which has left its route point"})
		return nil
	}
	step := x.variables["HOLDLINE_CLAIM"]
	b.set(x, "HOLDLINE_CLAIM", "")
	switch step {
	case "select":
		b.depart(x, x.variables["HOLDLINE_NEXT"])
	case "default":
		b.depart(x, "")
	case "play":
		b.play(x)
	default:
		b.wait(x, "stopped")
	}
	return nil
}

func (b *book) play(x *channel) {
	b.become(x, "Up")
	b.report(x, "playing", x.variables["HOLDLINE_MESSAGE"])
	length, _ := time.ParseDuration(x.variables["HOLDLINE_FOR"] + "s") // the dialplan takes what is no number for 0
	x.visit.collect, _ = strconv.Atoi(x.variables["HOLDLINE_COLLECT"])
	x.visit.digits = ""
	result := "elapsed"
	switch {
	case x.visit.collect > 0:
		result = "TIMEOUT"
	case x.variables["HOLDLINE_SOUND"] == "prompt":
		length, result = promptTime, "SUCCESS"
	}
	b.then(x, length, func() { b.wait(x, result) })
}

// pressed gives a caller's digits to the treatment that collects them.
func (b *book) pressed(c *call, ev *model.Event) {
	if x := c.at(ev.Device); x != nil && x.visit != nil && x.visit.collect > 0 {
		if x.visit.digits += ev.Digits; len(x.visit.digits) >= x.visit.collect {
			b.set(x, "HOLDLINE_DIGITS", x.visit.digits)
			b.wait(x, "OK")
		}
	}
}
