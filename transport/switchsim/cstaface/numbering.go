package cstaface

import (
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// Numbering is how a switch issues call IDs.
type Numbering string

const (
	// NumberingModel uses the model's call IDs.
	NumberingModel Numbering = "model"
	// NumberingCounted counts from 1, and from 1 again after a restart.
	NumberingCounted Numbering = "counted"
	// NumberingLowest issues the lowest number that no call has.
	NumberingLowest Numbering = "lowest"
)

// numbers maps the model's calls to their IDs on the wire. Nil is NumberingModel.
type numbers struct {
	lowest  bool
	last    model.CallID
	issued  map[model.CallID]model.CallID
	resting []model.CallID // of ended calls whose events a late monitor may still send
}

func newNumbers(n Numbering) *numbers {
	if n != NumberingCounted && n != NumberingLowest {
		return nil
	}
	return &numbers{lowest: n == NumberingLowest, issued: map[model.CallID]model.CallID{}}
}

// of returns a call's number, which it issues at the first use.
func (n *numbers) of(call model.CallID) model.CallID {
	if n == nil {
		return call
	}
	if n.issued[call] == 0 {
		if n.lowest {
			n.last = 0
		}
		used := slices.AppendSeq(slices.Clone(n.resting), maps.Values(n.issued))
		for n.last++; slices.Contains(used, n.last); {
			n.last++
		}
		n.issued[call] = n.last
	}
	return n.issued[call]
}

// call returns the call that has a number, or 0.
func (n *numbers) call(number model.CallID) model.CallID {
	if n == nil {
		return number
	}
	for call, issued := range n.issued {
		if issued == number {
			return call
		}
	}
	return 0
}

// release frees the numbers of ended calls, once monitors with a lag have sent their events.
func (n *numbers) release(pbx *model.Model, lag time.Duration) {
	if n == nil {
		return
	}
	if n.lowest { // a call that no message has named yet must not later get the number of a younger call
		for _, call := range pbx.Calls.All() {
			n.of(call.ID)
		}
	}
	maps.DeleteFunc(n.issued, func(call, number model.CallID) bool {
		ended := pbx.Calls.Live(call) == nil
		if ended && lag > 0 {
			n.resting = append(n.resting, number)
			pbx.After(lag, func() { n.resting = model.Without(n.resting, number) })
		}
		return ended
	})
}
