package asterisk

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/ami"
	"google.golang.org/protobuf/proto"
)

// The prefixes of the notes' keys, which no release may change.
const channelNote, callNote = "channel/", "call/"

// notebook is a state that has notes, and the calls of a model.
type notebook struct {
	recordedState
	notes  map[string]string
	calls  *pbxModel
	claims uint64
	scope
}

func (n *notebook) DN(name string) string             { return everybody.DN(name) }
func (n *notebook) Aliases(dn string) []string        { return aliases[dn] }
func (n *notebook) Calls(device string) []driver.Call { return stateOf(n.calls)(device) }
func (n *notebook) Epoch() (uint64, bool)             { return 1 + n.claims, false }
func (n *notebook) Applied(string) (some, all bool)   { return false, false }
func (n *notebook) StoredValue(key string) string     { return n.notes[key] }
func (n *notebook) StoredValues() map[string]string   { return maps.Clone(n.notes) }

func (n *notebook) apply(batches [][]*fsmpb.Note) {
	for _, note := range slices.Concat(batches...) {
		if n.notes[note.Key] = string(note.Value); len(note.Value) == 0 {
			delete(n.notes, note.Key)
		}
	}
}

// connection is one without a network that has just read the lists.
func connection(state *notebook, l lists) *Conn {
	c := newConn(&driver.Link{Logger: hclog.NewNullLogger(), State: state}, &Settings{Context: "from-internal"})
	c.TakeLists(l, l.span, false)
	return c
}

// leader is a connection that has run from the start of a recording, and the PBX.
type leader struct {
	*Conn
	state *notebook
	pbx   *pbx
	start lists
}

func newLeader(t *testing.T) *leader {
	l := &leader{state: &notebook{notes: make(map[string]string), calls: loadModel(lists{}, everybody, nobody)}, start: before(t)}
	l.start.wrapUp = quiet
	l.Conn, l.pbx = connection(l.state, l.start), newPBX(l.start)
	l.TakeCheckpoint()
	l.state.calls = l.Model
	return l
}

// play commits an event, and returns its facts.
func (l *leader) play(m *ami.Message) []*fsmpb.Fact {
	facts := l.FactsOf(m)
	l.Follow(m)
	l.state.apply(l.NextCheckpoint(len(facts) > 0))
	l.pbx.event(m)
	return facts
}

func (l *leader) lists(history []*ami.Message) lists {
	now := l.pbx.lists(slices.Clone(l.start.devices))
	for _, m := range history {
		if m.Event() == "DeviceStateChange" {
			now.devices = append(now.devices, m)
		}
	}
	now.queues = slices.DeleteFunc(now.queues, func(m *ami.Message) bool { // one that was there before the recording
		return m.Event() == "QueueMember" && l.Model.Members[keyOf(m)] == ""
	})
	now.wrapUp = l.start.wrapUp
	return now
}

// describe writes down all that facts, snapshots and requests are derived from. It uses reflection, so
// that a field that the notes lack shows.
func describe(p *callgraph.Graph) (lines []string) {
	var text func(v reflect.Value, top bool) string
	text = func(v reflect.Value, top bool) (s string) {
		switch v.Kind() {
		case reflect.Pointer:
			switch {
			case v.IsNil():
				return "nil"
			case !top && (v.Type() == reflect.TypeFor[*callgraph.Channel]() || v.Type() == reflect.TypeFor[*callgraph.Call]()):
				return v.Elem().Field(0).String()
			}
			return text(v.Elem(), false)
		case reflect.Struct:
			for f, value := range v.Fields() {
				if f.Anonymous { // a role
					s += text(value, false)
				} else if !value.IsZero() && f.Name != "callerName" { // an external caller's comes with each event
					s += f.Name + ":" + text(value, false) + " "
				}
			}
		case reflect.Slice:
			for i := range v.Len() {
				s += text(v.Index(i), false) + ","
			}
		default:
			s = fmt.Sprint(v)
		}
		return strings.NewReplacer("left: ", "", "Parts: ", "", "unsent: ", "", "hangUps: ", "").Replace(s) // empty lists
	}
	for _, c := range p.Channels {
		lines = append(lines, text(reflect.ValueOf(c), true))
	}
	for _, c := range p.Calls {
		lines = append(lines, text(reflect.ValueOf(c), true))
	}
	for id, members := range p.Bridges {
		lines = append(lines, id+" "+text(reflect.ValueOf(members), false))
	}
	for device, a := range p.Agents {
		lines = append(lines, fmt.Sprint(device, private(a, "state"), private(a, "busy"), private(a, "wrapsUp")))
	}
	lines = append(lines, fmt.Sprint(private(p, "over"), private(p, "merging"), private(p, "due").Len(), private(p, "stale").Len(), len(p.Taps)))
	slices.Sort(lines)
	return lines
}

