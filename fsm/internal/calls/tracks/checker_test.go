package tracks_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/internal/state"
)

// The checker plays histories of the reference switch on the state machine. Each history counts once, so its
// figures are no rates in the field. docs/contributing/testing.md lists its environment variables.

func setting(t *testing.T, name string, otherwise int) int {
	n, err := strconv.Atoi(cmp.Or(os.Getenv(name), strconv.Itoa(otherwise)))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// tally sums the findings of one kind's histories.
type tally struct {
	t     *testing.T
	level uint32
	kind  kind

	findings
	histories int
	failing   map[fault][]history
}

func newTally(t *testing.T, k kind) *tally {
	return &tally{t: t, level: uint32(setting(t, "IDENTITY_LEVEL", state.MaxLevel)), kind: k, failing: map[fault][]history{}}
}

func (s *tally) play(h history) {
	f := play(s.t, s.level, s.kind, h, nil)
	s.histories++
	s.continuing += f.continuing
	s.kept += f.kept
	s.lookAlikes += f.lookAlikes
	s.mergers += f.mergers
	s.linked += f.linked
	for _, what := range f.faults {
		s.failing[what] = append(s.failing[what], h)
	}
}

func (s *tally) playPlots(plots []plot) {
	for n, p := range plots {
		s.play(p.history(s.kind, n))
	}
}

// maxExamples is how many histories of one fault are shrunk and printed.
const maxExamples = 5

// example shrinks the first history that has a fault.
func (s *tally) example(what fault) history { return s.shrunk(s.failing[what][0], what) }

func (s *tally) shrunk(h history, what fault) history {
	return h.shrink(func(h history) bool { return slices.Contains(play(s.t, s.level, s.kind, h, nil).faults, what) })
}

// report fails the test for each fault, except those that are tolerated.
func (s *tally) report(tolerated ...fault) {
	s.t.Logf("%d histories: %d of %d calls kept, %d look-alikes, %d of %d mergers linked", s.histories, s.kept, s.continuing, s.lookAlikes, s.linked, s.mergers)
	for _, what := range slices.Sorted(maps.Keys(s.failing)) {
		if slices.Contains(tolerated, what) {
			s.t.Logf("%s, in %d histories", what, len(s.failing[what]))
			continue
		}
		var trace strings.Builder
		h := s.example(what)
		play(s.t, s.level, s.kind, h, &trace)
		s.t.Errorf("%s, in %d histories; for example: %v\n%s", what, len(s.failing[what]), h, &trace)
		for _, other := range s.failing[what][1:min(len(s.failing[what]), maxExamples)] {
			s.t.Logf("also: %v", s.shrunk(other, what))
		}
	}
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
	_, err := fmt.Sscanf(text, "%d,%d,%d", &size.before, &size.gap, &size.after)
	if err != nil && text != "" {
		t.Fatalf("IDENTITY_SCOPE: %v", err)
	}
	plots := size.plots()
	if text == "" {
		plots = slices.Concat(plots, scope{1, 2, 0}.plots(), hardPlots())
	}
	for _, c := range kinds {
		if !c.quick && text == "" || testing.Short() && c.kind != "parties" {
			continue
		}
		t.Run(string(c.kind), func(t *testing.T) {
			t.Parallel()
			s := newTally(t, c.kind)
			s.playPlots(plots)
			tolerated := []fault{lostData} // a consultation that begins in the gap inherits nothing
			if 100*len(s.failing[split]) <= (100-c.keeps)*s.continuing {
				tolerated = append(tolerated, split)
			}
			if c.is("bare") && !c.is("linkage") { // no caller is known, so the switch's ID alone decides
				tolerated = append(tolerated, foreign, refutable, renumbered, foreignData, wrongHeld)
			}
			s.report(tolerated...)
		})
	}
}

// hardPlots are those of the larger scope that tell two rankings apart, once for each order of the snapshots.
func hardPlots() (all []plot) {
	for _, p := range []plot{
		plotOf("100 calls 200 in #1, 200 calls 300 in #2", "#1 ends, 100 calls 300 in #3", "300 passes #3 to 200"),
		plotOf("+1 calls 100 in #1, 100 calls 300 in #2", "#1 ends, +1 calls 300 in #3", "300 passes #3 to 200"),
		plotOf("100 calls 200 in #1, 200 calls 100 in #2", "#1 ends, 100 answers #2", "100 holds #2"),
		plotOf("+1 calls 100 in #1, 100 answers #1, 100 holds #1", "100 calls 300 in #2, 100 transfers into #2", "300 passes #2 to 200"),
		plotOf("100 calls +1 in #1, +1 answers #1", "#1 ends, 100 calls +1 in #2", ""),
		plotOf("+1 calls 100 in #1, 100 passes #1 to 200", "#1 ends, 200 calls 100 in #2", ""),
		plotOf("+1 calls 300 in #1", "300 passes #1 to 100", "100 answers #1, #1 ends, +2 calls 200 in #2"),
	} {
		all = append(all, slices.Repeat([]plot{p}, 6)...)
	}
	return all
}

// Each call keeps its number and its own customer's data, wherever the gap is.
func TestEveryGapAroundAConsultation(t *testing.T) {
	all := []kind{"parties withheld", "parties lagging", "linkage other-link late", "parties messagesLost modelled"}
	if testing.Short() {
		all = all[:1]
	}
	for _, k := range all {
		t.Run(string(k), func(t *testing.T) {
			t.Parallel()
			s := newTally(t, k)
			s.playPlots(consultations())
			s.report()
		})
	}
}

func TestCheckerFindsAndShrinksTheFaultsOfLevel13(t *testing.T) {
	s := newTally(t, "parties")
	s.level = state.LevelCallIdentity
	s.playPlots(consultations())
	for _, what := range []fault{foreignData, wrongHeld, cleared} {
		if len(s.failing[what]) == 0 {
			t.Fatalf("not found: %s", what)
		}
		h := s.example(what)
		t.Logf("%s: %v", what, h)
		if len(h) > 12 {
			t.Errorf("%s: %d steps are left", what, len(h))
		}
		if faults := play(t, state.MaxLevel, s.kind, h, nil).faults; len(faults) > 0 {
			t.Errorf("at the highest level: %v", faults)
		}
	}
}

func TestShrunkHistories(t *testing.T) {
	for name, text := range map[string]string{
		"two callers who ring at one phone have not merged": `+1 calls 300 in #1, 300 passes #1 to 100, +2 calls 300 in #2,
			300 passes #2 to 100, the gap begins, 100 passes #1 to 200, the link returns, 200 is monitored,
			100 passes #2 to 200, the gap begins, #2 ends`,
		"a call from the gap takes an ended call's ID on the first link": `100 calls +1 in #1, the gap begins, #1 ends,
			+2 calls 100 in #2, the link returns, 100 is monitored, 100 answers #2, the gap begins`,
		"a call from the gap keeps its number when it is sent on": `the gap begins, +1 calls 100 in #1, the link returns,
			100 is monitored, 200 is monitored, 100 answers #1, 100 passes #1 to 200`,
		"a device that left in the gap dials under a retired ID": `+1 calls 100 in #1, the gap begins, 100 passes #1 to 200,
			200 answers #1, 200 holds #1, 200 consults +2 in #2, the link returns, 100 is monitored, 200 is monitored,
			200 transfers into #2, #2 ends, 100 calls +1 in #3`,
	} {
		t.Run(name, func(t *testing.T) {
			s := newTally(t, "parties other-link")
			s.play(parse(text))
			s.report()
		})
	}
}

// Only the caller tells these calls from the earlier ones. The checker excuses a shared number only if no
// message names the caller in time.
func TestCallWithoutANamedCallerLooksLikeAnEarlierOne(t *testing.T) {
	const callBack = "200 calls +2 in #1, the gap begins, #1 ends, the link returns, +2 calls 200 in #2, "
	const crossed = `100 calls 200 in #1, 200 answers #1, 100 holds #1, 200 holds #1, the gap begins, 200 calls 100 in #2,
		the link returns, 100 answers #2, 200 is monitored, 100 holds #2, `
	for name, c := range map[string]struct {
		text      string
		lookAlike bool
	}{
		"a call back is transferred":  {callBack + "200 answers #2, 200 is monitored, 200 passes #2 to 100", true},
		"its answer names the caller": {callBack + "200 is monitored, 200 answers #2, 200 passes #2 to 100", false},
		"a busy caller is called back": {`+1 finds 300 busy in #1, the gap begins, #1 ends, the link returns, 100 calls +1 in #2,
			+1 answers #2, 100 is monitored, 100 passes #2 to 200`, true},
		"another gap precedes the snapshot": {crossed + "the gap begins", true},
		"the snapshot names the caller":     {crossed + "100 is resynced, 200 is resynced, the gap begins", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTally(t, "parties")
			s.play(parse(c.text))
			s.report(split)
			if got := s.lookAlikes > 0; got != c.lookAlike {
				t.Errorf("two calls share a number: %t, want %t", got, c.lookAlike)
			}
		})
	}
}

