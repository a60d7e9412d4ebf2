package ctl

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// down makes the last member one that can't be asked, as the node that answers finds it.
func down(f *fake) {
	m := f.status.Members[2]
	f.status.Members[2] = &apipb.Member{Id: m.Id, Site: m.Site, Address: m.Address, Voter: m.Voter, State: "unreachable", Error: "connection refused"}
	for _, o := range f.status.Members[:2] {
		o.Unreached = append(o.Unreached, &apipb.Unreached{Id: m.Id, Address: m.Address, Error: "no route to host"})
	}
	f.status.Health = "degraded"
	f.status.Clients = []*apipb.ClientStatus{{Name: "10.0.1.12", Kind: "csta", State: "unreachable", Node: "n3"}}
	f.status.Findings = []*apipb.Finding{{
		Name: "node_unreachable", Object: "n3", Node: "n3", Health: "degraded", Text: "n3 is unreachable: connection refused; n1 and n2 cannot reach it at 10.0.0.3:7400: no route to host",
		Todo: "check that linkd is running there, and that the nodes can reach each other's Raft and API ports",
	}}
}

// The exit status is what the node that answers makes of the cluster.
func TestHealth(t *testing.T) {
	for health, want := range map[string]int{"ok": exitOK, "degraded": exitUnhealthy, "unhealthy": exitUnhealthy, "no_leader": exitNoLeader} {
		f := newFake()
		f.status.Health = health
		f.status.Findings = []*apipb.Finding{{Text: "something is wrong", Todo: "mend it"}}
		r := run(t, []string{serve(t, f)}, "status")
		if r.code != want || !strings.Contains(r.out, "! something is wrong\n  mend it\n") {
			t.Errorf("%q: exit status %d, want %d\n%s", health, r.code, want, r.out)
		}
	}
}

func TestStatusCountsNoNoteAsAProblem(t *testing.T) {
	f := newFake()
	down(f)
	f.status.Findings = append(f.status.Findings, &apipb.Finding{Health: "ok", Text: "n2 is a witness"})
	r := run(t, []string{serve(t, f)}, "status")
	r.want(t, exitUnhealthy, "degraded: 1 problem")
	if !strings.Contains(r.out, "\nnote: n2 is a witness\n") {
		t.Errorf("the note is not marked as one:\n%s", r.out)
	}
}

func TestStoppedNodeLeadsToItsLog(t *testing.T) {
	run(t, []string{loopback.Address(t)}, "status").want(t, exitUnreachable, "journalctl -u holdline")
}

// One member down: the answer is complete all the same.
func TestStatusWithAMemberDown(t *testing.T) {
	f := newFake()
	down(f)
	addr := serve(t, f)
	for form, args := range map[string][]string{"txt": {"status"}, "json": {"status", "--json"}} {
		r := run(t, []string{loopback.Address(t), addr}, args...)
		r.want(t, exitUnhealthy, "degraded: 1 problem")
		golden(t, "status-member-down."+form, strings.ReplaceAll(r.out, addr, "127.0.0.1:7500"))
	}
	r := run(t, []string{addr}, "members", "--json")
	r.want(t, exitOK, "")
	golden(t, "members-member-down.json", r.out)
}

func TestStatusListsSeparateServers(t *testing.T) {
	f := newFake()
	f.status.Switches[0].Servers = []*apipb.ServerStatus{
		{Link: "pbx1-a", Address: "10.1.0.5:5038", Priority: 3, State: "up", SinceMs: now - 60_000, Calls: 2},
		{Link: "pbx1-b", Address: "10.2.0.5:5038", Priority: 2, State: "up", SinceMs: now - 5000},
		{Link: "pbx1-c", Address: "10.3.0.5:5038", Priority: 1, State: "disabled"},
	}
	addr := serve(t, f)
	for form, args := range map[string][]string{"txt": {"status"}, "json": {"status", "--json"}} {
		r := run(t, []string{addr}, args...)
		r.want(t, exitOK, "")
		golden(t, "status-servers."+form, r.out)
	}
}

