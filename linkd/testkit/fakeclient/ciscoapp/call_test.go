package ciscoapp

import (
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
)

// stories are made of steps like "delivered 7 1000", an event, its call and its device.
var events = map[string]string{
	"begin": "BEGIN_CALL_EVENT", "end": "END_CALL_EVENT", "cleared": "CALL_CLEARED_EVENT", "dequeued": "CALL_DEQUEUED_EVENT",
	"initiated": "CALL_SERVICE_INITIATED_EVENT", "originated": "CALL_ORIGINATED_EVENT", "delivered": "CALL_DELIVERED_EVENT",
	"established": "CALL_ESTABLISHED_EVENT", "held": "CALL_HELD_EVENT", "retrieved": "CALL_RETRIEVED_EVENT", "queued": "CALL_QUEUED_EVENT",
	"failed": "CALL_FAILED_EVENT", "diverted": "CALL_DIVERTED_EVENT", "dropped": "CALL_CONNECTION_CLEARED_EVENT",
}

func number32(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

// event makes the message of a step. A step that begins with "is" tells how a call is.
func event(step string) Message {
	words := strings.Fields(step)
	var cause uint32
	if words[0] == "is" {
		words, cause = words[1:], snapshot
	}
	var id, other uint32
	fmt.Sscan(words[1], &id)
	m := Message{Numbers: map[string]uint32{"PeripheralID": 5000, "EventCause": cause}}
	switch words[0] {
	case "transferred", "conferenced": // "transferred 7 8 BY PARTY PARTY": call 8, if it isn't 0, goes into 7
		if fmt.Sscan(words[2], &other); other == 0 {
			other = nobody
		}
		m.Name, m.Numbers["PrimaryCallID"], m.Numbers["SecondaryCallID"] = "CALL_"+strings.ToUpper(words[0])+"_EVENT", id, other
		m.Numbers["NumParties"] = uint32(len(words) - 4)
		by := uint16(42)
		if words[0] == "conferenced" {
			by = 37
		}
		m.Floating = []Field{Text(tagPrimary, words[1]), Text(tagSecondary, words[2]), Text(by, words[3])}
		for _, party := range words[4:] {
			m.Floating = append(m.Floating, Field{tagPartyCall, number32(id)}, Field{40, []byte{0, 0}}, Text(tagPartyDevice, party))
		}
		return m
	}
	m.Name = events[words[0]]
	for _, f := range known().byName[m.Name].fixed {
		m.Numbers[f.name] += 0
	}
	m.Numbers["ConnCallID"] = id
	m.Floating = []Field{Text(tagConnection, words[1])}
	if s, ok := steps[m.Name]; ok {
		m.Floating = append(m.Floating, Text(s.tag, words[2]))
	}
	return m
}

// hear has an application hear a story, and gives what it believes then.
func hear(a *Application, story string) (told []string) {
	for step := range strings.SplitSeq(story, ",") {
		a.take(event(step))
	}
	for _, p := range a.Told() {
		told = append(told, p.Call+" "+p.Device+" "+p.State)
	}
	slices.Sort(told)
	return told
}

func application() *Application {
	a := New(Options{Name: "app", Version: 24, Devices: []string{"1000", "1001", "1002", "7000"}})
	a.peripherals[5000] = true
	return a
}

func TestStories(t *testing.T) {
	for name, c := range map[string]struct{ story, told string }{
		"a call":             {"begin 7,initiated 7 1000,originated 7 1000,delivered 7 1001,established 7 1001", "7 1000 connected,7 1001 connected"},
		"held":               {"begin 7,delivered 7 1001,established 7 1001,held 7 1001,retrieved 7 1001,held 7 1001", "7 1001 hold"},
		"to its end":         {"begin 7,delivered 7 1001,established 7 1001,dropped 7 1001,end 7", ""},
		"cleared":            {"begin 7,delivered 7 1001,established 7 1001,cleared 7,end 7", ""},
		"queue":              {"begin 7,queued 7 7000,diverted 7 7000,delivered 7 1001", "7 1001 alerting"},
		"queue, dequeued":    {"begin 7,queued 7 7000,dequeued 7,delivered 7 1001", "7 1001 alerting"},
		"as it is":           {"begin 7,is established 7 1001,is held 7 1001,retrieved 7 1001", "7 1001 connected"},
		"begins in between":  {"begin 7,retrieved 7 1001", "7 1001 connected"},
		"transfer":           {"begin 7,established 7 1001,held 7 1001,begin 8,originated 8 1001,delivered 8 1002,established 8 1002,transferred 7 8 1001 +1555 1002,dropped 7 1002,end 8", ""},
		"transfer, ringing":  {"begin 7,established 7 1001,held 7 1001,begin 8,originated 8 1001,delivered 8 1002,transferred 7 8 1001 +1555 1002", "7 1002 alerting"},
		"conference":         {"begin 7,established 7 1001,held 7 1001,begin 8,originated 8 1001,established 8 1002,conferenced 7 8 1001 +1555 1002 1001", "7 1001 connected,7 1002 connected"},
		"in a single step":   {"begin 7,established 7 1001,transferred 7 0 1001 +1555 1002,held 7 1002", "7 1002 hold"},
		"only listed":        {"begin 7,established 7 1001,transferred 7 0 1001 +1555 1002,established 7 1002", "7 1002 connected"},
		"strangers come and": {"begin 7,dropped 7 +1555,dropped 7 +1555", ""},
	} {
		a := application()
		told := hear(a, c.story)
		if got := strings.Join(told, ","); got != c.told {
			t.Errorf("%s: %s, want %s", name, got, c.told)
		}
		if r := a.Report(); r.FaultN > 0 {
			t.Errorf("%s: %q", name, r.Faults)
		}
	}
}

func TestFaultsAreFound(t *testing.T) {
	for name, story := range map[string]string{
		"not begun":             "delivered 7 1001",
		"begun twice":           "begin 7,begin 7",
		"after its end":         "begin 7,end 7,delivered 7 1001",
		"ended alive":           "begin 7,delivered 7 1001,end 7",
		"twice":                 "begin 7,delivered 7 1001,established 7 1001,established 7 1001",
		"listed, twice":         "begin 7,established 7 1001,transferred 7 0 1001 1002,established 7 1002,established 7 1002",
		"held twice":            "begin 7,established 7 1001,held 7 1001,held 7 1001",
		"one was lost":          "begin 7,delivered 7 1001,held 7 1001",
		"told wrong":            "begin 7,established 7 1001,is delivered 7 1001",
		"resurrected":           "begin 7,established 7 1001,dropped 7 1001,held 7 1001",
		"merged with a void":    "begin 7,established 7 1001,transferred 7 8 1001 1002",
		"goes on after merging": "begin 7,established 7 1001,held 7 1001,begin 8,established 8 1002,transferred 7 8 1001 1002,held 8 1002",
	} {
		a := application()
		if hear(a, story); a.Report().FaultN != 1 {
			t.Errorf("%s: %q", name, a.Report().Faults)
		}
	}
	for _, perDevice := range []bool{false, true} {
		a := application()
		a.o.PerDevice = perDevice
		if hear(a, "begin 7,established 7 1001,originated 7 1001"); (a.Report().FaultN == 0) != perDevice {
			t.Errorf("late, with an order for each device %v: %q", perDevice, a.Report().Faults)
		}
	}
	a := New(Options{Version: 24})
	if hear(a, "begin 7"); a.Report().FaultN != 1 {
		t.Errorf("peripheral never told: %q", a.Report().Faults)
	}
}

func TestSnapshots(t *testing.T) {
	answer := func(parts ...string) Message {
		m := Message{Name: "SNAPSHOT_CALL_CONF"}
		for i := 0; i < len(parts); i += 2 {
			state := slices.IndexFunc([]State{0, 1, 2, 3, 4, 5, 6}, func(s State) bool { return s.String() == parts[i+1] })
			m.Floating = append(m.Floating, Text(tagSnapshotDevice, parts[i]), Field{tagSnapshotState, binary.BigEndian.AppendUint16(nil, uint16(state))})
		}
		return m
	}
	seven := identity{call: 7, device: "7"}
	for name, c := range map[string]struct {
		before string
		answer Message
		after  string
		faults uint64
	}{
		"unknown until then":     {"begin 7", answer("1001", "hold", "+1555", "connected"), "retrieved 7 1001", 0},
		"as events said":         {"begin 7,established 7 1001", answer("1001", "connected"), "held 7 1001", 0},
		"not as events said":     {"begin 7,established 7 1001", answer("1001", "hold"), "retrieved 7 1001", 1},
		"somebody is missing":    {"begin 7,established 7 1001", answer("1000", "connected"), "held 7 1000", 1},
		"who left is back":       {"begin 7,established 7 1001,dropped 7 1001", answer("1001", "connected"), "held 7 1001", 1},
		"nobody knows":           {"begin 7", answer("1001", "unknown"), "held 7 1001", 0},
		"an event is lost after": {"begin 7", answer(), "held 7 1001", 1},
	} {
		a := application()
		hear(a, c.before)
		a.seen(seven, c.answer)
		if hear(a, c.after); a.Report().FaultN != c.faults {
			t.Errorf("%s: %q", name, a.Report().Faults)
		}
	}
}

func TestDataOfCalls(t *testing.T) {
	a := application()
	hear(a, "begin 7")
	update := event("begin 7")
	update.Name = "CALL_DATA_UPDATE_EVENT"
	update.Numbers["NewConnCallID"], update.Numbers["NumNamedVars"] = 9, 1
	update.Floating = []Field{Text(tagConnection, "7"), Text(tagNewConnection, "9"), Text(13, "gold"), {tagNamedVariable, []byte("user.a\x001\x00")}}
	a.take(update)
	update.Numbers["ConnCallID"], update.Numbers["NumNamedVars"] = 9, 0
	update.Floating = []Field{Text(tagConnection, "9"), Text(tagNewConnection, "9"), Text(14, "silver")}
	before := a.Data()["9"]
	a.take(update)
	after := a.Data()["9"]
	if len(before) != 2 || before[13] != "gold" || len(after) != 2 || after[14] != "silver" || a.Report().FaultN > 0 {
		t.Errorf("%v, then %v, faults %q", before, after, a.Report().Faults)
	}
}

type discardingConn struct{ net.Conn }

func (discardingConn) Write(p []byte) (int, error) { return len(p), nil }

func TestPartyWithoutAStateCausesASnapshot(t *testing.T) {
	for story, want := range map[string]int{
		"begin 7,established 7 1001,conferenced 7 0 1001 1001 1002":                    2,
		"begin 7,established 7 1001,established 7 1002,conferenced 7 0 1001 1001 1002": 1,
	} {
		a := application()
		a.conn = discardingConn{}
		if hear(a, story); len(a.waiting) != want {
			t.Errorf("%s: %d snapshot requests, want %d", story, len(a.waiting), want)
		}
	}
}
