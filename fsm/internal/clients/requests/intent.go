package requests

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// An intent is a committed request. Only the leader of its term may send it: once, in its epoch, and
// before its deadline.

// The error for a request whose outcome is unknown, and which may have been carried out. CSTA has no
// value for that; every client reads operation/generic as an unspecified error.
const (
	unknownCategory = "operation"
	unknownValue    = "generic"
)

// Intents changes the requests that have no outcome yet.
type Intents struct {
	*state.Txn
	table      state.Writer[uint64, *fsmpb.Intent]
	keyedTable state.Writer[uint64, *fsmpb.KeyedOutcome]
	calls      *callmodel.Calls
	devices    *callmodel.Devices
	relay      *streams.Relay
	routes     *Routes
	effects    effects
	auditLog   AuditLog
}

// Request turns a client's request into an intent, unless it is certain to fail.
func (t *Intents) Request(a state.Requester, in *fsmpb.Request) state.Result {
	relayed := t.Level >= state.LevelRelay && in.GetRelay() != nil
	needsRelay, needsEmulation := in.GetService() == fsmpb.Service_RELAYED, in.GetService() >= fsmpb.Service_PLAY_MESSAGE
	unavailable := needsRelay && !relayed || needsEmulation && !t.Emulates(a.Session.Switch)
	if !clientService(in.GetService()) || unavailable {
		return t.Fail(a, "operation", "serviceNotSupported")
	}
	sw := a.Session.Switch
	r := proto.CloneOf(in)
	refuse := func(category, value string) state.Result { return t.reject(a, r, category, value) }
	t.resolve(sw, r)
	t.resolveCalls(sw, r)
	isOvertaken := t.hasJoinedSince(a.SentMS, in.First, r.First) || t.hasJoinedSince(a.SentMS, in.Second, r.Second)
	check := t.check
	if relayed {
		check = t.relay.CheckRequest
	}
	switch wrong := check(sw, r); {
	case t.OnTrial(sw) && !isHarmless(r):
		return refuse("operation", state.RefusedOnTrial)
	case wrong != "":
		return refuse("operation", wrong)
	case isOvertaken:
		return refuse("operation", "invalidConnectionID")
	case t.Level >= state.LevelRequestAge && a.SentMS != 0 && a.SentMS+t.Settings.IntentMs <= t.TimeMS:
		// It waited too long for a leader: its client has given up or repeated it.
		return refuse("performanceManagement", "generic")
	case t.Intents.Len() >= int(t.Settings.Intents):
		return refuse("subscribedResourceAvailability", "outstandingReqLimitExceeded")
	case !t.accepts(sw):
		return refuse("systemResourceAvailibility", "networkOutOfService")
	}
	if !relayed {
		t.resolveExternalParty(r.First)
		t.carryData(sw, r)
	}
	return state.Result{ID: t.Add(&fsmpb.Intent{
		Session: a.Session.Id, Attachment: a.Session.Attachment, Ordinal: a.Ordinal, Invoke: a.Invoke, Switch: sw, Request: r,
		Action: t.audit(a.Session, r), Keyed: a.Keyed, Waiting: !t.LinkUsable(sw),
	}, a.SentMS)}
}

// reject refuses a request, or a change of call data if r is nil. The reply includes the request,
// because its client may be on another connection by now.
func (t *Intents) reject(a state.Requester, r *fsmpb.Request, category, value string) state.Result {
	if t.Level < state.LevelCisco {
		return t.Fail(a, category, value)
	}
	if isResponse(r) {
		return state.Result{}
	}
	t.settleKeyed(a.Keyed, fsmpb.OutcomeResult_NOT_DONE, category, value, 0)
	t.Reply(a, &fsmpb.Reply{Category: category, Value: value, Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Request: r, Result: fsmpb.OutcomeResult_NOT_DONE}}})
	return state.Result{}
}

// clientService reports whether clients may request a service: any but those of routing dialogues.
func clientService(s fsmpb.Service) bool {
	switch s {
	case fsmpb.Service_SERVICE_NONE, fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_REJECT, fsmpb.Service_ROUTE_END:
		return false
	}
	_, known := fsmpb.Service_name[int32(s)]
	return known
}

// resolve replaces aliases by device IDs.
func (t *Intents) resolve(sw string, r *fsmpb.Request) {
	for _, c := range []*fsmpb.Conn{r.First, r.Second} {
		if c.GetDevice() != "" {
			c.Device = t.PartyID(sw, c.Device)
		}
	}
	if r.Device != "" {
		r.Device = t.DeviceID(sw, r.Device)
	}
}

