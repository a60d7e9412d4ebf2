package operator

import (
	"context"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

const catchUpTime = 5 * time.Second

// catchUp waits until this node has applied all that the leader has.
func (s *Service) catchUp(ctx context.Context) error {
	index, err := s.leaderIndex(ctx, catchUpTime)
	if err != nil {
		return s.notLeader()
	}
	return s.awaitIndex(ctx, index)
}

// catchUpToCompare is catchUp for a change that is compared with this node's state. A lagging node could otherwise
// report that there is nothing to change. A dry run needs no leader, and so no quorum, once a new cluster has its
// configuration.
func (s *Service) catchUpToCompare(ctx context.Context, dryRun bool) error {
	if s.o.Leading == nil || s.o.Leading() {
		return nil
	}
	if !dryRun || s.o.Replica.View().Seeding() {
		return s.catchUp(ctx)
	}
	index, err := s.leaderIndex(ctx, ask)
	if err != nil {
		return nil
	}
	return s.awaitIndex(ctx, index)
}

// leaderIndex returns the index of the last entry that the leader has applied.
func (s *Service) leaderIndex(ctx context.Context, limit time.Duration) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	leader, err := s.Intents(ctx, connect.NewRequest(&apipb.IntentsRequest{Read: &apipb.Read{Leader: true}})) // any read has its index
	if err != nil {
		return 0, err
	}
	return leader.Msg.Applied.Index, nil
}

// awaitIndex refers the caller to the leader if this node stays behind an index.
func (s *Service) awaitIndex(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	if _, err := s.o.Replica.WaitFor(ctx, func(v *fsm.State) bool { return v.Index() >= index }); err != nil {
		return s.notLeader()
	}
	return nil
}
