package cstaserver

import (
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
)

// Message implements clients.Dialect.
func (c *conn) Message(message any) {
	if c.ber != nil && c.acse(message) {
		return
	}
	if m, ok := message.(malformedXML); ok {
		c.reject(m)
		return
	}
	in := message.(inbound)
	c.begun, c.Switch.Quiet = true, false
	if !c.fixed && in.info.Edition != 0 {
		c.fixed = true
		c.speak(in.info.Edition)
	}
	if isResponse(in.msg) {
		c.answered(in.invoke)
		c.relayResponse(in)
		return
	}
	first := !c.asked
	c.asked = true
	in.msg = c.media(in)
	c.fromClient(in.msg)
	name := in.msg.Name()
	if _, unknown := in.msg.(*csta.UnknownMessage); unknown {
		name = "unknown"
		if relay.IsStandard(in.msg.Name()) && c.Relayed() {
			name = in.msg.Name()
		}
	}
	c.Count.Requests.WithLabelValues(name).Inc()
	c.noteTrialRequest(in)
	if c.system(in.invoke, in.msg, first) || c.application.serve(in.invoke, in.msg) {
		return
	}
	if c.Switch.Told == "" && !c.Holds() {
		c.Switch.Told, _ = c.Switch.Normal() // changes are told from here on
	}
	handle := c.handle
	if !isBookkeeping(in.msg) && c.Relayed() {
		handle = c.relayRequest
	}
	if c.hasTooLongText(in) {
		c.fail(in.invoke, refuse(csta.ErrorSystemResource, csta.ResourceResourceLimitExceeded))
	} else if code := handle(in); code != nil {
		c.fail(in.invoke, code)
	}
}

// isResponse tells whether a message answers one of ours, or needs no answer.
func isResponse(m csta.Message) bool {
	switch m.(type) {
	case *csta.CSTAErrorCode, *csta.ApplicationSessionTerminated, *csta.RouteRegisterAbort, *csta.SystemRegisterAbort:
		return true
	}
	return strings.HasSuffix(m.Name(), "Response") || strings.HasSuffix(m.Name(), "Event") || relay.IsNegative(m.Name())
}

// refuse gives a negative answer.
func refuse(category csta.ErrorCategory, value csta.ErrorValue) *csta.ErrorCode {
	return &csta.ErrorCode{Category: category, Value: value}
}

// handle answers a request, now or later, or says why not.
func (c *conn) handle(in inbound) *csta.ErrorCode {
	invoke, m := in.invoke, in.msg
	if _, unknown := m.(*csta.UnknownMessage); unknown {
		return refuse(csta.ErrorOperation, csta.OpServiceNotSupported)
	}
	if err := c.Session.Admit(c.rightFor(m), reads(m)); err != nil {
		return errorCode(err)
	}
	switch m := m.(type) {
	case *csta.MonitorStart:
		return c.monitorStart(invoke, m)
	case *csta.MonitorStop:
		return c.withMonitor(clients.Request{Invoke: uint32(invoke), Name: m.Name()}, m.MonitorCrossRefID, func(xref uint64) *fsmpb.ClientCommand {
			return &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: xref}}}
		})
	case *csta.ChangeMonitorFilter:
		filter := c.changedFilter(m)
		asked := clients.Request{Invoke: uint32(invoke), Name: m.Name(), Asked: filter}
		return c.withMonitor(asked, m.MonitorCrossRefID, func(xref uint64) *fsmpb.ClientCommand {
			return &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_ChangeFilter{ChangeFilter: &fsmpb.ChangeFilter{
				Xref: xref, Filter: filter.passing(c.o.Filter), RawFilter: filter.raw(),
			}}}
		})
	case *csta.GetMonitors:
		return c.getMonitors(invoke)
	case *csta.SnapshotDevice:
		return c.aboutDevice(invoke, m.SnapshotObject, func(v *fsm.State, d *fsm.Device) {
			response, segments, err := csta.AnswerSnapshotDevice(c.deviceSnapshot(v, d), c.mint(), c.edition)
			sendSnapshot(c, invoke, response, segments, err, "device", cstamap.Number(m.SnapshotObject))
		})
	case *csta.SnapshotCall:
		return c.snapshotCall(invoke, m)
	case *csta.GetAgentState:
		return c.getAgentState(invoke, m)
	case *csta.GetDoNotDisturb:
		return c.aboutDevice(invoke, m.Device, func(_ *fsm.State, d *fsm.Device) {
			c.send(invoke, &csta.GetDoNotDisturbResponse{DoNotDisturbOn: d.Dnd})
		})
	case *csta.GetForwarding:
		return c.aboutDevice(invoke, m.Device, func(_ *fsm.State, d *fsm.Device) { c.send(invoke, forwarding(d)) })
	case *csta.RouteRegister, *csta.RouteRegisterCancel, *csta.RouteSelect, *csta.RouteReject, *csta.RouteEnd:
		return c.routing(in)
	}
	return c.callControl(invoke, m)
}

