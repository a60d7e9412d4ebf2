package active

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// order translates a request into this link's call IDs. It fails with a *refusal if that is impossible,
// and with errNotVerified if a snapshot must come first.
func (r *requests) order(v *fsm.State, i *fsm.Intent) (*driver.Request, error) {
	switch i.Request.Service {
	case fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_REJECT, fsmpb.Service_ROUTE_END:
		if i.Epoch != r.link.epoch {
			return nil, errNoLink // the dialogue ended with its association
		}
	}
	if i.Request.Relay != nil {
		return r.relayedOrder(v, i)
	}
	first, err := r.switchConn(v, i.Request.First)
	if err != nil {
		return nil, err
	}
	second, err := r.switchConn(v, i.Request.Second)
	if err != nil {
		return nil, err
	}
	client, err := overhearer(v, i)
	if err != nil {
		return nil, err
	}
	return &driver.Request{Params: i.Request, First: first, Second: second, Client: client}, nil
}

// relayedOrder is order for a request that goes to the switch as its client wrote it.
func (r *requests) relayedOrder(v *fsm.State, i *fsm.Intent) (*driver.Request, error) {
	relay := i.Request.Relay
	if relay.Epoch != 0 && relay.Epoch != r.link.epoch {
		return nil, errNoLink // it responds to a request of another association
	}
	o := &driver.Request{Params: i.Request, Requesters: []driver.Requester{{Intent: i.Id, Session: i.Session}}}
	for _, id := range relay.Calls {
		switch name, known := v.SwitchCallID(i.Switch, id); {
		case !known:
			return nil, errNoCall
		case name == "":
			return nil, errNotVerified
		default:
			o.Calls = append(o.Calls, name)
		}
	}
	return o, nil
}

// switchConn returns a connection with the IDs that the switch uses on this link.
func (r *requests) switchConn(v *fsm.State, c *fsmpb.Conn) (*fsmpb.SwitchConn, error) {
	switch {
	case c.GetCall() != 0:
	case c.GetDevice() != "":
		return &fsmpb.SwitchConn{Device: c.Device}, nil
	default:
		return nil, nil
	}
	call, ok := v.Call(c.Call)
	if !ok {
		return nil, errNoCall
	}
	sw, _ := v.Switch(r.link.sw)
	n := slices.IndexFunc(call.Names, func(n *fsmpb.CallName) bool {
		return n.Link == r.link.c.Name && (call.Epoch == r.link.epoch || n.Epoch == fsm.NameEpoch(sw))
	})
	if n < 0 || call.Names[n].Call == "" {
		return nil, errNotVerified
	}
	device := c.Device
	for _, p := range call.Connections {
		if p.Device == c.Device && p.SwitchDevice != "" {
			device = p.SwitchDevice
		}
	}
	return &fsmpb.SwitchConn{Call: call.Names[n].Call, Device: device}, nil
}

// awaitsName reports whether a pending snapshot may supply the switch's ID of an external party's connection.
func (r *requests) awaitsName(v *fsm.State, c *fsmpb.Conn) bool {
	call, ok := v.Call(c.GetCall())
	return ok && fsm.Unnamed(v, call, c.GetDevice()) && slices.ContainsFunc(call.Connections, func(x *fsm.Connection) bool {
		d, ok := v.Device(r.link.sw, x.Device)
		return ok && v.Reported(d) && !v.Verified(d)
	})
}

// overhearer names the client of a request to record or listen; empty for other requests. Without
// its session, the client's rights could not be checked while it overhears the call.
func overhearer(v *fsm.State, i *fsm.Intent) (string, error) {
	if !i.Request.Audited {
		return "", nil
	}
	if o, ok := v.KeyedOutcomeOf(i); ok {
		return strings.TrimPrefix(o.Client, "client:"), nil // only a named client has those rights
	}
	s, ok := v.Session(i.Session)
	if !ok {
		return "", errNotBuilt
	}
	return s.Name, nil
}
