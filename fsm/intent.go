package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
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

// intents are the requests without an outcome.
type intents struct {
	*txn
	*table[uint64, *Intent]
}

// request turns what a client asks of the switch into an intent, unless it is
// certain that the switch can't do it.
func (t intents) request(a asker, in *fsmpb.Request) Result {
	relayed := t.level >= levelRelay && in.GetRelay() != nil
	if in == nil || !clientService(in.Service) || in.Service == fsmpb.Service_RELAYED && !relayed ||
		in.Service >= fsmpb.Service_PLAY_MESSAGE && !t.Emulates(a.session.Switch) {
		return t.fail(a, "operation", "serviceNotSupported")
	}
	sw := a.session.Switch
	r := proto.CloneOf(in)
	refuse := func(category, value string) Result { return t.notDone(a, r, category, value) }
	t.resolve(sw, r)
	t.nameCalls(sw, r)
	check := t.check
	if relayed {
		check = t.relay.check
	}
	switch wrong := check(sw, r); {
	case wrong != "":
		return refuse("operation", wrong)
	case t.level >= levelMended && a.askedMS != 0 && a.askedMS+t.settings.IntentMs <= t.timeMS:
		// It waited for a leader for too long: its client has given up, or asked again.
		return refuse("performanceManagement", "generic")
	case t.intents.len() >= int(t.settings.Intents):
		return refuse("subscribedResourceAvailability", "outstandingReqLimitExceeded")
	case !t.links.usable(sw):
		return refuse("systemResourceAvailibility", "networkOutOfService")
	}
	if !relayed {
		t.askName(r.First)
		t.carryData(sw, r)
	}
	return Result{ID: t.add(&Intent{
		Session: a.session.Id, Attachment: a.session.Attachment, Ordinal: a.ordinal, Invoke: a.invoke, Switch: sw, Request: r,
		Action: t.noteAudited(a.session, r),
	}, a.askedMS)}
}