// reads tells whether a request wants nothing but to know.
func reads(m csta.Message) bool {
	switch m.(type) {
	case *csta.SnapshotDevice, *csta.SnapshotCall, *csta.GetAgentState, *csta.GetDoNotDisturb, *csta.GetForwarding, *csta.GetMonitors:
		return true
	}
	return false
}

// right is what a client needs for a request.
func right(m csta.Message) auth.Right {
	switch m.(type) {
	case *csta.MonitorStart, *csta.MonitorStop, *csta.ChangeMonitorFilter:
		return auth.MayMonitor
	case *csta.RouteRegister, *csta.RouteRegisterCancel, *csta.RouteSelect, *csta.RouteReject, *csta.RouteEnd:
		return auth.MayRoute
	}
	if reads(m) {
		return auth.MayMonitor
	}
	return auth.MayControl
}

// maxMonitorData bounds the private data of a MonitorStart, in bytes: it is kept with the device.
const maxMonitorData = 2048

func (c *conn) monitorStart(invoke uint16, m *csta.MonitorStart) *csta.ErrorCode {
	filter := filterOf(m.RequestedMonitorFilter, m.Extensions)
	start := &fsmpb.StartMonitor{Filter: filter.passing(c.o.Filter), RawFilter: filter.raw()}
	if c.Relayed() {
		start.Data, start.DataAdds = c.monitorData(m)
	}
	if len(start.Data) > maxMonitorData {
		return refuse(csta.ErrorPrivateData, "cSTAPrivateDataInfoError")
	}
	object := &m.MonitorObject
	switch {
	case !object.DeviceObject.IsZero():
		start.Device = cstamap.Number(object.DeviceObject)
		if start.Device == "" {
			return refuse(csta.ErrorOperation, csta.OpInvalidDeviceID)
		}
	case !object.CallObject.IsZero():
		call, ok := cstamap.CallID(object.CallObject.CallID)
		if !ok {
			return refuse(csta.ErrorOperation, csta.OpInvalidCallID)
		}
		start.Call, start.Type = call, fsmpb.MonitorType_CALL_TYPE
	default:
		return refuse(csta.ErrorOperation, csta.OpInvalidMonitorObject)
	}
	switch m.MonitorType {
	case csta.MonitorCall:
		start.Type = fsmpb.MonitorType_CALL_TYPE
	case csta.MonitorDevice:
		if start.Call != 0 {
			return refuse(csta.ErrorOperation, csta.OpInvalidMonitorType)
		}
		start.Type = fsmpb.MonitorType_DEVICE_TYPE
	case "":
	default:
		return refuse(csta.ErrorOperation, csta.OpInvalidMonitorType)
	}
	asked := clients.Request{Invoke: uint32(invoke), Name: m.Name(), Asked: filter}
	c.Session.Submit(clients.Command{Request: asked, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: start}}})
	return nil
}

// withMonitor submits a request about one of the client's monitors.
func (c *conn) withMonitor(asked clients.Request, id string, ask func(xref uint64) *fsmpb.ClientCommand) *csta.ErrorCode {
	xref, ok := c.Session.MonitorOf(strings.TrimSpace(id))
	if !ok || !c.Session.Attached() {
		return refuse(csta.ErrorOperation, csta.OpInvalidMonitorCrossRefID)
	}
	c.Session.Submit(clients.Command{Request: asked, Ask: ask(xref)})
	return nil
}

