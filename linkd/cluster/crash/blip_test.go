package crash

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// standsAfter reports whether a running Watch starts an election within 50 ms of an action.
func standsAfter(t *testing.T, f *fake, action func(*Watch)) bool {
	w := f.watch(Options{Patience: time.Second, Hosts: fakeHost{limit: time.Second}, Elect: f.elect})
	ctx, cancel := context.WithTimeout(t.Context(), 50*ms)
	defer cancel()
	go w.Run(ctx)
	synctest.Wait()
	action(w)
	<-ctx.Done()
	synctest.Wait()
	return f.elections() > 0
}

func query(t *testing.T, w *Watch, u Unheard) {
	data, _ := json.Marshal(u) // it has no type that can fail
	if _, err := w.answer(t.Context(), "n3", data); err != nil {
		t.Error(err)
	}
}

func TestResignationEndsTheLeadersTime(t *testing.T) {
	report := func(from, term string) func(*testing.T, *Watch) {
		return func(t *testing.T, w *Watch) { _, _ = w.receiveResignation(t.Context(), from, []byte(term)) }
	}
	for name, c := range map[string]struct {
		action func(*testing.T, *Watch)
		stands bool
	}{
		"of the leader":      {report("n1", "3"), true},
		"of an earlier term": {report("n1", "2"), false},
		"of a later term":    {report("n1", "4"), false},
		"of another node":    {report("n3", "3"), false},
		"malformed":          {report("n1", "three"), false},
		"through a follower": {func(t *testing.T, w *Watch) { query(t, w, Unheard{Leader: "n1", Term: 3, Resigned: true}) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				other := Unheard{Leader: "n1", Term: 3, Silent: true}
				f := &fake{answers: map[string]any{"a3": other}, term: 3, index: 6, state: raft.Follower, heard: time.Now()}
				if stands := standsAfter(t, f, func(w *Watch) { c.action(t, w) }); stands != c.stands {
					t.Errorf("stands: %t, want %t", stands, c.stands)
				}
			})
		})
	}
}

func TestFollowerThatHasOvertakenTheCandidateStands(t *testing.T) {
	for name, c := range map[string]struct {
		silence        time.Duration // of the leader, when the candidate queries this node
		candidateIndex uint64
		elected        bool
		stands         bool
	}{
		"ahead":                 {silence: time.Second, candidateIndex: 5, stands: true},
		"equal":                 {silence: time.Second, candidateIndex: 6},
		"the candidate has won": {silence: time.Second, candidateIndex: 5, elected: true},
		"it has not agreed":     {candidateIndex: 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fake{term: 3, index: 6, state: raft.Follower, heard: time.Now().Add(-c.silence)}
				stands := standsAfter(t, f, func(w *Watch) {
					query(t, w, Unheard{Leader: "n1", Term: 3})
					w.VoteRequested(&raft.RequestVoteRequest{Term: 4, LastLogTerm: 3, LastLogIndex: c.candidateIndex, LeadershipTransfer: true})
					synctest.Wait()
					f.change(func() { f.term, f.leader, f.nobody = 4, "n3", !c.elected })
				})
				if stands != c.stands {
					t.Errorf("stands: %t, want %t", stands, c.stands)
				}
			})
		})
	}
}
