package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
	"google.golang.org/protobuf/testing/protocmp"
)

// aliases are those of the recorded PBXs.
var aliases = map[string][]string{"1002": {"991002"}, "1051": {"acme-desk-7"}, "7010": {"sales"}}

// watching is a directory whose DNs are the monitored devices. Those that start with 7 are queues.
func watching(wanted func(string) bool) callgraph.Directory {
	return callgraph.Directory{
		Dialect: asterisk(), Wanted: wanted, Context: "from-internal", Aliases: func(dn string) []string { return aliases[dn] },
		DN: func(name string) string {
			for dn, names := range aliases {
				if slices.Contains(names, name) {
					name = dn
				}
			}
			if !wanted(name) {
				return ""
			}
			return name
		},
		Kind: func(dn string) fsmpb.DeviceKind {
			if strings.HasPrefix(dn, "7") {
				return fsmpb.DeviceKind_ACD
			}
			return fsmpb.DeviceKind_STATION
		},
	}
}

// everybody who is of the recorded PBX is watched.
var everybody = watching(func(device string) bool { return len(device) == 4 && callgraph.IsNumber(device) && device[0] < '8' })

// sorted puts a snapshot's parties in an order.
func sorted(s *fsmpb.DeviceSnapshot) *fsmpb.DeviceSnapshot {
	for _, c := range s.Calls {
		slices.SortFunc(c.Parties, func(a, b *fsmpb.SnapshotParty) int { return strings.Compare(a.Device, b.Device) })
	}
	return s
}

// A model that begins with Asterisk's lists is the one that the events drew, though some of the
// events come after the lists that knew them already.
func TestListsSayWhatEventsDid(t *testing.T) {
	events, rows, n := recorded(t, "snapshots")
	live := loadModel(before(t), everybody, nobody)
	for _, m := range events[:n] {
		live.Take(m)
	}
	for late := range n {
		l := lists{span: events[n-late : n]}
		for _, m := range rows {
			switch m.Event() {
			case "Status":
				l.channels = append(l.channels, m)
			case "QueueMember", "QueueEntry":
				l.queues = append(l.queues, m)
			case "DeviceStateChange":
				l.devices = append(l.devices, m)
			}
		}
		loaded := loadModel(l, everybody, nobody)
		if !live.AgreesWith(loaded.Graph) {
			t.Errorf("%d late events: the pictures differ", late)
		}
		calls := 0
		for _, device := range []string{"1001", "1002", "1003", "1004", "7001"} {
			want, got := sorted(live.Snapshot(device)), sorted(loaded.Snapshot(device))
			calls += len(want.Calls)
			if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
				t.Errorf("%d late events, %s: %s", late, device, diff)
			}
		}
		if calls != 4 {
			t.Errorf("%d parts in calls", calls)
		}
		if t.Failed() {
			return
		}
	}
}

