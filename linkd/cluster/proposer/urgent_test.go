package proposer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestEventDoesNotDelayTheRequestBeforeIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, stop := start(t, &fakeRaft{state: raft.Leader, applied: map[uint64]uint64{}}, nil)
		defer stop()
		p.mu.Lock() // so that Run cannot take the request before the event is queued
		defer p.mu.Unlock()
		p.budgetAt = time.Now().Add(slowPace)
		for i, c := range []*fsmpb.Command{callFact(1)(1), ready(), callFact(1)(2)} {
			p.queued(&item{patient: patient(c), at: time.Now()})
			if got, want := p.due(false), i > 0; got != want {
				t.Errorf("without a budget, after %d of event, request, event: due is %v, want %v", i+1, got, want)
			}
		}
	})
}
