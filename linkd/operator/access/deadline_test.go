package access

import (
	"context"
	"testing"
	"testing/synctest"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

// withoutQuorum commits nothing.
type withoutQuorum struct{ *cluster }

func (withoutQuorum) Propose(ctx context.Context, _ *fsmpb.Command) (fsm.Result, error) {
	<-ctx.Done()
	return fsm.Result{}, ctx.Err()
}

func TestChangeWithoutAQuorumIsRejectedBeforeItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		g := guardOf(t, c, true)
		g.o.Log = withoutQuorum{c}
		g.o.Leaderless = func() bool { return true }
		ctx, cancel := context.WithTimeout(t.Context(), noteLimit/2)
		defer cancel()
		_, _, err := g.begin(ctx, "/TransferLeader", new(apipb.TransferLeaderRequest))
		if connect.CodeOf(err) != connect.CodeUnavailable || ctx.Err() != nil {
			t.Errorf("got %v, and the request has ended with %v", err, ctx.Err())
		}
	})
}