// private returns a private field of the graph or of one of its objects.
func private(of any, name string) reflect.Value { return reflect.ValueOf(of).Elem().FieldByName(name) }

func differing(a, b []string) string {
	only := func(a, b []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(a), func(line string) bool { return slices.Contains(b, line) }), "\n")
	}
	return only(a, b) + "\nwant\n" + only(b, a)
}

// A node may restart after any event of any recording. It then has the model of a node that has run
// all the time, so clients see the same calls and their requests cause the same actions, and it
// produces the same facts from there on. That holds if it leads at once, and if it first stands by
// while the leader commits some more events.
func TestRestartChangesNothing(t *testing.T) {
	restartsChangeNothing(t, slices.Concat(slices.Sorted(maps.Keys(expected)), slices.Sorted(maps.Keys(multiStep))), 3000)
}

func TestRestartChangesNoFollowedCall(t *testing.T) {
	restartsChangeNothing(t, slices.Sorted(maps.Keys(flows)), 1000)
}

func restartsChangeNothing(t *testing.T, recordings []string, atLeast int) {
	restarts := 0
	for _, name := range short.First(recordings) {
		if name == "restart" {
			continue // its call began before the recording, so the lists cannot be derived
		}
		t.Run(name, func(t *testing.T) {
			events, _, _ := recorded(t, name)
			events = slices.DeleteFunc(events, func(m *ami.Message) bool { return handlers[m.Event()] == nil && m.Event() != "AgentLogin" })
			type successor struct {
				*Conn
				when  string
				leads int // from this event on
				facts []*fsmpb.Fact
				from  int // the number of facts before it was started
			}
			l := newLeader(t)
			var all []*fsmpb.Fact
			var successors []*successor
			for i, m := range events {
				all = append(all, l.play(m)...)
				notes := l.state.StoredValues()
				if delete(notes, callgraph.PositionKey); !maps.Equal(notes, l.Model.Notes()) {
					t.Fatalf("after event %d, %s, the state's notes are\n%v, want\n%v", i, m.Event(), notes, l.Model.Notes())
				}
				want := describe(l.Model.Graph)
				for _, standsBy := range []int{0, 3} {
					successors = append(successors, &successor{Conn: connection(l.state, l.lists(events[:i+1])), leads: i + standsBy,
						when: fmt.Sprintf("restarted after event %d, %s, and standing by for %d", i, m.Event(), standsBy)})
					restarts++
				}
				for _, s := range successors[:len(successors)-2] {
					if i <= s.leads {
						s.event(m)
					} else {
						s.facts = append(s.facts, s.FactsOf(m)...)
					}
				}
				for _, s := range successors {
					if i != s.leads {
						continue
					}
					s.TakeCheckpoint()
					if s.from = len(all); !slices.Equal(describe(s.Model.Graph), want) {
						t.Fatalf("%s:\n%s", s.when, differing(describe(s.Model.Graph), want))
					}
				}
			}
			for _, s := range successors {
				if s.leads < len(events) && !slices.EqualFunc(s.facts, all[s.from:], func(a, b *fsmpb.Fact) bool { return proto.Equal(a, b) }) {
					t.Fatalf("%s, the facts are\n%v, want\n%v", s.when, s.facts, all[s.from:])
				}
			}
		})
	}
	if restarts < short.Or(1, atLeast) {
		t.Errorf("only %d restarts", restarts)
	}
}

// A restarted standby may take the checkpoint when it has already received later events. It must have
// their facts, which the leader may never commit.
func TestStandbyReplaysEventsAfterTheCheckpoint(t *testing.T) {
	events, _, _ := recorded(t, "multi-step/consultation-alternated")
	l := newLeader(t)
	start := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "LocalBridge" })
	for _, m := range events[:start] {
		l.play(m)
	}
	standby := connection(l.state, l.lists(nil))
	for _, m := range events[start:] {
		standby.event(m)
	}
	l.play(events[start])
	standby.CatchUp()
	var want, got []*fsmpb.Fact
	for _, m := range events[start+1:] {
		want = append(want, l.FactsOf(m)...)
	}
	for _, k := range standby.Backlog() {
		if k.Arrived == 0 {
			t.Errorf("kept %v without its time of arrival", k)
		}
		k.Arrived = 0
		got = append(got, k)
	}
	if len(want) < 5 || !slices.EqualFunc(got, want, func(a, b *fsmpb.Fact) bool { return proto.Equal(a, b) }) {
		t.Errorf("kept\n%v, want\n%v", got, want)
	}
}

