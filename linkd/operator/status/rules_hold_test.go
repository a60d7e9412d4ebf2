package status

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestStatusNotesAHoldAndTheVotersWithoutIt(t *testing.T) {
	m, apply := threeSiteMachine(t)
	level := m.View().Level()
	// Each step restarts a voter with the next version.
	for _, step := range []struct {
		node    string
		offered uint32
		want    string
	}{
		{"n1", level + 1, ""},
		{"n2", level, "upgrade_held hold_missing"},
		{"n1", level, "upgrade_held"},
		{"n1", level - 1, "setting_ignored upgrade_held"},
	} {
		n := &fsmpb.Node{Id: step.node, Version: fmt.Sprintf("0.%d.0", level+1), Level: step.offered}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n}}})
		var names []string
		for _, f := range heldUpgrade(&snapshot{state: m.View()}) {
			names = append(names, f.Name)
			if f.Health != finding.OK {
				t.Errorf("%s changes the exit status", f.Name)
			}
		}
		if got := strings.Join(names, " "); got != step.want {
			t.Errorf("with %v: %q, want %q", n, got, step.want)
		}
	}
}

func TestBlockedUpgradeNamesEachOutdatedMember(t *testing.T) {
	const old = fsm.OldestLevel - 1
	m := machine(t, []*fsmpb.Node{{Id: "n1", Level: fsm.MaxLevel}, {Id: "n2", Level: fsm.MaxLevel}, {Id: "n3", Level: old}, {Id: "e1", Level: old, Edge: true}})
	for _, c := range []struct {
		name, leader string
		level        uint32
		health       string
		blockers     []string
	}{
		{"upgraded leader", "n1", old, finding.Unhealthy, []string{"e1", "n3"}},
		{"outdated leader", "n3", old, finding.Degraded, []string{"e1", "n3"}},
		{"this node has yet to apply the raise", "n1", fsm.OldestLevel, "", nil},
	} {
		r := well()
		r.Leader, r.Level = c.leader, c.level
		judge(r, m.View())
		var blockers []string
		for _, f := range r.Findings {
			if !finding.UpgradeBlocked.Matches(f) {
				continue
			}
			blockers = append(blockers, f.Object)
			if f.Health != c.health || !strings.Contains(f.Todo, "upgrade and start") || !strings.Contains(f.Todo, "members remove "+f.Object) {
				t.Errorf("%s: finding %v", c.name, f)
			}
		}
		waitFails := strings.Contains(strings.Join(r.Verdict.Obstacles, ""), "blocked by e1 and n3")
		if !slices.Equal(blockers, c.blockers) || waitFails != (c.blockers != nil) {
			t.Errorf("%s: blocked by %q, with the obstacles %q", c.name, blockers, r.Verdict.Obstacles)
		}
	}
}

func TestBlockedUpgradeHasARemedyForEachCause(t *testing.T) {
	const remove = "; if it is permanently gone, run linkctl members remove x"
	version := func(level uint32) string { return fmt.Sprintf("0.%d.0", level) }
	for name, c := range map[string]struct {
		version              string
		stranded, splitBrain bool
		want                 string
	}{
		"old version with a hold": {version: version(fsm.OldestLevel - 1), want: "upgrade and start linkd on x" + remove},
		"last release with a hold": {version: version(fsm.OldestLevel),
			want: fmt.Sprintf("remove HOLDLINE_HOLD_LEVEL on x (usually in /etc/default/holdline), and restart it with version 0.%d, one node at a time", fsm.OldestLevel) + remove},
		"stranded edge": {stranded: true,
			want: "upgrade and start linkd on x, and run linkd rejoin on its host, because it has not rejoined since the recovery" + remove},
		"split brain": {splitBrain: true, want: "end the split brain first, and remove no member until then (docs/guides/backup-restore.md)"},
	} {
		m := machine(t, []*fsmpb.Node{{Id: "n1", Level: fsm.MaxLevel}, {Id: "x", Level: fsm.OldestLevel - 2, Version: c.version, Edge: c.stranded}})
		r := well()
		r.Leader, r.Level = "n1", fsm.OldestLevel-2
		if c.stranded {
			r.Members = append(r.Members, &apipb.Member{Id: "x", Edge: true, State: "unreachable", Error: ErrStranded.Error()})
		}
		if c.splitBrain {
			MemberOf(r, "n1").Findings = findings{finding.TwoClusters.New(finding.Unhealthy, "n1", "", "leads one cluster and x leads another")}
		}
		judge(r, m.View())
		if i := slices.IndexFunc(r.Findings, finding.UpgradeBlocked.Matches); i < 0 || r.Findings[i].Todo != c.want {
			t.Errorf("%s: findings %v, want the remedy %q", name, r.Findings, c.want)
		}
		if want := []string{"the upgrade is blocked by x: " + c.want}; !slices.Equal(r.Verdict.Obstacles, want) {
			t.Errorf("%s: obstacles %q, want %q", name, r.Verdict.Obstacles, want)
		}
	}
}
