package tracks_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

// The checker plays every short history around a gap on the state machine, and compares the calls'
// numbers with the truth. Each history counts once, so its figures are no rates in the field.

// tally counts the calls that are live at the end of a history.
type tally struct {
	histories, continuing, kept int
	lookAlikes                  int // wrong merges with a call of the same caller and callee
	mergers, linked             int // calls that went into another one in the gap, and those whose records show it
	faults                      map[string]int
	shortest                    map[string]history
}

func (s *tally) fault(what string, h history) {
	size := func(h history) int { return len(h.before.moves) + len(h.gap.moves) + len(h.after.moves) }
	if was, ok := s.shortest[what]; !ok || size(h) < size(was) {
		s.shortest[what] = h
	}
	s.faults[what]++
}

const (
	split     = "a continuing call has a new number"
	refutable = "a merge that the messages refute"
	foreign   = "a merge with another caller's call"
	wrongLink = "a record ends into a call that it did not go into"
)

func (s *tally) add(k kind, h history, o outcome) {
	if s.histories++; o.problem != "" {
		s.fault(o.problem, h)
	}
	for slot, c := range h.after.world {
		if !c.live() {
			continue
		}
		old := slices.Index(o.was[:], o.is[slot])
		hadNumber := c.was == 0 || o.was[c.was-1] != 0 // a lagging monitor may have lost all of its events
		if c.origins != 0 && (hadNumber || old >= 0) {
			s.continuing++
		}
		switch {
		case old < 0 && c.was != 0 && hadNumber:
			s.fault(split, h)
		case old < 0:
		case c.origins&(1<<old) != 0:
			s.kept++
		case h.before.world[old].calling != c.calling:
			s.fault(foreign, h)
		case isRefuted(k, h, h.before.world[old], slot):
			s.fault(refutable, h)
		default:
			s.lookAlikes++
		}
		for other := range slots {
			merged, linked := c.origins&(1<<other) != 0 && other != old && c.was != uint8(other+1), o.into[other] == o.is[slot]
			switch {
			case merged && linked:
				s.mergers, s.linked = s.mergers+1, s.linked+1
			case merged:
				s.mergers++
			case linked && c.origins&(1<<other) == 0 && !slices.ContainsFunc(c.parties(), func(p party) bool { return h.before.world[other].legs[p] != null }):
				s.fault(wrongLink, h)
			}
		}
		if c.was == 0 && old < 0 && c.origins != 0 && slices.Contains(o.into[:], o.is[slot]) {
			s.kept++ // the switch has kept the ID of a consultation that began in the gap
		}
	}
}

// isRefuted reports whether no history with the same messages lets the call in a slot continue an old one.
func isRefuted(k kind, h history, old call, slot int) bool {
	c := h.after.world[slot]
	startSeen := linkageOf("after", h.after.moves, slot) != "" && !k.is("lagging") && !k.is("second-gap")
	ringsAgain := !old.called.isDN() && old.legs[old.called] == connected && c.legs[old.called] == alerting
	return k.is("linkage") || startSeen || old.called != c.called || ringsAgain
}

// kinds are the switches of the checker, each with the least share of continuing calls, in percent, that
// must keep their numbers.
var kinds = []struct {
	kind
	keeps int
	quick bool
}{
	{"linkage", 100, false},
	{"linkage other-link late", 100, true},
	{"linkage other-link modelled", 100, false},
	{"linkage other-link lagging", 100, false},
	{"linkage other-link second-gap", 100, false},
	{"linkage bare", 100, false},
	{"parties", 98, true},
	{"parties modelled", 98, false},
	{"parties other-link", 98, false},
	{"parties other-link late modelled", 98, true},
	{"parties late", 98, false},
	{"parties lagging", 98, true},
	{"parties lagging modelled", 98, false},
	{"parties other-link second-gap", 98, true},
	{"parties withheld", 85, true},
	{"bare", 75, true},
	{"bare modelled", 75, false},
}

// TestEveryShortHistory runs a quick scope. IDENTITY_SCOPE gives the moves before, in and after the gap of
// a run on every kind, as in "2,2,1".
func TestEveryShortHistory(t *testing.T) {
	size, text := scope{1, 1, 1}, os.Getenv("IDENTITY_SCOPE")
	if _, err := fmt.Sscanf(text, "%d,%d,%d", &size.before, &size.gap, &size.after); err != nil && text != "" {
		t.Fatalf("IDENTITY_SCOPE: %v", err)
	}
	histories := size.histories()
	if text == "" {
		histories = slices.Concat(histories, scope{1, 2, 0}.histories(), hardHistories())
	}
	for _, c := range kinds {
		if !c.quick && text == "" || testing.Short() && c.kind != "parties" {
			continue
		}
		t.Run(string(c.kind), func(t *testing.T) {
			t.Parallel()
			s := tally{faults: map[string]int{}, shortest: map[string]history{}}
			for _, h := range histories {
				s.add(c.kind, h, playHistory(t, c.kind, h, snapshotOrder(h), nil))
			}
			t.Logf("%d histories: %d of %d calls kept, %d look-alikes, %d of %d mergers linked, %v", s.histories, s.kept, s.continuing, s.lookAlikes, s.linked, s.mergers, s.faults)
			for _, what := range slices.Sorted(maps.Keys(s.faults)) {
				undecidable := c.is("bare") && !c.is("linkage") && (what == foreign || what == refutable)
				if undecidable || what == split && 100*s.faults[split] <= (100-c.keeps)*s.continuing {
					continue
				}
				var trace strings.Builder
				playHistory(t, c.kind, s.shortest[what], snapshotOrder(s.shortest[what]), &trace)
				t.Errorf("%s, %d times; for example after %v:\n%s", what, s.faults[what], s.shortest[what], &trace)
			}
		})
	}
}

// hardHistories are those of the larger scope that tell two rankings apart.
func hardHistories() []history {
	return []history{
		historyOf("100 calls 200, 200 calls 300", "call 1 ends, 100 calls 300", "300 passes call 1 to 200"),
		historyOf("+1 calls 100, 100 calls 300", "call 1 ends, +1 calls 300", "300 passes call 1 to 200"),
		historyOf("100 calls 200, 200 calls 100", "call 1 ends, 100 answers call 2", "100 holds call 2"),
		historyOf("+1 calls 100, 100 answers call 1, 100 holds call 1", "100 calls 300, 100 merges into call 2 and is NULL", "300 passes call 2 to 200"),
		historyOf("100 calls +1, +1 answers call 1", "call 1 ends, 100 calls +1", ""),
		historyOf("+1 calls 100, 100 passes call 1 to 200", "call 1 ends, 200 calls 100", ""),
	}
}

// snapshotOrder spreads the six orders of the snapshots over the histories.
func snapshotOrder(h history) []party {
	n := 0
	for _, b := range []byte(h.String()) {
		n = (31*n + int(b)) % 6007
	}
	order := slices.Concat(monitored[n%3:], monitored[:n%3])
	if n%6 >= 3 {
		slices.Reverse(order)
	}
	return order
}
