package operator

import (
	"context"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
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

// endedTrials warns of each trial that a configuration ends, as an older file would by accident.
func endedTrials(v *fsm.State, to *config.Shared) (warnings []string) {
	for _, sw := range to.Switches {
		if v.OnTrial(sw.Name) && !sw.Trial {
			warnings = append(warnings, "this ends the trial of switch "+sw.Name+": the cluster takes its route points, and all associations and monitors that it needs")
		}
	}
	return warnings
}

// addedBesideTrial warns of each new switch that is not on trial, while another one is.
func addedBesideTrial(v *fsm.State, to *config.Shared) (warnings []string) {
	if !slices.ContainsFunc(to.Switches, func(sw config.Switch) bool { return sw.Trial }) {
		return nil
	}
	for _, sw := range to.Switches {
		if _, exists := v.Switch(sw.Name); !exists && !sw.Trial {
			warnings = append(warnings, "new switch "+sw.Name+" is not on trial, so it accepts call control and routing: to try it first, set trial = true or run linkctl trial start")
		}
	}
	return warnings
}
