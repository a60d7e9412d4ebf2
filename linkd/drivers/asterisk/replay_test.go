package asterisk

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/ami"
)

const recordings = "../../../transport/ami/testdata/asterisk-*/"

// written is what a real Asterisk wrote.
func written(t *testing.T, name string) (all []*ami.Message) {
	t.Helper()
	files, _ := filepath.Glob(recordings + name + ".txt")
	if len(files) != 1 {
		t.Fatalf("recording %s: found %q", name, files)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	for block := range strings.SplitSeq(string(text), "\r\n\r\n") {
		var lines []string
		for line := range strings.SplitSeq(block, "\r\n") {
			if line != "" && !strings.HasPrefix(line, "> ") {
				lines = append(lines, line)
			}
		}
		if len(lines) == 0 {
			continue
		}
		m, err := ami.Parse(strings.Join(lines, "\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, m)
	}
	return all
}

// recorded are the events among it, and the rows of its lists, before which so many events came.
func recorded(t *testing.T, name string) (events, rows []*ami.Message, before int) {
	t.Helper()
	for _, m := range written(t, name) {
		switch {
		case m.Event() != "" && m.Get("ActionID") == "":
			events = append(events, m)
		case m.Event() != "":
			if len(rows) == 0 {
				before = len(events)
			}
			rows = append(rows, m)
		}
	}
	return events, rows, before
}

// phones are those of the recordings; 1004 wasn't registered at first.
const phones = "Event: DeviceStateChange\r\nDevice: PJSIP/%d\r\nState: %s"

var members = [][2]string{
	{"7002", "Local/1001@from-queue/n"}, {"7001", "PJSIP/1001"}, {"7001", "PJSIP/1002"}, {"7001", "Local/1013@from-internal"}, {"7001", "Local/1014@from-internal/n"},
	{"7004", "Local/2001@agents"},
}

// before is how the PBX of the recordings was before anything happened.
func before(t *testing.T) (l lists) {
	t.Helper()
	add := func(to *[]*ami.Message, text string) {
		m, err := ami.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		*to = append(*to, m)
	}
	for n := 1001; n <= 1004; n++ {
		state := "NOT_INUSE"
		if n == 1004 {
			state = "UNAVAILABLE"
		}
		add(&l.devices, fmt.Sprintf(phones, n, state))
	}
	for _, m := range members {
		queue, interf := m[0], m[1]
		add(&l.queues, fmt.Sprintf("Event: QueueMember\r\nQueue: %s\r\nLocation: %s\r\nStateInterface: PJSIP/%s\r\nMembership: static\r\nPaused: 0\r\nInCall: 0", queue, interf, interfaceDevice(interf)))
	}
	return l
}

func nobody(string) []driver.Call { return nil }

// scene is a model that is told events, and a state machine that is told its facts.
type scene struct {
	t     *testing.T
	p     *pbxModel
	log   *grouptest.Log
	state *grouptest.Member
	epoch uint64
	last  uint64
	told  []string
	names map[string]string // of calls: a, b, c …
}

func newScene(t *testing.T) *scene {
	t.Helper()
	s := &scene{t: t, log: grouptest.New(clock.Monotonic()), names: make(map[string]string)}
	s.state = s.log.Join(func(err error) { t.Error(err) })
	devices := []*fsmpb.DeviceSetup{{Id: "7001", Kind: fsmpb.DeviceKind_ACD}, {Id: "7002", Kind: fsmpb.DeviceKind_ACD}, {Id: "7003", Kind: fsmpb.DeviceKind_ACD}}
	for _, n := range []string{"1001", "1002", "1003", "1004", "1005", "1010", "1011", "1012", "1013", "1014", "1051", "2001", "7004", "7010"} {
		devices = append(devices, &fsmpb.DeviceSetup{Id: n, Kind: everybody.Kind(n), Aliases: aliases[n]})
	}
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "asterisk"}}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "pbx", Address: "pbx:5038", Priority: 1}}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: devices}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", Edition: 4, LifeMs: 1 << 40}}})
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: "x", Edition: 4}}})
	for i, d := range devices {
		s.put(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: 1, Attachment: 1, Ordinal: uint64(i + 1),
			Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: d.Id, Filter: ^uint64(0)}}}}})
	}
	s.epoch = s.put(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1}}}).ID
	s.p = loadModel(before(t), everybody, nobody)
	for _, d := range devices {
		s.fact(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: d.Id, Up: true}))
		s.fact(driver.SnapshotFact(s.p.Snapshot(d.Id)))
	}
	s.p.Emit = func(f *fsmpb.Fact) {
		if e := f.GetAgent(); e == nil || e.Type != fsmpb.EventType_EVENT_UNKNOWN { // which only lists an agent's queues
			s.told = append(s.told, s.line(f))
		}
		s.fact(f)
	}
	return s
}

func (s *scene) put(c *fsmpb.Command) fsm.Result {
	s.t.Helper()
	r := s.log.Put(c)[0]
	if r.Err != nil {
		s.t.Fatalf("%v: %v", c, r.Err)
	}
	return r
}