// notDone refuses what was asked of the switch, or of a call's data if r is nil. The answer says what it was:
// its client may be on another connection by now.
func (t *txn) notDone(a asker, r *fsmpb.Request, category, value string) Result {
	if t.level < LevelCisco {
		return t.fail(a, category, value)
	}
	if isResponse(r) {
		return Result{}
	}
	t.answer(a, &fsmpb.Reply{Category: category, Value: value, Body: &fsmpb.Reply_Done{Done: &fsmpb.RequestDone{Request: r, Result: fsmpb.OutcomeResult_NOT_DONE}}})
	return Result{}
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
func (t intents) resolve(sw string, r *fsmpb.Request) {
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
func (t intents) check(sw string, r *fsmpb.Request) string {
	if r.Data != nil && proto.Size(r.Data) > int(t.settings.CallDataBytes) || r.Service == fsmpb.Service_ASSOCIATE_DATA && !t.dataFits(r) {
		return "valueOutOfRange"
	}
	switch r.Service {
	case fsmpb.Service_MAKE_CALL:
		if !goodName(r.Device) {
			return "invalidCallingDeviceID"
		}
	case fsmpb.Service_SET_AGENT_STATE, fsmpb.Service_SET_DO_NOT_DISTURB, fsmpb.Service_SET_FORWARDING:
		if !goodName(r.Device) {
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
func (t intents) checkConn(sw string, x *fsmpb.Conn, noCall, noConn string) string {
	c, ok := t.calls.get(x.GetCall())
	switch {
	case t.level >= levelMended && x.GetCall() == 0 && x.GetDevice() != "" && noConn != "":
		return noConn // the device has no such connection, or several
	case !ok || c.Switch != sw:
		return noCall
	case c.NoControl:
		return "requestIncompatibleWithConnection"
	case !goodName(x.Device), connOf(c, x.Device) == nil && c.Epoch == t.epochOf(sw) && len(c.Connections) > 0:
		return noConn
	}
	return ""
}

// add mints an intent. Its time counts from when it was asked for, if that is known.
func (t intents) add(i *Intent, askedMS int64) uint64 {
	t.counters.Intent++
	i.Id = t.counters.Intent
	i.Term, i.Epoch, i.Index = t.term, t.epochOf(i.Switch), t.index
	i.DueMs = t.timeMS + t.settings.IntentMs
	if t.level >= levelMended && askedMS != 0 {
		i.DueMs = min(i.DueMs, askedMS+t.settings.IntentMs)
	}
	i.LastCall = t.counters.Call
	t.intents.put(i)
	t.look(i)
	return i.Id
}

// look has the state looked at for an intent's effect a second from now, and at its
// deadline: some switches do what they are asked, tell of it, and never answer.
func (t intents) look(i *Intent) {
	due := i.DueMs
	if t.level >= levelMended {
		due = min(due, t.timeMS+patience(i))
	}
	t.setDeadline(fsmpb.DeadlineKind_INTENT, decimal(i.Id), due)
}

// answerable tells whether the switch may still answer an intent.
func (t intents) answerable(i *Intent) bool {
	l := t.links.at(t.switches.at(i.Switch).GetLink())
	return !i.Overdue && !i.Sent && i.Term >= l.GetTerm() && t.timeMS < i.DueMs
}

// sent notes that a link ended on which an intent was written, without an
// answer.
func (t intents) sent(c *fsmpb.IntentSent) Result {
	if i, ok := t.intents.get(c.Intent); ok && i.Epoch == c.Epoch && !i.Sent {
		t.hasten(t.edit(i, func(i *Intent) { i.Sent = true }))
	}
	return Result{}
}

// outcome takes in the switch's answer to an intent. A call that it names and
// that no event named yet gets its ID here, so that the client's answer and the
// events to come agree.
func (t intents) outcome(l *Link, o *fsmpb.Outcome) {
	i, ok := t.intents.get(o.Intent)
	if !ok || i.Switch != l.Switch {
		return
	}
	done := &fsmpb.RequestDone{Option: o.Option, Private: o.Private}
	if len(o.Private) > int(t.settings.CallDataBytes) {
		done.Private = nil
		t.counters.DataCut++
	}
	if o.Result == fsmpb.OutcomeResult_DONE {
		done.Connection = t.ourConn(l, i, o.Connection)
		for _, x := range o.Connections {
			done.Connections = append(done.Connections, t.ourItem(l, x))
		}
	}
	if t.level >= LevelCisco && o.Result == fsmpb.OutcomeResult_DONE && i.Request.GetService() == fsmpb.Service_SET_AGENT_STATE && o.Option != "" {
		t.pend(i.Switch, i.Request)
	}
	t.relay.response(i, o, done)
	t.settle(i, o.Result, o.Category, o.Value, done)
}

// ourConn puts a connection of an answer into our names.
func (t intents) ourConn(l *Link, i *Intent, x *fsmpb.SwitchConn) *fsmpb.Conn {
	if x == nil {
		return nil
	}
	device := t.DeviceID(l.Switch, x.Device)
	if from := caller(i.Request); from != "" {
		return &fsmpb.Conn{Call: t.calls.expect(l, x.Call, from, i.Request.Destination), Device: cmp.Or(device, from)}
	}
	return &fsmpb.Conn{Call: t.calls.ours(l.Name, x.Call), Device: device}
}

func (t intents) ourItem(l *Link, x *fsmpb.ListItem) *fsmpb.NewConnection {
	now, old := x.GetNewConnection(), x.GetOldConnection()
	return &fsmpb.NewConnection{
		Call: t.calls.ours(l.Name, now.GetCall()), Device: t.DeviceID(l.Switch, now.GetDevice()),
		OldCall: t.calls.ours(l.Name, old.GetCall()), OldDevice: t.DeviceID(l.Switch, old.GetDevice()),
		Endpoint: x.GetEndpoint(), State: x.GetState(),
	}
}

// resolved settles an intent that the leader knows not to get an answer on
// the link, or hands on one that an earlier leader knows not to have written.
func (t intents) resolved(c *fsmpb.IntentResolved) Result {
	i, ok := t.intents.get(c.Intent)
	switch {
	case !ok:
	case c.Result != fsmpb.OutcomeResult_OUTCOME_PENDING:
		t.settle(i, c.Result, c.Category, c.Value, nil)
	case t.level >= levelMended && i.Term == c.Term && !i.Overdue:
		t.look(t.edit(i, func(i *Intent) { i.Term = t.term }))
	}
	return Result{}
}

// settle drops an intent and answers its client. Requests in routing dialogues
// have nobody to answer.
func (t intents) settle(i *Intent, result fsmpb.OutcomeResult, category, value string, done *fsmpb.RequestDone) {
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
	t.forget(i.Id)
	if i.Action != 0 {
		t.audited(i, result, value)
	}
	if i.Route != 0 {
		t.routes.sent(i, result, category, value)
	} else if result == fsmpb.OutcomeResult_DONE && (i.Session != 0 || i.Request.GetService() != fsmpb.Service_ASSOCIATE_DATA) {
		t.takeCall(i, done.GetConnection().GetCall())
		for _, call := range t.calls.madeBy(i.Request, done) {
			t.calls.putVariables(call, i.Request.GetData(), caller(i.Request) != "")
		}
	}
	if _, ok := t.sessions.get(i.Session); !ok || !clientService(i.Request.GetService()) || isResponse(i.Request) {
		return
	}
	if done == nil {
		done = new(fsmpb.RequestDone)
	}
	done.Intent, done.Request, done.Result = i.Id, i.Request, result
	t.emit(&Record{Switch: i.Switch, Kind: &fsmpb.Record_Reply{Reply: &fsmpb.Reply{
		Session: i.Session, Attachment: i.Attachment, Ordinal: i.Ordinal, Invoke: i.Invoke,
		Category: category, Value: value, Body: &fsmpb.Reply_Done{Done: done},
	}}})
}

// forget drops an intent without an outcome.
func (t intents) forget(id uint64) {
	t.intents.delete(id)
	t.clearDeadline(fsmpb.DeadlineKind_INTENT, decimal(id))
}

// madeBy are the calls that a request made, or has become one or is about to.
func (t calls) madeBy(r *fsmpb.Request, done *fsmpb.RequestDone) []uint64 {
	if caller(r) != "" {
		return []uint64{done.GetConnection().GetCall()}
	}
	first, second := t.became(r.GetFirst().GetCall()), t.became(r.GetSecond().GetCall())
	return slices.Compact([]uint64{first, second})
}

// of lists the intents of a switch, oldest first. They may be settled
// meanwhile.
func (t intents) of(sw string) []*Intent { return ofSwitch(t.Intents(), sw) }

// nameCalls finds the calls that a request's connections with a device alone mean:
// ECMA-269 permits connection IDs that give no more.
func (t intents) nameCalls(sw string, r *fsmpb.Request) {
	if t.level < levelMended {
		return
	}
	if c := r.First; c.GetCall() == 0 && c.GetDevice() != "" {
		c.Call = Meant(t.State, sw, c.Device, meantState(r.Service)...)
	}
	if c := r.Second; c.GetCall() == 0 && c.GetDevice() != "" {
		c.Call = Meant(t.State, sw, c.Device, fsmpb.ConnectionState_HOLD)
	}
}

// Meant is the device's only call in which its connection is in one of the states, or
// else the device's only call at all: whether that one will do is the switch's to judge.
// 0: there is none, or more than one.
func Meant(s *State, sw, device string, states ...fsmpb.ConnectionState) uint64 {
	all := s.callsWith(sw, s.DeviceID(sw, device))
	fit := slices.DeleteFunc(slices.Clone(all), func(id uint64) bool {
		return !slices.Contains(states, connOf(s.calls.at(id), s.DeviceID(sw, device)).GetState())
	})
	for _, list := range [][]uint64{fit, all} {
		if len(list) == 1 {
			return list[0]
		}
	}
	return 0
}

// meantState is the state of the connection that a service is about, if it is about one
// in some state only.
func meantState(s fsmpb.Service) []fsmpb.ConnectionState {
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