func TestStatusCounters(t *testing.T) {
	r := run(t, []string{serve(t, newFake())}, "status", "--counters")
	if !strings.Contains(r.out, "facts_applied    90210\n") {
		t.Errorf("no counters in\n%s", r.out)
	}
}

// atLeast ends a context once the output has n times what it waits for.
type atLeast struct {
	bytes.Buffer
	what string
	n    int
	done context.CancelFunc
}

func (a *atLeast) Write(p []byte) (int, error) {
	n, err := a.Buffer.Write(p)
	if strings.Count(a.String(), a.what) >= a.n {
		a.done()
	}
	return n, err
}

func TestStatusIsWatchedThroughFailures(t *testing.T) {
	f := newFake()
	addr := serve(t, f)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	out := &atLeast{what: `"health":"ok"`, n: 3, done: cancel}
	var stderr bytes.Buffer
	t.Setenv("LINKCTL_ENDPOINTS", addr)
	code := Run(ctx, Std{strings.NewReader(""), out, &stderr}, []string{"linkctl", "--json", "status", "--watch", "1ms"})
	if code != exitInterrupted || !strings.Contains(stderr.String(), "interrupted") {
		t.Errorf("exit status %d, want 130; stderr %s", code, stderr.String())
	}
	lines := strings.SplitSeq(strings.TrimSpace(out.String()), "\n")
	for line := range lines {
		if !json.Valid([]byte(line)) {
			t.Errorf("not one JSON document a line: %s", line)
		}
	}

	ctx, cancel = context.WithCancel(t.Context())
	defer cancel()
	complaints := &atLeast{what: "no node could answer", n: 2, done: cancel}
	t.Setenv("LINKCTL_ENDPOINTS", loopback.Address(t))
	if code := Run(ctx, Std{strings.NewReader(""), &stderr, complaints}, []string{"linkctl", "status", "--watch", "1ms"}); code != exitInterrupted {
		t.Errorf("exit status %d, want 130: it should go on while nobody answers", code)
	}
}

func TestStatusShowsAnUnfinishedUpgrade(t *testing.T) {
	for level, want := range map[uint32]string{
		11: "; version 0.12.0, running as 0.11 until every node is upgraded\n",
		12: "; version 0.12.0\n",
		0:  "; version 0.12.0\n", // the cluster has not formed
	} {
		f := newFake()
		f.status.Version, f.status.Level = "0.12.0", level
		if r := run(t, []string{serve(t, f)}, "status"); !strings.Contains(r.out, want) {
			t.Errorf("at level %d, %q is missing from:\n%s", level, want, r.out)
		}
	}
}

func TestLostSiteCountsAsOneProblem(t *testing.T) {
	v := &statusView{StatusResponse: &apipb.StatusResponse{Health: "degraded", Verdict: &apipb.Verdict{Problems: []*apipb.Problem{{
		Finding: &apipb.Finding{Name: "site_cut_off"}, Consequences: []*apipb.Finding{{Name: "node_unreachable"}, {Name: "link_lost"}},
	}}}}}
	if err := v.result(); err == nil || err.Error() != "degraded: 1 problem" {
		t.Errorf("got %v, want one problem", err)
	}
}

func TestStaleTrialSelectsItsFindingsWithoutAVerdict(t *testing.T) {
	f := newFake()
	f.status.Findings = []*apipb.Finding{{Name: "node_open", Text: "n1 is open"}, {Name: "trial_limited", Text: "pbx1 refuses monitors"}}
	if r := run(t, []string{serve(t, f)}, "--stale", "trial"); !strings.Contains(r.out, "pbx1 refuses monitors") || strings.Contains(r.out, "n1 is open") {
		t.Errorf("%+v", r)
	}
}
