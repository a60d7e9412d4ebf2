package clients

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// Each listener translates a client's request into an fsmpb.Request, and Client.authorise decides it. A
// decision depends on the client's block and the request's switch, and never on the client's protocol.

// need is the right that a request needs, and the objects for which it needs it.
type need struct {
	right   Right
	objects []Object
}

// MayRequest returns the refusal if the client may not send a request to a switch, or nil. A refusal
// without a text means that the request's call or connection does not exist.
func (c Client) MayRequest(v *fsm.State, sw string, r *fsmpb.Request) *fsm.Refusal {
	_, refusal := c.authorise(v, sw, r, c.needOf(v, sw, r))
	return refusal
}

// authorise applies every rule to a request. reason labels a refusal in the node log and the metrics.
func (c Client) authorise(v *fsm.State, sw string, r *fsmpb.Request, n need) (reason string, refusal *fsm.Refusal) {
	if refusal := c.MayDial(v, sw, r); refusal != nil {
		return "destinations", refusal
	}
	if refusal := c.MayJoin(v, sw, r); refusal != nil {
		return "groups", refusal
	}
	if refusal := c.May(v, sw, n.right, n.objects...); refusal != nil {
		return reasonOf(n.right, refusal), refusal
	}
	return "dns", c.mayClear(v, sw, r, n.objects)
}

// reasonOf returns the reason for a refusal of May: the missing right, or else the setting dns.
func reasonOf(r Right, refusal *fsm.Refusal) string {
	if refusal != nil && refusal.Value == "securityViolation" {
		return string(r)
	}
	return "dns"
}

func (c Client) needOf(v *fsm.State, sw string, r *fsmpb.Request) need {
	n := need{c.rightFor(v, sw, r), ObjectsOn(v, sw, r)}
	if n.right.overhears() && r.Destination != "" {
		n.objects = append(n.objects, Object{Device: r.Destination})
	}
	if n.right == MayListen || r.Service == fsmpb.Service_RECORD_MESSAGE || r.Service == fsmpb.Service_RESUME_RECORDING {
		n.objects = append(n.objects, overheard(v, sw, r.First)...)
	}
	return n
}

func (c Client) rightFor(v *fsm.State, sw string, r *fsmpb.Request) Right {
	switch r.Service {
	case fsmpb.Service_RECORD_MESSAGE, fsmpb.Service_SUSPEND_RECORDING, fsmpb.Service_RESUME_RECORDING, fsmpb.Service_STOP_RECORDING:
		return MayRecord
	case fsmpb.Service_SINGLE_STEP_CONFERENCE: // Asterisk and BroadWorks do it by listening in, even if it is active
		if v.Emulates(sw) {
			return MayListen
		}
	case fsmpb.Service_PLAY_MESSAGE, fsmpb.Service_STOP_PLAYING, fsmpb.Service_ASSOCIATE_DATA:
		if atRoutePoint(v, sw, r.First) && c.May(v, sw, MayRoute) == nil {
			return MayRoute
		}
	}
	return MayControl
}

func atRoutePoint(v *fsm.State, sw string, x *fsmpb.Conn) bool {
	d, _ := v.Device(sw, x.GetDevice())
	return d.GetKind() == fsmpb.DeviceKind_ROUTE_POINT
}

// ObjectsOn lists the objects of a switch for which a request needs its right.
func ObjectsOn(v *fsm.State, sw string, r *fsmpb.Request) []Object {
	all := objects(r)
	if guest, ok := v.Device(sw, r.AgentId); ok && r.Service == fsmpb.Service_SET_AGENT_STATE && v.Emulates(sw) {
		all = append(all, Object{Device: guest.Id}) // hot desking changes that user too
	}
	return all
}

// mayClear refuses a ClearCall of a call that would continue at another DN if the client's DNs left it.
func (c Client) mayClear(v *fsm.State, sw string, r *fsmpb.Request, objects []Object) *fsm.Refusal {
	clears := r.Service == fsmpb.Service_CLEAR_CALL || r.GetRelay().GetName() == (*csta.ClearCall)(nil).Name()
	if !clears || len(c.Setup.GetDns()) == 0 {
		return nil
	}
	isOwn := func(x *fsmpb.Connection) bool { return Covers(v, sw, c.Setup.Dns, x.Device) }
	isDN := func(x *fsmpb.Connection) bool {
		d, ok := v.Device(sw, x.Device)
		return ok && d.Kind != fsmpb.DeviceKind_TRUNK
	}
	for _, call := range callsOf(v, sw, objects...) {
		others := slices.DeleteFunc(slices.Clone(call.Connections), isOwn)
		if len(others) > 1 && slices.ContainsFunc(others, isDN) {
			text := fmt.Sprintf("%s may not clear call %d, which continues at a DN outside its dns: clear its own connection instead", c.Name, call.Id)
			return &fsm.Refusal{Category: "operation", Value: "privilegeViolationSpecifiedDevice", Text: text}
		}
	}
	return nil
}

// callsOf returns the live calls of some objects. An object with only a device has all of that device's.
func callsOf(v *fsm.State, sw string, objects ...Object) (calls []*fsm.Call) {
	var ids []uint64
	for _, o := range objects {
		if relayed, ok := v.RelayedCall(o.Call); ok {
			ids = append(ids, relayed.Model)
		}
		if d, ok := v.Device(sw, o.Device); ok && o.Call == 0 {
			ids = append(ids, d.Calls...)
		}
		ids = append(ids, o.Call)
	}
	for _, id := range ids {
		if call, ok := v.Call(id); ok && !slices.Contains(calls, call) {
			calls = append(calls, call)
		}
	}
	return calls
}

// RightFor is the right that a request to the switch needs.
func (c *Conn) RightFor(r *fsmpb.Request) Right {
	return c.client.rightFor(c.View(), c.l.place.Switch, r)
}

// AtRoutePoint reports whether a connection is a route point's.
func (c *Conn) AtRoutePoint(x *fsmpb.Conn) bool { return atRoutePoint(c.View(), c.l.place.Switch, x) }

// AllowRequest returns the reason why the client may not send a request that needs a right for some objects,
// or nil. It adds the listener's scope to the client's rights, and marks the request if it must be audited.
func (c *Conn) AllowRequest(r *fsmpb.Request, right Right, objects ...Object) error {
	r.Audited = right.overhears()
	if refusal := c.outOfScope(right, objects); refusal != nil {
		return c.deny("dns", refusal)
	}
	return c.deny(c.client.authorise(c.View(), c.l.place.Switch, r, need{right, objects}))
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
