package daemon

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/config"
)

type fakeRole struct {
	group.Role
	leading, electing, isolated bool
}

func (r fakeRole) Leading() bool     { return r.leading }
func (r fakeRole) LeaderKnown() bool { return !r.electing && !r.isolated }
func (r fakeRole) Live() bool        { return !r.isolated }

type fakeMember struct {
	role    fakeRole
	drained bool
}

func (m fakeMember) Role() group.Role    { return m.role }
func (m fakeMember) AwaitsUpgrade() bool { return false }
func (m fakeMember) Drained(string) bool { return m.drained }

func TestHealthChecksFollowStageAndRole(t *testing.T) {
	for name, tc := range map[string]struct {
		stage           stage
		role            fakeRole
		drained, island bool
		ready, serving  bool
	}{
		"unregistered":     {stage: awaitingLeader},
		"follower":         {ready: true, serving: true},
		"election":         {role: fakeRole{electing: true}, serving: true},
		"isolated":         {role: fakeRole{isolated: true}},
		"restarted island": {stage: awaitingLeader, role: fakeRole{isolated: true}, island: true, ready: true, serving: true},
		"drained follower": {drained: true, ready: true},
		"drained leader":   {drained: true, role: fakeRole{leading: true}, ready: true, serving: true},
		"stopping":         {stage: stopping},
	} {
		r := newReadiness(new(config.Config), fakeMember{tc.role, tc.drained}, func() bool { return tc.island })
		r.enter(tc.stage)
		if why := r.notReady(); (why == nil) != tc.ready {
			t.Errorf("%s: /readyz reports %q", name, why)
		}
		if why := r.notServing(); (why == nil) != tc.serving {
			t.Errorf("%s: /servez reports %q", name, why)
		}
	}
}

func TestStagesOnlyAdvanceAsTheDiagramShows(t *testing.T) {
	design, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	named := map[string]stage{
		"starting": starting, "awaitingPeers": awaitingPeers, "awaitingLeader": awaitingLeader, "registered": registered, "stopping": stopping,
	}
	var drawn []stage
	for _, arrow := range regexp.MustCompile(`--> (\w+)`).FindAllStringSubmatch(string(design), -1) {
		drawn = append(drawn, named[arrow[1]])
	}
	if !slices.Equal(drawn, stages) {
		t.Fatalf("DESIGN.md has the stages %q, want %q", drawn, stages)
	}
	for i, first := range drawn {
		for j, second := range drawn {
			r := newReadiness(nil, nil, nil)
			r.enter(first)
			r.enter(second)
			if got, want := r.current(), drawn[max(i, j)]; got != want {
				t.Errorf("after %q and %q, the stage is %q, want %q", first, second, got, want)
			}
		}
	}
}
