package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// pbx derives from a recording what Asterisk's lists would show after each event.
type pbx struct {
	rows
	bridges map[string]*ami.Message
	members map[callgraph.MemberKey]map[string]string
	waiting map[string]string // Uniqueid → queue
	heirs   map[string]string // Uniqueid → that of the transferee who took over its application
	holds   map[string]bool   // by Uniqueid of the channel that is held
}

func newPBX(l lists) *pbx {
	x := &pbx{
		of: make(map[string]map[string]string), bridges: make(map[string]*ami.Message),
		members: make(map[callgraph.MemberKey]map[string]string), waiting: make(map[string]string), holds: make(map[string]bool), heirs: make(map[string]string),
	}
	for _, m := range l.queues {
		x.member(m)
	}
	return x
}

func (x *pbx) member(m *ami.Message) {
	key := keyOf(m)
	x.members[key] = map[string]string{
		"Queue": key.Queue, "Location": key.Interface, "StateInterface": m.Get("StateInterface"), "Paused": m.Get("Paused"),
		"PausedReason": m.Get("PausedReason"), "InCall": x.members[key]["InCall"],
	}
}

func (x *pbx) event(m *ami.Message) {
	if m.Get("Uniqueid") != "" && m.Get("ChannelStateDesc") == "" && m.Event() != "Hangup" {
		return // OriginateResponse and the like name a channel without describing it
	}
	x.rows.event(m)
	id := m.Get("Uniqueid")
	switch row := x.of[id]; m.Event() {
	case "Newstate":
		if row["Application"] == "" && m.Get("ChannelStateDesc") == "Ring" {
			row["Application"] = "NoOp"
		}
	case "DialBegin":
		if x.waiting[id] != "" {
			row["Application"], x.of[m.Get("DestUniqueid")]["Application"] = "Queue", "AppQueue"
		} else if row != nil {
			tech, _, _ := strings.Cut(m.Get("DestChannel"), "/")
			row["Data"] = tech + "/" + m.Get("DialString") + "&" + row["Data"]
		}
	case "BridgeEnter":
		x.bridges[m.Get("BridgeUniqueid")], x.holds[id] = m, false
		if heir := x.of[x.heirs[id]]; heir != nil {
			heir["BridgeID"], row["BridgeID"] = row["BridgeID"], ""
		}
		if m.Get("BridgeCreator") == "ConfBridge" {
			row["Application"] = "ConfBridge"
		}
	case "Hold", "Unhold": // the variable is set on the other party of a bridge of two
		others := slices.DeleteFunc(slices.Clone(x.ids), func(o string) bool { return o == id || x.of[o]["BridgeID"] != row["BridgeID"] })
		if len(others) == 1 && row["BridgeID"] != "" {
			x.holds[others[0]] = m.Event() == "Hold"
		}
	case "AgentLogin":
		row["Application"], row["Data"] = "AgentLogin", m.Get("Agent")+",s"
	case "QueueCallerJoin":
		x.waiting[id], row["Application"] = m.Get("Queue"), "Queue"
	case "QueueCallerLeave", "Hangup":
		delete(x.waiting, id)
	case "AttendedTransfer":
		clear(x.holds)
		if from, to := m.Get("SecondTransfererUniqueid"), m.Get("TransfereeUniqueid"); m.Get("DestType") == "App" {
			x.of[to]["Application"], x.of[to]["Data"] = x.of[from]["Application"], x.of[from]["Data"]
			x.heirs[from] = to
			if queue := x.waiting[from]; queue != "" {
				x.waiting[to] = queue
				delete(x.waiting, from)
			}
		}
	case "QueueMemberAdded", "QueueMemberPause", "QueueMemberStatus":
		x.member(m)
	case "QueueMemberRemoved":
		delete(x.members, keyOf(m))
	case "AgentConnect", "AgentComplete":
		if x.members[keyOf(m)] == nil {
			x.member(m)
		}
		x.members[keyOf(m)]["InCall"] = map[string]string{"AgentConnect": "1"}[m.Event()]
	}
}

func message(event string, headers map[string]string) *ami.Message {
	m := &ami.Message{Headers: []ami.Header{{Key: "Event", Value: event}}}
	for key, value := range headers {
		m.Headers = append(m.Headers, ami.Header{Key: key, Value: value})
	}
	return m
}

func (x *pbx) lists(devices []*ami.Message) lists {
	l := lists{devices: devices, channels: x.list(), bridges: slices.Collect(maps.Values(x.bridges))}
	for _, m := range l.channels {
		if x.holds[m.Get("Uniqueid")] {
			m.Headers = append(m.Headers, ami.Header{Key: "Variable", Value: "CHANNEL(onhold)=1"})
		}
	}
	for _, row := range x.members {
		l.queues = append(l.queues, message("QueueMember", row))
	}
	for id, queue := range x.waiting {
		l.queues = append(l.queues, message("QueueEntry", map[string]string{"Queue": queue, "Uniqueid": id}))
	}
	return l
}

