package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

var linkCommands = map[string]*fsmpb.Command{
	"link":    {Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "a", Switch: "pbx", Address: "pbx:1040"}}}},
	"exposed": {Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: &fsmpb.ChangeAlarms{Term: 1, Raise: []*fsm.Alarm{{Name: "protection_lost"}}}}},
}

func connectedTo(node string) func(*apipb.StatusResponse) {
	return func(r *apipb.StatusResponse) {
		r.Clients = []*apipb.ClientStatus{{Name: "ts", Configured: true, Kind: "csta", State: clientConnected, Node: node, Listener: "csta"}}
	}
}

func reporting(node string, k finding.Kind, health string) func(*apipb.StatusResponse) {
	return func(r *apipb.StatusResponse) { MemberOf(r, node).Findings = findings{k.New(health, node, "", "")} }
}

// reportChanges change the reports of a healthy cluster.
var reportChanges = map[string]func(*apipb.StatusResponse){
	"no-standby":     func(r *apipb.StatusResponse) { r.Links[1].Standby = "" },
	"draining":       func(r *apipb.StatusResponse) { r.Links[3].State = "draining" },
	"no-leader":      func(r *apipb.StatusResponse) { r.Leader = "" },
	"n1-down":        func(r *apipb.StatusResponse) { lost(r, 0) },
	"n3-down":        func(r *apipb.StatusResponse) { lost(r, 2) },
	"e1-alone":       func(r *apipb.StatusResponse) { MemberOf(r, "e1").Leader = "" },
	"e1-drained":     func(r *apipb.StatusResponse) { MemberOf(r, "e1").State = "drained" },
	"own-edge":       func(r *apipb.StatusResponse) { MemberOf(r, "e1").Address = "192.0.2.1:7400" },
	"e1-starts":      reporting("e1", finding.NodeNotReady, finding.Degraded),
	"n2-full":        reporting("n2", finding.DiskNearlyFull, finding.Unhealthy),
	"no-agent":       reporting("n2", finding.AgentMissing, finding.OK),
	"at-e1":          connectedTo("e1"),
	"at-n2":          connectedTo("n2"),
	"cisco":          func(r *apipb.StatusResponse) { r.Clients[0].Kind = "cisco" },
	"n2-down":        func(r *apipb.StatusResponse) { lost(r, 1) },
	"ts-silent":      func(r *apipb.StatusResponse) { r.Clients[0].State = clientSilent },
	"ts-gone":        func(r *apipb.StatusResponse) { MemberOf(r, "e1").ListenersKnown = true },
	"ts-left":        leftListenerOf("pbx"),
	"ts-unmonitored": func(r *apipb.StatusResponse) { leftListenerOf("pbx")(r); r.Clients[0].State = clientUnmonitored },
	"left-west":      leftListenerOf("west"),
	"refused":        refuseEverywhere("192.0.2.7", "192.0.2.8"),
	"pbx-down":       func(r *apipb.StatusResponse) { r.Switches[0].Status = "disabled" },
	"pbx-silent":     func(r *apipb.StatusResponse) { r.Links[0].SilentMs = 7250 },
	"standby-silent": func(r *apipb.StatusResponse) { r.Links[1].SilentMs = 7250 },
	"all-silent": func(r *apipb.StatusResponse) {
		for _, l := range r.Links {
			if IsOpen(l) {
				l.SilentMs = 7250
			}
		}
	},
	"given-up": func(r *apipb.StatusResponse) {
		r.Switches[0].Status, r.Switches[0].Reason = "partiallyDisabled", driver.ErrSilent.Error()
		for _, l := range r.Links {
			l.State = "down"
		}
	},
	"with-west": func(r *apipb.StatusResponse) {
		r.Switches = append(r.Switches, &apipb.SwitchStatus{Name: "west", Status: "normal"})
	},
}

// judged returns the status of a protected cluster with an edge, after some commands and changes.
func judged(t *testing.T, commands, changes string) *apipb.StatusResponse {
	return judgedBy(t, Observer{Uptime: time.Hour}, commands, changes)
}

func judgedBy(t *testing.T, o Observer, commands, changes string) *apipb.StatusResponse {
	v, r := withEdge(t, "link "+commands)
	for _, m := range r.Members {
		m.State = "follower"
	}
	r.Members[0].State, r.Links[1].Standby = "leader", "hot"
	for name := range strings.FieldsSeq(changes) {
		reportChanges[name](r)
	}
	Judge(r, v, v.TimeMS(), o)
	return r
}

