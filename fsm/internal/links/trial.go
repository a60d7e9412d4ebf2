package links

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Trial.Held is a semaphore for the whole cluster: a node commits an association before it opens it.

// maxBarred bounds Trial.Barred, and maxRefusal the bytes of Trial.Refusal.
const maxBarred, maxRefusal = 1000, 1000

// ChangeTrial applies one step to the budget of a CSTA switch on trial.
func (t *Links) ChangeTrial(c *fsmpb.ChangeTrial) state.Result {
	s := t.Switches.At(c.GetSwitch())
	if s.GetTrial().GetStated() == 0 {
		return state.Refuse("operation", "requestIncompatibleWithObject", "%.40q is not a CSTA switch on trial", c.GetSwitch())
	}
	trial := proto.CloneOf(s.Trial)
	var result state.Result
	switch {
	case c.GetPlan() != nil:
		result = t.planTrial(trial, c.GetPlan())
	case c.GetUse() != nil:
		result = useTrial(trial, c.GetUse())
	case c.GetRetry():
		trial = state.RestartedTrial(trial, trial.Stated)
	}
	if result.Err == nil {
		t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Trial = trial })
	}
	return result
}

func (t *Links) planTrial(trial *fsmpb.Trial, p *fsmpb.TrialPlan) state.Result {
	if p.Term != t.Term || len(p.Allowed) > int(trial.Budget) {
		return state.Refuse("stateIncompatibility", "generic", "the trial's plan is for another term or budget")
	}
	trial.Allowed = slices.Sorted(slices.Values(p.Allowed))
	trial.Held = without(trial.Held, p.Lost...)
	return state.Result{}
}

// useTrial gives a node as many of the requested associations as it may have. Result.ID is their number.
func useTrial(trial *fsmpb.Trial, u *fsmpb.TrialUse) state.Result {
	if len(u.Refusal) > maxRefusal {
		return state.Refuse("operation", "valueOutOfRange", "the description of the trial's refusal is too long")
	}
	others := without(trial.Held, u.Node)
	had := len(trial.Held) - len(others)
	allowed := len(trial.Allowed) - len(without(trial.Allowed, u.Node))
	available := min(allowed, int(trial.Budget)-len(others))
	held := min(u.Held, uint32(max(had, available)))
	trial.Held = append(others, slices.Repeat([]string{u.Node}, int(held))...)
	slices.Sort(trial.Held)
	if u.Refusal != "" {
		trial.Budget = min(trial.Budget, max(uint32(len(trial.Held)), 1))
		trial.Refusal = u.Refusal
	}
	bar(trial, u.Barred)
	return state.Result{ID: uint64(held)}
}

func bar(trial *fsmpb.Trial, devices []string) {
	trial.Barred = append(trial.Barred, devices...)
	slices.Sort(trial.Barred)
	trial.Barred = slices.Compact(trial.Barred)
	if trial.AllBarred || len(trial.Barred) > maxBarred {
		trial.Barred, trial.AllBarred = nil, true
	}
}

func without(list []string, nodes ...string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(node string) bool { return slices.Contains(nodes, node) })
}