// check returns the CSTA operation error for a request that cannot be valid, or "".
func (t *Intents) check(sw string, r *fsmpb.Request) string {
	if r.Data != nil && proto.Size(r.Data) > int(t.Settings.CallDataBytes) || r.Service == fsmpb.Service_ASSOCIATE_DATA && !t.dataFits(r) {
		return "valueOutOfRange"
	}
	switch r.Service {
	case fsmpb.Service_MAKE_CALL:
		if !state.ValidName(r.Device) {
			return "invalidCallingDeviceID"
		}
	case fsmpb.Service_SET_AGENT_STATE, fsmpb.Service_SET_DO_NOT_DISTURB, fsmpb.Service_SET_FORWARDING:
		if !state.ValidName(r.Device) {
			return "invalidDeviceID"
		}
	case fsmpb.Service_CLEAR_CALL:
		return t.checkConn(sw, r.First, "invalidCallID", "")
	case fsmpb.Service_ALTERNATE_CALL, fsmpb.Service_RECONNECT_CALL, fsmpb.Service_TRANSFER_CALL, fsmpb.Service_CONFERENCE_CALL:
		return cmp.Or(t.checkConn(sw, r.First, "invalidActiveCallID", "invalidActiveConnectionID"),
			t.checkConn(sw, r.Second, "invalidHeldCallID", "invalidHeldConnectionID"))
	case fsmpb.Service_ESCAPE:
	default:
		return t.checkConn(sw, r.First, "invalidCallID", "invalidConnectionID")
	}
	return ""
}

// checkConn returns noCall for an unknown call, whose ID no switch could translate, and an error for
// a call that the switch no longer controls. It returns noConn for a device that is not in a
// verified call; noConn is "" for services on a whole call.
func (t *Intents) checkConn(sw string, x *fsmpb.Conn, noCall, noConn string) string {
	c, ok := t.MonitoredCall(x.GetCall())
	switch {
	case t.Level >= state.LevelDeviceOnlyConnection && x.GetCall() == 0 && x.GetDevice() != "" && noConn != "":
		return noConn // the device has no such connection, or several
	case !ok || c.Switch != sw:
		return noCall
	case c.NoControl:
		return "requestIncompatibleWithConnection"
	case !state.ValidName(x.Device), state.ConnOf(c, x.Device) == nil && t.CallVerified(c) && len(c.Connections) > 0:
		return noConn
	}
	return ""
}

// Add stores a new intent. Its deadline counts from sentMS, if that is not 0.
func (t *Intents) Add(i *fsmpb.Intent, sentMS int64) uint64 {
	t.Counters.Intent++
	i.Id = t.Counters.Intent
	i.Term, i.Epoch, i.Index = t.Term, t.EpochOf(i.Switch), t.Index
	i.DueMs = t.TimeMS + t.Settings.IntentMs
	if t.Level >= state.LevelRequestAge && sentMS != 0 {
		i.DueMs = min(i.DueMs, sentMS+t.Settings.IntentMs)
	}
	if t.Level >= state.LevelRequestsWait {
		i.SteadyDueMs = t.SteadyMS(i.DueMs)
	}
	i.LastCall = t.Counters.Call
	t.effects.discountPresentEffect(i)
	t.table.Put(i)
	t.scheduleCheck(i)
	return i.Id
}

// scheduleCheck sets the next check for an intent's effect. Some switches carry out a request and
// send its events, but never respond.
func (t *Intents) scheduleCheck(i *fsmpb.Intent) {
	due := i.DueMs
	if t.Level >= state.LevelEarlyEffect && !i.Waiting {
		due = min(due, t.TimeMS+checkInterval(i))
	}
	t.SetDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(i.Id), due)
}

// mayGetResponse reports whether the switch may still respond to an intent.
func (t *Intents) mayGetResponse(i *fsmpb.Intent) bool {
	l := t.Links.At(t.Switches.At(i.Switch).GetLink())
	return !i.Overdue && !i.Sent && i.Term >= l.GetTerm() && t.TimeMS < i.DueMs
}

// Sent records that an intent was written on a link that closed without a response.
func (t *Intents) Sent(c *fsmpb.IntentSent) state.Result {
	if i, ok := t.Intents.Get(c.Intent); ok && i.Epoch == c.Epoch && !i.Sent {
		t.Expedite(t.table.Edit(i, func(i *fsmpb.Intent) { i.Sent = true }))
	}
	return state.Result{}
}

