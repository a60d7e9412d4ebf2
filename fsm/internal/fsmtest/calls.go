package fsmtest

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Connected is a rig with A and B in a call named x, nothing told yet.
func Connected(t *testing.T, more ...string) *Rig {
	t.Helper()
	r := NewRig(t, append([]string{"A", "B"}, more...)...)
	r.Say(`A: Originated x/A calling=A called=B
		A: Delivered x/B calling=A called=B
		B: Delivered x/B calling=A called=B
		A: Established x/B calling=A called=B
		B: Established x/B calling=A called=B`)
	r.Seen()
	return r
}

// Followed puts call-type monitors behind the log's back: 1 on device A, 2 on
// the call that A is in.
func (r *Rig) Followed() {
	t := LayersOf(r.M)
	d, _ := t.Txn.Device("pbx", "A")
	t.Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 1, Session: 7, Switch: "pbx", Device: "A", Type: fsmpb.MonitorType_CALL_TYPE, Claimed: true})
	t.Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: 2, Session: 7, Switch: "pbx", Call: d.Calls[0], Type: fsmpb.MonitorType_CALL_TYPE, Claimed: true})
	for _, id := range d.Calls {
		t.Calls.Edit(t.Txn.Calls.At(id), func(c *fsmpb.Call) { c.Followers = state.MergeFollowers(c.Followers, []uint64{1}) })
	}
	t.Calls.Edit(t.Txn.Calls.At(d.Calls[0]), func(c *fsmpb.Call) { c.Followers = state.MergeFollowers(c.Followers, []uint64{2}) })
}

// Compared applies the snapshot of a conference's controller: calls x and y are one.
func (r *Rig) Compared(began uint64) {
	r.Helper()
	r.ComparedAs(fsmpb.ConnectionState_CONNECTED, began)
}

func (r *Rig) ComparedAs(state fsmpb.ConnectionState, began uint64) {
	r.Helper()
	party := func(device string, s fsmpb.ConnectionState) *fsmpb.SnapshotParty {
		return &fsmpb.SnapshotParty{Device: device, State: s}
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: "A", Began: began, CallsKnown: true,
		Calls: []*fsmpb.SnapshotCall{{
			Call: "x", Linkage: "x", Joined: []string{"y"}, State: state, Detailed: true,
			Parties: []*fsmpb.SnapshotParty{party("A", state), party("B", fsmpb.ConnectionState_STATE_UNKNOWN), party("C", fsmpb.ConnectionState_STATE_UNKNOWN)},
		}},
	}}})
}

func (r *Rig) Agent(typ, id, group string) *Rig {
	r.Helper()
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: EventType(r, typ), Via: "A", Device: "A", AgentId: id, Group: group}}})
	return r
}

// Asks gives a client of the rig, whose commands give what they were answered with: the error's
// value, or nothing.
func (r *Rig) Asks() func(*fsmpb.SetCallData) string {
	r.Helper()
	s := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "desk"}}})[0]
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: s.ID, Node: "n1", Nonce: "n"}}})
	r.Seen()
	return func(q *fsmpb.SetCallData) string {
		r.Helper()
		now, _ := r.M.View().Session(s.ID)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: s.ID, Attachment: now.Attachment, Ordinal: now.LastOrdinal + 1, Body: &fsmpb.ClientCommand_SetCallData{SetCallData: q}}}})
		last, _ := r.M.View().Feed().At(r.M.View().Feed().Last())
		return last.GetReply().GetValue()
	}
}

// Client has requests made on a session, and gives their intents.
func (r *Rig) Client() func(*fsmpb.Request) uint64 {
	r.Helper()
	s := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "desk"}}})[0]
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: s.ID, Node: "n1", Nonce: "n"}}})
	return func(q *fsmpb.Request) uint64 {
		now, _ := r.M.View().Session(s.ID)
		res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: s.ID, Attachment: now.Attachment, Ordinal: now.LastOrdinal + 1, Body: &fsmpb.ClientCommand_Request{Request: q}}}})
		if res[0].Err != nil {
			r.Fatal(res[0].Err)
		}
		for i := range r.M.View().Intents() {
			return i.Id
		}
		r.Fatal("no intent")
		return 0
	}
}
