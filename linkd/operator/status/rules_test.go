package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// well is what three members say of a cluster in which all is well.
func well() *apipb.StatusResponse {
	r := &apipb.StatusResponse{
		Applied: &apipb.Applied{Node: "n1", ClusterId: "c"}, Leader: "n1", Switches: []*apipb.SwitchStatus{{Name: "pbx", Status: "normal", Link: "a"}},
		Links: []*apipb.LinkInfo{
			{Name: "a", Switch: "pbx", Node: "n1", State: "active"}, {Name: "a", Switch: "pbx", Node: "n2", State: "standby"},
			{Name: "b", Switch: "pbx", Node: "n1", State: "spare"}, {Name: "b", Switch: "pbx", Node: "n2", State: "standby"},
			{Name: "c", Switch: "pbx", Node: "n1", State: "disabled"},
		},
	}
	for i := range 3 {
		id := fmt.Sprintf("n%d", i+1)
		r.Members = append(r.Members, &apipb.Member{Id: id, Address: id + ":7400", Voter: true, Hash: "9f86", HashIndex: 1024, Leader: "n1", Term: 7})
	}
	return r
}

// lost makes a member one that can't be asked.
func lost(r *apipb.StatusResponse, i int) {
	m := r.Members[i]
	r.Members[i] = &apipb.Member{Id: m.Id, Address: m.Address, Voter: m.Voter, State: "unreachable", Error: "connection refused"}
}

// cutOff makes a member one that answers and hears none of the others.
func cutOff(r *apipb.StatusResponse, i int) {
	m := r.Members[i]
	m.State, m.Leader, m.Behind = "candidate", "", 1630
	for _, o := range r.Members {
		if o != m {
			o.Unreached = append(o.Unreached, &apipb.Unreached{Id: m.Id, Address: m.Address, Error: "no route to host"})
			m.Unreached = append(m.Unreached, &apipb.Unreached{Id: o.Id, Address: o.Address, Error: "no route to host"})
		}
	}
}

// down makes a link one that doesn't work, on each node.
func down(r *apipb.StatusResponse, link string) {
	for _, l := range r.Links {
		if l.Name == link {
			l.State, l.LastError = "down", "no route to host"
		}
	}
}

func leaderLacksPassword(r *apipb.StatusResponse) {
	r.Switches[0].Status, r.Links = "disabled", r.Links[:2]
	r.Links[0].State, r.Links[0].LoginError = "down", "no password"
}

