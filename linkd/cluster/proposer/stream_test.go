package proposer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestStreamUsesItsReserveOnlyWhileCommitsAreStalled(t *testing.T) {
	const limit, reserve, facts = 10, 100, 300
	for commit, want := range map[time.Duration]uint64{50 * time.Millisecond: limit, time.Minute: reserve} {
		synctest.Test(t, func(t *testing.T) {
			p, stop := start(t, &fakeRaft{state: raft.Leader, applied: map[uint64]uint64{}, slower: commit}, nil)
			defer stop()
			s := p.Stream("link", limit).(*stream)
			s.Reserve(reserve)
			var most uint64
			for range facts {
				if err := s.Send(t.Context(), fact(1), nil); err != nil {
					t.Fatal(err)
				}
				most = max(most, s.Last()-s.Applied())
			}
			if most != want {
				t.Errorf("with commits of %s the stream held up to %d commands, want %d", commit, most, want)
			}
		})
	}
}
