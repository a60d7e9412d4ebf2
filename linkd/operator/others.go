package operator

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// ask is how long another node may take to answer.
const ask = 2 * time.Second

// asking bounds a question to other nodes. Half of the asker's time is left for the
// way back: one node that is silent must not cost it the answers of the others.
func asking(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := ask
	if due, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(due)/2)
	}
	return context.WithTimeout(ctx, limit)
}

// atOnce asks all at the same time, and takes the answers one after the other.
func atOnce[T any](all iter.Seq[T], ask func(T) (take func())) {
	var (
		asked sync.WaitGroup
		mu    sync.Mutex
	)
	for one := range all {
		asked.Go(func() {
			take := ask(one)
			mu.Lock()
			defer mu.Unlock()
			take()
		})
	}
	asked.Wait()
}

// others asks every other node whose API address is known.
func (s *Service) others(ctx context.Context, v *fsm.State, ask func(context.Context, string, apipbconnect.OperatorClient) (take func())) {
	s.askAll(ctx, s.known(v), ask)
}

// coreOthers is others without the edges.
func (s *Service) coreOthers(ctx context.Context, v *fsm.State, ask func(context.Context, string, apipbconnect.OperatorClient) (take func())) {
	s.askAll(ctx, slices.DeleteFunc(s.known(v), (*fsm.Node).GetEdge), ask)
}

func (s *Service) askAll(ctx context.Context, nodes []*fsm.Node, ask func(context.Context, string, apipbconnect.OperatorClient) (take func())) {
	ctx, cancel := asking(ctx)
	defer cancel()
	atOnce(slices.Values(nodes), func(n *fsm.Node) func() { return ask(ctx, n.Id, s.o.Dial(n)) })
}

// known are the other nodes whose API address is known.
func (s *Service) known(v *fsm.State) (others []*fsm.Node) {
	for n := range v.Nodes() {
		if n.Id != s.o.NodeID && n.ApiAddress != "" {
			others = append(others, n)
		}
	}
	return others
}

// unknownNode is the error for a mistyped node ID.
func unknownNode(v *fsm.State, id string) *connect.Error {
	var ids []string
	for n := range v.Nodes() {
		ids = append(ids, n.Id)
	}
	return connect.NewError(connect.CodeNotFound, fmt.Errorf("unknown node %q: `linkctl members` lists %s", id, status.EnumerateFew(ids)))
}
