package status

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// serverPair is a switch with the separate servers a and b, which are up, and the disabled link c. Link a
// has the claim. Log time stays at 1.
type serverPair struct {
	*fsm.Machine
	apply func(*fsmpb.Command)
	facts uint64
}

func newServerPair(t *testing.T) *serverPair {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	sw := &fsmpb.Switch{Name: "pbx", Protocol: "asterisk", Settings: []*fsmpb.Option{{Name: "separate_servers", Value: "true"}}}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1001"}}}}})
	for _, name := range []string{"a", "b", "c"} {
		link := &fsmpb.Link{Name: name, Switch: "pbx", Address: name + ":5038", Disabled: name == "c"}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: link}}})
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1, Servers: true}}})
	p := &serverPair{Machine: m, apply: apply}
	p.report("a", fsmpb.ServerReport_JOINED, "")
	p.report("b", fsmpb.ServerReport_JOINED, "")
	return p
}

func (p *serverPair) fact(f *fsmpb.Fact) {
	p.facts++
	f.Link, f.Epoch, f.Ordinal = "a", 1, p.facts
	p.apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

func (p *serverPair) report(server string, kind fsmpb.ServerReport_Kind, sameAs string) {
	p.fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: kind, SameAs: sameAs}}})
}

func (p *serverPair) pause(server string, paused bool) {
	queues := &fsmpb.Memberships{Items: []*fsmpb.Membership{{Queue: "7000", Paused: paused}, {Queue: "7001", Paused: true}}}
	p.fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Device: "1001", Queues: queues}}})
}

// status is that of a healthy cluster with this switch, after its resync.
func (p *serverPair) status() *apipb.StatusResponse {
	r := well()
	r.Switches = Switches(p.View())
	r.Switches[0].Status = "normal"
	return r
}

func TestStatusShowsEachServer(t *testing.T) {
	for name, tc := range map[string]struct {
		change       func(*serverPair)
		downLinks    []string
		states, link string
		findings     []string
	}{
		"both are up": {change: func(*serverPair) {}, states: "up up disabled", link: "a"},
		"the claimed link's server is lost": {
			change: func(p *serverPair) { p.report("a", fsmpb.ServerReport_LOST, "") }, downLinks: []string{"a"},
			states: "down up disabled", link: "b",
			findings: []string{"server_lost: server a of switch pbx is down, and its calls are not reported: no route to host"},
		},
		"a server reconnects": {
			change: func(*serverPair) {}, downLinks: []string{"b"},
			states: "up up disabled", link: "a",
			findings: []string{"link_lost: link b of switch pbx on n1 and n2 is down: no route to host"},
		},
		"one server has two addresses": {
			change: func(p *serverPair) { p.report("b", fsmpb.ServerReport_DUPLICATE, "a") },
			states: "up duplicate disabled", link: "a",
			findings: []string{"server_duplicate: links a and b of switch pbx lead to the same server: only a is read"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newServerPair(t)
			tc.change(p)
			r := p.status()
			for _, link := range tc.downLinks {
				down(r, link)
			}
			judge(r, p.Machine.View())
			var states, findings []string
			for _, s := range r.Switches[0].Servers {
				states = append(states, s.State)
			}
			for _, f := range r.Findings {
				findings = append(findings, f.Name+": "+f.Text)
			}
			if got := strings.Join(states, " "); got != tc.states || r.Switches[0].Link != tc.link {
				t.Errorf("servers %q and link %s, want %q and %s", got, r.Switches[0].Link, tc.states, tc.link)
			}
			if diff := cmp.Diff(tc.findings, findings); diff != "" || (r.Health == finding.OK) != (tc.findings == nil) {
				t.Errorf("health %s, findings (-want +got):\n%s", r.Health, diff)
			}
		})
	}
}

func TestNoServerIsUpWhileTheSwitchIsDown(t *testing.T) {
	p := newServerPair(t)
	p.apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "a", Epoch: 1}}})
	if up := LinksUp(p.status().Switches[0].Servers); up != nil {
		t.Errorf("servers %q are up, want none", up)
	}
}

func TestOnlyALastingPauseDifferenceIsReported(t *testing.T) {
	p := newServerPair(t)
	findingsAfter := func(ms int64) []*apipb.Finding {
		return differingPauses(newSnapshot(p.status(), p.View(), 1+ms))
	}
	p.pause("a", false)
	p.pause("b", true)
	if got := findingsAfter(29_999); got != nil {
		t.Errorf("before 30 s: %v, want no finding", got)
	}
	if got := findingsAfter(30_000); len(got) != 1 || !strings.HasSuffix(got[0].Text, "1001 (paused on b)") {
		t.Errorf("after 30 s: %v, want 1001 paused on b", got)
	}
	p.pause("a", true)
	if got := findingsAfter(30_000); got != nil {
		t.Errorf("once the servers agree: %v, want no finding", got)
	}
}

func TestAFollowerMustCoverEveryServerThatIsUp(t *testing.T) {
	p := newServerPair(t)
	covered := func() uint64 {
		r := p.status()
		r.Switches[0].Monitored, r.Members[1].State = 10, "follower"
		r.Links[1].Standby, r.Links[1].Covered = "hot", 10 // only a on n2
		addCover(r)
		return r.Switches[0].Covered
	}
	if got := covered(); got != 0 {
		t.Errorf("without a standby on b, %d devices are covered, want 0", got)
	}
	p.report("b", fsmpb.ServerReport_LOST, "")
	if got := covered(); got != 10 {
		t.Errorf("after the loss of b, %d devices are covered, want 10", got)
	}
}
