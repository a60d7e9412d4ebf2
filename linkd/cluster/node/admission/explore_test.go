package admission

import (
	"fmt"
	"testing"
)

// results are the events that each action can have as its result.
var results = map[Action][]Event{
	Survey:    {NoCluster, SelfForms, PeerForms, Listed, Unlisted},
	Bootstrap: {Listed},
	Join:      {Accepted, Deferred, NotMember, Outdated, NoLeader},
	Confirm:   {Accepted, Deferred, NotMember, Outdated, NoLeader},
	Discard:   {Released, Retained},
}

// world is a node between two observations.
type world struct {
	State
	action  Action // in progress
	running bool   // Raft has started
	blank   bool   // the directory was empty when it was opened
}

// move is one call of Next.
type move struct {
	from, to world
	Observation
}

func (w world) observations() (all []Observation) {
	for _, event := range results[w.action] {
		all = append(all, Observation{Event: event, Reason: string(event)})
	}
	all = append(all, Observation{Event: PeerVouches})
	if w.running || !w.blank { // an empty directory knows no voter that could object
		all = append(all, Observation{Event: PeerObjects})
	}
	if w.running {
		all = append(all, Observation{Event: Diverged})
	}
	if w.action != Wait {
		return all
	}
	for _, d := range []Defects{{}, {Reported: "requested"}, {LostEntries: true}, {Outvoted: true}} {
		all = append(all, Observation{Event: Inspected, Defects: d, Blank: w.blank && !w.running})
		if w.running {
			all = append(all, Observation{Event: Inspected, Defects: d, Following: true})
		}
	}
	return all
}

// explore visits every move of every order of observations, with a shortest order that leads to it.
// The states are finite, so the length needs no limit. It starts from every stored verdict, which
// covers a restart at any point.
func explore(visit func(m move, order string)) {
	var queue []world
	orders := make(map[world]string)
	reach := func(w world, order string) {
		if _, seen := orders[w]; !seen {
			orders[w] = order
			queue = append(queue, w)
		}
	}
	for _, v := range []Verdict{VerdictNone, VerdictMember, VerdictOut, VerdictCopy, VerdictStray, VerdictDiverged} {
		reach(world{State: Open(v, true), action: Wait}, fmt.Sprintf("verdict %q", v))
	}
	reach(world{State: Open(VerdictNone, true), action: Wait, blank: true}, "empty")
	for ; len(queue) > 0; queue = queue[1:] {
		from := queue[0]
		for _, o := range from.observations() {
			to := from
			to.State, to.action = from.Next(o)
			if o.Event == PeerVouches || o.Event == PeerObjects || o.Event == Diverged {
				to.action = from.action
			}
			to.running = from.running || to.Phase.MayStartRaft()
			order := orders[from] + ", " + string(o.Event)
			visit(move{from, to, o}, order)
			reach(to, order)
		}
	}
}

// require checks a rule on every move to which it applies. There must be such a move.
func require(t *testing.T, rule string, applies, holds func(move) bool) {
	t.Helper()
	t.Run(rule, func(t *testing.T) {
		checked := 0
		explore(func(m move, order string) {
			if !applies(m) {
				return
			}
			checked++
			if !holds(m) {
				t.Fatalf("broken after %s:\n%+v", order, m)
			}
		})
		if checked == 0 {
			t.Error("the rule applies to no move")
		}
	})
}
