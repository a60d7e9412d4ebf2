package admin

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A plan changes much of the configuration, entirely or not at all. It does not fit into one entry,
// and applying it at once would stall the log, so its steps are stored first. One entry accepts it
// if the configuration has not changed since it was drafted, and blocks other changes from then on.
// The leader then proposes the steps one by one, and its successor continues after a failover.

// maxSteps bounds a plan; each of its steps fits into an entry.
const maxSteps = 4096

// DraftPlan stores steps of a plan.
func (t *Provisioning) DraftPlan(c *fsmpb.DraftPlan) state.Result {
	old, ok := t.Plan()
	switch {
	case ok && old.Steps > 0:
		return state.Refuse("operation", "requestIncompatibleWithObject", "other changes of the configuration are being carried out: try again in a moment")
	case c.Plan != 0 && (!ok || old.Id != c.Plan):
		return state.Refuse("operation", "requestIncompatibleWithObject", "somebody else began to change the configuration: look what there is now, and try again")
	}
	id := c.Plan
	if id == 0 {
		t.DropPlan()
		t.Counters.Plan++
		id = t.Counters.Plan
		t.tables.Plans.Put(&fsmpb.Plan{Id: id, TimeMs: t.TimeMS})
	}
	for _, s := range c.Steps {
		if s.GetN() == 0 || s.N > maxSteps {
			return state.Refuse("operation", "resourceLimitExceeded", "too much changes at once: %d steps at most", maxSteps)
		}
		t.tables.Steps.Put(&fsmpb.Step{N: s.N, Commands: s.Commands})
	}
	return state.Result{ID: id}
}

func (t *Provisioning) DropPlan() {
	for _, p := range slices.Collect(t.Plans.Values()) {
		t.tables.Plans.Delete(p.Id)
	}
	for _, s := range slices.Collect(t.Steps.Values()) {
		t.tables.Steps.Delete(s.N)
	}
}

// AcceptPlan starts a plan, if it is complete and the configuration has not changed since.
func (t *Provisioning) AcceptPlan(c *fsmpb.AcceptPlan) state.Result {
	p, ok := t.Plan()
	switch {
	case c.Plan != 0 && c.Plan == t.Counters.Accepted: // proposed again; it may be done by now
		return state.Result{}
	case !ok || p.Id != c.Plan || p.Steps == 0 && t.Steps.Len() != int(c.Steps):
		return state.Refuse("operation", "requestIncompatibleWithObject", "somebody else began to change the configuration: look what there is now, and try again")
	case c.MadeFor != t.Counters.Provisioned:
		t.DropPlan()
		return state.Refuse("operation", "requestIncompatibleWithObject", "the configuration has changed since you looked: look again")
	case c.Steps == 0:
		t.DropPlan()
		return state.Result{}
	}
	t.Counters.Accepted = p.Id
	t.tables.Plans.Edit(p, func(p *fsmpb.Plan) {
		if p.Steps = c.Steps; t.Level >= state.LevelSites {
			p.Action = c.Action
		}
	})
	t.auditPlan(c.Action, "accepted, and being carried out")
	return state.Result{}
}

// auditPlan records a plan's progress in the audit log, because the node that received the request
// may be dead by then.
func (t *Provisioning) auditPlan(action uint64, how string) {
	if action != 0 && t.Level >= state.LevelSites {
		t.operators.Note(&fsmpb.Action{Id: action, Outcome: how})
	}
}

// TryPlan applies steps to a trial state, and returns the first refusal or nil.
func (t *Provisioning) TryPlan(steps []*fsmpb.Step) *state.Refusal {
	t.inPlan = true
	for _, s := range steps {
		for _, c := range commandsOf(s) {
			if c.GetDeleteLink() != nil { // the real step waits until the link is inactive
				t.tables.Links.Delete(c.GetDeleteLink().Name)
			} else if r := t.configure(c); r.Err != nil {
				return r.Err
			}
		}
	}
	return nil
}

// commandsOf decodes a step's configuration commands.
func commandsOf(s *fsmpb.Step) (all []*fsmpb.Command) {
	for _, data := range s.Commands {
		c := new(fsmpb.Command)
		if err := proto.Unmarshal(data, c); err == nil && IsConfiguration(c) {
			all = append(all, c)
		}
	}
	return all
}

// TakeStep applies the next step. A step that deletes a link waits until the link is inactive. Any
// other refusal is due to a client's action since the plan was tried: that change is skipped and
// counted in Result.ID, and the rest of the plan continues.
func (t *Provisioning) TakeStep(c *fsmpb.TakeStep) state.Result {
	p, ok := t.Plan()
	if !ok || p.Id != c.Plan || p.Steps == 0 {
		return state.Result{} // proposed again
	}
	next, ok := t.Steps.First()
	if !ok || next.N != c.Step {
		return state.Result{}
	}
	t.inPlan = true
	defer func() { t.inPlan = false }()
	var left uint64
	for _, cmd := range commandsOf(next) {
		r := t.RefuseOnIsland(cmd)
		if r.Err == nil {
			r = t.Configure(cmd)
		}
		t.routes.EndDequeued()
		if put := cmd.GetPutDevices(); r.Err != nil && put != nil { // skip only the refused devices
			r = state.Result{}
			for _, d := range put.Devices {
				if one := t.putDevices(&fsmpb.PutDevices{Switch: put.Switch, Devices: []*fsmpb.DeviceSetup{d}}); one.Err != nil {
					r.ID++
				}
			}
			if t.Level >= state.LevelPartialSteps {
				t.Counters.Provisioned++
			}
		}
		switch {
		case r.Err != nil && cmd.GetDeleteLink() != nil:
			return r
		case r.Err != nil:
			left++
		default:
			left += r.ID
		}
	}
	t.tables.Steps.Delete(next.N)
	if t.Steps.Len() == 0 {
		t.auditPlan(p.Action, "done")
		t.DropPlan()
	}
	return state.Result{ID: left}
}
