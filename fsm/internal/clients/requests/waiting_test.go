package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func claim(r *fsmtest.Stand, term uint64) {
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l2", Node: "n2", Term: term}}})
}

func loseLink(r *fsmtest.Stand) {
	l := r.Link()
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: l.Name, Epoch: l.Epoch, Reason: "lost"}}})
}

func TestRequestWaitsForTheClaim(t *testing.T) {
	newTerm := func(r *fsmtest.Stand) { r.Term++ }
	for name, test := range map[string]struct {
		before, after func(*fsmtest.Stand) // the request
		secret        bool
		rejected      bool
	}{
		"new leader":  {before: newTerm, after: func(r *fsmtest.Stand) { r.Wait(3000); claim(r, r.Term) }},
		"lost link":   {before: loseLink, after: func(r *fsmtest.Stand) { r.Wait(900); claim(r, r.Term) }},
		"next leader": {before: newTerm, after: func(r *fsmtest.Stand) { r.Term++; claim(r, r.Term) }},
		"late claim of an earlier leader": {before: newTerm, after: func(r *fsmtest.Stand) {
			claim(r, r.Term-1)
			r.Wait(3000)
			claim(r, r.Term)
		}},
		"snapshot shows the setting": {before: newTerm, after: func(r *fsmtest.Stand) { r.Verify("1000"); claim(r, r.Term) }},
		"secret":                     {before: newTerm, after: func(r *fsmtest.Stand) { claim(r, r.Term) }, secret: true},
		"secret at a dead leader":    {before: newTerm, after: func(r *fsmtest.Stand) { r.Term++; claim(r, r.Term) }, secret: true},
		"secret at level 18": {
			before: func(r *fsmtest.Stand) { fsmtest.Data(r.M).Level = 18; r.Term++ },
			after:  func(r *fsmtest.Stand) { r.Term++; claim(r, r.Term); r.Wait(1000) }, secret: true, rejected: true,
		},
		"no link follows": {before: loseLink, after: func(r *fsmtest.Stand) { r.Wait(1000) }, rejected: true},
		"deadline":        {before: newTerm, after: func(r *fsmtest.Stand) { r.Wait(10_000) }, rejected: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewStand(t)
			fsmtest.Data(r.M).Level = fsm.MaxLevel
			c := r.Connect("ts1", "n")
			test.before(r)
			id := c.Request(&fsmpb.Request{Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1000", Secret: test.secret})
			test.after(r)
			replies := r.Replies()
			i, pending := r.M.View().Intent(id)
			switch {
			case test.rejected && (len(replies) != 1 || replies[0].GetDone().GetResult() != fsmpb.OutcomeResult_NOT_DONE):
				t.Errorf("replies: %v, want one that says not done", replies)
			case !test.rejected && (!pending || i.Waiting || i.Term != r.Term || i.Epoch != r.Link().Epoch):
				t.Errorf("intent %v and replies %v, want the intent in term %d and epoch %d", i, replies, r.Term, r.Link().Epoch)
			}
		})
	}
}

func TestMonitorAndRegistrationSurviveALinkChange(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	loseLink(r)
	c.Start(&fsmpb.StartMonitor{Device: "1001"})
	c.Register("6000")
	claim(r, r.Term)
	r.Wait(1000)
	if got := r.Replies(); len(got) != 0 {
		t.Fatalf("replies before the switch's: %v", got)
	}
	r.Takeover("1000", "1001")
	r.Wait(3000)
	if got := r.Replies(); len(got) != 2 || got[0].GetMonitor() == nil || got[1].GetMonitor() == nil {
		t.Errorf("replies: %v, want both monitors", got)
	}
}
