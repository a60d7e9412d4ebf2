package attachment

import (
	"testing"

	"github.com/holdline/holdline/linkd/clients/internal/diagram"
)

var observations = map[string]Observation{
	"needed": {Kind: Needed}, "deferred": {Kind: Deferred}, "serving": {Kind: Serving},
	"granted 1": {Granted, 1}, "granted 2": {Granted, 2}, "failed": {Kind: Failed},
	"attach read": {Kind: AttachRead}, "replay": {Kind: ReplayStarts},
	"detach 1": {DetachRead, 1}, "detach 2": {DetachRead, 2}, "end": {Kind: EndRead}, "stop": {Kind: StopRequested},
}

// connection is a state with the effects of the actions so far.
type connection struct {
	State
	stream                                               uint64 // the attachment for which it was opened
	claiming, deferred, activated, replayed, endProposed bool
}

func (c connection) after(o Observation) (connection, Action) {
	var a Action
	c.State, a = c.Next(o)
	if o.Kind == Deferred || o.Kind == Serving {
		c.deferred = o.Kind == Deferred
	}
	switch a {
	case Claim:
		c.claiming = true
	case RejectQueued:
		c.claiming = false
	case OpenStream:
		c.claiming, c.stream = false, o.Number
	case Activate:
		c.activated = true
	case ReplayResponses:
		c.replayed = true
	case ProposeEnd:
		c.endProposed = true
	}
	return c, a
}

// explore visits every transition of every order of observations, shortest first.
func explore(visit func(from, to connection, o Observation, a Action, history string)) {
	histories := map[connection]string{{}: "start"}
	for queue := []connection{{}}; len(queue) > 0; queue = queue[1:] {
		for name, o := range observations {
			to, a := queue[0].after(o)
			history := histories[queue[0]] + ", " + name
			visit(queue[0], to, o, a, history)
			if histories[to] == "" {
				histories[to] = history
				queue = append(queue, to)
			}
		}
	}
}

func TestEveryOrderOfObservations(t *testing.T) {
	explore(func(from, to connection, o Observation, a Action, history string) {
		exactly := func(does, when bool, rule string) {
			if does != when {
				t.Fatalf("%s breaks the rule: %s", history, rule)
			}
		}
		needed := o.Kind == Needed || o.Kind == Serving && from.deferred
		lost := o.Kind == DetachRead && o.Number == from.stream || o.Kind == EndRead && !from.endProposed
		exactly(a == Claim, needed && !from.claiming && from.stream == 0, "a needed session is claimed, once at a time")
		exactly(a == RejectQueued, o.Kind == Failed && from.claiming, "a failure counts unless the attachment is known to be committed")
		exactly(a == OpenStream, o.Kind == Granted && from.stream == 0, "the first grant opens the only stream, even after a failure")
		exactly(a == Activate, o.Kind == AttachRead && from.stream != 0, "delivery starts at the attachment's record")
		exactly(a == ReplayResponses, o.Kind == ReplayStarts && from.activated && !from.replayed, "late responses are replayed once")
		exactly(a == ProposeEnd, o.Kind == StopRequested && !from.endProposed, "the end is proposed once")
		exactly(a == Close, lost && from.activated, "only the loss of its own attachment closes a connection")
		exactly(to.Number == to.stream, true, "commands carry the number of their stream")
		exactly(to.IsBound(), to.stream != 0, "commands need a stream")
		exactly(to.IsActive(), to.activated, "records are delivered from the activation on")
	})
}

func TestDiagramShowsEveryTransition(t *testing.T) {
	names := []string{Unattached: "Unattached", Claiming: "Claiming", Bound: "Bound", Active: "Active", CaughtUp: "CaughtUp"}
	taken := make(diagram.Arrows)
	explore(func(from, to connection, _ Observation, _ Action, _ string) {
		taken.Add(names[from.Phase], names[to.Phase])
	})
	taken.Check(t, "../../DESIGN.md", "attachment.Phase")
}