// Events that no node received make a checkpoint outdated. The lists then decide, for those calls only.
func TestListsOverruleAnOutdatedCheckpoint(t *testing.T) {
	room, _, _ := recorded(t, "multi-step/room-with-dialler")
	for _, x := range []struct{ name, from, until, want string }{
		{"multi-step/consultation-outbound", "LocalBridge", "Hold", "1001 connected, 1002 connected; 1001 hold, 5550142 connected"},
		{"multi-step/consultation-outbound", "Unhold", "none", ""},
		{"call-hold", "Unhold", "HangupRequest", "1002 connected, 1003 connected"},
	} {
		events, _, _ := recorded(t, x.name)
		next := func(event string, from int) int {
			if i := slices.IndexFunc(events[from:], func(m *ami.Message) bool { return m.Event() == event }); i >= 0 {
				return from + i
			}
			return len(events)
		}
		from := next(x.from, 0)
		l := newLeader(t)
		idle := slices.IndexFunc(room, func(m *ami.Message) bool { return m.Event() == "Hangup" })
		for _, m := range slices.Concat(room[:idle+1], events[:from]) { // no list shows that the room's agent is idle
			l.play(m)
		}
		for _, m := range events[from:next(x.until, from)] {
			l.pbx.event(m)
		}
		now := l.lists(nil)
		for _, m := range now.channels {
			if !has(m, "CHANNEL(onhold)=1") {
				m.Headers = append(m.Headers, ami.Header{Key: "Variable", Value: "CHANNEL(onhold)=0"})
			}
		}
		c := connection(l.state, now)
		c.TakeCheckpoint()
		c.Model.HoldsAs(l.state.Calls)
		clear(c.Model.Agents)
		if got := strings.Trim(c.Model.shape(), "; "); got != x.want {
			t.Errorf("%s, without the events from %s to %s: %q, want %q", x.name, x.from, x.until, got, x.want)
		}
	}
}

func TestNotesOfRoutePointsAndTaps(t *testing.T) {
	events, _, _ := recorded(t, "multi-step/consultation-outbound")
	l := newLeader(t)
	for _, m := range events[:slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "Hold" })] {
		l.play(m)
	}
	l.Model.Variables = []string{"TICKET"}
	agent := events[0].Get("Uniqueid")
	for id, name := range map[string]string{"r": "Local/s@holdline-record-01;2", "s": "PJSIP/1003-02", "w": "PJSIP/trunk-03"} {
		l.play(message("Newchannel", map[string]string{"Uniqueid": id, "Channel": name, "ChannelStateDesc": "Ring", "CallerIDName": "Pat Caller"}))
	}
	for _, v := range [][3]string{
		{"r", clientVariable, "desk"}, {"r", recordingVariable, "paused," + agent + ",name"}, {"s", modeVariable, "active"}, {"s", listeningVariable, agent},
		{agent, "TICKET", "a&b=c\xff"}, {agent, privateVariable, "TICKET"},
		{"w", stateVariable, "waiting,6000,w-1,10,"}, {"w", stateVariable, "playing,6000,w-1,10,pin"},
	} {
		l.play(message("VarSet", map[string]string{"Uniqueid": v[0], "Variable": v[1], "Value": v[2]}))
	}
	restored, _ := callgraph.Restore(l.state.notes, everybody)
	restored.Agents = l.Model.Agents
	if got, want := describe(restored), describe(l.Model.Graph); !slices.Equal(got, want) {
		t.Error(differing(got, want))
	}
	l.play(message("VarSet", map[string]string{"Uniqueid": "w", "Variable": digitsVariable, "Value": "73914682"}))
	if note := l.state.notes[channelNote+"w"]; !strings.Contains(note, "pin") || strings.Contains(note, "73914682") || strings.Contains(note, "Pat") {
		t.Errorf("the caller's note is %s", note)
	}
	for key := range l.state.notes {
		if notes := l.state.StoredValues(); strings.HasPrefix(key, callNote) || key == channelNote+agent {
			delete(notes, key)
			if _, complete := callgraph.Restore(notes, everybody); complete {
				t.Errorf("restored without %s", key)
			}
		}
	}
}

func TestLargeCheckpointIsValidOnlyWhenComplete(t *testing.T) {
	l := newLeader(t)
	for i := range 1000 {
		m := message("Newchannel", map[string]string{"Uniqueid": fmt.Sprint("1.", i), "Channel": fmt.Sprint("PJSIP/trunk-", i), "ChannelStateDesc": "Ring"})
		l.FactsOf(m)
		l.Follow(m)
	}
	l.state.notes[callgraph.PositionKey] = "earlier"
	batches := l.NextCheckpoint(false)
	for i := range batches {
		if l.state.apply(batches[i : i+1]); len(batches) < 2 || (l.state.StoredValue(callgraph.PositionKey) != "") != (i == len(batches)-1) {
			t.Errorf("after part %d of %d the position is %q", i+1, len(batches), l.state.StoredValue(callgraph.PositionKey))
		}
	}
	if p, complete := callgraph.Restore(l.state.notes, everybody); !complete || len(p.Calls) != 1000 {
		t.Error("the calls were not restored")
	}
}
