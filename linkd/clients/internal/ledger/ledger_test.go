package ledger

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
)

var start = time.Unix(1000, 0)

// world is a ledger with an independent account of what its client lacks.
type world struct {
	ledger      Ledger
	now         time.Time
	replaying   bool
	corrections int
	lost        bool      // events are missing, and no messagesLost has followed
	reportedAt  time.Time // of the last messagesLost
	broken      string    // a rule that a move has broken

	read fsm.Position
	gap  gapAccount
}

func (w *world) require(holds bool, rule string) {
	if !holds {
		w.broken = rule
	}
}

func (w *world) report() {
	ready := w.lost && !w.replaying && w.corrections == 0
	timer := w.ledger.LossDue()
	_, sent := w.ledger.TakeLoss(w.now)
	w.require(sent == (ready && w.now.Sub(w.reportedAt) >= time.Second), "messagesLost follows replays and corrections, once a second")
	w.require(timer.IsZero() != ready, "a messagesLost that only waits has a timer")
	w.require(!ready || sent != timer.After(w.now), "messagesLost is sent when its timer expires")
	if sent {
		w.lost, w.reportedAt = false, w.now
	}
}

var moves = map[string]func(*world){
	"replay":   func(w *world) { w.ledger.StartReplay(); w.replaying = true },
	"replayed": func(w *world) { w.ledger.EndReplay(); w.replaying = false },
	"correct":  func(w *world) { w.ledger.StartCorrection(); w.corrections++ },
	"corrected": func(w *world) {
		if w.corrections > 0 {
			w.ledger.EndCorrection()
			w.corrections--
		}
	},
	"loss":   func(w *world) { w.ledger.OweLoss("lost"); w.lost = true },
	"report": (*world).report,
	"500 ms": func(w *world) { w.now = w.now.Add(500 * time.Millisecond) },

	"gap":                (*world).readGap,
	"next record":        func(w *world) { w.read.Index++ },
	"restart":            func(w *world) { w.restart(false) },
	"restart with a gap": func(w *world) { w.restart(true) },
	"all restarted":      func(w *world) { w.step(Observation{Restarted: true}, 0) },
	"device unmonitored": func(w *world) { w.step(Observation{Served: true, Resync: Resync{Device: "1000"}}, 0) },
	"device resyncing":   func(w *world) { w.step(Observation{Served: true, Resync: Resync{Device: "1000", Recurs: true}}, 0) },
	"resync read":        func(w *world) { w.step(Observation{Served: true}, 0) },
	"resync unread":      func(w *world) { w.step(Observation{Served: true, StatusChanges: true}, 1) },
	"link down":          func(w *world) { w.step(Observation{StatusChanges: true}, 0) },
}

// explore visits every transition of every order of up to eight moves, shortest first.
func explore(visit func(from, to world, history string)) {
	level := []world{{now: start, read: fsm.Position{Index: 1}}}
	histories := map[world]string{level[0]: "start"}
	names := slices.Sorted(maps.Keys(moves))
	for range 8 {
		var next []world
		for _, from := range level {
			for _, name := range names {
				to, history := from, histories[from]+", "+name
				moves[name](&to)
				visit(from, to, history)
				if histories[to] == "" {
					histories[to] = history
					next = append(next, to)
				}
			}
		}
		level = next
	}
}

func TestEveryOrderOfObservations(t *testing.T) {
	explore(func(_, w world, history string) {
		read := fsm.Position{Index: 99}
		owes := w.replaying || w.corrections > 0 || w.lost || w.gap.open && !w.gap.recurs
		w.require(!w.ledger.Advance(read, true), "the position of a leaving client stays")
		advanced := w.ledger.Advance(read, false)
		w.require(advanced != owes, "the position advances exactly if nothing is owed")
		w.require(advanced == (w.ledger.Position() == read), "Advance reports its effect")
		if w.broken != "" {
			t.Fatalf("%s breaks the rule: %s", history, w.broken)
		}
	})
}
