package fsmtest

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Entry encodes the next entry, of one fact an event.
func (r *Rig) Entry(b *testing.B, events ...*fsmpb.CallEvent) []byte {
	e := &fsmpb.Entry{TimeMs: r.Now, Level: 1}
	for _, v := range events {
		r.Ordinal++
		e.Commands = append(e.Commands, &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{
			Link: r.Link, Epoch: r.Epoch, Ordinal: r.Ordinal, Body: &fsmpb.Fact_Call{Call: v}}}})
	}
	data, err := proto.Marshal(e)
	if err != nil {
		b.Fatal(err)
	}
	return data
}

// Load is a switch with a call at each device, from outside, with eight events one
// after the other.
type Load struct {
	Devices []string
	N       int // events so far
}

const (
	LoadCalls = 1024
	LoadSteps = 8
	LoadBatch = 100   // events in an entry
	loadRate  = 13000 // events/s
)

// Next is the next event.
func (l *Load) Next() *fsmpb.CallEvent {
	calls := len(l.Devices)
	i, step, round := l.N%calls, l.N/calls%LoadSteps, l.N/calls/LoadSteps
	l.N++
	device, far, call := l.Devices[i], fmt.Sprint("0699", 100000+i), fmt.Sprint(round*calls+i)
	e := &fsmpb.CallEvent{Via: device, HasLocal: true, Cause: "normal", Linkage: call, DataPresent: true,
		Data: &fsmpb.CallData{Correlator: fmt.Appendf(nil, "%016x", l.N)}}
	subject := device
	switch step {
	case 0:
		e.Type, e.Local = fsmpb.EventType_DELIVERED, fsmpb.ConnectionState_ALERTING
	case 1:
		e.Type, e.Local = fsmpb.EventType_ESTABLISHED, fsmpb.ConnectionState_CONNECTED
	case 2, 4:
		e.Type, e.Local = fsmpb.EventType_HELD, fsmpb.ConnectionState_HOLD
	case 3, 5:
		e.Type, e.Local = fsmpb.EventType_RETRIEVED, fsmpb.ConnectionState_CONNECTED
	case 6:
		e.Type, e.Local, subject = fsmpb.EventType_CONNECTION_CLEARED, fsmpb.ConnectionState_CONNECTED, far
	case 7:
		e.Type = fsmpb.EventType_CONNECTION_CLEARED
	}
	if step < 2 {
		e.Calling, e.Called = state.DeviceParty(far), state.DeviceParty(device)
		e.LastRedirection = &fsmpb.Party{Kind: fsmpb.Party_NOT_REQUIRED}
	}
	e.Subject, e.Device = &fsmpb.SwitchConn{Call: call, Device: subject}, state.DeviceParty(subject)
	return e
}

// Events encodes an entry with the load's next events.
func (r *Rig) Events(b *testing.B, l *Load, n int) []byte {
	r.Now += LoadBatch * 1000 / loadRate
	var list []*fsmpb.CallEvent
	for range n {
		list = append(list, l.Next())
	}
	return r.Entry(b, list...)
}

// Due encodes an entry that lets pass what is due.
func (r *Rig) Due(b *testing.B) []byte {
	e := &fsmpb.Entry{TimeMs: r.Now, Level: 1}
	for _, d := range fsm.Due(Live(r.M), r.Now) {
		e.Commands = append(e.Commands, &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
	}
	data, err := proto.Marshal(e)
	if err != nil {
		b.Fatal(err)
	}
	return data
}
