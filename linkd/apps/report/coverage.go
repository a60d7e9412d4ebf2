package report

import (
	"cmp"
	"encoding/json"
	"math"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// The reasons for a gap.
const (
	NoRecords = "no_records" // they have expired, or the journal did not exist
	Outage    = "outage"     // the switch's events were not received
)

// Gap is a period of which calls of a switch may be missing.
type Gap struct {
	Switch, Reason string
	Period
}

// MarshalJSON omits an open end.
func (g Gap) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Switch string `json:"switch"`
		Reason string `json:"reason"`
		From   string `json:"from,omitempty"`
		To     string `json:"to,omitempty"`
	}{g.Switch, g.Reason, appevent.Time(g.FromMS), appevent.Time(g.ToMS)})
}

func (p Period) overlaps(o Period) bool {
	return p.FromMS < cmp.Or(o.ToMS, math.MaxInt64) && o.FromMS < cmp.Or(p.ToMS, math.MaxInt64)
}

// GapsOf lists a journal's gaps that overlap a period, oldest first. A period without a beginning starts
// with the records.
func GapsOf(j *fsmpb.Journal, p Period) []Gap {
	gaps, coveredMS := []Gap{}, j.GetCoveredMs()
	startsEarlier, endsEarlier := p.FromMS != 0 && p.FromMS < coveredMS, p.ToMS != 0 && p.ToMS <= coveredMS
	if startsEarlier || endsEarlier {
		gaps = append(gaps, Gap{j.Switch, NoRecords, Period{p.FromMS, coveredMS}})
	}
	p.FromMS = max(p.FromMS, coveredMS)
	for _, o := range j.GetOutages() {
		if outage := (Period{o.FromMs, o.ToMs}); outage.overlaps(p) {
			gaps = append(gaps, Gap{j.Switch, Outage, outage})
		}
	}
	return gaps
}

// Coverage says whether a report has every call of its period. openapi.json describes its fields.
type Coverage struct {
	CountedFrom string `json:"counted_from"`
	Complete    bool   `json:"complete"`
	Gaps        []Gap  `json:"gaps"`
}

// CoverageOf returns a journal's coverage of a period.
func CoverageOf(j *fsmpb.Journal, p Period) Coverage {
	gaps := GapsOf(j, p)
	return Coverage{appevent.Time(max(p.FromMS, j.GetCoveredMs())), len(gaps) == 0, gaps}
}

// Join adds another switch's coverage of the same period.
func (c *Coverage) Join(o Coverage) {
	c.CountedFrom, c.Complete, c.Gaps = max(c.CountedFrom, o.CountedFrom), c.Complete && o.Complete, append(c.Gaps, o.Gaps...)
}
