package sim

import (
	"fmt"
	"testing"
)

// A station consults an external party and transfers the rest of a conference to it. Because it holds a further
// call, the driver reports that as its hang-up. The conference's last member then joins the consultation.
func TestCallerThatHasLeftDoesNotReturnWithItsCall(t *testing.T) {
	const external = "+19030000001"
	for _, with := range [][]ClientKind{nil, {AppClient}} {
		t.Run(fmt.Sprint(with), func(t *testing.T) {
			mustHold(t, Options{Seed: 1, Protocol: FreeSWITCH, With: with, Episodes: []Episode{{{Nothing, 0, 0, 6000, 0}}}, Script: []Cue{
				{At: 0, Moves: moves(actOn(stationA, "dial", stationB))},
				{At: 500, Moves: moves(act(stationB, "answer"))},
				{At: 1000, Moves: moves(actOn(stationA, "join", stationC))},
				{At: 1500, Moves: moves(act(stationA, "clear"))},
				{At: 1600, Moves: moves(act(stationB, "hold"), callIn(firstCaller, stationB))},
				{At: 1700, Moves: moves(act(stationB, "answer"))},
				{At: 1800, Moves: moves(act(stationB, "hold"))},
				{At: 1900, Moves: moves(act(stationB, "retrieve"))},
				{At: 2000, Moves: moves(actOn(stationB, "consult", external))},
				{At: 3000, Moves: moves(act(external, "answer"))},
				{At: 3500, Moves: moves(act(stationB, "transfer"))},
				{At: 4000, Moves: moves(act(stationC, "clear"))},
			}})
		})
	}
}
