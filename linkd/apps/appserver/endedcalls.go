package appserver

import (
	"context"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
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
	page := &endedPage{Complete: true, Gaps: []report.Gap{}}
	whole := asCSV && !p.Has("limit") && !p.Has("before")
	forward := whole || p.Has("after")
	var searches []*endedSearch
	for q := range q.each() {
		x := newEndedSearch(q, cursors, forward)
		own := filter
		own.Viewer.Switch = q.sw
		var err error
		if x.search, err = s.sources.index(q.sw).NewSearch(q.Context(), q.v, own); err != nil {
			return nil, s.cancelled()
		}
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
		return s.wholeCSV(q.Context(), searches, page.Coverage), nil
	}
	if err := page.fill(q.Context(), searches, forward, limit); err != nil {
		return nil, s.cancelled()
	}
	if asCSV {
		return page.csv(), nil
	}
	return page, nil
}

// endedSearch is one switch's part of a page.
type endedSearch struct {
	search  *report.Search
	forward bool
	next    report.Match // the nearest call that the page has not taken
	origin  uint64
	kept    *fsmpb.Span
	at      uint64 // where the page begins
	known   bool   // the request has its cursor
	tooOld  bool
}

// newEndedSearch starts at a switch's place in some cursors, or without any at its newest call.
func newEndedSearch(q *request, cursors appevent.Cursors, forward bool) *endedSearch {
	x := &endedSearch{forward: forward, origin: appevent.EndedOrigin(q.v, q.journal), kept: q.journal.Ended, at: q.journal.Ended.Last}
	if at := cursors.InEnded(q.v, q.journal); cursors != nil { // a switch that they lack is new, and starts at 0
		x.at, x.known, x.tooOld = max(at.Number, x.kept.Floor), at.Origin == x.origin, at.Number < x.kept.Floor
	}
	return x
}

// advance finds the match beyond next.
func (x *endedSearch) advance(ctx context.Context) (err error) {
	at := x.next.Number
	if !x.forward {
		at--
	}
	x.next, err = x.search.Next(ctx, at, x.forward)
	return err
}

// span returns the numbers that the page covers: it has all matches above from, up to to.
func (x *endedSearch) span() (from, to uint64) {
	switch {
	case x.forward && x.next.Call != nil:
		return x.at, x.next.Number - 1
	case x.forward:
		return x.at, max(x.at, x.kept.Last)
	case x.next.Call != nil:
		return x.next.Number, x.at
	}
	return x.kept.Floor, x.at
}

// fill takes the calls that ended nearest to the cursor. It keeps the order of each switch's calls. Its only
// error is that of ctx.
func (page *endedPage) fill(ctx context.Context, searches []*endedSearch, forward bool, limit int) (err error) {
	for _, x := range searches {
		if x.next, err = x.search.Next(ctx, x.at, forward); err != nil {
			return err
		}
	}
	for page.Calls = []*appevent.Call{}; len(page.Calls) < limit; {
		var best *endedSearch
		for _, x := range searches {
			if c := x.next.Call; c != nil && (best == nil || c.Ended < best.next.Call.Ended == forward) {
				best = x
			}
		}
		if best == nil {
			break
		}
		page.Calls = append(page.Calls, best.next.Call)
		if err := best.advance(ctx); err != nil {
			return err
		}
	}
	if !forward {
		slices.Reverse(page.Calls)
	}
	page.setCursors(searches)
	return nil
}

func (page *endedPage) setCursors(searches []*endedSearch) {
	var from, to appevent.Cursors
	older := false
	for _, x := range searches {
		first, last := x.span()
		from, to = append(from, appevent.Cursor{Origin: x.origin, Number: first}), append(to, appevent.Cursor{Origin: x.origin, Number: last})
		page.More, older = page.More || last < x.kept.Last, older || first > x.kept.Floor
	}
	if page.Cursor = to.String(); older {
		page.Older = from.String()
	}
}
