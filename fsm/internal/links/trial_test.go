package links_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// trialRig has a CSTA switch on trial.
type trialRig struct{ *fsmtest.Rig }

func newTrial(t *testing.T) trialRig {
	r := trialRig{fsmtest.NewRig(t, "A")}
	r.Raise(state.LevelTrials)
	r.Apply(stateBudget("3", "2"))
	return r
}

func stateBudget(associations, monitors string) *fsmpb.Command {
	settings := []*fsmpb.Option{{Name: "trial", Value: "true"}, {Name: "trial_associations", Value: associations}, {Name: "trial_monitors", Value: monitors}}
	return &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "csta", Settings: settings}}}}
}

func (r trialRig) trial() *fsmpb.Trial {
	sw, _ := r.M.View().Switch("pbx")
	return sw.Trial
}

func (r trialRig) change(c *fsmpb.ChangeTrial) {
	c.Switch = "pbx"
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ChangeTrial{ChangeTrial: c}})
}

func (r trialRig) plan(allowed, lost string) {
	plan := &fsmpb.TrialPlan{Term: fsmtest.Data(r.M).Term, Allowed: strings.Fields(allowed), Lost: strings.Fields(lost)}
	r.change(&fsmpb.ChangeTrial{Step: &fsmpb.ChangeTrial_Plan{Plan: plan}})
}

// use applies a report twice, as a failover can.
func (r trialRig) use(u *fsmpb.TrialUse) {
	for range 2 {
		r.change(&fsmpb.ChangeTrial{Step: &fsmpb.ChangeTrial_Use{Use: u}})
	}
}

func TestTrialGrantsAnAssociationOnlyAfterItsRelease(t *testing.T) {
	r := newTrial(t)
	asks := func(node string, n uint32, want string) {
		t.Helper()
		r.use(&fsmpb.TrialUse{Node: node, Held: n})
		if got := strings.Join(r.trial().Held, " "); got != want {
			t.Errorf("after %s asked for %d, %q are held, want %q", node, n, got, want)
		}
	}
	asks("a", 1, "")
	r.plan("a b", "")
	asks("a", 2, "a")
	asks("b", 1, "a b")
	r.plan("a c", "")
	asks("c", 1, "a b")
	asks("b", 0, "a")
	asks("c", 1, "a c")
	r.plan("b c", "a")
	asks("b", 1, "b c")
}

func TestRefusalsOfATrialLastUntilARetryOrANewBudget(t *testing.T) {
	for name, reset := range map[string]func(trialRig){
		"a retry":      func(r trialRig) { r.change(&fsmpb.ChangeTrial{Step: &fsmpb.ChangeTrial_Retry{Retry: true}}) },
		"a new budget": func(r trialRig) { r.Apply(stateBudget("3", "3")) },
	} {
		r := newTrial(t)
		r.plan("a b", "")
		r.use(&fsmpb.TrialUse{Node: "a", Held: 1})
		r.use(&fsmpb.TrialUse{Node: "b", Refusal: "a monitor", Barred: []string{"A"}})
		r.Apply(stateBudget("3", "2"))
		if got := r.trial(); got.Budget != 1 || !slices.Equal(got.Barred, []string{"A"}) {
			t.Errorf("after a refusal: %v", got)
		}
		reset(r)
		if got := r.trial(); got.Budget != got.Stated || len(got.Barred) > 0 || len(got.Held) != 1 {
			t.Errorf("after %s: %v", name, got)
		}
	}
}

func TestTrialBarsAllDevicesInsteadOfALongList(t *testing.T) {
	r := newTrial(t)
	var devices []string
	for i := range 1001 {
		devices = append(devices, strconv.Itoa(i))
	}
	r.use(&fsmpb.TrialUse{Node: "a", Barred: devices})
	if got := r.trial(); !got.AllBarred || len(got.Barred) > 0 {
		t.Errorf("all barred: %t, with %d listed", got.AllBarred, len(got.Barred))
	}
}

func TestTrialNeedsALeaderThatEnforcesIt(t *testing.T) {
	if got := fsm.Needs(stateBudget("2", "2")); got != 16 {
		t.Errorf("it needs level %d", got)
	}
}