func TestRules(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*apipb.StatusResponse)
		health string
		want   []string // name, object: text
	}{
		"all is well": {func(*apipb.StatusResponse) {}, "ok", nil},
		"timing and placement differ": {func(r *apipb.StatusResponse) {
			r.Members[0].Timing, r.Members[0].Placement = "wan", "stay"
			r.Members[2].Timing, r.Members[2].Placement = "lan", "nearest"
		}, "degraded", []string{
			`settings_differ timing: timing differs between nodes (n1 has "wan", n3 has "lan"): a node with shorter timeouts can depose a healthy leader`,
			`settings_differ placement: placement differs between nodes (n1 has "stay", n3 has "nearest"): leader placement depends on which node leads`,
		}},
		"two timings with the same lease": {func(r *apipb.StatusResponse) {
			r.Members[0].Timing, r.Members[1].Timing = "standard", "metro"
		}, "ok", nil},
		"one node prefers a site": {func(r *apipb.StatusResponse) {
			r.Members[0].Timing, r.Members[1].Timing, r.Members[1].PreferredSite = "lan", "lan", "east"
		}, "degraded", []string{`settings_differ preferred_site: preferred_site differs between nodes (n1 has "", n2 has "east"): leadership can move back and forth`}},
		"a witness has no path to the switch": {func(r *apipb.StatusResponse) {
			r.Members[1].State, r.Links[1].State = "drained", "down"
		}, "ok", nil},
		"the leader has yet to claim a link": {func(r *apipb.StatusResponse) { r.Links[0].State = "connecting" }, "degraded",
			[]string{"switch_impaired pbx: switch pbx has no active link yet"}},
		"the leader's links are unknown": {func(r *apipb.StatusResponse) { r.Links[0].State = "unreachable node" }, "ok", nil},
		"a planned switchover":           {func(r *apipb.StatusResponse) { r.Links[0].State, r.Links[1].State = "standby", "draining" }, "ok", nil},
		"a standby's first attempt":      {func(r *apipb.StatusResponse) { r.Links[1].State = "connecting" }, "ok", nil},
		"a standby's second attempt": {func(r *apipb.StatusResponse) { r.Links[1].State, r.Links[1].LastError = "connecting", "i/o timeout" }, "degraded",
			[]string{"link_lost a: link a of switch pbx on n2 is connecting: i/o timeout"}},
		"a member is down": {func(r *apipb.StatusResponse) { lost(r, 2) }, "degraded",
			[]string{"node_unreachable n3: n3 is unreachable: connection refused"}},
		"two are down": {func(r *apipb.StatusResponse) { lost(r, 2); lost(r, 1) }, "unhealthy",
			[]string{"no_majority : 2 of 3 voters are unreachable from this node", "node_unreachable n2: n2 is unreachable: connection refused", "node_unreachable n3: n3 is unreachable: connection refused"}},
		"a non-voter is down": {func(r *apipb.StatusResponse) { r.Members[2].Voter = false; lost(r, 2) }, "degraded",
			[]string{"node_unreachable n3: n3 is unreachable: connection refused"}},
		"a member is cut off": {func(r *apipb.StatusResponse) { cutOff(r, 2) }, "degraded",
			[]string{"node_unreachable n3: n3 has no contact with a leader; n1 and n2 cannot reach it at n3:7400: no route to host", "node_behind n3: n3 is 1630 entries behind"}},
		"one way is cut": {func(r *apipb.StatusResponse) {
			r.Members[1].Unreached = []*apipb.Unreached{{Id: "n3", Address: "n3:7400", Error: "no response in time"}}
		}, "degraded",
			[]string{"node_unreachable n3: n3 responds; n2 cannot reach it at n3:7400: no response in time"}},
		"two leaders": {func(r *apipb.StatusResponse) { r.Members[2].Leader = "n3" }, "degraded",
			[]string{"node_unreachable n3: n3 follows n3, not n1"}},
		"a node whose Raft has not started": {func(r *apipb.StatusResponse) { r.Members[2].Leader, r.Members[2].Term = "", 0 }, "ok", nil},
		"no leader": {func(r *apipb.StatusResponse) {
			r.Leader = ""
			for _, m := range r.Members {
				m.Leader = ""
			}
		}, "no_leader",
			[]string{"no_leader : no leader is elected, so no events or requests are forwarded"}},
		"not formed yet": {func(r *apipb.StatusResponse) {
			r.Applied.ClusterId, r.Leader = "", ""
			r.Members[0].Unreached = []*apipb.Unreached{{Id: "n3", Address: "n3:7400", Error: "connection refused"}}
		}, "no_leader",
			[]string{"not_formed n3: n3 is missing: the cluster forms once every peer is up, and n1 cannot reach it at n3:7400: connection refused"}},
		"not formed, and all are there": {func(r *apipb.StatusResponse) {
			r.Applied.ClusterId, r.Leader = "", ""
			r.Members[1].Findings = []*apipb.Finding{finding.NodeNotReady.New(finding.Degraded, "n2", "", "is starting"), finding.NotFormed.New(finding.Degraded, "n2", "", "has not joined a cluster yet: n3 has other peers in its file")}
		}, "no_leader",
			[]string{"not_formed n2: n2 has not joined a cluster yet: n3 has other peers in its file"}},
		"states differ": {func(r *apipb.StatusResponse) { r.Members[2].Hash = "0000" }, "unhealthy",
			[]string{"states_differ : state hash mismatch: n1 and n3 after entry 1024"}},
		"states differ, and one knows that it is the odd one": {func(r *apipb.StatusResponse) {
			r.Members[2].Hash = "0000"
			r.Members[2].Findings = []*apipb.Finding{finding.StatesDiffer.New(finding.Degraded, "", "", "has a state hash mismatch")}
		}, "degraded",
			[]string{"states_differ : n3 has a state hash mismatch"}},
		"no common checkpoint": {func(r *apipb.StatusResponse) {
			r.Members[2].Hash, r.Members[2].HashIndex = "0000", 1026
			for _, m := range r.Members {
				m.Applied = 1100
			}
		}, "unhealthy", []string{"states_differ : state hash mismatch: n1 and n3 have no common checkpoint (entries 1024 and 1026)"}},
		"hashes of different releases": {func(r *apipb.StatusResponse) { r.Members[2].Hash, r.Members[2].Version = "0000", "older" }, "ok", nil},
		"hashes of different entries":  {func(r *apipb.StatusResponse) { r.Members[2].Hash, r.Members[2].HashIndex = "0000", 9 }, "ok", nil},
		"a device isn't heard": {func(r *apipb.StatusResponse) { r.Switches[0].Unheard = []string{"1005", "1006"} }, "degraded",
			[]string{"devices_unheard pbx: switch pbx does not report on 1005, 1006: the state of calls there is unknown"}},
		"a broken assumption": {func(r *apipb.StatusResponse) {
			for _, l := range r.Links {
				l.BrokenAssumptions = []*apipb.BrokenAssumption{{Name: "monitor_lag", Text: "lags", Todo: "set monitor_lag"}}
			}
		}, "ok", []string{"assumption_broken pbx: switch pbx lags"}},
		"links to different servers": {func(r *apipb.StatusResponse) { r.Links[0].LastError = "different servers behind links a and b" }, "degraded",
			[]string{"servers_differ pbx: switch pbx has different servers behind links a and b; a link change between them clears all calls"}},
		"the active link doesn't bring all": {func(r *apipb.StatusResponse) { r.Links[0].LastError = "nothing of queues" }, "degraded",
			[]string{"devices_unheard pbx: switch pbx does not report all events: nothing of queues"}},
		"a node knows something": {func(r *apipb.StatusResponse) {
			r.Members[1].Findings = []*apipb.Finding{finding.DiskNearlyFull.New(finding.Unhealthy, "n2", "make room", "has 5 MiB left")}
		}, "unhealthy",
			[]string{"disk_nearly_full n2: n2 has 5 MiB left"}},
		"good to know": {func(r *apipb.StatusResponse) {
			r.Members[1].Findings = []*apipb.Finding{finding.NodeDrained.New(finding.OK, "n2", "", "is drained")}
		}, "ok",
			[]string{"node_drained n2: n2 is drained"}},
		"messages were lost": {func(r *apipb.StatusResponse) { r.Switches[0].Status = "messagesLost" }, "degraded",
			[]string{"switch_impaired pbx: switch pbx is messagesLost"}},
		"the switch is disabled": {func(r *apipb.StatusResponse) {
			r.Switches[0].Status, r.Switches[0].Reason = "disabled", "all links are down"
		}, "unhealthy",
			[]string{"switch_out_of_service pbx: switch pbx is out of service (system status: disabled): all links are down"}},
		"a link is silent": {func(r *apipb.StatusResponse) { r.Links[0].SilentMs = 12_345 }, "degraded",
			[]string{"link_silent a: link a of switch pbx on n1 is silent: no response for 12.3s"}},
		"a link is down on one node": {func(r *apipb.StatusResponse) {
			r.Links[3].State, r.Links[3].LastError = "down", "no route to host"
		}, "degraded",
			[]string{"link_lost b: link b of switch pbx on n2 is down: no route to host"}},
		"a link is down": {func(r *apipb.StatusResponse) { down(r, "b") }, "degraded",
			[]string{"link_lost b: link b of switch pbx on n1 and n2 is down: no route to host", "no_spare_link pbx: 1 of 2 links of switch pbx are working: no spare is left"}},
		"a link is down where it is needed": {func(r *apipb.StatusResponse) {
			down(r, "b")
			r.Links[3].State = "idle"
		}, "degraded",
			[]string{"link_lost b: link b of switch pbx on n1 is down: no route to host", "no_spare_link pbx: 1 of 2 links of switch pbx are working: no spare is left"}},
		"a spare that nobody needs yet": {func(r *apipb.StatusResponse) { r.Links[2].State, r.Links[3].State = "idle", "idle" }, "ok", nil},
		"the only link that there is":   {func(r *apipb.StatusResponse) { r.Links = r.Links[:2] }, "ok", nil},
		"all links are disabled": {func(r *apipb.StatusResponse) {
			r.Switches[0].Status, r.Links = "disabled", r.Links[4:]
		}, "unhealthy", []string{"switch_out_of_service pbx: switch pbx is out of service (system status: disabled) (linkctl links enable c)"}},
		"a rejected password with open links": {func(r *apipb.StatusResponse) { r.Links[1].LoginError, r.Links[3].LoginError = "rejected", "rejected" }, "degraded",
			[]string{"login_failing pbx@n2: n2 has no working password for switch pbx, so its next login will fail: rejected"}},
		"a new switch that only a follower can use": {func(r *apipb.StatusResponse) { leaderLacksPassword(r) }, "degraded", []string{
			"switch_pending pbx: new switch pbx is not in service yet, and awaits its password on n1", "link_lost a: link a of switch pbx on n1 is down"}},
		"a used switch that only a follower can use": {func(r *apipb.StatusResponse) { leaderLacksPassword(r); r.Switches[0].Epoch = 1 }, "unhealthy", []string{
			"switch_out_of_service pbx: switch pbx is out of service (system status: disabled)", "link_lost a: link a of switch pbx on n1 is down"}},
		"a new switch that no node can use": {func(r *apipb.StatusResponse) { leaderLacksPassword(r); r.Members = r.Members[:1] }, "unhealthy", []string{
			"switch_out_of_service pbx: switch pbx is out of service (system status: disabled)", "link_lost a: link a of switch pbx on n1 is down"}},
		"the worst of several": {func(r *apipb.StatusResponse) { r.Switches[0].Status = "disabled"; lost(r, 2) }, "unhealthy",
			[]string{"switch_out_of_service pbx: switch pbx is out of service (system status: disabled)", "node_unreachable n3: n3 is unreachable: connection refused"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := well()
			tc.change(r)
			judge(r, fsm.New().View())
			var got []string
			for _, f := range r.Findings {
				text := fmt.Sprintf("%s %s: %s", f.Name, f.Object, f.Text)
				if strings.HasPrefix(f.Todo, "linkctl links enable") {
					text += " (" + f.Todo + ")"
				}
				got = append(got, text)
				if _, known := finding.Lookup(f.Name); !known {
					t.Errorf("%s is no kind", f.Name)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" || r.Health != tc.health {
				t.Errorf("%s, want %s (-want +got):\n%s", r.Health, tc.health, diff)
			}
		})
	}
}

