package auth

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// A Need is the right that a request needs, and the objects for which it needs it.
type Need struct {
	Right   Right
	Objects []Object
}

// MayRequest returns the refusal if the client may not send a request to a switch, or nil. A refusal
// without a text means that the request's call or connection does not exist.
func (c Client) MayRequest(v *fsm.State, sw string, t Traits, r *fsmpb.Request) *fsm.Refusal {
	_, refusal := c.Authorise(v, sw, t, r, c.NeedOf(v, sw, r))
	return refusal
}

// Authorise is MayRequest for a caller that works out the need itself, as the relay does for messages
// that the call model does not know. The reason labels a refusal in the node log and the metrics.
func (c Client) Authorise(v *fsm.State, sw string, t Traits, r *fsmpb.Request, n Need) (reason string, refusal *fsm.Refusal) {
	if refusal := c.MayDial(v, sw, r); refusal != nil {
		return "destinations", refusal
	}
	if refusal := c.MayJoin(v, sw, t, r); refusal != nil {
		return "groups", refusal
	}
	if refusal := c.May(v, sw, n.Right, n.Objects...); refusal != nil {
		return ReasonOf(n.Right, refusal), refusal
	}
	return "dns", c.mayClear(v, sw, r, n.Objects)
}

// ReasonOf returns the reason for a refusal of May: the missing right, or else the setting dns.
func ReasonOf(r Right, refusal *fsm.Refusal) string {
	if refusal != nil && refusal.Value == "securityViolation" {
		return string(r)
	}
	return "dns"
}

// NeedOf returns the right and the objects that a request needs.
func (c Client) NeedOf(v *fsm.State, sw string, r *fsmpb.Request) Need {
	n := Need{c.RightFor(v, sw, r), ObjectsOn(v, sw, r)}
	if n.Right.Overhears() && r.Destination != "" {
		n.Objects = append(n.Objects, Object{Device: r.Destination})
	}
	if n.Right == MayListen || r.Service == fsmpb.Service_RECORD_MESSAGE || r.Service == fsmpb.Service_RESUME_RECORDING {
		n.Objects = append(n.Objects, overheard(v, sw, r.First)...)
	}
	return n
}

// RightFor returns the right that a request needs.
func (c Client) RightFor(v *fsm.State, sw string, r *fsmpb.Request) Right {
	switch r.Service {
	case fsmpb.Service_RECORD_MESSAGE, fsmpb.Service_SUSPEND_RECORDING, fsmpb.Service_RESUME_RECORDING, fsmpb.Service_STOP_RECORDING:
		return MayRecord
	case fsmpb.Service_SINGLE_STEP_CONFERENCE: // Asterisk and BroadWorks do it by listening in, even if it is active
		if v.Emulates(sw) || r.Audited { // the JSON API marks its request to listen from the start
			return MayListen
		}
	case fsmpb.Service_PLAY_MESSAGE, fsmpb.Service_STOP_PLAYING, fsmpb.Service_ASSOCIATE_DATA:
		if AtRoutePoint(v, sw, r.First) && c.May(v, sw, MayRoute) == nil {
			return MayRoute
		}
	}
	return MayControl
}

// AtRoutePoint reports whether a connection belongs to a route point.
func AtRoutePoint(v *fsm.State, sw string, x *fsmpb.Conn) bool {
	d, _ := v.Device(sw, x.GetDevice())
	return d.GetKind() == fsmpb.DeviceKind_ROUTE_POINT
}

// ObjectsOn lists the objects of a switch for which a request needs its right.
func ObjectsOn(v *fsm.State, sw string, r *fsmpb.Request) []Object {
	all := Objects(r)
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

// Objects lists the connections and devices that a request names. Its destination is not among them.
func Objects(r *fsmpb.Request) (all []Object) {
	for i, x := range []*fsmpb.Conn{r.First, r.Second} {
		if x == nil {
			continue
		}
		o := Object{Call: x.Call, Device: x.Device}
		switch {
		case i == 1:
			o.Denial = "privilegeViolationHeldDevice"
		case r.Second != nil:
			o.Denial = "privilegeViolationActiveDevice"
		case r.Service == fsmpb.Service_DEFLECT_CALL:
			o.Denial = "privilegeViolationOnDivertingDevice"
		}
		all = append(all, o)
	}
	if r.Device != "" {
		o := Object{Device: r.Device}
		if r.Service == fsmpb.Service_MAKE_CALL {
			o.Denial = "privilegeViolationCallingDevice"
		}
		all = append(all, o)
	}
	if len(all) == 0 {
		all = append(all, Object{}) // Only the switch knows what an Escape acts on.
	}
	return all
}
