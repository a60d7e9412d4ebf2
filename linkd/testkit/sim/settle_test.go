package sim

import (
	"context"
	"testing"
	"time"
)

// slowCheck is an attachment whose check for wholeness, once, lasts until a failed comparison is final. A caller
// enters the queue at its end.
type slowCheck struct {
	w              *world
	pending, armed bool
}

func (c *slowCheck) settings(*machine) string { return "" }
func (c *slowCheck) run(context.Context)      {}
func (c *slowCheck) disturb()                 { c.pending = true }
func (c *slowCheck) check(*episodeRun)        {}

func (c *slowCheck) disagreement() string {
	if !c.pending {
		return ""
	}
	c.pending, c.armed = false, true
	return "the slow check is still to come"
}

func (c *slowCheck) lacks() string {
	if c.armed {
		c.armed = false
		time.Sleep(standbyTime + repairLimit)
		c.w.pbx.Locked(c.w.abandonInQueue)
	}
	return ""
}

func TestEventDuringTheCheckForWholenessIsAwaited(t *testing.T) {
	const kind ClientKind = "slow-check"
	attachments[kind] = func(w *world) attachment { return &slowCheck{w: w} }
	defer delete(attachments, kind)
	mustHold(t, Options{Seed: 1, Traits: []Trait{BusyQueue}, With: []ClientKind{kind}, Episodes: []Episode{{{Crash, 1, 0, 100, 0}}}})
}
