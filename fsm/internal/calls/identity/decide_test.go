package identity

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// evidence reads "ID caller>callee party:state ...". A party is a DN unless it begins with a plus sign.
func evidence(text string) Evidence {
	f := strings.Fields(text)
	e := Evidence{ID: f[0]}
	e.Calling, e.Called, _ = strings.Cut(strings.Replace(f[1], "withheld", Withheld, 1), ">")
	for _, p := range f[2:] {
		name, s, _ := strings.Cut(p, ":")
		e.Parties = append(e.Parties, Party{Name: name, State: fsmpb.ConnectionState(fsmpb.ConnectionState_value[strings.ToUpper(s)]), DN: name[0] != '+'})
	}
	return e
}

func orphan(call uint64, text string) *Orphan {
	o := &Orphan{Evidence: evidence(text), Call: call, SameLink: true}
	o.Progress, o.External = Delivered, !o.Has(o.Calling) || o.Calling[0] == '+'
	return o
}

func TestRanks(t *testing.T) {
	const talking = "x +1>A +1:connected A:connected"
	for name, c := range map[string]struct {
		old, now string
		change   func(*Orphan, *Track)
		want     rank
	}{
		"linkage ID":                  {talking, "y +2>B B:alerting", func(o *Orphan, t *Track) { o.Linkages, t.Linkage = []string{"K", "L"}, "L" }, proven},
		"another linkage ID":          {talking, talking, func(o *Orphan, t *Track) { o.Linkages, t.Linkage = []string{"K"}, "L" }, refuted},
		"linkage ID may follow":       {talking, talking, func(o *Orphan, t *Track) { o.Linkages, t.Final = []string{"K"}, false }, unproven},
		"no gap":                      {talking, "y > A:connected", func(o *Orphan, t *Track) { o.Continuous, t.Continuous = true, true }, continuous},
		"two parties":                 {talking, "y > +1:connected A:hold", nil, witnessed},
		"moved":                       {talking, "y +1>A B:alerting", nil, witnessed},
		"another caller":              {talking, "x +2>A A:connected", nil, refuted},
		"a caller who withholds":      {talking, "x withheld>A A:connected", nil, refuted},
		"another callee":              {talking, "x +1>B +1:connected A:connected", nil, refuted},
		"callee after a merger":       {talking, "x +1>B +1:connected A:connected", func(o *Orphan, _ *Track) { o.Merged = true }, witnessed},
		"rings again":                 {talking, "x +1>A A:alerting", nil, refuted},
		"has recovered":               {"x B>A B:connected A:fail", "x B>A B:connected A:connected", nil, refuted},
		"start after the gap":         {talking, "x +1>A B:alerting", func(_ *Orphan, t *Track) { t.Progress = Dialling }, refuted},
		"party that has left":         {talking, "x +1>A B:connected", func(o *Orphan, _ *Track) { o.Absent = []string{"B"} }, refuted},
		"equal ID without parties":    {talking, "x > A:hold", nil, sameID},
		"equal ID before a snapshot":  {talking, "x > A:hold", func(_ *Orphan, t *Track) { t.Final = false }, unproven},
		"equal ID with another party": {talking, "x > A:hold +2:connected", nil, unproven},
		"equal ID, both withheld":     {"x withheld>A A:connected", "x withheld>A A:hold", nil, sameID},
		"other ID, both withheld":     {"x withheld>A A:connected", "y withheld>A A:hold", nil, unproven},
		"a DN's other call":           {"x A>+1 A:connected +1:connected", "x A> A:connected +2:connected", nil, unproven},
	} {
		o, track := orphan(1, c.old), &Track{Evidence: evidence(c.now), Final: true}
		if c.change != nil {
			c.change(o, track)
		}
		if got := relate(o, track).rank; got != c.want {
			t.Errorf("%s: rank %d, want %d", name, got, c.want)
		}
	}
}

func TestPairMustBeStrictlyTheBestForBoth(t *testing.T) {
	const held, active = " +1>A +1:connected A:hold", " +1>A +1:connected A:connected"
	for name, c := range map[string]struct {
		old, now []string
		want     []uint64
	}{
		"by state":           {[]string{"x" + held, "y" + active}, []string{"p" + active, "q" + held}, []uint64{2, 1}},
		"by ID before state": {[]string{"x" + held, "y" + active}, []string{"x" + active, "y" + held}, []uint64{1, 2}},
		"by elimination":     {[]string{"x" + held, "y" + held}, []string{"x" + held, "q" + held}, []uint64{1, 2}},
		"two tracks tie":     {[]string{"x" + held}, []string{"p" + held, "q" + held, "r" + active}, []uint64{0, 0, 0}},
		"two orphans tie":    {[]string{"x" + held, "y" + held, "z" + active}, []string{"p" + held}, []uint64{0}},
	} {
		for _, reversed := range []bool{false, true} {
			var orphans []*Orphan
			for i, text := range c.old {
				orphans = append(orphans, orphan(uint64(i+1), text))
			}
			var tracks []*Track
			for _, text := range c.now {
				tracks = append(tracks, &Track{Evidence: evidence(text), Final: true, Candidates: orphans})
			}
			if reversed {
				slices.Reverse(orphans)
				slices.Reverse(tracks)
			}
			got := make([]uint64, len(tracks))
			for i, v := range Decide(tracks) {
				if v.Orphan != nil {
					got[i] = v.Orphan.Call
				}
			}
			if reversed {
				slices.Reverse(got)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s, reversed %t: the tracks continue %v, want %v", name, reversed, got, c.want)
			}
		}
	}
}
