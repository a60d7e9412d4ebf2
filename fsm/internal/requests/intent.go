package requests

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
	"github.com/holdline/holdline/fsm/internal/streams"
	"google.golang.org/protobuf/proto"
)

// An intent is a committed request. Only the leader of the term that committed
// it may send it, in the epoch that it carries, before its deadline; nobody
// sends it again.

// What a client is told of a request whose outcome nobody will ever know: it may
// have been carried out. CSTA has no word for that; operation/generic is the one
// value that every client reads as "an error that the server can't specify".
const (
	unknownCategory = "operation"
	unknownValue    = "generic"
)

// Intents changes the requests that have no outcome yet.
type Intents struct {
	*state.Txn
	table    state.Writer[uint64, *fsmpb.Intent]
	calls    *callmodel.Calls
	devices  *callmodel.Devices
	relay    *streams.Relay
	routes   *Routes
	effects  effects
	auditLog AuditLog
}

// Request turns what a client asks of the switch into an intent, unless it is
// certain that the switch can't do it.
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
	check := t.check
	if relayed {
		check = t.relay.CheckRequest
	}
	switch wrong := check(sw, r); {
	case wrong != "":
		return refuse("operation", wrong)
	case t.Level >= state.LevelRequestAge && a.SentMS != 0 && a.SentMS+t.Settings.IntentMs <= t.TimeMS:
		// It waited for a leader for too long: its client has given up, or asked again.
		return refuse("performanceManagement", "generic")
	case t.Intents.Len() >= int(t.Settings.Intents):
		return refuse("subscribedResourceAvailability", "outstandingReqLimitExceeded")
	case !t.LinkUsable(sw):
		return refuse("systemResourceAvailibility", "networkOutOfService")
	}
	if !relayed {
		t.resolveExternalParty(r.First)
		t.carryData(sw, r)
	}
	return state.Result{ID: t.Add(&fsmpb.Intent{
		Session: a.Session.Id, Attachment: a.Session.Attachment, Ordinal: a.Ordinal, Invoke: a.Invoke, Switch: sw, Request: r,
		Action: t.audit(a.Session, r),
	}, a.SentMS)}
}

// reject refuses what was asked of the switch, or of a call's data if r is nil. The answer says what it was:
// its client may be on another connection by now.
func (t *Intents) reject(a state.Requester, r *fsmpb.Request, category, value string) state.Result {
	if t.Level < state.LevelCisco {
		return t.Fail(a, category, value)
	}
	if isResponse(r) {
		return state.Result{}
	}
	t.Reply(a, &fsmpb.Reply{Category: category, Value: value, Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Request: r, Result: fsmpb.OutcomeResult_NOT_DONE}}})
	return state.Result{}
}

// clientService tells whether clients may ask for a service: any that we know
// but those of routing, which go through a dialogue.
func clientService(s fsmpb.Service) bool {
	switch s {
	case fsmpb.Service_SERVICE_NONE, fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_REJECT, fsmpb.Service_ROUTE_END:
		return false
	}
	_, known := fsmpb.Service_name[int32(s)]
	return known
}

// resolve gives our devices their own IDs.
func (t *Intents) resolve(sw string, r *fsmpb.Request) {
	for _, c := range []*fsmpb.Conn{r.First, r.Second} {
		if c.GetDevice() != "" {
			c.Device = t.DeviceID(sw, c.Device)
		}
	}
	if r.Device != "" {
		r.Device = t.DeviceID(sw, r.Device)
	}
}

// check tells which operation error of CSTA answers a request that can't be right,
// whatever the switch would say; empty: none.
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

// checkConn refuses a call that isn't there, one that the switch can't control
// any more, and a device that has no part in it if the call is verified; unless noConn is
// empty: then the service is about the call. We minted the call's ID: without a live call
// no switch can know what is meant.
func (t *Intents) checkConn(sw string, x *fsmpb.Conn, noCall, noConn string) string {
	c, ok := t.Calls.Get(x.GetCall())
	switch {
	case t.Level >= state.LevelDeviceOnlyConnection && x.GetCall() == 0 && x.GetDevice() != "" && noConn != "":
		return noConn // the device has no such connection, or several
	case !ok || c.Switch != sw:
		return noCall
	case c.NoControl:
		return "requestIncompatibleWithConnection"
	case !state.ValidName(x.Device), state.ConnOf(c, x.Device) == nil && c.Epoch == t.EpochOf(sw) && len(c.Connections) > 0:
		return noConn
	}
	return ""
}

// Add mints an intent. Its time counts from when it was asked for, if that is known.
func (t *Intents) Add(i *fsmpb.Intent, askedMS int64) uint64 {
	t.Counters.Intent++
	i.Id = t.Counters.Intent
	i.Term, i.Epoch, i.Index = t.Term, t.EpochOf(i.Switch), t.Index
	i.DueMs = t.TimeMS + t.Settings.IntentMs
	if t.Level >= state.LevelRequestAge && askedMS != 0 {
		i.DueMs = min(i.DueMs, askedMS+t.Settings.IntentMs)
	}
	i.LastCall = t.Counters.Call
	t.table.Put(i)
	t.scheduleCheck(i)
	return i.Id
}