// A token is spoken of in the last tenth of its time, a long one for 30 days.
func TestTokensThatEnd(t *testing.T) {
	const day = 24 * time.Hour
	m := machine(t, []*fsmpb.Node{{Id: "n1", Level: fsm.MaxLevel}})
	var entry fsmpb.Entry
	for name, life := range map[string]time.Duration{"year": 365 * day, "decade": 3650 * day, "revoked": 10 * day, "week": 7 * day} {
		entry.Commands = append(entry.Commands, &fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: &fsmpb.PutToken{Token: &fsm.Token{
			Name: name, Role: fsmpb.Role_READER, Hash: make([]byte, 32), EndsMs: life.Milliseconds()}}}})
	}
	entry.Commands = append(entry.Commands, &fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "revoked"}}})
	if _, err := m.ApplyEntry(100, 1, &entry); err != nil {
		t.Fatal(err)
	}
	for now, want := range map[time.Duration][]string{
		day: nil, 7*day - 16*time.Hour: {"week"}, 7 * day: nil, 10*day - time.Hour: nil, 334 * day: nil, 336 * day: {"year"}, 3619 * day: nil, 3621 * day: {"decade"},
	} {
		var got []string
		for _, f := range expiringTokens(&snapshot{state: m.View(), nowMS: now.Milliseconds()}) {
			got = append(got, f.Object)
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %s: %q, want %q", now, got, want)
		}
	}
}