// Outcome applies the switch's response to an intent. A call that the response names first gets its
// ID here, so that the reply and later events agree.
func (t *Intents) Outcome(l *fsmpb.Link, o *fsmpb.Outcome) {
	i, ok := t.Intents.Get(o.Intent)
	if !ok || i.Switch != l.Switch {
		return
	}
	done := &fsmpb.RequestDone{Option: o.Option, Private: o.Private}
	if len(o.Private) > int(t.Settings.CallDataBytes) {
		done.Private = nil
		t.Counters.DataCut++
	}
	if o.Result == fsmpb.OutcomeResult_DONE {
		done.Connection = t.translateConn(l, i, o.Connection)
		for _, x := range o.Connections {
			done.Connections = append(done.Connections, t.translateItem(l, x))
		}
	}
	if t.Level >= state.LevelCisco && o.Result == fsmpb.OutcomeResult_DONE && i.Request.GetService() == fsmpb.Service_SET_AGENT_STATE && o.Option != "" {
		t.devices.SetPendingAgentState(i.Switch, i.Request)
	}
	t.relay.Response(i, o, done)
	t.explainKeyed(i.Keyed, o.Reason)
	t.settle(i, o.Result, o.Category, o.Value, done)
}

// translateConn gives a response's connection Holdline's IDs.
func (t *Intents) translateConn(l *fsmpb.Link, i *fsmpb.Intent, x *fsmpb.SwitchConn) *fsmpb.Conn {
	if x == nil {
		return nil
	}
	device := t.PartyID(l.Switch, x.Device)
	if from := callingDevice(i.Request); from != "" {
		call := t.calls.ExpectRequested(l, x.Call, from, i.Request.Destination, i.DueMs-t.Settings.IntentMs)
		return &fsmpb.Conn{Call: call, Device: cmp.Or(device, from)}
	}
	return &fsmpb.Conn{Call: t.calls.Resolve(l.Name, x.Call), Device: device}
}

func (t *Intents) translateItem(l *fsmpb.Link, x *fsmpb.ListItem) *fsmpb.NewConnection {
	now, old := x.GetNewConnection(), x.GetOldConnection()
	return &fsmpb.NewConnection{
		Call: t.calls.Resolve(l.Name, now.GetCall()), Device: t.PartyID(l.Switch, now.GetDevice()),
		OldCall: t.calls.Resolve(l.Name, old.GetCall()), OldDevice: t.PartyID(l.Switch, old.GetDevice()),
		Endpoint: x.GetEndpoint(), State: x.GetState(),
	}
}

// Resolved settles an intent that can get no response on the link, or passes one that an earlier
// leader has not written to the present leader.
func (t *Intents) Resolved(c *fsmpb.IntentResolved) state.Result {
	i, ok := t.Intents.Get(c.Intent)
	switch {
	case !ok:
	case c.Result != fsmpb.OutcomeResult_OUTCOME_PENDING:
		t.settle(i, c.Result, c.Category, c.Value, nil)
	case t.Level >= state.LevelIntentHandOver && i.Term == c.Term && !i.Overdue:
		t.assign(i)
	}
	return state.Result{}
}

// settle removes an intent and replies to its client, if it has one.
func (t *Intents) settle(i *fsmpb.Intent, result fsmpb.OutcomeResult, category, value string, done *fsmpb.RequestDone) {
	switch result {
	case fsmpb.OutcomeResult_DONE:
		category, value = "", ""
	case fsmpb.OutcomeResult_REFUSED, fsmpb.OutcomeResult_NOT_DONE:
		if category == "" {
			category, value = "operation", "generic"
		}
	case fsmpb.OutcomeResult_OUTCOME_UNKNOWN:
		category, value = unknownCategory, unknownValue
	default:
		return
	}
	t.Drop(i.Id)
	t.settleKeyed(i.Keyed, result, category, value, cmp.Or(done.GetConnection().GetCall(), i.Request.GetFirst().GetCall()))
	if i.Action != 0 {
		t.auditOutcome(i, result, value)
	}
	if i.Route != 0 {
		t.routes.selectionSettled(i, result, category, value)
	} else if result == fsmpb.OutcomeResult_DONE && (i.Session != 0 || i.Request.GetService() != fsmpb.Service_ASSOCIATE_DATA) {
		t.claimCall(i, done.GetConnection().GetCall())
		t.claimEffect(i)
		t.devices.NoteAgentRequest(i.Switch, i.Request)
		for _, call := range t.affectedCalls(i.Request, done) {
			t.calls.AddRequestData(call, i.Request.GetData(), callingDevice(i.Request) != "")
		}
	}
	if _, ok := t.Sessions.Get(i.Session); !ok || !clientService(i.Request.GetService()) || isResponse(i.Request) {
		return
	}
	if done == nil {
		done = new(fsmpb.RequestDone)
	}
	done.Intent, done.Request, done.Result = i.Id, i.Request, result
	t.Emit(&fsmpb.Record{Switch: i.Switch, Kind: &fsmpb.Record_Reply{Reply: &fsmpb.Reply{
		Session: i.Session, Attachment: i.Attachment, Ordinal: i.Ordinal, Invoke: i.Invoke,
		Category: category, Value: value, Body: &fsmpb.Reply_Done{Done: done},
	}}})
}