func (s *scene) fact(f *fsmpb.Fact) {
	s.last++
	f.Link, f.Epoch, f.Ordinal = "a", s.epoch, s.last
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

var stateNames = map[fsmpb.ConnectionState]string{
	fsmpb.ConnectionState_NULL: "null", fsmpb.ConnectionState_INITIATED: "initiated", fsmpb.ConnectionState_ALERTING: "alerting",
	fsmpb.ConnectionState_CONNECTED: "connected", fsmpb.ConnectionState_HOLD: "hold", fsmpb.ConnectionState_QUEUED_STATE: "queued", fsmpb.ConnectionState_FAIL: "fail",
}

// line writes a fact as the tests expect it.
func (s *scene) line(f *fsmpb.Fact) string {
	name := func(id string) string {
		if s.names[id] == "" {
			s.names[id] = string(rune('a' + len(s.names)))
		}
		return s.names[id]
	}
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Call:
		e := b.Call
		text := fmt.Sprintf("%s %s/%s", strings.ToLower(e.Type.String()), name(e.Subject.Call), e.Subject.Device)
		if e.SecondaryOld != nil {
			text += " and " + name(e.SecondaryOld.Call)
		}
		if e.NewDestination != nil {
			text += " to " + e.NewDestination.Id
		}
		if e.Other != nil {
			text += " to " + e.Other.Id
		}
		for _, i := range e.Connections {
			text += fmt.Sprintf(" [%s %s]", i.NewConnection.Device, stateNames[i.State])
		}
		return strings.TrimSpace(text)
	case *fsmpb.Fact_Agent:
		return strings.ToLower(b.Agent.Type.String()) + " " + b.Agent.Device
	case *fsmpb.Fact_Feature:
		return strings.ToLower(b.Feature.Type.String()) + " " + b.Feature.Device
	}
	return f.String()
}

// check compares the state with the model after each event.
func (s *scene) check(m *ami.Message) {
	s.t.Helper()
	calls := 0
	v := s.state.View()
	for _, c := range s.p.Calls {
		var is, want []string
		watched := false
		for _, x := range c.Parts {
			want = append(want, x.Device+" "+stateNames[x.State])
			watched = watched || s.p.Wanted(x.Device)
		}
		if !watched {
			continue
		}
		calls++
		for o := range v.Calls() {
			if o.Linkage == c.Name {
				for _, x := range o.Connections {
					is = append(is, x.Device+" "+stateNames[x.State])
				}
			}
		}
		slices.Sort(is)
		slices.Sort(want)
		if !slices.Equal(is, want) {
			s.t.Errorf("after %s the state has %q, and Asterisk %q", m.Event(), is, want)
		}
	}
}

// over is for the end of a recording: nothing is left, and the state machine took all as it came.
func (s *scene) over() {
	s.t.Helper()
	maps.DeleteFunc(s.p.Channels, func(_ string, c *callgraph.Channel) bool { return c.Call == nil && c.Device == "1004" }) // stays in AgentLogin
	if len(s.p.Channels)+len(s.p.Calls)+len(s.p.Bridges) > 0 {
		s.t.Errorf("left: %d channels, %d calls, %d bridges", len(s.p.Channels), len(s.p.Calls), len(s.p.Bridges))
	}
	v := s.state.View()
	if n := v.CallCount(); n != 0 {
		s.t.Errorf("%d calls are left in the state", n)
	}
	if c := v.Counters(); c.Illegal+c.Unsynced+c.Ambiguous != 0 {
		s.t.Errorf("illegal %d, unsynced %d, ambiguous %d", c.Illegal, c.Unsynced, c.Ambiguous)
	}
}

// play tells a new scene the events, and gives what it told.
func play(t *testing.T, events []*ami.Message) []string {
	t.Helper()
	s := newScene(t)
	for _, m := range events {
		s.p.Take(m)
		s.check(m)
	}
	s.over()
	return s.told
}

func TestRecorded(t *testing.T) {
	files, err := filepath.Glob(recordings + "*.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		name := strings.TrimSuffix(filepath.Base(f), ".txt")
		t.Run(name, func(t *testing.T) {
			events, _, _ := recorded(t, name)
			told := play(t, events)
			if want := words(expected[name]); !slices.Equal(told, want) {
				t.Errorf("told %d facts, want %d:\n%s", len(told), len(want), strings.Join(told, "\n"))
			}
		})
	}
}

// either are the pairs of events that Asterisk was seen to tell in both orders: their threads don't
// wait for each other.
var either = [][2]string{
	{"Newstate", "DialBegin"}, {"Hangup", "Hangup"}, {"Hangup", "BridgeDestroy"}, {"BlindTransfer", "BridgeLeave"}, {"Hangup", "Newchannel"},
	{"BridgeLeave", "BridgeLeave"}, {"Hangup", "BridgeLeave"}, {"Newstate", "Newstate"},
}

// In the other order they say the same.
func TestEitherOrder(t *testing.T) {
	swapped := 0
	for name := range expected {
		events, _, _ := recorded(t, name)
		events = slices.DeleteFunc(events, func(m *ami.Message) bool {
			return handlers[m.Event()] == nil || m.Event() == "DeviceStateChange" || m.Event() == "QueueMemberStatus"
		})
		want := play(t, events)
		slices.Sort(want)
		for i := range len(events) - 1 {
			one, two := events[i], events[i+1]
			if !slices.ContainsFunc(either, func(x [2]string) bool {
				return x == [2]string{one.Event(), two.Event()} || x == [2]string{two.Event(), one.Event()}
			}) || one.Get("Uniqueid") == two.Get("Uniqueid") || two.Time().Sub(one.Time()) > time.Second {
				continue
			}
			if name == "originate" && one.Event() == "Hangup" {
				continue // who hung up first isn't known without SoftHangupRequest, which the recording lacks
			}
			swapped++
			other := slices.Clone(events)
			other[i], other[i+1] = two, one
			told := play(t, other)
			if slices.Sort(told); !slices.Equal(told, want) {
				t.Errorf("%s, %s before %s (%d):\n%s\nwant\n%s", name, two.Event(), one.Event(), i, strings.Join(told, "\n"), strings.Join(want, "\n"))
			}
		}
	}
	if swapped < 50 {
		t.Errorf("%d pairs only", swapped)
	}
}
