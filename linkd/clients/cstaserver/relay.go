package cstaserver

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

var _ clients.Relayer = (*conn)(nil)

// relaying is what a connection keeps for a relayed switch.
type relaying struct {
	cutter relay.Cutter
	writer relay.Writer
	// waiting are the switch's requests that the client may respond to, by our invoke ID.
	waiting map[uint16]*fsmpb.RelayedMessage
	setups  []*setup
	// forgotten is the kind of a set-up for which there was no room; nil if there is none.
	forgotten *relay.Setup
}

// Values of clients.Request.Asked.
type (
	snapshotOf   string   // SnapshotDevice of this device
	unanswerable struct{} // a message whose outcome the client does not expect
)

// isBookkeeping reports whether Holdline serves a request itself although the switch is relayed:
// clients share the link's monitors and routing registrations.
func isBookkeeping(m csta.Message) bool {
	switch m.(type) {
	case *csta.MonitorStart, *csta.MonitorStop, *csta.ChangeMonitorFilter, *csta.GetMonitors, *csta.GetRegistrations,
		*csta.RouteRegister, *csta.RouteRegisterCancel, *csta.RouteSelect, *csta.RouteReject, *csta.RouteEnd:
		return true
	}
	return false
}

// relayRequest sends a request to the switch as the client wrote it.
func (c *conn) relayRequest(in inbound) *csta.ErrorCode {
	what := relay.Inspect(in.body, in.info.Namespace)
	if what.Kind != relay.Query && c.HasDestinations() {
		return c.handle(in) // only a request that Holdline writes itself has no destination but the one checked
	}
	q, body, code := c.cut(c.withSwitchRef(in))
	if code != nil {
		return code
	}
	q.Query = what.Kind == relay.Query
	r, right, objects := c.intentOf(in.msg, what, q)
	asked := clients.Request{Invoke: uint32(in.invoke), Name: in.msg.Name()}
	admitted := c.Session.Admit(right, q.Query)
	if _, ok := in.msg.(*csta.SnapshotDevice); ok && what.Standard {
		if !c.Local(r.Device) {
			return c.handle(in) // only the model knows which of its calls concern this site
		}
		asked.Asked = snapshotOf(r.Device)
	}
	if admitted != nil && (asked.Asked == nil || c.Admit() != nil) {
		return errorCode(admitted)
	}
	if err := c.AllowRequest(r, right, objects...); err != nil {
		return errorCode(err)
	}
	if err := c.allowGroups(r, what); err != nil {
		return errorCode(err)
	}
	if (admitted != nil || c.Leaderless() || c.Session.Backlogged() && c.idle(r.Device)) && c.lastReported(asked) {
		return nil
	}
	if admitted != nil {
		return errorCode(admitted)
	}
	if c.keepsDevice(in) {
		return nil
	}
	c.noteSetup(in, &asked, r, body)
	c.Session.Relay(clients.Command{Request: asked, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: r}}}, body)
	return nil
}

// allowGroups checks each queue that a relayed request names. If it repeats an element, the switch may
// read another one than the decoder did, so it counts as a log-on to all.
func (c *conn) allowGroups(r *fsmpb.Request, what relay.Request) error {
	option := r.Option
	if len(what.AgentStates) > 1 {
		option = string(csta.RequestLoggedOn)
	}
	for _, group := range what.Groups {
		join := &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: r.Device, AgentId: r.AgentId, Option: option, Group: cstamap.Number(csta.DeviceID{Value: group})}
		if err := c.AllowGroup(join); err != nil {
			return err
		}
	}
	return nil
}

// keepsDevice confirms the release of a session device ID that has a monitor at the switch, and reports
// whether it did. The release would end that monitor for all clients.
func (c *conn) keepsDevice(in inbound) bool {
	if in.msg.Name() != relay.ReleaseDevice || in.info.Namespace != relay.SessionNamespace {
		return false
	}
	v := c.View()
	monitored := slices.ContainsFunc(relay.SessionDevices(in.body), func(s relay.SessionDevice) bool {
		d, ok := v.Device(c.o.Switch, v.PartyID(c.o.Switch, s.ID))
		return ok && (v.Wanted(d) || v.Reported(d))
	})
	response := "<" + relay.ReleaseDevice + `Response xmlns="` + relay.SessionNamespace + `"/>`
	return monitored && c.putVerbatim(in.invoke, &fsmpb.Verbatim{Text: []byte(response)}, relay.Values{}) == nil
}