// shape is who is in calls together and how, and what agents do.
func (p *pbxModel) shape() string {
	var all []string
	for _, c := range p.Calls {
		var parts []string
		for _, x := range c.Parts {
			if x.State != fsmpb.ConnectionState_FAIL { // no list has who couldn't be reached
				parts = append(parts, x.Device+" "+stateNames[x.State])
			}
		}
		slices.Sort(parts)
		all = append(all, strings.Join(parts, ", "))
	}
	for device, a := range p.Agents {
		state, _ := a.State()
		all = append(all, fmt.Sprint(device, " ", state))
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

// Wherever nothing moves, Asterisk's lists say the same as its events did.
func TestListedAtAnyTime(t *testing.T) {
	lists := 0
	for name := range expected {
		if name == "snapshots" { // where something did: see above
			continue
		}
		live, l := loadModel(before(t), everybody, nobody), before(t)
		for _, m := range written(t, name) {
			switch {
			case m.Event() == "Status":
				l.channels = append(l.channels, m)
				continue
			case m.Event() == "QueueMember" || m.Event() == "QueueEntry":
				l.queues = append(l.queues, m)
				continue
			case m.Event() == "BridgeListItem":
				l.bridges = append(l.bridges, m)
				continue
			case m.Event() == "" || m.Get("ActionID") != "":
				continue
			case len(l.channels) > 0:
				lists++
				state := callgraph.Known(nobody)
				if name == "anonymous-callers-in-a-room" { // no list has the room as a party, or a suffix
					state = stateOf(live)
				}
				loaded := loadModel(l, everybody, state)
				loaded.KeepHolds(live.Graph)
				if got, want := loaded.shape(), live.shape(); got != want || !live.AgreesWith(loaded.Graph) {
					t.Errorf("%s, before %s at %s:\n%s, by events\n%s", name, m.Event(), m.Get("Timestamp"), got, want)
				}
				l = before(t)
			}
			live.Take(m)
		}
	}
	if lists < 15 {
		t.Errorf("%d lists only", lists)
	}
}

// Who holds in a room is in no list: what events told stands, be it in the model before or in the state.
func TestHoldsInARoom(t *testing.T) {
	all := written(t, "conference-room-hold")
	hold := slices.IndexFunc(all, func(m *ami.Message) bool { return m.Event() == "Hold" })
	unhold := slices.IndexFunc(all, func(m *ami.Message) bool { return m.Event() == "Unhold" })
	l, live := lists{channels: all[hold+1 : unhold]}, loadModel(lists{}, everybody, nobody)
	for _, m := range all[:unhold] {
		live.Take(m)
	}
	state := func(device string) []driver.Call {
		return []driver.Call{{Tracking: []string{"1798074707.3"}, Holds: device == "1010"}}
	}
	const held, talks = "1010 hold, 1011 connected, 5550100 connected", "1010 connected, 1011 connected, 5550100 connected"
	again, led := loadModel(l, everybody, nobody), loadModel(l, everybody, nobody)
	again.KeepHolds(live.Graph)
	led.HoldsAs(state)
	l.span = all[unhold : unhold+1]
	retrieved := loadModel(l, everybody, nobody)
	retrieved.HoldsAs(state)
	for name, x := range map[string]struct {
		p    *pbxModel
		want string
	}{"read again": {again, held}, "led": {led, held}, "led, and retrieved since": {retrieved, talks}} {
		if got := x.p.shape(); got != x.want {
			t.Errorf("%s: %s, want %s", name, got, x.want)
		}
	}
}

// Who is parked is in one bridge with others, and yet in no call with them.
func TestParkedCallsAreListedApart(t *testing.T) {
	events, rows, n := recorded(t, "calls-parked-listed")
	live := loadModel(before(t), everybody, nobody)
	for _, m := range events[:n] {
		live.Take(m)
	}
	l := before(t)
	for _, m := range rows {
		switch m.Event() {
		case "Status":
			l.channels = append(l.channels, m)
		case "BridgeListItem":
			l.bridges = append(l.bridges, m)
		}
	}
	loaded := loadModel(l, everybody, nobody)
	if !live.AgreesWith(loaded.Graph) {
		t.Error("the pictures differ")
	}
	for _, device := range []string{"1003", "1004"} {
		if calls := loaded.Snapshot(device).Calls; len(calls) != 1 || len(calls[0].Parties) != 1 || calls[0].Call != live.Snapshot(device).Calls[0].Call {
			t.Errorf("%s: %v", device, calls)
		}
	}
}

// A call goes on under the name that the state has for it, though the channel is gone that it was
// named for.
func TestCallsKeepTheirNames(t *testing.T) {
	_, rows, _ := recorded(t, "snapshots")
	var l lists
	for _, m := range rows {
		if m.Event() == "Status" {
			l.channels = append(l.channels, m)
		}
	}
	known := func(device string) []driver.Call {
		if device == "1001" { // whose channel's ID is among those of the call
			return []driver.Call{{Tracking: []string{"9.9", "1797494365.84"}}}
		}
		return nil
	}
	p := loadModel(l, everybody, known)
	s := p.Snapshot("1001")
	if len(s.Calls) != 1 || s.Calls[0].Call != "9.9" || s.Calls[0].State != fsmpb.ConnectionState_HOLD {
		t.Errorf("%v", s)
	}
	if got := fmt.Sprintf("%d %s", len(p.Snapshot("1002").Calls), p.Snapshot("1002").GetCalls()[0].GetCall()); got != "1 1797494366.85" {
		t.Errorf("the other call: %s", got)
	}
}

// A call is named for its first channel, though that is gone and the state knows nothing of it yet.
func TestNamedWithoutState(t *testing.T) {
	for name, ids := range map[string][][2]string{ // Uniqueid, Linkedid
		"both are there":           {{"5.10", "5.9"}, {"5.9", "5.9"}},
		"the first one left":       {{"5.11", "5.9"}, {"5.10", "5.9"}},
		"two calls went to a room": {{"5.12", "5.10"}, {"5.11", "5.9"}},
	} {
		var l lists
		for i, id := range ids {
			l.channels = append(l.channels, &ami.Message{Headers: []ami.Header{
				{Key: "Event", Value: "Status"}, {Key: "Uniqueid", Value: id[0]}, {Key: "Linkedid", Value: id[1]},
				{Key: "Channel", Value: fmt.Sprintf("PJSIP/100%d-0000004c", i)}, {Key: "ChannelStateDesc", Value: "Up"}, {Key: "BridgeID", Value: "b"},
			}})
		}
		s := loadModel(l, everybody, nobody).Snapshot("1000")
		if len(s.Calls) != 1 || s.Calls[0].Call != "5.9" || len(s.Calls[0].Parties) != 2 {
			t.Errorf("%s: %v", name, s.Calls)
		}
	}
}

// An agent of two queues wraps up after a call of each: the earlier wrap-up's end isn't the later one's.
func TestWrapUpOfTwoQueues(t *testing.T) {
	s := newScene(t)
	play := func(at int, text string, args ...any) {
		t.Helper()
		m, err := ami.Parse(strings.ReplaceAll(fmt.Sprintf(text, args...), "\n", "\r\n") + fmt.Sprintf("\r\nTimestamp: %d.000000", 1800000000+at))
		if err != nil {
			t.Fatal(err)
		}
		s.p.Take(m)
	}
	call := func(n, from, until int, queue string) {
		caller := fmt.Sprintf("Channel: PJSIP/trunk-0%d\nUniqueid: 1.1%d\nLinkedid: 1.1%[1]d", n, n)
		agent := fmt.Sprintf("DestChannel: PJSIP/1001-0%d\nDestUniqueid: 1.2%d\nDestCallerIDNum: 1001", n, n)
		play(from, "Event: QueueMemberStatus\nQueue: %s\nInterface: PJSIP/1001\nStateInterface: PJSIP/1001\nMembership: static\nPaused: 0\nWrapuptime: 30", queue)
		play(from, "Event: Newchannel\n%s\nChannelStateDesc: Ring\nCallerIDNum: 5550100\nExten: %s", caller, queue)
		play(from, "Event: Newchannel\nChannel: PJSIP/1001-0%d\nUniqueid: 1.2%d\nLinkedid: 1.1%[1]d\nChannelStateDesc: Down\nCallerIDNum: 1001", n, n)
		play(from, "Event: DialBegin\n%s\n%s", caller, agent)
		play(from, "Event: DialEnd\n%s\n%s\nDialStatus: ANSWER", caller, agent)
		play(from, "Event: AgentConnect\nQueue: %s\nInterface: PJSIP/1001\n%s\n%s", queue, caller, agent)
		play(until, "Event: AgentComplete\nQueue: %s\nInterface: PJSIP/1001\n%s\n%s", queue, caller, agent)
		play(until, "Event: Hangup\nUniqueid: 1.2%d\nCause: 16", n)
		play(until, "Event: Hangup\nUniqueid: 1.1%d\nCause: 16", n)
	}
	call(1, 0, 10, "7001")  // wraps up until 40
	call(2, 15, 35, "7003") // wraps up until 65
	for at := 36; at < 70; at++ {
		n := len(s.told)
		play(at, "Event: VarSet\nChannel: none\nVariable: HOLDLINE_FENCE\nValue: x")
		if ready := slices.Contains(s.told[n:], "agent_ready_event 1001"); ready != (at == 65) {
			t.Errorf("after %d s: %q", at, s.told[n:])
		}
	}
}

// An agent who wraps up isn't ready for a moment before, whatever the queue calls them by.
func TestWrapUpFollowsTheCall(t *testing.T) {
	for _, name := range []string{"queue-answer", "queue-local-busy", "queue-local-member", "queue-local-optimised"} {
		l := before(t)
		l.wrapUp = 5 * time.Second
		p := loadModel(l, everybody, nobody)
		var told []fsmpb.EventType
		p.Emit = func(f *fsmpb.Fact) {
			if a := f.GetAgent(); a != nil {
				told = append(told, a.Type)
			}
		}
		events, _, _ := recorded(t, name)
		for _, m := range events {
			p.Take(m)
		}
		if !slices.Equal(told, []fsmpb.EventType{fsmpb.EventType_AGENT_BUSY_EVENT, fsmpb.EventType_AGENT_WORKING_AFTER_CALL_EVENT}) {
			t.Errorf("%s: %v", name, told)
		}
	}
}

func statusRow(t *testing.T, text string) *ami.Message {
	t.Helper()
	m, err := ami.Parse("Event: Status\r\n" + strings.ReplaceAll(text, ", ", "\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// A call that was transferred while it rang: the phone that rings still has the consultation's Linkedid. The
// rows are a real Asterisk's.
func TestListedWhileATransferRings(t *testing.T) {
	p := loadModel(lists{channels: []*ami.Message{
		statusRow(t, "Channel: PJSIP/1003-0000000e, ChannelStateDesc: Up, Uniqueid: 1798065235.14, Linkedid: 1798065235.13, Application: Dial, CallerIDNum: 1003, ConnectedLineNum: 1002"),
		statusRow(t, "Channel: PJSIP/1002-00000010, ChannelStateDesc: Ringing, Uniqueid: 1798065236.16, Linkedid: 1798065236.15, Application: AppDial, CallerIDNum: 1002, ConnectedLineNum: 1003"),
	}}, everybody, func(string) []driver.Call {
		return []driver.Call{{Tracking: []string{"1798065235.13", "1798065236.15"}, Calling: "1001", Called: "1003"}}
	})
	if len(p.Calls) != 1 || p.Calls["1798065235.13"] == nil {
		t.Fatalf("%d calls", len(p.Calls))
	}
	if c := p.Calls["1798065235.13"]; len(c.Parts) != 2 || c.Part("1002").State != fsmpb.ConnectionState_ALERTING || c.Calling != "1001" {
		t.Errorf("%+v", c)
	}
}

// A channel has no application between two priorities of the dialplan. A Dial to its trunk must not claim it.
func TestListedCallerWithoutApplicationKeepsItsCall(t *testing.T) {
	for name, linked := range map[string]string{"a caller": "5.1", "a transferred party": "5.0"} {
		p := loadModel(lists{channels: []*ami.Message{
			statusRow(t, "Channel: PJSIP/trunk-00000001, ChannelStateDesc: Up, Uniqueid: 5.1, Linkedid: "+linked+", Application: (null), CallerIDNum: 5550100"),
			statusRow(t, "Channel: PJSIP/1002-00000002, ChannelStateDesc: Ring, Uniqueid: 5.2, Linkedid: 5.2, Application: Dial, Data: PJSIP/5550142@trunk, CallerIDNum: 1002"),
			statusRow(t, "Channel: PJSIP/trunk-00000003, ChannelStateDesc: Ringing, Uniqueid: 5.3, Linkedid: 5.2, Application: AppDial, CallerIDNum: 5550142"),
		}}, everybody, nobody)
		if got, want := p.shape(), "1002 connected, 5550142 alerting; 5550100 connected"; got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
		if c := p.Channels["5.1"]; linked == c.ID && c.Call.Calling != "5550100" {
			t.Errorf("%s: the calling party is %q", name, c.Call.Calling)
		}
	}
}
