package operator

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// RetryTrial implements the call of this name.
func (s *Service) RetryTrial(ctx context.Context, req *connect.Request[apipb.RetryTrialRequest]) (*connect.Response[apipb.RetryTrialResponse], error) {
	sw, _ := s.o.Replica.View().Switch(req.Msg.Switch)
	if sw.GetTrial().GetStated() == 0 {
		return nil, api.Refused("%q is not a CSTA switch on trial: see linkctl trial", req.Msg.Switch)
	}
	retry := &fsmpb.ChangeTrial{Switch: sw.Name, Step: &fsmpb.ChangeTrial_Retry{Retry: true}}
	if _, err := s.o.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_ChangeTrial{ChangeTrial: retry}}); err != nil {
		return nil, connect.NewError(connect.CodeFailedPrecondition, err)
	}
	return connect.NewResponse(new(apipb.RetryTrialResponse)), nil
}

// switchesOnTrial notes each trial, and what its switch has refused.
func switchesOnTrial(s *snapshot) (found findings) {
	for sw := range s.state.Switches() {
		t := sw.Trial
		if t == nil {
			continue
		}
		use := ""
		if t.Stated > 0 {
			opened := slices.DeleteFunc(s.linksOf(sw.Name), func(l *apipb.LinkInfo) bool { return !open(l) })
			use = fmt.Sprintf(", and the cluster holds %d of %d associations", max(len(t.Held), len(opened)), t.Budget)
		}
		found = append(found, finding.SwitchOnTrial.New(finding.OK, sw.Name, "linkctl trial shows the evidence; linkctl trial end "+sw.Name+" ends it",
			"switch %s is on trial: call control and routing are rejected%s", sw.Name, use))
		if limits := trialLimits(t); len(limits) > 0 {
			found = append(found, finding.TrialLimited.New(finding.Degraded, sw.Name, "check that the live system has its monitors, and the switch's limits; then run linkctl trial retry "+sw.Name,
				"switch %s has less room than its trial states: %s", sw.Name, strings.Join(limits, "; ")))
		}
	}
	return found
}

func trialLimits(t *fsmpb.Trial) (limits []string) {
	if t.Budget < t.Stated {
		limits = append(limits, fmt.Sprintf("it refused %s, so the budget fell from %d to %d", t.Refusal, t.Stated, t.Budget))
	}
	switch n := len(t.Barred); {
	case t.AllBarred:
		limits = append(limits, "it ended or refused so many monitors that no DN gets a new one")
	case n > 1:
		limits = append(limits, fmt.Sprintf("it ended or refused the monitors of DN %s and %d more, which get no new one", t.Barred[0], n-1))
	case n == 1:
		limits = append(limits, fmt.Sprintf("it ended or refused the monitor of DN %s, which gets no new one", t.Barred[0]))
	}
	return limits
}

// endedTrials warns of each trial that a configuration ends, as an older file would by accident.
func endedTrials(v *fsm.State, to *config.Shared) (warnings []string) {
	for _, sw := range to.Switches {
		if v.OnTrial(sw.Name) && !sw.Trial {
			warnings = append(warnings, "this ends the trial of switch "+sw.Name+": the cluster takes its route points, and all associations and monitors that it needs")
		}
	}
	return warnings
}