func TestChangeGoesOn(t *testing.T) {
	m := machine(t, []*fsmpb.Node{{Id: "n1", Level: fsm.MaxLevel}})
	for i, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_DraftPlan{DraftPlan: &fsmpb.DraftPlan{Steps: []*fsm.Step{{N: 1}, {N: 2}}}}},
		{Kind: &fsmpb.Command_AcceptPlan{AcceptPlan: &fsmpb.AcceptPlan{Plan: 1, Steps: 2, MadeFor: m.View().Counters().Provisioned}}},
		{Kind: &fsmpb.Command_TakeStep{TakeStep: &fsmpb.TakeStep{Plan: 1, Step: 1}}},
		{Kind: &fsmpb.Command_TakeStep{TakeStep: &fsmpb.TakeStep{Plan: 1, Step: 2}}},
	} {
		if r, err := m.ApplyEntry(uint64(100+i), 1, &fsmpb.Entry{Commands: []*fsmpb.Command{c}}); err != nil || r[0].Err != nil {
			t.Fatalf("%v: %v, %v", c, r, err)
		}
		found := unfinishedChange(&snapshot{state: m.View()})
		health := worstHealth(found, finding.Cluster)
		want := []string{"", "2 of 2 steps remain", "1 of 2 steps remain", ""}[i]
		added := unservedSwitches(&snapshot{state: m.View(), switches: []*apipb.SwitchStatus{{Name: "west", Status: "disabled"}}})
		if finding.SwitchPending.Matches(added[0]) != (want != "") {
			t.Errorf("after %v, a new switch has %v", c, added)
		}
		if got := fmt.Sprint(found); (want == "") != (len(found) == 0) || !strings.Contains(got, want) || health != finding.OK {
			t.Errorf("after %v: %s, want %q", c, got, want)
		}
	}
}

// Who gets nothing because of a limit sees it in the status.
func TestLimitsThatAreReached(t *testing.T) {
	m, apply := newMachine(t, 1)
	settings := fsm.DefaultSettings()
	settings.Sessions, settings.MonitorsPerSession = 2, 1
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Settings: settings}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	found := func() (all []string) {
		s := &snapshot{state: m.View()}
		for _, f := range append(sessionLimit(s), monitorLimits(s)...) {
			all = append(all, f.Name+" "+f.Object)
		}
		return all
	}
	for i, want := range [][]string{nil, {"limit_reached sessions"}} {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: fmt.Sprint(i), Name: fmt.Sprint("ts", i), LifeMs: 1000}}})
		if got := found(); !slices.Equal(got, want) {
			t.Errorf("%d sessions: %q, want %q", i+1, got, want)
		}
	}
}

func TestHalfOfTheVotersAreNoQuorum(t *testing.T) {
	r := well()
	lost(r, 1)
	if found := lostQuorum(&snapshot{members: r.Members[:2]}); len(found) != 1 {
		t.Errorf("one of two voters is lost, and the findings are %v", found)
	}
}
