package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func testModel(t *testing.T, opt Options) *Model {
	t.Helper()
	if err := opt.SetDefaults(); err != nil {
		t.Fatal(err)
	}
	return New(opt, epoch)
}

// until lets time pass.
func (m *Model) until(t time.Time) { m.Advance(t, func() {}) }

// legal are the states that a connection may go to from each state, by one event (ECMA-269 6.1.5; connected to alerting
// and to fail is a far end outside, which is connected from NetworkReached on).
var legal = map[State][]State{
	Null:      {Initiated, Alerting, Connected, Queued, Fail},
	Initiated: {Connected, Null},
	Alerting:  {Connected, Null},
	Connected: {Hold, Fail, Alerting, Null, Connected},
	Hold:      {Connected, Null},
	Queued:    {Null},
	Fail:      {Null},
}

func TestModel_LongRunKeepsItsInvariants(t *testing.T) {
	for _, merge := range []MergeID{MergeAlternate, MergePrimary, MergeSecondary} {
		t.Run(string(merge), func(t *testing.T) {
			m := testModel(t, Options{Seed: 11, Agents: 60, Rate: 20, MergeID: merge})
			m.SetForwarding(m.people.stations[3], "forwardBusy", "1004", true)
			m.SetForwarding(m.people.stations[5], "forwardImmediate", "7001", true)
			states := map[Ref]State{}
			kinds := map[EventKind]int{}
			for i := range 4000 {
				m.until(epoch.Add(time.Duration(i) * 100 * time.Millisecond))
				for _, ev := range m.out {
					kinds[ev.Kind]++
					checkTransitions(t, states, ev)
				}
				m.out = nil
				if i%20 == 0 {
					checkModel(t, m)
				}
				if t.Failed() {
					t.Fatalf("broken after %v", time.Duration(i)*100*time.Millisecond)
				}
			}
			for _, kind := range []EventKind{
				EvServiceInitiated, EvOriginated, EvDelivered, EvEstablished, EvHeld, EvRetrieved, EvTransferred, EvConferenced,
				EvConnectionCleared, EvCallCleared, EvDiverted, EvQueued, EvFailed, EvNetworkReached, EvDigitsGenerated,
				EvCallInformation, EvAgentLoggedOn, EvAgentLoggedOff, EvAgentReady, EvAgentNotReady, EvAgentBusy, EvAgentWrapUp,
				EvDoNotDisturb, EvForwarding,
			} {
				if kinds[kind] == 0 {
					t.Errorf("%s never happened in %d calls", kind, m.Counts.Calls)
				}
			}
			if m.Counts.Abandoned == 0 || m.Counts.Failed == 0 {
				t.Errorf("nobody abandoned or failed: %+v", m.Counts)
			}
		})
	}
}

// checkTransitions compares each device's states before and after an event.
func checkTransitions(t *testing.T, states map[Ref]State, ev *Event) {
	if ev.Conn.Call == 0 {
		return
	}
	id := ev.Conn.Call
	if ev.Kind == EvTransferred || ev.Kind == EvConferenced {
		id = ev.List[0].New.Call
		moved := map[Ref]State{}
		for _, item := range ev.List {
			old := item.New
			if item.Old.Device != "" {
				old = item.Old
			}
			moved[item.New] = states[old]
			if moved[item.New] == "" {
				moved[item.New] = Null
			}
		}
		for ref := range states {
			if ref.Call == ev.Conn.Call || ref.Call == ev.Secondary.Call {
				delete(states, ref)
			}
		}
		maps.Copy(states, moved)
	}
	for _, l := range ev.Heard {
		ref := Ref{id, l.Device}
		was, known := states[ref]
		if !known {
			was = Null
		}
		if was != l.State && !slices.Contains(legal[was], l.State) {
			t.Errorf("%s at %d: %s of call %d went from %s to %s", ev.Kind, ev.Seq, l.Device, id, was, l.State)
		}
		if states[ref] = l.State; l.State == Null {
			delete(states, ref)
		}
	}
}

