package state

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// schema lists the tables. A table's position is its kind in the state hash and its place in a Raft
// snapshot, so a new one goes last. Switches precede devices, whose indexes depend on them.
var schema = [...]tableDefinition{
	0:  define(1, func(s *Data) *Table[string, *fsmpb.Switch] { return &s.Switches }, (*fsmpb.Switch).GetName, (*Data).switchChanged),
	1:  define(2, func(s *Data) *Table[string, *fsmpb.Link] { return &s.Links }, (*fsmpb.Link).GetName, nil),
	2:  define(3, func(s *Data) *Table[string, *fsmpb.Node] { return &s.Nodes }, (*fsmpb.Node).GetId, nil),
	3:  define(4, func(s *Data) *Table[string, *fsmpb.Device] { return &s.Devices }, keyOfDevice, (*Data).deviceChanged),
	4:  define(5, func(s *Data) *Table[uint64, *fsmpb.Call] { return &s.Calls }, (*fsmpb.Call).GetId, (*Data).callChanged),
	5:  define(6, func(s *Data) *Table[uint64, *fsmpb.Tombstone] { return &s.Tombstones }, (*fsmpb.Tombstone).GetCall, (*Data).tombstoneChanged),
	6:  define(7, func(s *Data) *Table[uint64, *fsmpb.Session] { return &s.Sessions }, (*fsmpb.Session).GetId, (*Data).sessionChanged),
	7:  define(8, func(s *Data) *Table[uint64, *fsmpb.Monitor] { return &s.Monitors }, (*fsmpb.Monitor).GetXref, (*Data).monitorChanged),
	8:  define(9, func(s *Data) *Table[uint64, *fsmpb.Intent] { return &s.Intents }, (*fsmpb.Intent).GetId, nil),
	9:  define(10, func(s *Data) *Table[uint64, *fsmpb.RouteRegistration] { return &s.Registrations }, (*fsmpb.RouteRegistration).GetId, nil),
	10: define(11, func(s *Data) *Table[uint64, *fsmpb.Route] { return &s.Routes }, (*fsmpb.Route).GetId, nil),
	11: define(12, func(s *Data) *Table[string, *fsmpb.Deadline] { return &s.Deadlines }, keyOfDeadline, (*Data).deadlineChanged),
	12: define(20, func(s *Data) *Table[uint64, *fsmpb.Heard] { return &s.SeenEvents }, (*fsmpb.Heard).GetSeq, (*Data).eventSeenChanged),
	13: define(21, func(s *Data) *Table[string, *fsmpb.Token] { return &s.Tokens }, (*fsmpb.Token).GetName, nil),
	14: define(22, func(s *Data) *Table[uint64, *fsmpb.Action] { return &s.Actions }, (*fsmpb.Action).GetId, nil),
	15: define(25, func(s *Data) *Table[string, *fsmpb.Client] { return &s.Clients }, (*fsmpb.Client).GetName, nil),
	16: define(23, func(s *Data) *Table[uint64, *fsmpb.Plan] { return &s.Plans }, (*fsmpb.Plan).GetId, nil),
	17: define(24, func(s *Data) *Table[uint32, *fsmpb.Step] { return &s.Steps }, (*fsmpb.Step).GetN, nil),
	18: define(26, func(s *Data) *Table[uint64, *fsmpb.Alarm] { return &s.Alarms }, (*fsmpb.Alarm).GetId, nil),
	19: define(27, func(s *Data) *Table[string, *fsmpb.SignOn] { return &s.SignOns }, SignOnKey, (*Data).signOnChanged),
	20: define(40, func(s *Data) *Table[string, *fsmpb.IslandPart] { return &s.IslandParts }, IslandPartKey, nil),
	21: define(41, func(s *Data) *Table[uint64, *fsmpb.RelayedCall] { return &s.RelayedCalls }, (*fsmpb.RelayedCall).GetId, (*Data).relayedChanged),
	22: define(45, func(s *Data) *Table[string, *fsmpb.ExpiredMonitor] { return &s.ExpiredMonitors }, ExpiredKey, (*Data).expiredChanged),
	23: define(50, func(s *Data) *Table[string, *fsmpb.Note] { return &s.Notes }, keyOfNote, nil),
	24: define(80, func(s *Data) *Table[uint64, *fsmpb.ClientCallID] { return &s.ClientCallIDs }, (*fsmpb.ClientCallID).GetCall, (*Data).clientCallIDChanged),
	25: define(60, func(s *Data) *Table[string, *fsmpb.Subscriptions] { return &s.Subscriptions }, (*fsmpb.Subscriptions).GetNode, nil),
	26: define(61, func(s *Data) *Table[string, *fsmpb.Journal] { return &s.Journals }, (*fsmpb.Journal).GetSwitch, nil),
	27: defineHistory(journalEntryField, func(s *Data) *History[*fsmpb.JournalEntry] { return &s.JournalEntries }, decodeJournalEntry, nil),
	28: define(63, func(s *Data) *Table[uint64, *fsmpb.CallRecord] { return &s.CallRecords }, (*fsmpb.CallRecord).GetId, (*Data).callRecordChanged),
	29: defineHistory(endedCallField, func(s *Data) *History[*fsmpb.EndedCall] { return &s.EndedCalls }, decodeEndedCall, (*Data).endedCallChanged),
	30: define(65, func(s *Data) *Table[string, *fsmpb.Webhook] { return &s.Webhooks }, (*fsmpb.Webhook).GetName, nil),
	31: define(66, func(s *Data) *Table[uint64, *fsmpb.KeyedOutcome] { return &s.KeyedOutcomes }, (*fsmpb.KeyedOutcome).GetNumber, (*Data).keyedOutcomeChanged),
	32: define(90, func(s *Data) *Table[string, *fsmpb.WaitingFact] { return &s.WaitingFacts }, WaitingKey, (*Data).waitingChanged),
	33: define(91, func(s *Data) *Table[uint64, *fsmpb.JoinedCall] { return &s.JoinedCalls }, keyOfJoinedCall, (*Data).joinedCallChanged),
	34: define(92, func(s *Data) *Table[string, *fsmpb.GapList] { return &s.GapLists }, (*fsmpb.GapList).GetSwitch, nil),
}

