package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Log time stands still while every node is down. An unsent request must expire all the same.
func TestUnsentRequestDoesNotOutliveAnOutage(t *testing.T) {
	for name, test := range map[string]struct {
		downMS            int64
		catchUp, handedOn bool
		released          bool
	}{
		"within the deadline":          {downMS: 2 * state.Second, released: true},
		"log time stays behind":        {downMS: state.Hour},
		"log time catches up":          {downMS: state.Hour, catchUp: true},
		"handed on within the time":    {downMS: 2 * state.Second, handedOn: true, released: true},
		"handed on after the deadline": {downMS: state.Hour, catchUp: true, handedOn: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewStand(t)
			fsmtest.Data(r.M).Level = fsm.MaxLevel
			c := r.Connect("ts1", "n")
			if !test.handedOn {
				loseLink(r)
			}
			id := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "1001"})

			r.Term, r.Index, r.Now = r.Term+1, r.Index+1, r.Now+1
			if _, err := r.M.ApplyEntry(r.Index, r.Term, &fsmpb.Entry{TimeMs: r.Now, WallMs: r.Now + test.downMS}); err != nil {
				t.Fatal(err)
			}
			if test.catchUp {
				r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_AdvanceClock{AdvanceClock: &fsmpb.AdvanceClock{ToMs: r.Now + test.downMS}}})
				r.Now += test.downMS
			}
			if test.handedOn {
				r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: &fsmpb.IntentResolved{Intent: id, Term: r.Term - 1}}})
			}
			claim(r, r.Term)

			i, pending := r.M.View().Intent(id)
			if released := pending && !i.Waiting && i.Term == r.Term; released != test.released {
				t.Fatalf("released to the leader: %v, want %v", released, test.released)
			}
			if replies := r.Replies(); !test.released && (len(replies) != 1 || replies[0].GetDone().GetResult() != fsmpb.OutcomeResult_NOT_DONE) {
				t.Errorf("replies: %v, want one that says not done", replies)
			}
		})
	}
}

func TestLateClaimDoesNotShortenAWait(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	r.Term++
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1000"})
	r.Term += 2
	claim(r, r.Term-1)
	r.Wait(2000)
	claim(r, r.Term)
	if i, pending := r.M.View().Intent(id); !pending || i.Waiting || i.Term != r.Term {
		t.Errorf("intent %v and replies %v, want the intent in term %d", i, r.Replies(), r.Term)
	}
}
