package sites_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// branch is a switch with an island, and a client that monitors its unprovisioned device 100.
type branch struct{ *fsmtest.Rig }

func newBranch(t *testing.T, level uint32, settings ...*fsmpb.Option) branch {
	r := branch{fsmtest.NewRig(t)}
	r.Now = fsmtest.Noon
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "west", Level: fsm.MaxLevel}}}})
	r.Raise(level)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{
		Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: "west", Settings: settings},
	}}})
	r.claim("one")
	r.monitor()
	r.Snapshot("100", r.Ordinal).Seen()
	return r
}

func (r branch) claim(link string) {
	res := r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: link, Node: "west", Term: 1}}})[0]
	if res.Err != nil {
		r.Fatal(res.Err)
	}
	r.Link, r.Epoch, r.Ordinal = link, res.ID, 0
}

func (r branch) monitor() {
	s := &fsmtest.Stand{T: r.T, M: r.M, Index: r.Index, Term: 1, Now: r.Now, Quick: true}
	s.Connect("client:T", fmt.Sprint(r.Index)).Start(&fsmpb.StartMonitor{Device: "100"})
	r.Index = s.Index
	r.monitorUp()
}

func (r branch) monitorUp() {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "100", Up: true}}})
}

// island forms the island, where the client restarts its monitor.
func (r branch) island() branch { return r.islandAfter(0) }

// islandAfter is island for a client that comes late.
func (r branch) islandAfter(ms int64) branch {
	i := branch{&fsmtest.Rig{T: r.T, M: fsmtest.CheckRestored(r.T, r.M), Term: r.Term, Now: r.Now}}
	i.Index = fsm.IslandIndex(r.M.View(), "west", r.Now) - 1
	i.Apply(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: "west"}}})
	i.Told = i.M.View().Feed().Last()
	i.claim("one")
	i.Pass(ms)
	i.monitor()
	return i
}

// relayed lists the new events of the relayed stream, with their first call ID.
func (r branch) relayed() (events []string) {
	for _, rec := range r.Seen() {
		if e := rec.GetRelayed(); e.GetRebuilt() != nil {
			events = append(events, fmt.Sprint(e.Type, "* ", e.Rebuilt.Call))
		} else if e != nil {
			events = append(events, fmt.Sprint(e.Type, " ", e.Verbatim.GetIds()[0]))
		}
	}
	return events
}

func (r branch) answer(id string) {
	r.Copies("100: Delivered " + id + "/100 calling=555 called=100 local=alerting\n100: Established " + id + "/100 calling=555 called=100 local=connected")
}

func snapshotOf(id, st string) string {
	return id + ":" + st + " calling=555 called=100 parties=100:" + st + ",555:connected"
}

var withRelay = &fsmpb.Option{Name: "relay", Value: "true"}

// The corrections give the client the model's calls, however late the snapshot comes.
func TestIslandsStreamContinuesTheClustersCalls(t *testing.T) {
	for name, c := range map[string]struct {
		event    string
		snapshot []string
		want     []string
	}{
		"ended":     {"", nil, []string{"CONNECTION_CLEARED* 1"}},
		"unchanged": {"", []string{snapshotOf("x", "connected")}, nil},
		"held":      {"100: Held x/100 local=hold", []string{snapshotOf("x", "hold")}, []string{"HELD 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBranch(t, fsm.MaxLevel, withRelay)
			r.answer("x")
			i := r.island()
			if c.event != "" {
				i.Copies(c.event)
			}
			i.Pass(3 * state.Second)
			i.Snapshot("100", i.Ordinal, c.snapshot...)
			if got := slices.Compact(i.relayed()); !slices.Equal(got, c.want) {
				t.Errorf("the stream has %q, want %q", got, c.want)
			}
		})
	}
}

func TestHealingKeepsTheCallIDsOfClients(t *testing.T) {
	r := newBranch(t, fsm.MaxLevel, withRelay, &fsmpb.Option{Name: "call_ids", Value: "decimal"})
	i := r.island()
	i.Snapshot("100", i.Ordinal)
	call := func() uint64 { d, _ := i.M.View().Device("pbx", "100"); return d.Calls[0] }
	i.answer("17")
	ended := call()
	i.Copies("100: ConnectionCleared 17/100 local=null")
	i.answer("18")
	live := call()
	i.claim("two") // where the call has another ID
	i.monitorUp()
	i.Snapshot("100", i.Ordinal, snapshotOf("3", "connected"))
	r.Down()
	for _, c := range i.M.View().Homeward(r.M.View()) {
		r.Apply(c)
	}
	r.Pass(0)
	if v := r.M.View(); v.ClientCallID(ended) != "17" || v.ClientCallID(live) != "18" {
		t.Errorf("the IDs are %s and %s, want 17 and 18", v.ClientCallID(ended), v.ClientCallID(live))
	}
}

func TestIslandKeepsTheAgentOfAnUnprovisionedDevice(t *testing.T) {
	r := newBranch(t, fsm.MaxLevel)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_ON, Via: "100", Device: "100", AgentId: "a"}}})
	i := r.island()
	i.Snapshot("100", i.Ordinal) // which says nothing about agents
	if d, _ := i.M.View().Device("pbx", "100"); len(d.Agents) != 1 {
		t.Errorf("the agents are %v, want one", d.Agents)
	}
}

func TestResyncThatTheLevelRisesInRepairsAtOnce(t *testing.T) {
	r := newBranch(t, state.LevelContinuity-1)
	r.claim("one")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Reason: "no hot standby"}}})
	r.monitorUp()
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelContinuity}}})
	r.Snapshot("100", r.Ordinal, snapshotOf("y", "alerting"))
	if d, _ := r.M.View().Device("pbx", "100"); len(d.Calls) != 1 {
		t.Errorf("the device has the calls %v, want the one that rings", d.Calls)
	}
}

func TestLateClientOfAnIslandKeepsTheSwitchsCallID(t *testing.T) {
	r := newBranch(t, fsm.MaxLevel, withRelay, &fsmpb.Option{Name: "call_ids", Value: "decimal"})
	r.answer("17")
	i := r.islandAfter(r.M.View().Settings().TombstoneMs + 10*state.Second)
	i.Snapshot("100", i.Ordinal, snapshotOf("17", "connected"))
	v := i.M.View()
	if d, _ := v.Device("pbx", "100"); len(d.Calls) != 1 || v.ClientCallID(d.Calls[0]) != "17" {
		t.Errorf("the device has the calls %v, want one with the ID 17", d.Calls)
	}
}
