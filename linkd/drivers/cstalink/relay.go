package cstalink

import (
	"cmp"
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// relays reports whether facts carry the messages that they are made of.
func (w *wire) relays() bool { return w.o.Relay != nil && w.o.Relay.Enabled() }

// newCutter makes a cutter. Clients that receive the switch's call IDs expect the same in private data.
func (s *Settings) newCutter() *relay.Cutter {
	if s.CallIDs == "" || s.CallIDs == "holdline" {
		return new(relay.Cutter)
	}
	return &relay.Cutter{PrivateCall: func(string) bool { return true }}
}

// verbatimOf makes a message fit for the Raft log: its secret values stay in memory.
func (w *wire) verbatimOf(m *relay.Message) *fsmpb.Verbatim {
	v := &fsmpb.Verbatim{Text: m.Text, Calls: m.Calls}
	if m.Secrets != nil {
		v.Secret = w.o.Relay.StoreSecrets(m.Secrets)
	}
	return v
}

// cut cuts the message that is being dispatched. That can fail in a part which the decoder has passed over.
func (w *wire) cut() (relay.Message, error) { return w.cutter.Cut(w.frame, relay.CutSecrets) }

// verbatim attaches the message that is being dispatched to its fact, if the switch is relayed.
func (w *wire) verbatim(f *fsmpb.Fact) *fsmpb.Fact {
	if w.relays() {
		if m, err := w.cut(); err != nil {
			w.noteUnreadable(err) // clients receive the fields that Holdline models
		} else {
			f.Verbatim = w.verbatimOf(&m)
		}
	}
	return f
}

// eventFact makes the fact of an event that a device's monitor carried; nil if there is none.
func (w *wire) eventFact(cutter *relay.Cutter, event csta.Message, body []byte, device string) *fsmpb.Fact {
	f := cstamap.Fact(event, device)
	secrecy := w.hideDigits(f.GetCall())
	if !w.relays() {
		return f
	}
	if f == nil {
		f = &fsmpb.Fact{Body: &fsmpb.Fact_Other{Other: &fsmpb.OtherEvent{Via: device, Name: strings.Clone(event.Name())}}}
	}
	m, err := cutter.Cut(body, secrecy)
	if err != nil {
		return w.lostEvent(device, err)
	}
	f.Verbatim = w.verbatimOf(&m)
	return f
}

// whole is a client's message on its way to the switch.
type whole struct {
	csta.UnknownMessage
	template []byte
	values   relay.Values
	invoke   uint16 // of the switch's request, if this is the response
	responds bool
	edition  csta.Edition // in which the client wrote it
}

// frameOf encodes a message.
func (w *wire) frameOf(invoke uint16, m csta.Message, ed csta.Edition) ([]byte, error) {
	client, ok := m.(*whole)
	if !ok && w.ber != nil {
		return w.ber.Append(nil, invoke, m)
	}
	if !ok {
		return csta.AppendMessage(nil, invoke, "", m, ed)
	}
	if client.values.Edition = ed; client.responds {
		invoke = client.invoke
	}
	frame, err := (&relay.Writer{BER: w.ber}).Append(nil, invoke, "", client.template, &client.values)
	if err == nil && w.ber == nil && !cstaber.IsTemplate(client.template) && client.Root == "DeflectCall" && (client.edition < csta.Ed6) != (ed < csta.Ed6) {
		// The one request whose form differs between editions: newDestination became a list.
		if m, _, err = csta.Decode(frame[csta.HeaderLen:]); err == nil {
			return csta.AppendMessage(nil, invoke, "", m, ed)
		}
	}
	return frame, err
}

var (
	errNotOwner  = errors.New("the registration or cross reference belongs to another session")
	errResponded = errors.New("the switch's request already has a response")
)

// relayRequest prepares a client's message. It runs with the event lock held.
func (c *Conn) relayRequest(o *driver.Request, r *request) (csta.Message, error) {
	q := o.Params
	m := &whole{
		Root: q.Relay.Name, template: o.Secret.Body, edition: csta.Edition(q.Relay.Edition),
		values: relay.Values{Calls: o.Calls, Route: q.SwitchRoute, Registration: c.dialogues[q.SwitchRoute]},
		invoke: uint16(q.Relay.Invoke), responds: q.Relay.Epoch != 0,
	}
	m.values.Monitor, _ = c.monitors.ID(q.Relay.Monitor)
	switch {
	case !c.handles.usable(q.Relay.Handles, o.Requesters[0].Session):
		return nil, errNotOwner
	case m.responds && !c.handles.respond(m.invoke):
		return nil, errResponded
	case m.responds:
		c.handles.own(q.Relay.Handles, []uint64{o.Requesters[0].Session})
		c.recordResponded(m.invoke, m.Root)
	case q.Service == fsmpb.Service_ROUTE_END:
		delete(c.dialogues, q.SwitchRoute)
	case m.Root == relay.SendRecords: // the client wants them again
		c.readRecords()
		c.records.earlier = nil
	case m.Root == relay.GetDevice && c.o.SharedDeviceIDs:
		m.template = relay.Shareable(m.template)
	}
	r.oneWay, r.vendors = m.responds || oneWay(q.Service), !relay.IsStandard(m.Root)
	return m, nil
}

// relayResponse makes the outcome of each request that the response being dispatched is for. It
// reports false if that is the response to another service.
func (c *Conn) relayResponse(o *driver.Request, began uint64, response csta.Message) bool {
	asked, name := o.Params.Relay.Name, response.Name()
	if relay.IsStandard(asked) && name != asked+"Response" && !strings.HasSuffix(name, "ErrorCode") && relay.IsStandard(strings.TrimSuffix(name, "Response")) {
		return false
	}
	m, err := c.cut()
	if err != nil {
		return false
	}
	var sessions []uint64
	verbatim := c.verbatimOf(&m)
	for i, a := range o.Requesters {
		result := cmp.Or(cstamap.Outcome(a.Intent, response), &fsmpb.Outcome{Intent: a.Intent, Result: fsmpb.OutcomeResult_DONE})
		if result.Private = nil; i == 0 {
			result.Reported = reported(o.Params, began, response)
		}
		f := driver.OutcomeFact(result)
		f.Verbatim, sessions = verbatim, append(sessions, a.Session)
		c.Emit(f)
	}
	c.handles.own(m.Handles, sessions)
	c.handles.own(c.escapeLink(asked), sessions)
	return true
}

// escapeLink returns the handle that ties the switch's Escapes to its response to a client's Escape: the
// first octet string in each. service is that of the message being dispatched.
func (c *Conn) escapeLink(service string) []string {
	if c.o.EscapeReplies != "asker" || service != "Escape" {
		return nil
	}
	if ref, ok := cstaber.FirstOctetString(c.frame); ok {
		return []string{"escape=" + ref}
	}
	return nil
}

// reported reads what a query's response says about a whole device; nil if it says nothing.
func reported(q *fsmpb.Request, began uint64, response csta.Message) *fsmpb.DeviceSnapshot {
	s := &fsmpb.DeviceSnapshot{Device: q.Device, Began: began}
	if r, ok := response.(*csta.SnapshotDeviceResponse); ok && r.CrossRefIDorSnapshotData.ServiceCrossRefID == "" {
		s.CallsKnown = true
		for i := range r.CrossRefIDorSnapshotData.SnapshotData {
			s.Calls = append(s.Calls, callOf(&r.CrossRefIDorSnapshotData.SnapshotData[i], q.Device))
		}
	}
	if q.Group == "" {
		agentsOf(s, response)
	}
	dndOf(s, response)
	forwardingOf(s, response)
	if q.Device == "" || !s.CallsKnown && !s.AgentsKnown && !s.DndKnown && !s.ForwardingKnown {
		return nil
	}
	return s
}

// relayOther relays a message that the link itself has no use for: an event that the model does
// not know, a segment, or a request of the switch. It reports whether it did.
func (c *Conn) relayOther(invoke uint16, message csta.Message, sum uint32) bool {
	if !c.relays() && c.handles.empty() || c.isOurs(message) {
		return false
	}
	m, err := c.cut()
	if err != nil {
		c.skip(invoke, message.Name(), err)
		return true
	}
	event := invoke == csta.EventInvokeID || strings.HasSuffix(m.Name, "Event")
	owners := c.handles.owners(append(c.escapeLink(m.Name), m.Handles...))
	switch {
	case event && m.Monitor != "":
		c.lively.Store(true)
		c.event(m.Monitor, message, sum)
		return true
	case owners == nil && (len(m.Handles) > 0 || !c.o.Relay.Active()):
		return false // nobody registered for it, or the active link carries it too
	}
	c.handles.own(m.Handles, owners)
	var notes []*fsmpb.Note
	if m.Name == relay.RecordReport && len(owners) == 1 {
		if c.stopsTransmission(&m) {
			return false
		}
		var repeated bool
		if notes, repeated = c.noteRecord(invoke, owners[0]); repeated {
			c.reply(invoke, &whole{Root: m.Name + "Response", template: (&relay.Writer{BER: c.ber}).Acknowledgement(m.Name)})
			return true
		}
	}
	segment := hasHandle(m.Handles, "serviceCrossRefID")
	if segment && m.Last || strings.HasSuffix(m.Name, "Abort") {
		c.handles.release(m.Handles)
	}
	told := &fsmpb.SwitchMessage{Sessions: owners, Invoke: uint32(invoke), WantsResponse: !event && !segment && !strings.HasSuffix(m.Name, "Abort")}
	if event {
		told.Invoke = csta.EventInvokeID
	}
	if told.WantsResponse && !c.awaitResponse(invoke, c.needsResponse(message)) {
		return false
	}
	c.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_FromSwitch{FromSwitch: told}, Verbatim: c.verbatimOf(&m), Notes: notes})
	return true
}

// isOurs reports whether dispatch deals with a message.
func (c *Conn) isOurs(m csta.Message) bool {
	switch m := m.(type) {
	case csta.Event, *csta.SystemStatus, *csta.RequestSystemStatus, *csta.SystemRegisterAbort, *csta.ApplicationSessionTerminated, *csta.MonitorStop,
		*csta.RouteRequest, *csta.ReRoute, *csta.RouteUsed, *csta.RouteEnd, *csta.RouteRegisterAbort:
		return true
	case *csta.SnapshotDeviceData:
		return c.segments[m.ServiceCrossRefID] != nil
	case *csta.SnapshotCallData:
		return c.segments[m.ServiceCrossRefID] != nil
	}
	return isResponse(m.Name())
}

// awaitResponse waits for a client's response to a request of the switch, and rejects the request if one
// is needed and none comes in time. It reports false if too many wait.
func (c *Conn) awaitResponse(invoke uint16, needed bool) bool {
	return c.handles.await(invoke, func() driver.Timer {
		return c.After(c.o.RequestTimeout, func() {
			c.WithEventLock(func() {
				if !c.handles.respond(invoke) {
					return
				}
				if c.records.expire(invoke); needed {
					c.reply(invoke, csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported))
				}
			})
		})
	})
}
