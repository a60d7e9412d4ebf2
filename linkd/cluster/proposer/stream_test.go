package proposer

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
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

func TestExpiredRequestIsProposedWithTheEarliestTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := start(t, &fakeRaft{state: raft.Candidate, applied: map[uint64]uint64{}}, nil)
		defer stop()
		s := p.Stream("client", 10).(*stream)
		request := func(ordinal uint64) *fsmpb.Command {
			return &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Ordinal: ordinal, AskedMs: 5000}}}
		}
		for range 3 {
			if err := s.Send(t.Context(), request, nil); err != nil {
				t.Fatal(err)
			}
		}
		for _, ordinal := range []uint64{0, 2, 4} {
			s.Expire(ordinal)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		var times []int64
		for _, it := range s.items {
			c := new(fsmpb.Command)
			if err := proto.Unmarshal(it.data, c); err != nil {
				t.Fatal(err)
			}
			times = append(times, c.GetClient().AskedMs)
		}
		if want := []int64{5000, 1, 5000}; !slices.Equal(times, want) {
			t.Errorf("the requests have the times %v, want %v", times, want)
		}
	})
}