// checkModel looks at everything that must hold at any moment.
func checkModel(t *testing.T, m *Model) {
	connections := 0
	for id, c := range m.Calls.live {
		if c.Over || c.ID != id || len(c.Conns) == 0 {
			t.Errorf("call %d is in the model, but over (%v) or empty (%d)", id, c.Over, len(c.Conns))
		}
		seen := map[string]bool{}
		for _, k := range c.Conns {
			connections++
			if m.Device(k.Device) == nil || seen[k.Device] || legal[k.State] == nil || k.State == Null {
				t.Errorf("call %d has connection %+v", id, *k)
			}
			seen[k.Device] = true
			if !slices.Contains(m.Calls.at[k.Device], c) {
				t.Errorf("call %d is not in the index of %s", id, k.Device)
			}
			if d := m.devices[k.Device]; d != nil && (k.State == Queued) != (d.Kind != Station) {
				t.Errorf("call %d is %s at the %s %s", id, k.State, d.Kind, d.ID)
			}
		}
		if len(c.Conns) == 1 && c.State(c.Calling) == Null && c.Conns[0].State != Fail {
			t.Errorf("call %d has a lone connection %+v that isn't its caller's", id, *c.Conns[0])
		}
	}
	for device, calls := range m.Calls.at {
		connections -= len(calls)
		talking := 0
		for _, c := range calls {
			if s := c.State(device); s == Connected || s == Initiated {
				talking++
			}
		}
		if d := m.devices[device]; d != nil && talking > 1 {
			t.Errorf("%s talks in %d calls at once", device, talking)
		}
	}
	if connections != 0 {
		t.Errorf("the index has %d connections too few", connections)
	}
	for _, a := range m.Agents.All {
		if (a.Device == "") != (len(a.Groups) == 0) {
			t.Errorf("agent %s is at %q with groups %v", a.ID, a.Device, a.Groups)
		}
	}
}

func TestModel_TrafficCallsAllEnd(t *testing.T) {
	m := testModel(t, Options{Seed: 5, Agents: 40, Rate: 10})
	now := epoch.Add(10 * time.Minute)
	m.until(now)
	m.SetRate(0)
	m.until(now.Add(2 * time.Hour))
	if len(m.Calls.live) != 0 {
		for _, c := range m.Calls.All() {
			t.Errorf("stuck: %+v", c.truth())
		}
	}
	if m.Counts.Calls < 5000 || m.Counts.Calls != m.Counts.Ended {
		t.Errorf("%d calls began, %d ended; want at least 5000, all ended", m.Counts.Calls, m.Counts.Ended)
	}
}

func TestModel_SameSeedSameMoves(t *testing.T) {
	story := func(seed uint64, steps int) string {
		m := testModel(t, Options{Seed: seed, Agents: 30, Rate: 10})
		var b strings.Builder
		for i := range steps {
			m.until(epoch.Add(2 * time.Minute * time.Duration(i+1) / time.Duration(steps)))
		}
		for _, ev := range m.out {
			fmt.Fprintf(&b, "%+v\n", ev.transition())
		}
		return b.String()
	}
	once, again := story(7, 1), story(7, 977)
	if diff := cmp.Diff(once, again); diff != "" {
		t.Errorf("the same seed made other moves:\n%s", diff)
	}
	if len(once) < 100000 || once == story(8, 1) {
		t.Errorf("the story is %d bytes long, or the same for another seed", len(once))
	}
}

func TestModel_AgentsCarryTheTraffic(t *testing.T) {
	m := testModel(t, Options{Seed: 3, Agents: 200, Rate: 50})
	m.until(epoch.Add(time.Minute))
	waiting := 0
	for _, q := range m.ways.queues {
		waiting += len(m.Calls.At(q.ID))
	}
	if waiting > 100 || m.Counts.Calls < 2000 {
		t.Errorf("%d calls wait after a minute of %d calls", waiting, m.Counts.Calls)
	}
}