// parts is driver.State.Parts for the scene's state.
func (s *scene) parts(device string) (parts []driver.Call) {
	v := s.state.View()
	d, _ := v.Device("pbx", device)
	for _, id := range d.GetCalls() {
		c, _ := v.Call(id)
		part := driver.Call{Tracking: append([]string{c.Linkage}, c.Joined...), Calling: c.Calling.GetId(), Called: c.Called.GetId()}
		for _, x := range c.Connections {
			part.Connections = append(part.Connections, driver.Connection{Device: x.Device, State: x.State})
			part.Holds = part.Holds || x.Device == d.Id && x.State == fsmpb.ConnectionState_HOLD
		}
		parts = append(parts, part)
	}
	return parts
}

// calls describes the state's calls and agents.
func (s *scene) calls() (all []string) {
	v := s.state.View()
	for c := range v.Calls() {
		for _, x := range c.Connections {
			all = append(all, fmt.Sprintf("%d %s %s, %s>%s", c.Id, x.Device, stateNames[x.State], c.Calling.GetId(), c.Called.GetId()))
		}
	}
	for d := range v.Devices("pbx") {
		for _, a := range d.Agents {
			all = append(all, fmt.Sprint(d.Id, " ", a.State))
		}
	}
	return all
}

// resync compares the devices that have a call in the state or in a model, and reports a change.
func (s *scene) resync(p *pbxModel, when string) {
	s.t.Helper()
	was, records := s.calls(), s.state.View().Feed().Total()
	for d := range s.state.View().Devices("pbx") {
		if snapshot := p.Snapshot(d.Id); len(d.Calls) > 0 || len(snapshot.Calls) > 0 {
			snapshot.Began = s.last
			s.fact(driver.SnapshotFact(snapshot))
		}
	}
	// A snapshot may supply a called party that no event has carried yet.
	if is := s.calls(); !slices.EqualFunc(is, was, strings.HasPrefix) || s.state.View().Feed().Total() != records {
		s.t.Fatalf("%s, the state changed from\n%q to\n%q", when, was, is)
	}
}

// bridging reports whether a party has answered and is still on its way into the bridge, which no list shows.
func (p *pbxModel) bridging() bool {
	for _, c := range p.Channels {
		if c.HasAnswered() && c.Dialler != nil && c.Bridge == "" {
			return true
		}
	}
	return false
}

// A resync at any point of any recording changes nothing: the lists confirm the model, and its
// snapshots confirm the state. Wherever the PBX is at rest, the same holds for a new leader whose
// connection starts from the lists alone.
func TestResyncChangesNothing(t *testing.T) {
	const rest = 100 * time.Millisecond
	resyncs, failovers := 0, 0
	for _, name := range slices.Sorted(maps.Keys(expected)) {
		t.Run(name, func(t *testing.T) {
			events, _, _ := recorded(t, name)
			s, start := newScene(t), before(t)
			x := newPBX(start)
			for i, m := range events {
				s.p.Take(m)
				if x.event(m); handlers[m.Event()] == nil && i+1 < len(events) && events[i+1].Time().Sub(m.Time()) < rest || name == "restart" {
					continue // restart has a call that began before the recording
				}
				when := fmt.Sprintf("after event %d, %s", i, m.Event())
				loaded := loadModel(x.lists(start.devices), everybody, s.parts)
				if loaded.KeepHolds(s.p.Graph); !s.p.AgreesWith(loaded.Graph) {
					for id, c := range s.p.Channels {
						if d := loaded.Channels[id]; d == nil || !loaded.Confirmed(s.p.Graph)(id) {
							t.Errorf("events: %+v\nlists: %+v", c, d)
						}
					}
					t.Fatalf("%s, the lists contradict the picture", when)
				}
				s.p.TakeQueues(loaded)
				s.resync(s.p, when)
				resyncs++
				if i+1 < len(events) && events[i+1].Time().Sub(m.Time()) >= rest && !s.p.bridging() {
					loaded = loadModel(x.lists(start.devices), everybody, s.parts)
					loaded.HoldsAs(s.parts)
					s.resync(loaded, "from lists "+when)
					failovers++
				}
			}
			s.over()
			if want := words(expected[name]); !slices.Equal(s.told, want) {
				t.Errorf("with resyncs, the facts are\n%s", strings.Join(s.told, "\n"))
			}
		})
	}
	if resyncs < 1000 || failovers < 100 {
		t.Errorf("only %d resyncs and %d failovers", resyncs, failovers)
	}
}