// cut separates a message's body from the identifiers that the leader has to translate.
func (c *conn) cut(in inbound) (*fsmpb.Relay, []byte, *csta.ErrorCode) {
	c.relay.cutter.PrivateCall = nil
	if form := c.switchOption("call_ids"); form != "" && form != "holdline" {
		c.relay.cutter.PrivateCall = c.isAssigned
	}
	m, err := c.relay.cutter.Cut(in.body, relay.KeepSecrets)
	if err != nil || len(m.Name) > maxName || len(m.Handles) > maxHandles || slices.ContainsFunc(m.Handles, func(h string) bool { return len(h) > maxName }) {
		return nil, nil, refuse(csta.ErrorOperation, "invalidParameterValue")
	}
	q := &fsmpb.Relay{Name: strings.Clone(m.Name), Edition: uint32(c.edition), Handles: m.Handles}
	for _, text := range m.Calls {
		id := c.callOf(text)
		if id == 0 {
			return nil, nil, refuse(csta.ErrorOperation, csta.OpInvalidConnectionID)
		}
		q.Calls = append(q.Calls, id)
	}
	if m.Monitor != "" {
		own := c.Session.Monitors()
		i := slices.IndexFunc(own, func(o *clients.Monitor) bool { return o.ID == m.Monitor })
		if i < 0 || own[i].Device == "" {
			return nil, nil, refuse(csta.ErrorOperation, csta.OpInvalidMonitorCrossRefID)
		}
		q.Monitor = own[i].Device
	}
	return q, m.Text, c.convertible(in, m.Text, q)
}

// Bounds of what a relayed request puts into the Raft log.
const (
	maxName    = 256
	maxHandles = 16
)

// intentOf gives the fields of a request that settle its outcome, the right that it needs, and
// the objects that it needs that right for; none: the whole switch.
func (c *conn) intentOf(m csta.Message, what relay.Request, q *fsmpb.Relay) (*fsmpb.Request, auth.Right, []auth.Object) {
	var objects []auth.Object
	r, _, code := cstamap.Request(m)
	if code == nil && what.Standard {
		r.Private, r.Data, objects = nil, nil, auth.Objects(r)
	} else {
		r = &fsmpb.Request{Service: fsmpb.Service_RELAYED}
	}
	r.Relay = q
	_, wholeCall := m.(*csta.SnapshotCall)
	for _, s := range what.Subjects {
		call := c.callOf(s.Call)
		o := auth.Object{Call: call, Device: cstamap.Number(csta.DeviceID{Value: s.Device})}
		if r.Service == fsmpb.Service_RELAYED && r.First == nil && r.Device == "" {
			if call != 0 {
				r.First = &fsmpb.Conn{Call: call, Device: o.Device}
			} else {
				r.Device = o.Device
			}
		}
		if wholeCall && call != 0 {
			o.Device = "" // any connection names the call
		}
		objects = append(objects, o)
	}
	if len(what.Subjects) == 0 {
		objects = append(objects, auth.Object{})
	}
	for _, call := range q.Calls { // wherever it stands
		objects = append(objects, auth.Object{Call: call})
	}
	if agent, ok := m.(*csta.GetAgentState); ok {
		r.Group = cstamap.Number(agent.AcdGroup)
	}
	switch {
	case what.Kind == relay.Record:
		return r, auth.MayRecord, objects
	case what.Kind == relay.Listen:
		return r, auth.MayListen, objects
	case what.Kind == relay.Query && len(what.Subjects) > 0:
		return r, auth.MayMonitor, objects
	}
	return r, auth.MayControl, objects
}

// idle reports whether a device's stream has no call, so that its snapshot can reveal no stuck one.
func (c *conn) idle(device string) bool {
	v := c.View()
	for range v.Stream(c.o.Switch, v.DeviceID(c.o.Switch, device)) {
		return false
	}
	return true
}

// lastReported responds to a SnapshotDevice that the switch did not get, or did not respond to,
// with what the device's stream has carried. It reports false for other requests, and for a
// device that has never been compared with the switch.
func (c *conn) lastReported(r clients.Request) bool {
	device, ok := r.Asked.(snapshotOf)
	if d, _ := c.View().Device(c.o.Switch, string(device)); !ok || !d.GetCompared() {
		return false
	}
	c.Present(func(v *fsm.State) {
		infos := []csta.SnapshotDeviceResponseInfo{}
		for call, p := range v.Stream(c.o.Switch, v.DeviceID(c.o.Switch, string(device))) {
			info := csta.SnapshotDeviceResponseInfo{
				ConnectionIdentifier: cstamap.Connection(call.Id, cmp.Or(p.Written, p.Device)), CallLinkageData: cstamap.Linkage(call.Linkage),
			}
			states := []csta.LocalConnectionState{cstamap.LocalState(p.State)}
			for _, o := range p.Others {
				states = append(states, cstamap.LocalState(o.State))
			}
			info.LocalCallState.CompoundCallState = compoundState(states)
			infos = append(infos, info)
		}
		response, segments, err := csta.AnswerSnapshotDevice(infos, c.ownServiceRef(), c.edition)
		sendSnapshot(c, uint16(r.Invoke), response, segments, err, "device", string(device))
	})
	return true
}

