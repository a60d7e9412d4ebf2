package drill

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// Limits of one wait for a backlog, and of all waits of a comparison. On a saturated machine a
// backlog never drains, and counts as a difference.
const (
	backlogLimit  = 10 * time.Second
	backlogBudget = time.Minute
)

// awaitBacklog waits until what the switch has sent so far is applied on every node and read by every
// T-Server, so that a comparison does not take a slow machine for a lost event. Errors end the wait: the
// comparison's own requests report them.
func (s Sides) awaitBacklog(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, backlogLimit)
	defer cancel()
	if s.Protocol == BroadWorks {
		s.awaitAcknowledgements(ctx)
	}
	var newest uint64
	applied := func(node string) (uint64, error) {
		r, err := s.Nodes[node].Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
		if err != nil {
			return 0, err
		}
		return r.Msg.GetApplied().GetIndex(), nil
	}
	for node := range s.Nodes {
		index, _ := applied(node)
		newest = max(newest, index)
	}
	for node := range s.Nodes {
		poll(ctx, func() bool {
			index, err := applied(node)
			return err != nil || index >= newest
		})
	}
	for _, t := range s.TServers {
		_ = t.Ask(ctx, "RequestSystemStatus", "") // the response follows the events that it has not read yet
	}
}

// awaitAcknowledgements waits for the events that the simulated BroadWorks holds now. It sends a
// subscription's events one at a time, so a queue's backlog drains at one event per commit.
func (s Sides) awaitAcknowledgements(ctx context.Context) {
	var last uint64
	poll(ctx, func() bool {
		var x xsiface.Truth
		if s.get(ctx, "/xsi", &x) != nil {
			return true
		}
		if last == 0 {
			last = x.Counters.Events
		}
		return x.Waiting == 0 || x.Oldest > last
	})
}

// poll returns once done reports true or ctx ends.
func poll(ctx context.Context, done func() bool) {
	for !done() && sleep(ctx, 100*time.Millisecond) == nil {
	}
}
