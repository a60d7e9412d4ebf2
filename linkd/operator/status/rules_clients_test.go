package status

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// threeSiteMachine is the state of the cluster that well describes.
func threeSiteMachine(t *testing.T) (*fsm.Machine, func(*fsmpb.Command)) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings()}}})
	for i, site := range []string{"east", "west", "north"} {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: fmt.Sprint("n", i+1), Site: site, Level: fsm.MaxLevel}}}})
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	return m, func(c *fsmpb.Command) { apply(c) }
}

// clientCommands change the state of client ts.
var clientCommands = map[string]*fsmpb.Command{
	"island":   {Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Island: "n2"}}}},
	"add":      {Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "ts", Addresses: []string{"192.0.2.1"}}}}},
	"optional": {Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "ts", Addresses: []string{"192.0.2.1"}, Optional: true}}}},
	"remove":   {Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "ts"}}},
	"open":     {Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "client:ts", Name: "ts", LifeMs: 60_000}}},
	"attach":   {Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n3", Nonce: "x"}}},
	"alarm":    {Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: &fsmpb.ChangeAlarms{Term: 1, Raise: []*fsm.Alarm{{Name: "client_absent", Object: "ts"}}}}},
	"cut":      {Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n3"}}}},
}

func TestClientFindingsLeaveTheHealthAlone(t *testing.T) {
	const gone = "client ts has disconnected, and receives no events"
	seen := func(node, state string, proxied bool) []*apipb.ClientStatus {
		return []*apipb.ClientStatus{{Name: "ts", Configured: true, Kind: "csta", Node: node, State: state, Listener: "csta", Proxied: proxied}}
	}
	for name, test := range map[string]struct {
		commands string
		observed []*apipb.ClientStatus
		want     string
	}{
		"never connected":        {"add", nil, ""},
		"its session remains":    {"add open", nil, gone},
		"a node remembers it":    {"add", seen("n1", "away", false), gone},
		"only its alarm remains": {"add alarm", nil, gone},
		"all traces":             {"add open alarm", seen("n1", "away", false), gone},
		"silent":                 {"add", seen("n1", "silent", false), "client ts has stopped responding to node n1"},
		"optional":               {"optional open alarm", seen("n1", "silent", false), ""},
		"removed":                {"add open alarm remove", seen("n1", "away", false), ""},
		"back through a proxy":   {"add open alarm", seen("n2", "connected", true), ""},
		"on an edge":             {"add", seen("e1", "connected", false), ""},
		"on an unknown listener": {"add open attach", nil, ""},
		"on its switch's island": {"add island", seen("n2", "connected", false), ""},
		"directly on a voter":    {"add", seen("n2", "connected", false), "if their node's host dies, these clients receive nothing until their own keepalive expires: ts"},
	} {
		t.Run(name, func(t *testing.T) {
			m, apply := threeSiteMachine(t)
			for command := range strings.FieldsSeq(test.commands) {
				apply(clientCommands[command])
			}
			r := well()
			r.Members[2].State, r.Clients = "follower", test.observed
			r.Members[1].Listeners = []*apipb.ListenerInfo{{Name: "csta", Switches: []string{"pbx"}}}
			judge(r, m.View())
			got := ""
			for _, f := range r.Findings {
				got += f.Text
			}
			if got != test.want || r.Health != finding.OK {
				t.Errorf("%s with %q, want ok with %q", r.Health, got, test.want)
			}
		})
	}
}

func TestClientOfAnUnreachableNodeIsAbsent(t *testing.T) {
	m, apply := threeSiteMachine(t)
	for _, command := range []string{"add", "open", "attach", "cut"} {
		apply(clientCommands[command])
	}
	r := well()
	lost(r, 2)
	r.Clients = clientsOf(m.View(), r)
	if found := absentClients(newSnapshot(r, m.View(), 0)); len(found) != 1 || !strings.Contains(found[0].Text, "node n3 became unreachable") {
		t.Errorf("findings: %v", found)
	}
}

func TestStaleAttachmentHidesNoAbsence(t *testing.T) {
	m, apply := threeSiteMachine(t)
	for _, command := range []string{"add", "open", "attach"} {
		apply(clientCommands[command])
	}
	r := well()
	r.Members[2].ListenersKnown = true
	if got := clientsOf(m.View(), r); len(got) != 1 || got[0].State != clientAway {
		t.Errorf("its node reports no connection, but got %v", got)
	}
}
