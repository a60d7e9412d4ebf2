package identity

import "slices"

// Verdict is the decision on one track.
type Verdict struct {
	// Orphan is the call that the track continues; nil for a new call.
	Orphan *Orphan
	// Mergers are the other orphans that have gone into the track.
	Mergers []Merger
	// Certain means that no snapshot would change the verdict.
	Certain bool
	// Doubtful means that the track is taken for a new call only for lack of evidence.
	Doubtful bool
	// Ambiguous means that it is taken for a new call because it fits no orphan better than its rivals do.
	Ambiguous bool
	// Open are the candidates about which snapshots may show more.
	Open []*Orphan
}

// Merger is a transfer or conference in the gap.
type Merger struct {
	Orphan     *Orphan
	Controller string
	Conference bool
}

type pair struct {
	track  int
	orphan *Orphan
	score  score
}

// Decide returns a verdict for each track. A pair is taken only if it is strictly the best for both of
// its calls, so the order of the tracks and of their candidates does not matter.
func Decide(tracks []*Track) []Verdict {
	verdicts := make([]Verdict, len(tracks))
	var pairs []pair
	for i, t := range tracks {
		v := &verdicts[i]
		v.Doubtful = t.Progress == 0 && t.Calling == "" && t.Linkage == ""
		for _, o := range t.Candidates {
			s := relate(o, t)
			if s.rank >= sameID {
				pairs = append(pairs, pair{i, o, s})
			}
			if s.rank != refuted || t.Progress == 0 && controls(t.Calling, o) {
				v.Open = append(v.Open, o)
			}
			v.Doubtful = v.Doubtful || s.rank != refuted && t.Progress == 0
		}
		v.Certain = len(v.Open) == 0 && !v.Doubtful
	}
	if !slices.ContainsFunc(tracks, func(t *Track) bool { return len(t.Candidates) > 0 }) {
		return verdicts
	}
	taken := make(map[uint64]bool) // only looked up
	for _, p := range bestPairs(slices.Clone(pairs)) {
		v := &verdicts[p.track]
		v.Orphan, v.Doubtful, taken[p.orphan.Call] = p.orphan, false, true
		v.Certain = p.score.rank == proven || p.score.rank == continuous && (p.score.witnessed || len(v.Open) == 1)
	}
	for _, p := range pairs {
		if v := &verdicts[p.track]; v.Orphan == nil && !taken[p.orphan.Call] {
			v.Ambiguous = true
		}
	}
	for i, t := range tracks {
		for _, o := range t.Candidates {
			if taken[o.Call] || !t.Final { // only a snapshot shows that it is left over
				continue
			}
			v := &verdicts[i]
			if m, ok := mergerInto(t, v.Orphan, o, tracks); ok {
				v.Mergers, v.Open, v.Certain, taken[o.Call] = append(v.Mergers, m), append(v.Open, o), false, true
			}
		}
	}
	return verdicts
}

// bestPairs takes pairs in the order of their scores. A call that has two equal ones takes neither, nor
// any weaker one.
func bestPairs(pairs []pair) (best []pair) {
	slices.SortStableFunc(pairs, func(a, b pair) int { return b.score.compare(a.score) })
	ofTrack, ofOrphan := make(map[int]int), make(map[uint64]int) // the open pairs so far; only looked up
	paired := make(map[int]bool)
	continued := make(map[uint64]bool)
	for len(pairs) > 0 {
		n := 1
		for n < len(pairs) && pairs[n].score == pairs[0].score {
			n++
		}
		equals := slices.DeleteFunc(pairs[:n:n], func(p pair) bool { return paired[p.track] || continued[p.orphan.Call] })
		for _, p := range equals {
			ofTrack[p.track]++
			ofOrphan[p.orphan.Call]++
		}
		for _, p := range equals {
			if ofTrack[p.track] == 1 && ofOrphan[p.orphan.Call] == 1 {
				best, paired[p.track], continued[p.orphan.Call] = append(best, p), true, true
			}
		}
		pairs = pairs[n:]
	}
	return best
}

// controls reports whether a device can have transferred or conferenced an orphan in the gap.
func controls(device string, o *Orphan) bool {
	p, present := o.find(Party{Name: device})
	return device != "" && !o.Continuous && (present && p.DN || slices.Contains(o.Absent, device))
}

// mergerInto finds the merger by which a leftover orphan has gone into a track, which continues the
// orphan own or none. The track has a party of the leftover that nothing else explains, and one device
// was in both calls.
func mergerInto(t *Track, own, leftover *Orphan, tracks []*Track) (Merger, bool) {
	called := t.Called
	if own != nil {
		called = own.Called
	}
	moved := func(p Party) bool {
		now, ok := t.find(p)
		if !ok || now.Name == t.Calling || now.Name == called || !canFollow(p.State, now.State) {
			return false
		}
		if p.DN { // it can also have been reached by a diversion, or be in other calls
			return own != nil && !own.Has(p.Name)
		}
		elsewhere := func(other *Track) bool { return other != t && other.Has(p.Name) }
		return (own == nil || !own.Has(p.Name)) && !slices.ContainsFunc(tracks, elsewhere)
	}
	i := slices.IndexFunc(leftover.Parties, moved)
	if i < 0 {
		return Merger{}, false
	}
	inBoth := []string{t.Calling}
	if own != nil {
		inBoth = append(inBoth, own.Absent...)
		for _, p := range own.Parties {
			inBoth = append(inBoth, p.Name)
		}
	}
	for _, device := range inBoth {
		stays := t.Has(device)
		if device != leftover.Parties[i].Name && controls(device, leftover) && (!stays || len(t.Parties) > 2) {
			return Merger{leftover, device, stays}, true
		}
	}
	return Merger{}, false
}
