package asterisk

import (
	"cmp"
	"errors"
	"strconv"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// claimFor is how long a claim is used. The dialplan honours it for 5 s.
const claimFor = 2 * time.Second

var errLeft = softswitch.Refused("operation", fsm.LeftRoutePoint, "the call has left the route point")

// RegisterRouter implements driver.Conn. Asterisk needs no registration, only the shipped dialplan.
func (c *Conn) RegisterRouter(device string, done func(up, answered bool), aborted func()) {
	c.Go(func() {
		err := c.ask(ami.NewAction("Getvar", "Variable", "DIALPLAN_EXISTS("+routeContext+",s,1)"), func(a ami.Answer, err error) {
			if err != nil && !errors.Is(err, ami.ErrRefused) {
				done(false, false)
				return
			}
			up := &fsmpb.RouterUp{Device: device, Up: true}
			if missing := err == nil && a.Response.Get("Value") == "0"; missing {
				up = &fsmpb.RouterUp{Device: device, Category: "operation", Value: "serviceNotSupported"}
				c.log.Warn("route registration refused: include holdline.conf in Asterisk's dialplan", "device", device)
			}
			c.Emit(driver.RouterFact(up))
			done(up.Up, true)
		})
		if err != nil {
			c.WithEventLock(func() { done(false, false) })
		}
	})
}

// waiter is the caller at a route point whom a request is about; nil if there is none. It must be
// called with the event lock held.
func (r *request) waiter() *callgraph.Channel {
	if id := r.Params.SwitchRoute; id != "" {
		for _, c := range r.Model.WaitingAt(r.Model.Resolve(r.Params.Device)) {
			if c.Visit.ID == id {
				return c
			}
		}
	}
	for _, c := range r.Model.Calls[r.First.GetCall()].Members() {
		if c.Visit != nil && c.Queue == r.Model.Resolve(r.First.Device) {
			return c
		}
	}
	return nil
}

// command has the dialplan of a waiting caller take a step. prepare runs first, with the caller's
// channel. A Redirect cannot be conditional, so the caller is claimed before it is checked: the
// dialplan announces that it is leaving before it looks for a claim, and one of the two sees the other.
func (r *request) command(next string, prepare func(channel string) error) error {
	gone := errNoConnection
	if r.Params.SwitchRoute != "" {
		gone = errLeft
	}
	var c *callgraph.Channel
	var v *callgraph.Visit
	var data []ami.Action
	if r.WithEventLock(func() {
		if c = r.waiter(); c != nil {
			if v, data = c.Visit, r.setVariables(c.Call); next == "select" {
				data = append(data, r.Model.restrictTransfers(c.Call)...)
			}
		}
	}); c == nil {
		// A connection whose events are late or lost has not seen the caller arrive, and gone ends the routing.
		err := r.awaitBarrier()
		if shuttingDown(err) || err != nil && !errors.Is(err, ami.ErrRefused) {
			return err
		}
		if r.WithEventLock(func() { c = r.waiter() }); c != nil {
			return r.command(next, prepare)
		}
		return gone
	}
	err := prepare(c.ID)
	if err == nil {
		err = r.claim(c, v, next, data, gone)
	}
	if errors.Is(err, ami.ErrRefused) && !shuttingDown(err) && r.refusedWith(err).Value != "securityViolation" {
		return gone // it has hung up
	}
	return err
}

// awaitBarrier returns once the model has all events that Asterisk has produced so far.
func (r *request) awaitBarrier() error {
	passed := make(chan error, 1)
	if err := r.barrier(func(err error) { passed <- err }); err != nil {
		return err
	}
	return r.Receive(passed)
}

func (r *request) claim(c *callgraph.Channel, v *callgraph.Visit, next string, data []ami.Action, gone error) error {
	if err := r.do(data...); err != nil {
		return err
	}
	claimed := time.Now()
	if err := r.do(setvar(c.ID, "HOLDLINE_CLAIM", next)); err != nil {
		return err
	}
	value, err := r.get(c.ID, stateVariable)
	if err != nil {
		return err
	}
	context, err := r.get(c.ID, "CONTEXT")
	switch s, _ := parseStep(value); {
	case err != nil:
		return err
	case !s.Stays() || s.Visit != v.ID || context != routeContext:
		return gone
	case time.Since(claimed) > claimFor:
		return softswitch.Refused("systemResourceAvailibility", "resourceBusy", "Asterisk responded too slowly")
	}
	var steps int
	r.WithEventLock(func() { steps = v.Steps })
	return r.until(ami.NewAction("Redirect", "Channel", c.ID, "Context", routeContext, "Exten", "command", "Priority", "1"), func() bool {
		return c.Visit != v || r.Model.Channels[c.ID] == nil || v.Steps > steps && (next == "stop" || next == "play" && v.Playing != "")
	})
}

// routeSelect is RouteSelect, and DeflectCall at a route point.
func (r *request) routeSelect() error {
	return r.command("select", func(channel string) error {
		to, err := r.destination()
		if err != nil {
			return err
		}
		if err := r.inDialplan(channel, r.own.Context, to, softswitch.ErrUnrouted); err != nil {
			return err
		}
		return r.do(setvar(channel, "HOLDLINE_CONTEXT", r.own.Context), setvar(channel, "HOLDLINE_NEXT", to))
	})
}

func (r *request) routeEnd() error {
	return r.command("default", func(string) error { return nil })
}

func (r *request) stopPlaying() error {
	return r.command("stop", func(string) error { return nil })
}

func (r *request) play() error {
	t, ok := driver.FindTreatment(r.Params, r.own.Prompts.Items())
	if !ok {
		return softswitch.Refused("operation", "invalidMsgID", "the message is not among the switch's prompts")
	}
	return r.command("play", func(channel string) error {
		return r.do(
			setvar(channel, "HOLDLINE_MESSAGE", r.Params.Option), setvar(channel, "HOLDLINE_SOUND", cmp.Or(t.Tone, "prompt")),
			setvar(channel, "HOLDLINE_FILE", t.Prompt), setvar(channel, "HOLDLINE_COLLECT", strconv.Itoa(int(r.Params.Collect))),
			setvar(channel, "HOLDLINE_FOR", strconv.FormatFloat(t.Duration.Seconds(), 'f', 3, 64)),
		)
	})
}