// putVerbatim appends a message of the switch.
func (c *conn) putVerbatim(invoke uint16, v *fsmpb.Verbatim, values relay.Values) error {
	return c.putTemplate(invoke, v.Text, c.valuesOf(v, values))
}

func (c *conn) putTemplate(invoke uint16, template []byte, values relay.Values) error {
	out, err := c.relay.writer.Append(c.Out, invoke, csta.Declaration, template, &values)
	if err != nil && !errors.Is(err, cstaber.ErrNotCarried) {
		c.Log.Error("relayed message not sent", "error", err)
	}
	c.Out = out
	return err
}

// relayEvent sends one monitor's copy of an event to the client's monitors on that device.
func (c *conn) relayEvent(e *fsmpb.RelayedEvent, to []clients.Hearer) (n int) {
	if e.Type == fsmpb.EventType_EVENT_UNKNOWN {
		c.noteSetupEvent(e)
	}
	for _, h := range to {
		if e.Type == fsmpb.EventType_EVENT_UNKNOWN && !passesOther(h.Monitor, e.Name, c.o.Filter) {
			continue
		}
		if err := c.putVerbatim(csta.EventInvokeID, e.Verbatim, relay.Values{Monitor: h.Monitor.ID}); err != nil {
			c.reportUnsent(err)
		} else {
			n++
		}
	}
	return n
}

// passesOther applies a monitor's filter to an event that the model does not know.
func passesOther(m *clients.Monitor, event string, p Polarity) bool {
	set, unnamed := m.Filter()
	p = p.inverted(set&invertedBit != 0)
	bit := uint64(csta.FilterBitOf(event))
	return bit == 0 || p == Wanted && unnamed || (set&bit != 0) == (p == Wanted)
}

// relayAnswer sends the switch's response.
func (c *conn) relayAnswer(invoke uint16, k *fsmpb.Reply, v *fsmpb.Verbatim) {
	if k.Category != "" {
		c.Count.Errors.WithLabelValues(k.Category).Inc()
	}
	q := k.GetDone().GetRequest().GetRelay()
	values := relay.Values{}
	if q.GetMonitor() != "" {
		for _, m := range c.Session.Monitors() {
			if m.Device == q.Monitor {
				values.Monitor = m.ID
			}
		}
	}
	if c.putVerbatim(invoke, v, values) != nil {
		c.fail(invoke, refuse(csta.ErrorOperation, csta.OpGeneric))
	}
}

// FromSwitch implements clients.Relayer.
func (c *conn) FromSwitch(k *fsmpb.RelayedMessage) {
	invoke := uint16(k.Message.GetInvoke())
	if invoke != csta.EventInvokeID {
		invoke = c.nextInvoke()
	}
	template, values, wanted := c.withClientRef(k.Verbatim)
	if wanted && c.putTemplate(invoke, template, values) == nil && k.Message.GetWantsResponse() {
		if c.relay.waiting == nil {
			c.relay.waiting = make(map[uint16]*fsmpb.RelayedMessage)
		}
		c.relay.waiting[invoke] = k
	}
}

// relayResponse sends the client's response to a request of the switch.
func (c *conn) relayResponse(in inbound) {
	k, name := c.relay.waiting[in.invoke], in.msg.Name()
	if k == nil || !strings.HasSuffix(name, "Response") && !relay.IsNegative(name) {
		return
	}
	delete(c.relay.waiting, in.invoke)
	if c.hasTooLongText(in) { // the link treats the request like one without a response
		c.Log.Warn("response not relayed: a text is too long", "response", name, "bytes", in.longestText)
		return
	}
	if q, body, code := c.cut(in); code == nil {
		q.Epoch, q.Invoke = k.Epoch, k.Message.GetInvoke()
		c.relayMute(q, body)
	}
}

// relayMute sends a message to the switch whose outcome the client does not receive.
func (c *conn) relayMute(q *fsmpb.Relay, body []byte) {
	c.Session.Relay(clients.Command{
		Name: q.Name, Asked: unanswerable{}, Mute: true,
		Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: &fsmpb.Request{Service: fsmpb.Service_RELAYED, Relay: q}}},
	}, body)
}

// relayRouting sends a message of a routing dialogue. The router has ms for its response.
func (c *conn) relayRouting(v *fsmpb.Verbatim, route, registration uint64, ms int64) {
	c.putVerbatim(c.nextInvoke(), v, relay.Values{Route: decimal(route), Registration: decimal(registration), Timeout: strconv.FormatInt(max(ms, 0), 10)})
}
