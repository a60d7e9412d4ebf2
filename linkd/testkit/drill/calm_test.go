package drill

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// lease is that of the profile metro, which scenes run with: a leader that nobody
// answers for so long steps down.
const lease = 750 * time.Millisecond

// Under load nobody stands for election without a cause: an election that nobody
// asked for must have a stall of the machine beside it, longer than the lease,
// that somebody else saw who has nothing to do with the cluster.
func TestNoNeedlessElection(t *testing.T) {
	short.Skip(t)
	length, rate := times(30*time.Minute, 20*time.Second), times(200.0, 10)
	onVirtualTime(t, SceneOptions{Rate: rate, Seed: 31}, func(t *testing.T, s *stage) {
		ctx, cancel := context.WithTimeout(s.ctx, length)
		defer cancel()
		stalls := watchStalls(ctx, t, s.o.Dir)
		type election struct {
			leader       string
			from, to     uint64    // terms
			since, until time.Time // the last request that returned the old term, and the first response with the new one
		}
		var elections []election
		var confirmed time.Time
		term, looks := uint64(0), 0
		for ctx.Err() == nil {
			if leader, err := s.Cluster.Leader(ctx); err == nil {
				asked := time.Now()
				if st, err := leader.status(ctx); err == nil {
					if term != 0 && st.Applied.Term != term {
						elections = append(elections, election{leader.ID, term, st.Applied.Term, confirmed, time.Now()})
					}
					term, confirmed = st.Applied.Term, asked
				}
				looks++
			}
			if err := sleep(ctx, 200*time.Millisecond); err != nil {
				break
			}
		}
		stalls.watching.Wait() // a stall is recorded only when it ends
		for _, e := range elections {
			if longest := stalls.longest(e.since.Add(-3*time.Second), e.until); longest < lease {
				t.Errorf("%s leads in term %d after %d, and the machine stood still for no longer than %v", e.leader, e.to, e.from, longest)
			}
		}
		t.Logf("%v at %v calls/s, %d looks: term %d, %d elections, longest stall of the machine %v", length, rate, looks, term, len(elections), stalls.longest(time.Time{}, time.Now()))
		if looks < int(length/time.Second) {
			t.Errorf("the leader's term was seen %d times only", looks)
		}
		placed := s.place() // calls that stay as they are while the truths are read
		defer s.clear(placed)
		s.judge("after " + length.String())
	})
}

// stalls are times at which the machine stood still.
type stalls struct {
	watching sync.WaitGroup

	mu  sync.Mutex
	all []stall
}

type stall struct {
	end  time.Time
	took time.Duration
}

// watchStalls notes how much later than asked for a goroutine is woken, and how long
// a write to the nodes' disk takes until it is synced.
func watchStalls(ctx context.Context, t *testing.T, dir string) *stalls {
	t.Helper()
	f, err := os.Create(filepath.Join(dir, "stalls"))
	if err != nil {
		t.Fatal(err)
	}
	s := new(stalls)
	for _, step := range []func() error{
		func() error { return nil },
		func() error {
			if _, err := f.WriteAt([]byte("synced"), 0); err != nil {
				return err
			}
			return f.Sync()
		},
	} {
		s.watching.Go(func() {
			const pause = 20 * time.Millisecond
			for begun := time.Now(); sleep(ctx, pause) == nil; begun = time.Now() {
				if err := step(); err != nil {
					t.Errorf("the watch over stalls: %v", err)
					return
				}
				if took := time.Since(begun) - pause; took > pause {
					s.mu.Lock()
					s.all = append(s.all, stall{time.Now(), took})
					s.mu.Unlock()
				}
			}
		})
	}
	t.Cleanup(func() {
		s.watching.Wait()
		f.Close()
	})
	return s
}

// longest is the longest stall that overlaps a period.
func (s *stalls) longest(since, until time.Time) (took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.all {
		if x.end.After(since) && x.end.Add(-x.took).Before(until) {
			took = max(took, x.took)
		}
	}
	return took
}
