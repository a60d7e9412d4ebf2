package softswitch

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// log is a state that has heard some events.
type log struct {
	driver.EmptyState
	claim    uint64
	heard    []string
	compared bool
}

func (l *log) Epoch() (uint64, bool) { return l.claim, true }

func (l *log) Resynced(uint64) bool { return l.compared }

func (l *log) Applied(event string) (some, all bool) {
	is := slices.Contains(l.heard, event)
	return is, is
}

func TestStandbyTellsWhatTheLogLacks(t *testing.T) {
	now := time.Unix(1000, 0)
	fact := func(id string) []*fsmpb.Fact { return []*fsmpb.Fact{{Event: id}} }
	for name, x := range map[string]struct {
		heard    []string
		compared bool
		want     []string
	}{
		"the last one took effect":                     {[]string{"a", "b", "c", "d"}, true, nil},
		"two are missing":                              {[]string{"a", "b"}, true, []string{"c", "d"}},
		"one was told past another that means no more": {[]string{"c"}, true, []string{"d"}},
		"none is known: another one led since":         {nil, true, []string{"c", "d"}},
		"and died before it compared anything":         {[]string{"old"}, false, []string{"a", "b", "c", "d"}},
		"one that the log lacks was dropped":           {nil, false, []string{"a", "b", "c", "d", "gap"}},
	} {
		l := &log{claim: 3, heard: x.heard} // they count those of all switches
		var k kept
		k.keep(fact("old"), now.Add(-time.Hour), l)
		k.keep(fact("a"), now, l)
		k.keep(fact("b"), now, l)
		l.claim += 5
		k.keep(fact("c"), now, l)
		k.keep(fact("d"), now, l)
		l.claim += 2 // our own
		l.compared = x.compared
		var got []string
		for _, f := range k.left(l) {
			if f.GetLost().GetMissed() {
				f.Event = "gap"
			}
			got = append(got, f.Event)
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s: told %q, want %q", name, got, x.want)
		}
		if len(k.facts) != 0 {
			t.Errorf("%s: %d are kept on", name, len(k.facts))
		}
	}
}

func TestFullBufferRarelyMovesItsFacts(t *testing.T) {
	const more = 100
	var k kept
	state, moves := new(log), 0
	keep := func(i int) { k.keep([]*fsmpb.Fact{{Event: strconv.Itoa(i)}}, time.Time{}, state) }
	for i := range keepMost {
		keep(i)
	}
	for i := range more {
		second := &k.facts[1]
		keep(keepMost + i)
		if second != &k.facts[0] {
			moves++
		}
	}
	if oldest := k.facts[0].fact.Event; moves > 1 || len(k.facts) != keepMost || oldest != strconv.Itoa(more) {
		t.Errorf("%d facts from %s on, moved %d times", len(k.facts), oldest, moves)
	}
}