// playRandom plays so many seeds on each kind, or IDENTITY_SEEDS.
func playRandom(t *testing.T, draw func(uint64, kind) history, seeds int, all []kind, tolerated ...fault) {
	for _, k := range all {
		t.Run(string(k), func(t *testing.T) {
			t.Parallel()
			s := newTally(t, k)
			for seed := range uint64(setting(t, "IDENTITY_SEEDS", seeds)) {
				s.play(draw(seed, k))
			}
			s.report(tolerated...)
		})
	}
}

func TestRandomHistoriesAroundOneGap(t *testing.T) {
	playRandom(t, drawPlot, 100, []kind{"linkage other-link", "linkage modelled"}, lostData)
}

func TestRandomHistoriesWithSeveralGaps(t *testing.T) {
	playRandom(t, drawGaps, 40, []kind{"linkage other-link"}, lostData)
	// With so few parties, one caller's calls often look alike.
	all := []kind{"parties", "parties other-link modelled", "parties enabled", "parties messagesLost"}
	playRandom(t, drawGaps, 40, all, split, refutable, lostData)
}

// Without a gap, the clients' numbers and the switch's calls correspond one to one, although the switch reuses
// its IDs and responses overtake events. The model needs a call's moves to be further apart than the lag.
func TestRandomHistoriesOfLaggingMonitors(t *testing.T) {
	relayed := []kind{"new-caller", "linkage"}
	all := append(relayed, "new-caller modelled", "linkage modelled")
	t.Run("0 ms", func(t *testing.T) { playRandom(t, drawLag(0, 1), 20, all) })
	t.Run("100 ms", func(t *testing.T) { playRandom(t, drawLag(100, 101), 20, all) })
	t.Run("100 ms hurried", func(t *testing.T) { playRandom(t, drawLag(100, 1), 20, relayed, wrongHeld) })
	t.Run("500 ms hurried", func(t *testing.T) { playRandom(t, drawLag(500, 1), 20, relayed, wrongHeld, wrongModel) })
}

// TestOneHistory prints the messages and records of IDENTITY_HISTORY, on a switch of IDENTITY_KIND.
func TestOneHistory(t *testing.T) {
	h := parse(os.Getenv("IDENTITY_HISTORY"))
	if len(h) == 0 {
		t.Skip("IDENTITY_HISTORY is not set")
	}
	var trace strings.Builder
	s := newTally(t, kind(os.Getenv("IDENTITY_KIND")))
	for _, what := range play(t, s.level, s.kind, h, &trace).faults {
		t.Error(what)
	}
	t.Log("\n", &trace)
}
