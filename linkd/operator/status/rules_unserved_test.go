package status

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func startEdge(boot string) *fsmpb.Command {
	edge := &fsm.Node{Id: "e1", Site: "north", Edge: true, BootId: boot, Level: fsm.MaxLevel}
	return &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: edge}}}
}

func attachSession(id uint64, node string) *fsmpb.Command {
	return &fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: id, Node: node, Nonce: node}}}
}

// edgeCommands complement clientCommands.
var edgeCommands = map[string]*fsmpb.Command{
	"session":  {Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "client:ts", Name: "ts", LifeMs: 60_000, Explicit: true}}},
	"on-edge":  attachSession(1, "e1"),
	"moved":    attachSession(1, "n2"),
	"second":   attachSession(2, "n2"),
	"restart":  startEdge("second"),
	"cut-edge": {Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"e1"}}}},
	"outage":   {Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: &fsmpb.ChangeAlarms{Term: 1, Raise: []*fsm.Alarm{{Name: "clients_unserved", Object: "pbx"}}}}},
}

// withEdge returns a cluster with the edge e1 after some commands, and its members' reports.
func withEdge(t *testing.T, commands string) (*fsm.State, *apipb.StatusResponse) {
	m, apply := threeSiteMachine(t)
	apply(startEdge("first"))
	for name := range strings.FieldsSeq(commands) {
		apply(cmp.Or(edgeCommands[name], departureCommands[name], clientCommands[name], linkCommands[name]))
	}
	edge := &apipb.Member{Id: "e1", Edge: true, State: "follower", Leader: "n1"}
	if record, _ := m.View().Node("e1"); record.CutOff {
		edge.Error = "the leader cannot reach it"
	}
	r := well()
	r.Members = append(r.Members, edge)
	return m.View(), r
}

func TestSwitchIsUnservedWithoutItsRequiredClients(t *testing.T) {
	for commands, want := range map[string]string{
		"add cut-edge":                                finding.OK,
		"add session on-edge cut-edge":                serviceUnserved,
		"optional session on-edge cut-edge":           finding.OK,
		"add session on-edge cut-edge moved outage":   finding.OK,
		"add session on-edge cut-edge session second": finding.OK,
		"add session on-edge restart outage":          serviceUnserved,
		"add alarm outage":                            serviceUnserved, // the session has expired
		"optional alarm outage":                       finding.OK,
		"add alarm outage remove":                     finding.OK,
	} {
		v, r := withEdge(t, commands)
		if strings.Contains(commands, "moved") || strings.Contains(commands, "second") {
			connectedTo("n2")(r)
		}
		judge(r, v)
		if r.Service != want || r.Health != finding.OK {
			t.Errorf("%s: service %s and health %s, want %s and ok", commands, r.Service, r.Health, want)
		}
		if sentence := r.Survival.Text; strings.HasPrefix(sentence, "No required client") == (want == finding.OK) {
			t.Errorf("%s: the first sentence is %q", commands, sentence)
		}
	}
}

func TestClientsAreAwaitedAfterAnEdgeRestart(t *testing.T) {
	for commands, want := range map[string]bool{
		"add session on-edge":                        false,
		"add session on-edge restart":                true,
		"add session on-edge restart moved":          false,
		"add session on-edge restart session second": false,
		"add alarm restart":                          true,
	} {
		v, r := withEdge(t, commands)
		r.Clients = clientsOf(v, r)
		now := newSnapshot(r, v, v.TimeMS())
		if got := now.awaitedClients(); slices.Contains(got, "ts") != want {
			t.Errorf("%s: awaits %q", commands, got)
		}
		now.nowMS += resumeTime.Milliseconds()
		if got := now.awaitedClients(); got != nil {
			t.Errorf("%s: awaits %q after a minute", commands, got)
		}
	}
}

func TestLostSitePrecedesItsConsequences(t *testing.T) {
	v, r := withEdge(t, "cut cut-edge")
	lost(r, 2)
	judge(r, v)
	var got []string
	for _, f := range r.Findings {
		got = append(got, f.Name+" "+f.LostSite)
	}
	if want := []string{"site_cut_off ", "node_unreachable north", "edge_unreachable north"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
