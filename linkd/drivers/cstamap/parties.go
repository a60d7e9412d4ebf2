package cstamap

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// Number is the key of a device: its identifier without what switches and clients put
// around it. OpenScape Voice writes N<number>name;displayNumber=..;uid=..
func Number(d csta.DeviceID) string {
	s := strings.TrimSpace(d.Value)
	if rest, ok := strings.CutPrefix(s, "N<"); ok {
		if n, _, ok := strings.Cut(rest, ">"); ok {
			s = strings.TrimSpace(n)
		}
	}
	return strings.Clone(s)
}

// numberOf is the key of the device that an event names; empty if it names none.
func numberOf(d csta.SubjectDeviceID) string {
	if d.Kind != csta.DeviceIdentifier {
		return ""
	}
	return Number(d.Device)
}

// Party reads who an event names; nil is absent.
func Party(d csta.SubjectDeviceID) *fsmpb.Party { return choice(d.Kind, d.Device) }

// choice reads who is named. The state machine's kinds of party have CSTA's numbers.
func choice(kind csta.DeviceKind, d csta.DeviceID) *fsmpb.Party {
	switch kind {
	case csta.DeviceAbsent:
		return nil
	case csta.DeviceIdentifier:
		return named(d)
	}
	return &fsmpb.Party{Kind: fsmpb.Party_Kind(kind)}
}

// named reads a DeviceID as a party; nil is absent.
func named(d csta.DeviceID) *fsmpb.Party {
	if d.IsZero() {
		return nil
	}
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: Number(d), TypeOfNumber: strings.Clone(d.TypeOfNumber)}
}

// Subject names a party; if the event doesn't, the device otherwise.
func Subject(p *fsmpb.Party, otherwise string) csta.SubjectDeviceID {
	switch p.GetKind() {
	case fsmpb.Party_DEVICE:
		return csta.SubjectDeviceID{Kind: csta.DeviceIdentifier, Device: deviceID(p)}
	case fsmpb.Party_RESTRICTED:
		return csta.SubjectDeviceID{Kind: csta.DeviceRestricted}
	case fsmpb.Party_NOT_KNOWN, fsmpb.Party_NOT_REQUIRED, fsmpb.Party_NOT_SPECIFIED:
		return csta.SubjectDeviceID{Kind: csta.DeviceNotKnown}
	}
	if otherwise != "" {
		return csta.Subject(otherwise)
	}
	return csta.SubjectDeviceID{}
}

func redirection(p *fsmpb.Party) csta.RedirectionDeviceID {
	switch p.GetKind() {
	case fsmpb.Party_ABSENT:
		return csta.RedirectionDeviceID{Kind: csta.DeviceNotRequired}
	case fsmpb.Party_DEVICE:
		return csta.RedirectionDeviceID{Kind: csta.DeviceIdentifier, Device: deviceID(p)}
	}
	return csta.RedirectionDeviceID{Kind: csta.DeviceKind(p.Kind)}
}

func deviceID(p *fsmpb.Party) csta.DeviceID {
	return csta.DeviceID{Value: p.Id, TypeOfNumber: p.TypeOfNumber}
}

// ReadConnection reads a connection in the switch's names; nil is absent.
func ReadConnection(c csta.ConnectionID) *fsmpb.SwitchConn {
	if c.IsZero() {
		return nil
	}
	return &fsmpb.SwitchConn{Call: strings.Clone(c.CallID), Device: Number(c.Device)}
}

// subjectOf reads the connection that an event is about. Servers that leave out
// its device name it in the event.
func subjectOf(c csta.ConnectionID, d csta.SubjectDeviceID) *fsmpb.SwitchConn {
	s := ReadConnection(c)
	if s != nil && s.Device == "" {
		s.Device = numberOf(d)
	}
	return s
}

// Connection names a connection of one of our calls.
func Connection(call uint64, device string) csta.ConnectionID {
	if call == 0 {
		return csta.ConnectionID{}
	}
	return csta.Connection(strconv.FormatUint(call, 10), device)
}

func readConnections(items []csta.ConnectionListItem) []*fsmpb.ListItem {
	var list []*fsmpb.ListItem
	for i := range items {
		it := &items[i]
		list = append(list, &fsmpb.ListItem{
			NewConnection: ReadConnection(it.NewConnection), OldConnection: ReadConnection(it.OldConnection),
			Endpoint: choice(it.Endpoint.Kind, it.Endpoint.Device),
		})
	}
	return list
}