// Drop removes an intent without an outcome.
func (t *Intents) Drop(id uint64) {
	t.table.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(id))
}

// affectedCalls returns the call that a request made, or the calls that it names, following mergers.
func (t *Intents) affectedCalls(r *fsmpb.Request, done *fsmpb.RequestDone) []uint64 {
	if callingDevice(r) != "" {
		return []uint64{done.GetConnection().GetCall()}
	}
	first, second := t.calls.Successor(r.GetFirst().GetCall()), t.calls.Successor(r.GetSecond().GetCall())
	return slices.Compact([]uint64{first, second})
}

// OfSwitch collects a switch's intents, oldest first.
func (t *Intents) OfSwitch(sw string) []*fsmpb.Intent { return state.OfSwitch(t.Intents.Values(), sw) }

// resolveCalls completes connection IDs that have only a device, which ECMA-269 permits.
func (t *Intents) resolveCalls(sw string, r *fsmpb.Request) {
	if t.Level < state.LevelDeviceOnlyConnection {
		return
	}
	if c := r.First; c.GetCall() == 0 && c.GetDevice() != "" {
		c.Call = Meant(t.Data, sw, c.Device, expectedStates(r.Service)...)
	}
	if c := r.Second; c.GetCall() == 0 && c.GetDevice() != "" {
		c.Call = Meant(t.Data, sw, c.Device, fsmpb.ConnectionState_HOLD)
	}
}

// hasJoinedSince reports whether a connection ID that named only a device has resolved to a call that reached the
// device after the request. A request that has waited for a leader could otherwise act on the next call.
func (t *Intents) hasJoinedSince(sentMS int64, named, resolved *fsmpb.Conn) bool {
	if t.Level < state.LevelLateResolution || sentMS == 0 || named.GetCall() != 0 {
		return false
	}
	x := state.ConnOf(t.Calls.At(resolved.GetCall()), resolved.GetDevice())
	if x == nil {
		return false
	}
	// A connection keeps only its longest stay in each earlier state, so it has joined by this time.
	joinedMS := x.SinceMs - x.AlertingMs - x.QueuedMs - x.ConnectedMs - x.HeldMs
	return joinedMS > sentMS
}

// Meant returns the device's only call in one of the states, or else its only call, which the switch
// may then reject. It returns 0 if there is none or several.
func Meant(s *state.Data, sw, device string, states ...fsmpb.ConnectionState) uint64 {
	all := s.CallsWith(sw, s.DeviceID(sw, device))
	fit := slices.DeleteFunc(slices.Clone(all), func(id uint64) bool {
		return !slices.Contains(states, state.ConnOf(s.Calls.At(id), s.DeviceID(sw, device)).GetState())
	})
	for _, list := range [][]uint64{fit, all} {
		if len(list) == 1 {
			return list[0]
		}
	}
	return 0
}

// expectedStates returns the connection states that a service applies to, or nil for all.
func expectedStates(s fsmpb.Service) []fsmpb.ConnectionState {
	switch s {
	case fsmpb.Service_CLEAR_CONNECTION, fsmpb.Service_CLEAR_CALL:
		return nil
	case fsmpb.Service_ANSWER_CALL:
		return []fsmpb.ConnectionState{fsmpb.ConnectionState_ALERTING}
	case fsmpb.Service_DEFLECT_CALL:
		return []fsmpb.ConnectionState{fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_QUEUED_STATE}
	case fsmpb.Service_RETRIEVE_CALL:
		return []fsmpb.ConnectionState{fsmpb.ConnectionState_HOLD}
	}
	return []fsmpb.ConnectionState{fsmpb.ConnectionState_CONNECTED}
}

// resolveExternalParty resyncs a call if a request is about an external party whose connection has
// no name yet. The snapshot supplies the name.
func (t *Intents) resolveExternalParty(x *fsmpb.Conn) {
	c := t.Calls.At(x.GetCall())
	if t.Level < state.LevelExternalParties || !callmodel.Unnamed(t.Data, c, x.GetDevice()) {
		return
	}
	for _, y := range c.Connections {
		if d, ok := t.DeviceByID(c.Switch, y.Device); ok && t.Verified(d) {
			t.devices.Edit(d, callmodel.MarkForResync)
			return
		}
	}
}

// isResponse reports whether a client's message responds to a request of the switch.
func isResponse(r *fsmpb.Request) bool { return r.GetRelay().GetEpoch() != 0 }

// isHarmless reports whether a request changes nothing outside the link's own association. Some switches
// accept a monitor only on an ID from GetDeviceId.
func isHarmless(r *fsmpb.Request) bool {
	return r.GetRelay().GetQuery() || r.GetRelay().GetName() == "GetDeviceId" || isResponse(r)
}
