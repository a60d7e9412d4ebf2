package operator

import (
	"context"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/cluster/survival/succession"
	"github.com/holdline/holdline/transport/api/apipb"
)

// layout asks all members for their nodes' and links' state.
func (s *Service) layout(ctx context.Context) *survival.Layout {
	r := s.gather(ctx)
	return survival.Observed(s.o.Replica.View(), r)
}

// awaitCover delays a planned switchover to a node, or to any if to is empty, while its standby's
// coverage grows. It returns the best successors, or refuses if the request's time runs out first, or
// progressMS if that is not 0.
func (s *Service) awaitCover(ctx context.Context, to string, progressMS uint32) ([]string, error) {
	if deadline, ok := ctx.Deadline(); ok { // the switchover needs the rest
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*4/5)
		defer cancel()
	}
	r := succession.AwaitSwitchover(ctx, s.layout, to, time.Duration(progressMS)*time.Millisecond)
	if r.Ending == succession.Growing {
		return nil, standbyStarting(r.Successors[0], r.Uncovered)
	}
	return r.Successors, nil
}

// standbyStarting is the refusal after which linkctl repeats its request.
func standbyStarting(node string, uncovered int) error {
	const remedy = "try again, wait for it with a longer --timeout, or use linkctl leader transfer --force"
	refusal := connect.NewError(connect.CodeFailedPrecondition,
		fmt.Errorf("the standby of %s is still starting, and %d devices could lose events: %s", node, uncovered, remedy))
	detail, err := connect.NewErrorDetail(&apipb.StandbyStarting{Node: node, Uncovered: uint64(uncovered)})
	if err == nil {
		refusal.AddDetail(detail)
	}
	return refusal
}
