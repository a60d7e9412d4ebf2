package budget

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestDivide(t *testing.T) {
	// Node c leads, and a has had the active link.
	for name, test := range map[string]struct {
		budget               uint32
		held, silent, exited string
		claim                Claim
		allowed, lost        string
	}{
		"the leader comes first":                   {budget: 1, allowed: "c"},
		"the leader's spare follows the standbys":  {budget: 4, allowed: "a b c c"},
		"a crash frees an association":             {budget: 2, held: "a b", exited: "a", allowed: "b c", lost: "a"},
		"a standby keeps the missing events":       {budget: 2, held: "a b", silent: "a", allowed: "b"},
		"a switchover keeps the link that is read": {budget: 2, held: "a b", claim: OfStandby, allowed: "a c"},
		"a silent node keeps its association":      {budget: 2, held: "a c", silent: "a", claim: OfSilent, allowed: "c"},
		"a lower budget spares the active link":    {budget: 1, held: "a c", silent: "a", allowed: "c"},
		"the last one is not reused at once":       {budget: 1, held: "a", silent: "a", claim: OfStandby},
		"the last one is reused after the wait":    {budget: 1, held: "a", silent: "a", claim: OfSilent, lost: "a"},
	} {
		c := Cluster{Leader: "c", Reader: "a", Claim: test.claim, Spares: 1}
		for _, id := range []string{"a", "b", "c"} {
			if id != test.exited {
				c.Nodes = append(c.Nodes, Node{ID: id, Silent: id == test.silent, CanLead: true})
			}
		}
		plan := c.Divide(&fsmpb.Trial{Budget: test.budget, Held: strings.Fields(test.held)})
		if strings.Join(plan.Allowed, " ") != test.allowed || strings.Join(plan.Lost, " ") != test.lost {
			t.Errorf("%s: %v", name, plan)
		}
	}
}

func TestChooseForOneAssociation(t *testing.T) {
	now := time.Now()
	for name, test := range map[string]struct {
		a, b Link
		want string
	}{
		"the higher priority opens first":        {Link{Condition: Pending}, Link{Condition: Pending, Priority: 2}, "b"},
		"a working link stays":                   {Link{Condition: Working}, Link{Condition: Pending, Priority: 2}, "a"},
		"a follower moves to its planned link":   {Link{Condition: Working}, Link{Condition: Pending, Planned: true}, "b"},
		"it does not if that has just failed":    {Link{Condition: Working}, Link{Condition: Pending, Planned: true, Failed: now}, "a"},
		"a draining link stays":                  {Link{Condition: InUse}, Link{Condition: Pending, Planned: true}, "a"},
		"failing links keep their backoff":       {Link{Condition: Failing}, Link{Condition: Pending}, "b a"},
		"they are closed once another one works": {Link{Condition: Failing}, Link{Condition: Working}, "b"},
	} {
		test.a.Name, test.b.Name = "a", "b"
		if got := strings.Join(Choose([]Link{test.a, test.b}, 1, now), " "); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
