package appserver

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/apps/report"
)

// The number of ended calls on a page.
const defaultEnded, maxEnded = 100, 1000

// endedPage is a page of ended calls, oldest first.
type endedPage struct {
	Calls        []*appevent.Call `json:"calls"`
	Cursor       string           `json:"cursor"`
	Older        string           `json:"older,omitempty"`
	More         bool             `json:"more"`
	CursorTooOld bool             `json:"cursor_too_old"`
	report.Coverage
}

// endedCalls lists the matching calls that ended after a cursor, or else the newest ones before one. A CSV
// without a limit has them all.
func (s *Server) endedCalls(q *request) (any, *problem) {
	w, bad := q.viewer("after", "before", "limit", "format", "from", "to", "number", "queue", "outcome", "direction", "switch_call_id", "called_back")
	if bad != nil {
		return nil, bad
	}
	p := &parameters{Values: q.URL.Query()}
	filter := report.Filter{
		Viewer: w, Period: p.period(), Numbers: p.numbers("number"), SwitchIDs: p.list("switch_call_id"), CalledBack: p.boolean("called_back"),
		Outcomes:   enumerated[fsmpb.CallRecord_Outcome](p, "outcome", fsmpb.CallRecord_Outcome_value),
		Directions: enumerated[fsmpb.CallRecord_Direction](p, "direction", fsmpb.CallRecord_Direction_value),
	}
	for _, queue := range p.numbers("queue") {
		filter.Queues = append(filter.Queues, q.v.DeviceID(q.sw, queue))
	}
	limit, asCSV := p.integer("limit", defaultEnded, maxEnded), wantsCSV(p, q.Header)

	var cursors appevent.Cursors
	if text := append(p.Values["after"], p.Values["before"]...); len(text) > 0 {
		var ok bool
		if cursors, ok = appevent.ParseCursors(text[0]); !ok || len(text) > 1 {
			p.reject("specify either after or before, with a cursor that this list returned")
		}
	}
	page := &endedPage{Coverage: report.Coverage{Complete: true, Gaps: []report.Gap{}}}
	whole := asCSV && !p.Has("limit") && !p.Has("before")
	forward := whole || p.Has("after")
	var searches []*endedSearch
	for q := range q.each() {
		x := newEndedSearch(q, cursors)
		own := filter
		own.Viewer.Switch = q.sw
		search := s.sources.of(q.sw).index.NewSearch(q.v, own)
		x.run = func(limit int) { x.Found = search(x.at, forward, limit) }
		if whole && cursors == nil {
			x.at = x.kept.Floor
		}
		page.Join(report.CoverageOf(q.journal, filter.Period))
		searches, page.CursorTooOld = append(searches, x), page.CursorTooOld || x.tooOld
	}
	if cursors != nil && !slices.ContainsFunc(searches, func(x *endedSearch) bool { return x.known }) { // of another cluster or epoch
		page.CursorTooOld = true
	}
	if page.CursorTooOld && asCSV && forward { // it has no place to say so
		p.reject("calls after the cursor in after are no longer kept: start again without it")
	}
	if p.problem != nil {
		return nil, p.problem
	}
	if whole {
		return s.wholeCSV(searches, page.Coverage), nil
	}
	page.fill(searches, forward, limit)
	if asCSV {
		return page.csv(), nil
	}
	return page, nil
}

// endedSearch is one switch's part of a page.
type endedSearch struct {
	report.Found
	run    func(limit int) // sets Found
	origin uint64
	kept   *fsmpb.Span
	at     uint64
	known  bool // the request has its cursor
	tooOld bool
	taken  int // of its calls, for the page
}

// newEndedSearch starts at a switch's place in some cursors, or without any at its newest call.
func newEndedSearch(q *request, cursors appevent.Cursors) *endedSearch {
	x := &endedSearch{origin: appevent.EndedOrigin(q.v, q.journal), kept: q.journal.Ended, at: q.journal.Ended.Last}
	if at := cursors.InEnded(q.v, q.journal); cursors != nil { // a switch that they lack is new, and starts at 0
		x.at, x.known, x.tooOld = max(at.Number, x.kept.Floor), at.Origin == x.origin, at.Number < x.kept.Floor
	}
	return x
}

// next is the nearest call that the page has not taken, or nil.
func (x *endedSearch) next(forward bool) *appevent.Call {
	switch {
	case x.taken == len(x.Calls):
		return nil
	case forward:
		return x.Calls[x.taken]
	}
	return x.Calls[len(x.Calls)-1-x.taken]
}

// fill takes the calls that ended nearest to the cursor. It keeps the order of each switch's calls.
func (page *endedPage) fill(searches []*endedSearch, forward bool, limit int) {
	for _, x := range searches {
		x.run(limit)
	}
	for page.Calls = []*appevent.Call{}; len(page.Calls) < limit; {
		var best *endedSearch
		for _, x := range searches {
			if c := x.next(forward); c != nil && (best == nil || c.Ended < best.next(forward).Ended == forward) {
				best = x
			}
		}
		if best == nil {
			break
		}
		page.Calls = append(page.Calls, best.next(forward))
		best.taken++
	}
	if !forward {
		slices.Reverse(page.Calls)
	}
	var from, to appevent.Cursors
	older := false
	for _, x := range searches {
		if x.taken < len(x.Calls) {
			x.run(x.taken) // for the span that the page covers
		}
		from, to = append(from, appevent.Cursor{Origin: x.origin, Number: x.From}), append(to, appevent.Cursor{Origin: x.origin, Number: x.To})
		page.More, older = page.More || x.To < x.kept.Last, older || x.From > x.kept.Floor
	}
	if page.Cursor = to.String(); older {
		page.Older = from.String()
	}
}
