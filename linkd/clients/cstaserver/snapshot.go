package cstaserver

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// fresh gives an answer about a device or a call out of the state, once that is known to be
// so of some devices.
func (c *conn) fresh(invoke uint16, about auth.Object, devices []string, give func(*fsm.State)) {
	c.Fresh(about, devices, give, func(err error) { c.fail(invoke, errorCode(err)) })
}

// sendSnapshot answers with a snapshot, the rest of which follows if it is long.
func sendSnapshot[S csta.Message](c *conn, invoke uint16, response csta.Message, segments []S, err error, what string, of any) {
	if err != nil {
		c.Log.Error("snapshot not sent", what, of, "error", err)
		c.fail(invoke, refuse(csta.ErrorOperation, csta.OpGeneric))
		return
	}
	c.send(invoke, response)
	for _, s := range segments {
		c.request(s)
	}
}

// deviceSnapshot gives the calls at a device, each with the states of all its
// connections, the device's own first.
func (c *conn) deviceSnapshot(v *fsm.State, d *fsm.Device) []csta.SnapshotDeviceResponseInfo {
	infos := []csta.SnapshotDeviceResponseInfo{}
	for _, id := range d.Calls {
		call, ok := v.Call(id)
		if !ok || !c.Hears(v, call) {
			continue
		}
		call = c.Shown(call, &clients.Monitor{Device: d.Id})
		info := csta.SnapshotDeviceResponseInfo{ConnectionIdentifier: cstamap.Connection(id, d.Id), CallLinkageData: cstamap.Linkage(call.Linkage)}
		var own, others []csta.LocalConnectionState
		far := ""
		for _, p := range call.Connections {
			state := cstamap.LocalState(p.State)
			if p.Device == d.Id {
				own = append(own, state)
			} else {
				others = append(others, state)
				far = p.Device
			}
		}
		if call.Withheld && far == call.Calling.GetId() && len(others) == 1 {
			info.EndpointDevice.Kind = csta.DeviceRestricted
		} else if len(others) == 1 {
			info.EndpointDevice = csta.Subject(far)
		}
		info.LocalCallState.CompoundCallState = compoundState(append(own, others...))
		infos = append(infos, info)
	}
	return infos
}

// compoundState omits the unknown states of a call's connections, for which CSTA has no value. The
// device's own comes first, and without it the whole call state is unknown.
func compoundState(states []csta.LocalConnectionState) []csta.LocalConnectionState {
	if len(states) == 0 || states[0] == "" {
		return nil
	}
	return slices.DeleteFunc(states, func(s csta.LocalConnectionState) bool { return s == "" })
}

func (c *conn) snapshotCall(invoke uint16, m *csta.SnapshotCall) *csta.ErrorCode {
	id, ok := cstamap.CallID(m.SnapshotObject.CallID)
	if x := m.SnapshotObject; x.CallID == "" {
		id = fsm.Meant(c.View(), c.o.Switch, cstamap.Number(x.Device))
		ok = id != 0
	}
	if !ok {
		return refuse(csta.ErrorOperation, csta.OpInvalidConnectionID)
	}
	call, ok := c.liveCall(c.View(), id)
	if !ok {
		return refuse(csta.ErrorOperation, csta.OpInvalidConnectionID)
	}
	const most = 16 // devices that are asked about
	var devices []string
	for _, p := range call.Connections {
		if d, known := c.View().Device(call.Switch, p.Device); known && d.MonitoredEpoch != 0 && len(devices) < most {
			devices = append(devices, p.Device)
		}
	}
	c.fresh(invoke, auth.Object{Call: id}, devices, func(v *fsm.State) {
		call, ok := c.liveCall(v, id)
		if !ok {
			c.fail(invoke, refuse(csta.ErrorOperation, csta.OpInvalidConnectionID))
			return
		}
		call = c.Shown(call, nil)
		head := &csta.SnapshotCallResponse{
			CallingDevice: cstamap.Subject(fsm.CallingOf(call), ""), CalledDevice: cstamap.Subject(call.Called, ""),
			CorrelatorData: call.Data.GetCorrelator(), CallLinkageData: cstamap.Linkage(call.Linkage),
		}
		response, segments, err := csta.AnswerSnapshotCall(head, callSnapshot(call), c.mint(), c.edition)
		sendSnapshot(c, invoke, response, segments, err, "call", id)
	})
	return nil
}

func (c *conn) liveCall(v *fsm.State, id uint64) (*fsm.Call, bool) {
	call, ok := v.Call(id)
	return call, ok && call.Switch == c.o.Switch
}

func callSnapshot(call *fsm.Call) []csta.SnapshotCallResponseInfo {
	infos := []csta.SnapshotCallResponseInfo{}
	for _, p := range call.Connections {
		infos = append(infos, csta.SnapshotCallResponseInfo{
			DeviceOnCall: csta.Subject(p.Device), CallIdentifier: cstamap.Connection(call.Id, p.Device), LocalConnectionInfo: cstamap.LocalState(p.State),
		})
	}
	return infos
}