func keyOfDevice(d *fsmpb.Device) string         { return DeviceKey(d.Switch, d.Id) }
func keyOfDeadline(d *fsmpb.Deadline) string     { return DeadlineKey(d.Kind, d.Key) }
func keyOfNote(n *fsmpb.Note) string             { return NoteKey(n.Switch, n.Key) }
func keyOfJoinedCall(j *fsmpb.JoinedCall) uint64 { return j.GetRecord().GetId() }

// tableDefinition describes one table of every Data.
type tableDefinition struct {
	field  protowire.Number // of its objects in fsmpb.Item
	of     func(*Data) stored
	create func(*Data)
}

// define describes a table. changed maintains the indexes, and is nil if there are none.
func define[K keyType, V Row](field protowire.Number, of func(*Data) *Table[K, V], key func(V) K, changed func(s *Data, old, now V)) tableDefinition {
	create := func(s *Data) {
		t := &of(s).core
		t.live = &liveRows[K]{byKey: make(map[K]*liveRow[K]), turn: 1}
		t.key = func(row any) K { return key(row.(V)) }
		t.changed = withoutTypes(s, changed)
	}
	return tableDefinition{field, func(s *Data) stored { return &of(s).core }, create}
}

// defineHistory is define for a History.
func defineHistory[V NumberedRow](field protowire.Number, of func(*Data) *History[V], decode func(string, []byte) V, changed func(s *Data, old, now V)) tableDefinition {
	create := func(s *Data) {
		h := &of(s).core
		h.decode = func(sw string, encoded []byte) any { return decode(sw, encoded) }
		h.changed = withoutTypes(s, changed)
	}
	return tableDefinition{field, func(s *Data) stored { return &of(s).core }, create}
}

// withoutTypes adapts the function that maintains a table's indexes to its core. It returns nil for nil.
func withoutTypes[V Row](s *Data, changed func(s *Data, old, now V)) func(old, now any) {
	if changed == nil {
		return nil
	}
	return func(old, now any) {
		before, _ := old.(V)
		after, _ := now.(V)
		changed(s, before, after)
	}
}
