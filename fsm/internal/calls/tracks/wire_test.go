package tracks_test

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// kind is what a switch reveals, and how a gap ends. It is a list of these words:
//
//	linkage      events other than exits, and snapshots, have linkage IDs
//	bare         snapshots name no parties
//	withheld     +1 withholds its number
//	new-caller   a caller that has transferred its call is replaced by another party
//	modelled     the relay is off
//	other-link   a gap ends on the other link, whose IDs are swapped
//	enabled      the link stays, and the switch reports a restart
//	messagesLost the link and its monitors stay, and the switch reports the gap
//
// These words apply to plots:
//
//	late         snapshots come after the time for which events wait
//	lagging      the monitor of 200 loses its last events before the gap, and follows the other snapshots
//	second-gap   another gap comes after the first snapshot
type kind string

func (k kind) is(word string) bool { return strings.Contains(string(k), word) }

// wire writes the messages of the reference switch as facts.
type wire struct {
	kind
	swapped bool
}

func (w wire) id(c call) string {
	if w.swapped {
		c.slot ^= 1
	}
	return fmt.Sprint(c.slot + 1)
}

func (w wire) linkage(c call) string {
	if !w.is("linkage") {
		return ""
	}
	return fmt.Sprint("L", c.label)
}

func (w wire) name(p party) *fsmpb.Party {
	switch {
	case p == 0:
		return nil
	case p == externalX && w.is("withheld"):
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return state.DeviceParty(p.String())
}

func (w wire) caller(c call) party {
	if w.is("new-caller") && c.legs[c.calling] == null && c.last != 0 {
		for _, p := range c.parties() {
			if c.legs[p] == connected || c.legs[p] == held {
				return p
			}
		}
	}
	return c.calling
}

// connection is a party's connection ID. The switch picks a trunk for a withheld party.
func (w wire) connection(c call, p party) *fsmpb.SwitchConn {
	return &fsmpb.SwitchConn{Call: w.id(c), Device: cmp.Or(w.name(p).GetId(), fmt.Sprint("trunk ", c.label))}
}

// ticket is the name of the variable that a call with an external party has from its start. No later
// message repeats it, as with the data that an application attaches.
func ticket(l label) string { return fmt.Sprint("#", l) }

func (w wire) event(x event) *fsmpb.CallEvent {
	c := x.call
	e := &fsmpb.CallEvent{
		Type: x.typ, Via: x.via.String(), Subject: w.connection(c, x.subject),
		Local: c.legs[x.via], HasLocal: true, Cause: cmp.Or(x.cause, "normal"),
	}
	switch x.typ {
	case fsmpb.EventType_CONNECTION_CLEARED:
		return e
	case fsmpb.EventType_DIVERTED:
		e.NewDestination = w.name(x.other)
	case fsmpb.EventType_TRANSFERRED, fsmpb.EventType_CONFERENCED:
		w.addMerger(e, x)
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_QUEUED, fsmpb.EventType_FAILED:
		if c.last == 0 && (c.calling.isExternal() || c.called.isExternal()) {
			e.Data = &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: ticket(c.label), Value: []byte("ticket")}}}
		}
		fallthrough
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_ESTABLISHED:
		e.Calling, e.Called, e.LastRedirection = w.name(w.caller(c)), state.DeviceParty(c.called.String()), w.name(c.last)
	}
	e.Device, e.Linkage = w.name(x.subject), w.linkage(c)
	return e
}

func (w wire) addMerger(e *fsmpb.CallEvent, x event) {
	e.Subject, e.Other = w.connection(x.old[0], x.subject), w.name(x.other)
	if len(x.old) > 1 {
		e.SecondaryOld = w.connection(x.old[1], x.subject)
	}
	for _, old := range x.old {
		for _, p := range old.parties() {
			if x.call.legs[p] != null {
				e.Connections = append(e.Connections, &fsmpb.ListItem{
					NewConnection: w.connection(x.call, p), OldConnection: w.connection(old, p), Endpoint: w.name(p),
				})
			}
		}
	}
}

// listing is a call as SnapshotDevice has listed it. SnapshotCall adds the details of whichever call has
// its ID by then.
func (w wire) listing(device party, c, detailed call) *fsmpb.SnapshotCall {
	s := &fsmpb.SnapshotCall{Call: w.id(c), State: c.legs[device], Linkage: w.linkage(c)}
	if w.is("bare") || !detailed.live() {
		return s
	}
	s.Detailed, s.Calling, s.Called = true, w.name(w.caller(detailed)), state.DeviceParty(detailed.called.String())
	for _, p := range detailed.parties() {
		name := w.connection(detailed, p).Device
		s.Parties = append(s.Parties, &fsmpb.SnapshotParty{Device: name, Connection: name, State: detailed.legs[p]})
	}
	return s
}
