package clients

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// Traits returns the traits of the protocol of the listener's switch.
func (c *Conn) Traits() auth.Traits { return c.l.d.Protocols.Of(c.View(), c.l.place.Switch) }

// RightFor returns the right that a request to the switch needs.
func (c *Conn) RightFor(r *fsmpb.Request) auth.Right {
	return c.client.RightFor(c.View(), c.l.place.Switch, r)
}

// AtRoutePoint reports whether a connection is a route point's.
func (c *Conn) AtRoutePoint(x *fsmpb.Conn) bool {
	return auth.AtRoutePoint(c.View(), c.l.place.Switch, x)
}

// AllowRequest returns the reason why the client may not send a request that needs a right for some objects,
// or nil. It adds the listener's scope to the client's rights, and marks the request if it must be audited.
func (c *Conn) AllowRequest(r *fsmpb.Request, right auth.Right, objects ...auth.Object) error {
	r.Audited = right.Overhears()
	if refusal := c.outOfScope(right, objects); refusal != nil {
		return c.deny("dns", refusal)
	}
	return c.deny(c.client.Authorise(c.View(), c.l.place.Switch, c.Traits(), r, auth.Need{Right: right, Objects: objects}))
}

// deny returns a refusal, which may be nil, as an error. It counts and logs one for want of a right.
func (c *Conn) deny(reason string, refusal *fsm.Refusal) error {
	if refusal == nil {
		return nil
	}
	if refusal.Text != "" {
		c.l.refuse(c, reason, refusal.Text)
	}
	return refusal
}

// AllowGroup returns the reason why the client may not join the queue that a request names, or nil.
func (c *Conn) AllowGroup(r *fsmpb.Request) error {
	return c.deny("groups", c.client.MayJoin(c.View(), c.l.place.Switch, c.Traits(), r))
}

// allow returns the refusal if the client lacks a right for one of the objects, and logs and counts it.
func (c *Conn) allow(r auth.Right, objects ...auth.Object) error {
	refusal := c.allowed(r, objects...)
	return c.deny(auth.ReasonOf(r, refusal), refusal)
}

// allowed is allow without the log and the counter. A refusal without a text means that the object does not exist.
func (c *Conn) allowed(r auth.Right, objects ...auth.Object) *fsm.Refusal {
	if refusal := c.outOfScope(r, objects); refusal != nil {
		return refusal
	}
	return c.client.May(c.View(), c.l.place.Switch, r, objects...)
}

// authoriseCommand returns the reason why the client may not send a command, or nil.
func (c *Conn) authoriseCommand(ask *fsmpb.ClientCommand) error {
	switch b := ask.Body.(type) {
	case *fsmpb.ClientCommand_StartMonitor:
		return c.allow(auth.MayMonitor, auth.Object{Call: b.StartMonitor.Call, Device: b.StartMonitor.Device})
	case *fsmpb.ClientCommand_StopMonitor, *fsmpb.ClientCommand_ChangeFilter:
		return c.allow(auth.MayMonitor)
	case *fsmpb.ClientCommand_Request:
		n := c.client.NeedOf(c.View(), c.l.place.Switch, b.Request)
		return c.AllowRequest(b.Request, n.Right, n.Objects...)
	case *fsmpb.ClientCommand_SetCallData:
		x := b.SetCallData.GetConnection()
		return c.allow(auth.MayControl, auth.Object{Call: x.GetCall(), Device: x.GetDevice()})
	case *fsmpb.ClientCommand_RegisterRouter:
		return c.allow(auth.MayRoute, auth.Object{Device: b.RegisterRouter.Device})
	case *fsmpb.ClientCommand_CancelRouter, *fsmpb.ClientCommand_RouteAnswer:
		if err := c.allow(auth.MayRoute); err != nil { // Its route points were checked when it registered.
			return err
		}
		return c.deny("destinations", c.client.MayCall(c.View(), c.l.place.Switch, ask.GetRouteAnswer().GetDestination()))
	}
	return &fsm.Refusal{Category: "operation", Value: "serviceNotSupported"}
}
