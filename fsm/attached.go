package fsm

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// A CSTA switch carries a call's data and repeats it in its events. For other switches the state
// does both.

// Emulates reports whether Holdline provides attached data, treatments and recording for a switch
// itself, because the switch does not speak CSTA.
func (s *State) Emulates(sw string) bool {
	protocol := s.switches.at(sw).GetProtocol()
	return s.level >= levelControl && protocol != "" && protocol != "csta"
}

// attachedTo is the data that applications have attached to a call; nil if there is none.
func attachedTo(c *Call) *fsmpb.CallData {
	d := c.GetData()
	if len(d.GetCorrelator())+len(d.GetUserData()) == 0 && d.GetNamed() == nil {
		return nil
	}
	return &fsmpb.CallData{Correlator: d.Correlator, UserData: d.UserData, Named: d.Named}
}

// attach adds data to a call, and reports what changes. Data that does not fit is counted.
func (t calls) attach(id uint64, data *fsmpb.CallData) {
	c, ok := t.get(t.became(id))
	if want, good := settable(data); ok && data != nil && (!good || !t.putData(c, "", want)) {
		t.counters.DataCut++
	}
}

// takeAttached applies the variables that an event brings.
func (d *draft) takeAttached(e *fsmpb.CallEvent) {
	if d.level < levelControl || e.Attach == nil {
		return
	}
	if want, good := settable(e.Attach); good {
		if data := d.calls.withData(d.c, want); dataSize(data) <= int(d.settings.CallDataBytes) {
			d.c.Data = data
			return
		}
	}
	d.counters.DataCut++
}

// repeatAttached puts a call's data into the events that present the call to a device.
func (t *txn) repeatAttached(c *Call, ch *fsmpb.CallChange) {
	switch ch.Type {
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_QUEUED, fsmpb.EventType_DIVERTED,
		fsmpb.EventType_TRANSFERRED, fsmpb.EventType_CONFERENCED, fsmpb.EventType_CALL_INFORMATION:
		if data := attachedTo(c); (data != nil || ch.Data.GetNamed() != nil) && t.Emulates(c.Switch) {
			ch.Data, ch.DataPresent, ch.Attached = MergeData(data, ch.Data), true, true
		}
	}
}

// carryData attaches a request's data to a call that is about to move, so that the first event at
// its destination has it. The request then takes all of the call's data to the switch.
func (t intents) carryData(sw string, r *fsmpb.Request) {
	if s := r.Service; t.Emulates(sw) && (s == fsmpb.Service_DEFLECT_CALL || s == fsmpb.Service_SINGLE_STEP_TRANSFER) {
		t.calls.attach(r.First.GetCall(), r.Data)
		r.Data = MergeData(r.Data, attachedTo(t.calls.at(r.First.GetCall())))
	}
}

// passData sends variables that a client has set in the state to the switch as well.
func (t intents) passData(c *Call, data *fsmpb.CallData) {
	if t.Emulates(c.Switch) && data.GetNamed() != nil && t.links.usable(c.Switch) && t.intents.len() < int(t.settings.Intents) && len(c.Connections) > 0 {
		t.add(&Intent{Switch: c.Switch, Request: &fsmpb.Request{
			Service: fsmpb.Service_ASSOCIATE_DATA, First: &fsmpb.Conn{Call: c.Id, Device: c.Connections[0].Device}, Data: data,
		}}, 0)
	}
}

// dataFits reports whether a request's data can be attached to its call.
func (t intents) dataFits(r *fsmpb.Request) bool {
	want, good := settable(r.Data)
	return good && dataSize(t.calls.withData(t.calls.at(r.First.GetCall()), want)) <= int(t.settings.CallDataBytes)
}

// noteAudited notes a request to record or listen in the audit log; 0: the request is no such.
func (t intents) noteAudited(s *Session, r *fsmpb.Request) uint64 {
	if t.level < levelControl || !r.Audited {
		return 0
	}
	name := r.Relay.GetName()
	if name == "" {
		name = strings.ToLower(strings.ReplaceAll(r.Service.String(), "_", " "))
	}
	what := fmt.Sprintf("%s: switch %s, call %d at %s", name, s.Switch, r.First.GetCall(), r.First.GetDevice())
	if r.Destination != "" {
		what += ", joined by " + strings.TrimSpace(r.Destination+" "+r.Option)
	}
	return t.operators.note(&Action{Who: byClient + s.Identity, From: s.Peer, Node: s.Node, What: what}).ID
}

// byClient begins the name in a client's entry of the audit log.
const byClient = "client "

// trimActions drops the oldest entry of a full audit log. Clients' entries displace operators' only
// until they fill half of it.
func (t operators) trimActions() {
	if t.actions.len() <= maxActions {
		return
	}
	var oldest, oldestOfClient uint64
	clients := 0
	for a := range t.ActionsAfter(0) {
		if oldest = cmp.Or(oldest, a.Id); strings.HasPrefix(a.Who, byClient) {
			oldestOfClient, clients = cmp.Or(oldestOfClient, a.Id), clients+1
		}
	}
	if clients > maxActions/2 {
		oldest = oldestOfClient
	}
	t.actions.delete(oldest)
}

// audited completes an intent's entry in the audit log.
func (t intents) audited(i *Intent, result fsmpb.OutcomeResult, value string) {
	outcome := "refused: " + value
	switch result {
	case fsmpb.OutcomeResult_DONE:
		outcome = "done"
	case fsmpb.OutcomeResult_OUTCOME_UNKNOWN:
		outcome = "unknown"
	}
	t.operators.note(&Action{Id: i.Action, Outcome: outcome})
}

// selected attaches the data of a router's selection to its call.
func (t routes) selected(r *Route, q *fsmpb.RouteAnswer) {
	if data := (&fsmpb.CallData{Correlator: q.Correlator, Named: q.Variables}); proto.Size(data) > 0 {
		t.calls.attach(r.Call, data)
	}
}