// scheduleCheck has the state looked at for an intent's effect a second from now, and at its
// deadline: some switches do what they are asked, tell of it, and never answer.
func (t *Intents) scheduleCheck(i *fsmpb.Intent) {
	due := i.DueMs
	if t.Level >= state.LevelEarlyEffect {
		due = min(due, t.TimeMS+checkInterval(i))
	}
	t.SetDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(i.Id), due)
}

// mayGetResponse tells whether the switch may still answer an intent.
func (t *Intents) mayGetResponse(i *fsmpb.Intent) bool {
	l := t.Links.At(t.Switches.At(i.Switch).GetLink())
	return !i.Overdue && !i.Sent && i.Term >= l.GetTerm() && t.TimeMS < i.DueMs
}

// Sent notes that a link ended on which an intent was written, without an
// answer.
func (t *Intents) Sent(c *fsmpb.IntentSent) state.Result {
	if i, ok := t.Intents.Get(c.Intent); ok && i.Epoch == c.Epoch && !i.Sent {
		t.Expedite(t.table.Edit(i, func(i *fsmpb.Intent) { i.Sent = true }))
	}
	return state.Result{}
}

// Outcome takes in the switch's answer to an intent. A call that it names and
// that no event named yet gets its ID here, so that the client's answer and the
// events to come agree.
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
	t.settle(i, o.Result, o.Category, o.Value, done)
}

// translateConn puts a connection of an answer into our names.
func (t *Intents) translateConn(l *fsmpb.Link, i *fsmpb.Intent, x *fsmpb.SwitchConn) *fsmpb.Conn {
	if x == nil {
		return nil
	}
	device := t.DeviceID(l.Switch, x.Device)
	if from := callingDevice(i.Request); from != "" {
		return &fsmpb.Conn{Call: t.calls.Expect(l, x.Call, from, i.Request.Destination), Device: cmp.Or(device, from)}
	}
	return &fsmpb.Conn{Call: t.calls.Resolve(l.Name, x.Call), Device: device}
}

func (t *Intents) translateItem(l *fsmpb.Link, x *fsmpb.ListItem) *fsmpb.NewConnection {
	now, old := x.GetNewConnection(), x.GetOldConnection()
	return &fsmpb.NewConnection{
		Call: t.calls.Resolve(l.Name, now.GetCall()), Device: t.DeviceID(l.Switch, now.GetDevice()),
		OldCall: t.calls.Resolve(l.Name, old.GetCall()), OldDevice: t.DeviceID(l.Switch, old.GetDevice()),
		Endpoint: x.GetEndpoint(), State: x.GetState(),
	}
}

// Resolved settles an intent that the leader knows not to get an answer on
// the link, or hands on one that an earlier leader knows not to have written.
func (t *Intents) Resolved(c *fsmpb.IntentResolved) state.Result {
	i, ok := t.Intents.Get(c.Intent)
	switch {
	case !ok:
	case c.Result != fsmpb.OutcomeResult_OUTCOME_PENDING:
		t.settle(i, c.Result, c.Category, c.Value, nil)
	case t.Level >= state.LevelIntentHandOver && i.Term == c.Term && !i.Overdue:
		t.scheduleCheck(t.table.Edit(i, func(i *fsmpb.Intent) { i.Term = t.Term }))
	}
	return state.Result{}
}

// settle drops an intent and answers its client. Requests in routing dialogues
// have nobody to answer.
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
	if i.Action != 0 {
		t.auditOutcome(i, result, value)
	}
	if i.Route != 0 {
		t.routes.selectionSettled(i, result, category, value)
	} else if result == fsmpb.OutcomeResult_DONE && (i.Session != 0 || i.Request.GetService() != fsmpb.Service_ASSOCIATE_DATA) {
		t.claimCall(i, done.GetConnection().GetCall())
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

// Drop drops an intent without an outcome.
func (t *Intents) Drop(id uint64) {
	t.table.Delete(id)
	t.ClearDeadline(fsmpb.DeadlineKind_INTENT, state.Decimal(id))
}

// affectedCalls are the calls that a request made, or has become one or is about to.
func (t *Intents) affectedCalls(r *fsmpb.Request, done *fsmpb.RequestDone) []uint64 {
	if callingDevice(r) != "" {
		return []uint64{done.GetConnection().GetCall()}
	}
	first, second := t.calls.Successor(r.GetFirst().GetCall()), t.calls.Successor(r.GetSecond().GetCall())
	return slices.Compact([]uint64{first, second})
}

// OfSwitch lists the intents of a switch, oldest first. They may be settled
// meanwhile.
func (t *Intents) OfSwitch(sw string) []*fsmpb.Intent { return state.OfSwitch(t.Intents.Values(), sw) }

// resolveCalls finds the calls that a request's connections with a device alone mean:
// ECMA-269 permits connection IDs that give no more.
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

// Meant is the device's only call in which its connection is in one of the states, or
// else the device's only call at all: whether that one will do is the switch's to judge.
// 0: there is none, or more than one.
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

// expectedStates is the state of the connection that a service is about, if it is about one
// in some state only.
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

// resolveExternalParty has a call compared with the switch if a request is about a party outside whose
// connection had no name yet: the snapshot tells it.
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
