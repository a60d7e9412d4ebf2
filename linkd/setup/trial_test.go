package setup

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestInitWritesATrialWithItsBudget(t *testing.T) {
	seed := Seed{CSTA: "192.0.2.50:1040,192.0.2.51:1040", Trial: true}
	if err := newHost(t).run(Options{Seed: seed}); !errors.Is(err, ErrInput) {
		t.Errorf("without a budget: %v", err)
	}
	seed.TrialAssociations, seed.TrialMonitors = 3, 2
	h := newHost(t)
	h.must(Options{Nodes: 3, Seed: seed})
	contains(t, h.out.String(), "must allow the cluster 4 associations and 4 monitors per DN", "at most 2 associations and 2 monitors")
	contains(t, strings.Join(strings.Fields(fmt.Sprint(h.files())), " "), "trial = true", "trial_associations = 3 trial_monitors = 2")
}