// summary is the health without and with the clients, the condition, and a word for each unusual answer.
func summary(r *apipb.StatusResponse) string {
	v := r.Verdict
	var words []string
	for word, applies := range map[string]bool{
		"missing": v.ClientObstacle != "", "attached": v.AttachedClients != nil, "unseen": v.UnseenClients != nil,
		"exposed": !v.Protected, "pending": v.Pending != nil, "blocked": len(v.Obstacles) > 0, "unsettled": !v.Settled,
	} {
		if applies {
			words = append(words, word)
		}
	}
	return fmt.Sprint(r.Health, " ", v.HealthWithClients, " ", v.Condition, " ", distinct(words))
}

func TestVerdictAnswersItsQuestions(t *testing.T) {
	for _, c := range []struct{ commands, changes, want string }{
		{"", "", "ok ok ok []"},
		{"", "no-agent", "ok ok attention []"},
		{"", "n2-full", "unhealthy unhealthy unhealthy [blocked exposed pending]"},
		{"", "no-leader", "no_leader no_leader no_leader [blocked exposed missing]"},
		{"", "n1-down", "degraded degraded leader_lost [blocked exposed pending]"},
		{"", "no-standby", "ok ok ok [blocked exposed pending]"},
		{"exposed", "no-standby", "ok ok attention [blocked exposed]"},
		{"exposed", "", "ok ok ok []"},
		{"", "draining", "ok ok ok [unsettled]"},
		{"", "e1-alone", "ok ok ok [blocked]"},
		{"", "e1-starts", "ok ok degraded [blocked unsettled]"},
		{"add", "", "ok ok ok [unseen]"},
		{"optional", "", "ok ok ok []"},
		{"add", "at-e1", "ok ok ok []"},
		{"add session on-edge", "at-e1", "ok ok ok [attached]"},
		{"add session on-edge", "at-e1 e1-drained", "ok ok degraded [missing pending]"},
		{"add session on-edge restart", "at-e1", "ok ok ok [missing pending unsettled]"},
		{"add session on-edge restart", "", "ok ok degraded [missing pending unsettled]"},
		{"add session on-edge cut-edge", "", "ok unhealthy unserved [missing]"},
	} {
		r := judged(t, c.commands, c.changes)
		if got := summary(r); got != c.want {
			t.Errorf("%s, %s: got %q, want %q; %v", c.commands, c.changes, got, c.want, r.Verdict)
		}
	}
}

func TestLostSiteIsOneProblemUnlessOnlyOnePartHasFailed(t *testing.T) {
	r := judged(t, "cut cut-edge exposed", "n3-down")
	if p := r.Verdict.Problems; len(p) != 1 || len(p[0].Consequences) != 3 {
		t.Errorf("with its voter and its edge: %v", p)
	}
	v := new(apipb.Verdict)
	(&snapshot{leader: "n1"}).group(v, slices.DeleteFunc(r.Findings, finding.EdgeUnreachable.Matches))
	if len(v.Problems) != 3 || v.Problems[0].Consequences != nil {
		t.Errorf("with only its voter: %v", v.Problems)
	}
}

func TestClientOnAVoterIsSentBackToItsEdge(t *testing.T) {
	for changes, want := range map[string]string{
		"at-n2": "run an edge", "at-n2 own-edge": "to it: switch a T-Server pair over", "at-n2 own-edge cisco": "to it (docs",
	} {
		notes := judged(t, "add", changes).Verdict.Notes
		if len(notes) != 1 || !strings.Contains(notes[0].Todo, want) {
			t.Errorf("%s: got %v, want %q", changes, notes, want)
		}
	}
}

func TestFullDiskIsNoPromise(t *testing.T) {
	if s := judged(t, "", "n2-full").Survival; s.Survives || !strings.HasPrefix(s.Text, "The data disk of node n2 is full") {
		t.Errorf("survives: %t; %s", s.Survives, s.Text)
	}
}

func TestSilentSwitchIsOneProblem(t *testing.T) {
	r := judged(t, "exposed", "all-silent")
	silent := 0
	for _, f := range r.Findings {
		if finding.LinkSilent.Matches(f) {
			silent++
		}
	}
	p := r.Verdict.Problems
	if len(p) != 1 || p[0].Finding.Node != "n1" || len(p[0].Consequences) != len(r.Findings)-1 || silent < 2 {
		t.Errorf("problems %q of the findings %v", outline(r), r.Findings)
	}
	if got := outline(judged(t, "", "given-up")); len(got) != 1 || !strings.HasPrefix(got[0], "switch_out_of_service: link_lost") {
		t.Errorf("after the links were given up: %q", got)
	}
	if got := outline(judged(t, "", "standby-silent n2-full")); len(got) != 2 {
		t.Errorf("a silent standby beside a full disk gives %q", got)
	}
}
