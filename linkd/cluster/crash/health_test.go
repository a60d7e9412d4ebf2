package crash

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestStarvedNodeWaitsLongerForTheLeader(t *testing.T) {
	const patience = time.Second
	for name, c := range map[string]struct{ lost, ago, want time.Duration }{
		"healthy":                           {0, 0, patience},
		"starved":                           {patience / 2, 0, patience * 3 / 2},
		"starved for long":                  {time.Minute, 0, (1 + maxExtension) * patience},
		"starved before the last contact":   {patience, patience, 2 * patience},
		"suspended before the last contact": {time.Minute, patience, patience},
		"recovered":                         {patience, 2 * delayMemory * patience, patience},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				from := time.Now()
				silent := Unheard{Leader: "n1", Silent: true, Term: 3}
				f := &fake{answers: map[string]any{"a3": silent}, term: 3, index: 6, state: raft.Follower, heard: from}
				stood := make(chan time.Duration, 1)
				w := f.watch(Options{Patience: patience, Elect: func(context.Context) error {
					f.change(func() { f.nobody = true })
					stood <- time.Since(from)
					return nil
				}})
				w.health.delays = []delay{{from.Add(-c.ago), c.lost}}
				ctx, cancel := context.WithCancel(t.Context())
				var run sync.WaitGroup
				run.Go(func() { w.Run(ctx) })
				defer run.Wait()
				defer cancel()
				if at := <-stood; at < c.want || at > c.want+patience/8 {
					t.Errorf("stood after %v, want %v", at, c.want)
				}
			})
		})
	}
}

func TestPreVoteWaitsForAStarvedNodesExtension(t *testing.T) {
	for late, want := range map[time.Duration]time.Duration{harmless: 0, time.Second: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			from := time.Now()
			f := &fake{state: raft.Candidate, nobody: true, heard: from.Add(-time.Second)}
			w := f.watch(Options{Patience: time.Second})
			w.health.due = from.Add(-late)
			w.health.ran(from, time.Time{})
			w.health.due = time.Time{} // no further pulse runs here
			if w.Hesitate(t.Context()); time.Since(from) != want {
				t.Errorf("a pulse that was %v late delayed a pre-vote by %v, want %v", late, time.Since(from), want)
			}
		})
	}
}