// Connections gives what a transfer or a conference made of a call.
func Connections(list []*fsmpb.NewConnection) []csta.ConnectionListItem {
	out := make([]csta.ConnectionListItem, 0, len(list))
	for _, n := range list {
		out = append(out, csta.ConnectionListItem{
			NewConnection: Connection(n.Call, n.Device), OldConnection: Connection(n.OldCall, n.OldDevice), Endpoint: csta.Endpoint(Subject(n.Endpoint, "")),
		})
	}
	return out
}

var states = [...]csta.LocalConnectionState{
	fsmpb.ConnectionState_NULL:         csta.StateNull,
	fsmpb.ConnectionState_INITIATED:    csta.StateInitiated,
	fsmpb.ConnectionState_ALERTING:     csta.StateAlerting,
	fsmpb.ConnectionState_CONNECTED:    csta.StateConnected,
	fsmpb.ConnectionState_HOLD:         csta.StateHold,
	fsmpb.ConnectionState_QUEUED_STATE: csta.StateQueued,
	fsmpb.ConnectionState_FAIL:         csta.StateFail,
}

// word is what a table has for a state; empty for one that it doesn't have.
func word[W ~string, S ~int32](words []W, state S) W {
	if uint32(state) < uint32(len(words)) {
		return words[state]
	}
	return ""
}

// LocalState is a connection's state; empty if it isn't known.
func LocalState(s fsmpb.ConnectionState) csta.LocalConnectionState {
	return word(states[:], s)
}

// State reads a connection's state; one that the standard doesn't have is unknown.
func State(s csta.LocalConnectionState) fsmpb.ConnectionState {
	return find(states[:], s, fsmpb.ConnectionState_STATE_UNKNOWN)
}

// find gives the state that a table has a word for.
func find[W ~string, S ~int32](words []W, word W, unknown S) S {
	if i := slices.Index(words, word); i >= 0 && word != "" {
		return S(i)
	}
	return unknown
}

var agentStates = [...]csta.AgentState{
	fsmpb.AgentState_AGENT_NULL:               csta.AgentNull,
	fsmpb.AgentState_AGENT_NOT_READY:          csta.AgentNotReady,
	fsmpb.AgentState_AGENT_READY:              csta.AgentReady,
	fsmpb.AgentState_AGENT_BUSY:               csta.AgentBusy,
	fsmpb.AgentState_AGENT_WORKING_AFTER_CALL: csta.AgentWorkingAfterCall,
}

// AgentState is an agent's state; empty if it isn't known.
func AgentState(s fsmpb.AgentState) csta.AgentState {
	return word(agentStates[:], s)
}

// ReadAgentState reads an agent's state.
func ReadAgentState(s csta.AgentState) fsmpb.AgentState {
	return find(agentStates[:], s, fsmpb.AgentState_AGENT_STATE_UNKNOWN)
}

// CallID reads the ID of one of our calls: they are decimal, from 1.
func CallID(text string) (uint64, bool) {
	id, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
	return id, err == nil && id != 0
}

// ReadLinkage reads a call's global linkage ID, "" if there is none.
func ReadLinkage(d *csta.CallLinkageData) string {
	if d == nil {
		return ""
	}
	return strings.Clone(string(d.GlobalCallData.GlobalCallLinkageID))
}

// Linkage gives a call's global linkage ID.
func Linkage(id string) *csta.CallLinkageData {
	if id == "" {
		return nil
	}
	return &csta.CallLinkageData{GlobalCallData: csta.GlobalCallData{GlobalCallLinkageID: csta.RawXML(id)}}
}

// ReadData reads what rides on a call; nil if nothing of it is present. Absent
// parts are nil, empty ones are not.
func ReadData(correlator, user, account []byte) *fsmpb.CallData {
	if correlator == nil && user == nil && account == nil {
		return nil
	}
	return &fsmpb.CallData{Correlator: correlator, UserData: user, AccountCode: account}
}

// Small reads a number that is never negative, and not as large as all that.
func Small(n int) int32 { return int32(min(max(n, 0), 1<<30)) }

// readCount reads a number that may be absent, which is not the same as 0.
func readCount(n *int) *int32 {
	if n == nil {
		return nil
	}
	return new(Small(*n))
}

func count(n *int32) *int {
	if n == nil {
		return nil
	}
	return new(int(*n))
}