func (c *conn) getMonitors(invoke uint16) *csta.ErrorCode {
	if c.edition < csta.Ed6 {
		return refuse(csta.ErrorOperation, csta.OpServiceNotSupported)
	}
	list := []csta.MonitorListEntry{}
	for _, m := range c.Session.Monitors() {
		object := m.Device
		if object == "" {
			object = c.View().ClientCallID(m.Call)
		}
		list = append(list, csta.MonitorListEntry{MonitorCrossRefID: m.ID, MonitorObject: csta.DeviceID{Value: object}})
	}
	const most = 200 // entries of a segment: each is below 150 octets
	if len(list) <= most {
		c.send(invoke, &csta.GetMonitorsResponse{CrossRefIDorRegistrationData: csta.MonitorData{MonitorList: list}})
		return nil
	}
	ref := c.mint()
	c.send(invoke, &csta.GetMonitorsResponse{CrossRefIDorRegistrationData: csta.MonitorData{ServiceCrossRefID: ref}})
	for i := 1; len(list) > 0; i++ {
		part := list[:min(most, len(list))]
		list = list[len(part):]
		c.request(&csta.MonitorInfo{ServiceCrossRefID: ref, SegmentID: new(i), LastSegment: len(list) == 0, MonitorList: part})
	}
	return nil
}

// Refuse implements clients.Dialect.
func (c *conn) Refuse(r clients.Request, why error) {
	if !c.setupAnswered(r, nil) && !c.lastReported(r) && r.Asked != (unanswerable{}) {
		c.fail(uint16(r.Invoke), errorCode(why))
	}
}

// Answer implements clients.Dialect.
func (c *conn) Answer(r clients.Request, k *fsmpb.Reply) {
	invoke := uint16(r.Invoke)
	c.noteTrialReply(invoke, k)
	if c.setupAnswered(r, k) {
		return
	}
	if v := k.GetDone().GetVerbatim(); v != nil {
		c.relayAnswer(invoke, k, v)
		return
	}
	if c.lastReported(r) {
		return
	}
	if k.Category != "" {
		c.fail(invoke, refuse(csta.ErrorCategory(k.Category), csta.ErrorValue(k.Value)))
		return
	}
	filter, _ := r.Asked.(clientFilter)
	switch b := k.Body.(type) {
	case *fsmpb.Reply_Monitor:
		c.send(invoke, &csta.MonitorStartResponse{
			MonitorCrossRefID: c.Session.MonitorID(b.Monitor.Xref), ActualMonitorFilter: filter.MonitorFilter, MonitorExistingCalls: new(b.Monitor.Existing),
			Extensions: filter.responseData(cstamap.Extensions(b.Monitor.Private)),
		})
	case *fsmpb.Reply_Filter:
		c.send(invoke, &csta.ChangeMonitorFilterResponse{ActualFilterList: filter.MonitorFilter, Extensions: filter.responseData(nil)})
	case *fsmpb.Reply_Router:
		c.send(invoke, &csta.RouteRegisterResponse{RouteRegisterReqID: decimal(b.Router.Registration)})
	case *fsmpb.Reply_Done:
		c.requestDone(invoke, b.Done)
	default:
		switch r.Name {
		case (*csta.MonitorStop)(nil).Name():
			c.send(invoke, &csta.MonitorStopResponse{})
		case (*csta.RouteRegisterCancel)(nil).Name():
			c.send(invoke, &csta.RouteRegisterCancelResponse{})
		}
	}
}

// Notice implements clients.Dialect.
func (c *conn) Notice(r *fsm.Record) {
	switch k := r.Kind.(type) {
	case *fsmpb.Record_MonitorEnded:
		c.request(&csta.MonitorStop{MonitorCrossRefID: c.Session.MonitorID(k.MonitorEnded.Xref)})
	case *fsmpb.Record_Route:
		c.routeAsked(r, k.Route)
	case *fsmpb.Record_RouteOver:
		c.routeOver(r, k.RouteOver)
	}
}
