package operator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/cluster/succession"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// survivalOf says what the cluster would survive. It returns nil until the cluster has formed.
func survivalOf(v *fsm.State, r *apipb.StatusResponse) *apipb.Survival {
	if v.ClusterID() == "" || v.Island() != nil {
		return nil
	}
	layout := survival.Observed(v, r)
	outcomes := layout.Assess()
	s := &apipb.Survival{Text: layout.Sentence(outcomes)}
	for _, o := range outcomes {
		loss := &apipb.Loss{
			Kind: string(o.Kind), Name: o.Name, Survived: o.Survived(), Quorum: o.Quorum,
			Devices: uint64(o.Devices()), Effect: o.Effect(), Remedy: layout.Remedy(o),
			Clients: o.StrandedNames(), WithoutLogin: o.WithoutLogin, Edges: o.CutOffEdges,
		}
		for _, gap := range o.Gaps {
			loss.Switches = append(loss.Switches, gap.Switch)
		}
		s.Losses = append(s.Losses, loss)
	}
	s.Survives = !slices.ContainsFunc(s.Losses, func(l *apipb.Loss) bool { return !l.Survived })
	return s
}

// outageSentence replaces the survival sentence while clients receive nothing. Otherwise it is empty.
func (s *Service) outageSentence(r *apipb.StatusResponse) string {
	if s.snapshotOf(r).isPartitionedEdge() {
		return fmt.Sprintf("Edge %s has lost the cluster, and serves no clients: %s.", s.o.NodeID, askAVoter)
	}
	for _, f := range r.Findings {
		if finding.ClientsUnserved.Matches(f) {
			return fmt.Sprintf("No required client of switch %s receives events: %s.", f.Object, f.Todo)
		}
	}
	return ""
}

// layout asks all members for their nodes' and links' state.
func (s *Service) layout(ctx context.Context) *survival.Layout {
	r := s.gather(ctx)
	return survival.Observed(s.o.Replica.View(), r)
}

// awaitCover delays a planned switchover to a node, or to any if to is empty, while its standby's
// coverage grows. It returns the best successors, or refuses if the request's time runs out first, or
// progressMS if that is not 0. linkctl recognises that refusal by its text, and repeats the request.
func (s *Service) awaitCover(ctx context.Context, to string, progressMS uint32) ([]string, error) {
	if deadline, ok := ctx.Deadline(); ok { // the switchover needs the rest
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*4/5)
		defer cancel()
	}
	r := succession.AwaitSwitchover(ctx, s.layout, to, time.Duration(progressMS)*time.Millisecond)
	if r.Ending == succession.Growing {
		return nil, api.Refused("the standby of %s is still starting, and %d devices could lose events: try again, wait for it with a longer --timeout, or use linkctl leader transfer --force",
			r.Successors[0], r.Uncovered)
	}
	return r.Successors, nil
}
