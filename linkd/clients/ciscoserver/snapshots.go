package ciscoserver

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/ged188"
)

// fresh answers out of the state about an object, once what devices do is known.
func (c *conn) fresh(m *ged188.Message, about auth.Object, devices []string, give func(*fsm.State)) {
	c.Fresh(about, devices, give, func(err error) { c.refuse(m.InvokeID, statusOf(err)) })
}

// mostCalls is how many calls or devices a snapshot may list.
const mostCalls = 16

// snapshotDevice answers with a device's calls.
func (c *conn) snapshotDevice(m *ged188.Message) ged188.Status {
	device := c.View().DeviceID(c.o.Switch, m.Text(ged188.TagAgentInstrument))
	if device == "" {
		return ged188.RequiredDataMissing
	}
	if device != c.device && c.services&ged188.ServiceAllEvents == 0 {
		return ged188.FunctionNotAvailable
	}
	c.fresh(m, auth.Object{Device: device}, []string{device}, func(v *fsm.State) {
		d, ok := v.Device(c.o.Switch, device)
		if !ok {
			c.refuse(m.InvokeID, ged188.InvalidDevice)
			return
		}
		conf := &ged188.DeviceSnapshot{InvokeID: m.InvokeID}
		var calls []ged188.Field
		for _, id := range d.Calls {
			call, ok := v.Call(id)
			if !ok || !c.Hears(v, call) || conf.NumCalls == mostCalls {
				continue
			}
			for _, x := range call.Connections {
				if x.Device == device {
					conf.NumCalls++
					calls = append(calls, connectionFields(id, device)...)
					calls = append(calls, ged188.Short(ged188.TagCallState, localState(x.State)))
				}
			}
		}
		c.send(m.Type+1, conf, calls...)
	})
	return ged188.NoError
}

// connectionFields name a device's part in a call in a snapshot.
func connectionFields(call uint64, device string) []ged188.Field {
	return []ged188.Field{
		ged188.Long(ged188.TagSnapshotCall, number(call)), ged188.Short(ged188.TagSnapshotDeviceIDType, ged188.ConnectionStatic),
		deviceField(ged188.TagSnapshotDeviceID, device),
	}
}

// snapshotCall answers with what rides on a call, and who is in it.
func (c *conn) snapshotCall(m *ged188.Message) ged188.Status {
	id := c.callOf(m.Fixed.(*ged188.Connection).ConnectionCallID)
	live := func(v *fsm.State) *fsm.Call {
		if call, ok := v.Call(id); ok && call.Switch == c.o.Switch {
			return call
		}
		return nil
	}
	call := live(c.View())
	if call == nil {
		return ged188.InvalidCallID
	}
	var devices []string
	for _, x := range call.Connections {
		if d, ok := c.View().Device(call.Switch, x.Device); ok && d.MonitoredEpoch != 0 && len(devices) < mostCalls {
			devices = append(devices, x.Device)
		}
	}
	c.fresh(m, auth.Object{Call: id}, devices, func(v *fsm.State) {
		call := live(v)
		if call == nil {
			c.refuse(m.InvokeID, ged188.InvalidCallID)
			return
		}
		call = c.Shown(call, nil)
		fields, named := contextFields(call)
		conf := &ged188.CallSnapshot{InvokeID: m.InvokeID, CallType: c.callType(v, call), Named: named, CalledPartyDisposition: ged188.None16}
		for _, x := range call.Connections {
			if conf.NumCallDevices == mostCalls {
				break
			}
			conf.NumCallDevices++
			fields = append(append(fields, connectionFields(id, x.Device)...), ged188.Short(ged188.TagSnapshotDeviceType, ged188.DeviceIdentifier),
				deviceField(ged188.TagSnapshotDevice, x.Device), ged188.Short(ged188.TagSnapshotState, localState(x.State)))
		}
		c.send(m.Type+1, conf, fields...)
	})
	return ged188.NoError
}
