package appserver

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
	"github.com/holdline/holdline/linkd/internal/apps/report"
	"github.com/holdline/holdline/transport/textfile"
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
}

// endedCalls lists the matching calls that ended after a cursor, or else the newest ones before one.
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
	page, forward := new(endedPage), p.Has("after")
	var searches []*endedSearch
	for q := range q.each() {
		x := newEndedSearch(q, cursors)
		own := filter
		own.Viewer.Switch = q.sw
		x.run = func(limit int) { x.Found = s.sources.of(q.sw).index.Search(q.v, own, x.at, forward, limit) }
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
	page.fill(searches, forward, limit)
	if asCSV {
		return page.csv(q), nil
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
	// These cursors count calls, not events, so they have an origin of their own.
	x := &endedSearch{origin: q.cursor(0).Origin + 1, kept: q.journal.Ended, at: q.journal.Ended.Last}
	if at := cursors.Of(x.origin); cursors != nil { // a switch that they lack is new, and starts at 0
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

func wantsCSV(p *parameters, h http.Header) bool {
	format, ok := p.one("format")
	if !ok {
		return strings.HasPrefix(h.Get("Accept"), "text/csv")
	}
	if format != "csv" && format != "json" {
		p.reject("format must be json or csv")
	}
	return format == "csv"
}

// csv returns the page's calls. Its cursors become links (RFC 8288).
func (page *endedPage) csv(q *request) document {
	link := func(parameter, cursor, relation string) string {
		query := q.URL.Query()
		query.Del("after")
		query.Del("before")
		query.Set(parameter, cursor)
		return fmt.Sprintf("<%s?%s>; rel=%q", q.URL.Path, query.Encode(), relation)
	}
	links := []string{link("after", page.Cursor, "next")}
	if page.Older != "" {
		links = append(links, link("before", page.Older, "prev"))
	}
	rows := [][]string{{
		"id", "began", "answered", "ended", "direction", "outcome", "calling", "calling_name", "calling_withheld", "called", "queue",
		"answered_by", "agent", "hung_up_by", "cause", "wait_ms", "talk_ms", "hold_ms", "into", "gap", "visits", "switch_call_ids", "switch",
	}}
	for _, c := range page.Calls {
		var visits []string
		for _, x := range c.Visits {
			visits = append(visits, x.Queue+" "+x.Result)
		}
		ms := func(n int64) string { return strconv.FormatInt(n, 10) }
		rows = append(rows, []string{
			c.ID, c.Began, c.Answered, c.Ended, c.Direction, c.Outcome, c.Calling, c.CallingName, strconv.FormatBool(c.CallingWithheld), c.Called, c.Queue,
			c.AnsweredBy, c.Agent, c.HungUpBy, c.Cause, ms(c.WaitMS), ms(c.TalkMS), ms(c.HoldMS), c.Into, strconv.FormatBool(c.Gap),
			strings.Join(visits, "|"), strings.Join(c.SwitchCallIDs, "|"), c.Switch,
		})
	}
	return document{contentType: "text/csv; charset=utf-8", links: strings.Join(links, ", "), body: textfile.CSV(rows)}
}
