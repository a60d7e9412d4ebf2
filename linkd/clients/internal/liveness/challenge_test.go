package liveness

import (
	"testing"

	"github.com/holdline/holdline/linkd/clients/internal/diagram"
)

// exploreChallenges checks every order of up to five challenges and pieces of evidence, and returns their transitions.
func exploreChallenges(t *testing.T) diagram.Arrows {
	names := []string{unchallenged: "unchallenged", awaitingResponse: "awaitingResponse", awaitingProgress: "awaitingProgress"}
	taken := make(diagram.Arrows)
	var walk func(from, s State, open *Holder, history []any)
	walk = func(from, s State, open *Holder, history []any) {
		taken.Add(names[from.challenge], names[s.challenge])
		if s.Challenged() != (open != nil) {
			t.Fatalf("%+v: challenged is %t", history, s.Challenged())
		}
		if len(history) == 5 {
			return
		}
		for h, want := range map[Holder]Action{{}: Ping, {Backlogged: true}: Ping, {Dismissed: true}: Yield, {true, true}: Yield} {
			next := s
			if got := next.Challenge(h); got != want {
				t.Fatalf("%+v, then %+v: action %d, want %d", history, h, got, want)
			}
			if want == Ping {
				walk(s, next, &h, append(history, h))
			}
		}
		for e, suffices := range map[Evidence]bool{Message: open != nil, Acknowledged: open != nil, Written: open != nil && open.Backlogged} {
			next, stillOpen := s, open
			if got := next.Prove(e); got != suffices {
				t.Fatalf("%+v, then evidence %d: proved is %t", history, e, got)
			}
			if suffices {
				stillOpen = nil
			}
			walk(s, next, stillOpen, append(history, e))
		}
	}
	walk(State{}, State{}, nil, nil)
	return taken
}

func TestEveryOrderOfChallengesFollowsTheDiagram(t *testing.T) {
	exploreChallenges(t).Check(t, "../../DESIGN.md", "liveness.challengePhase")
}
