package appserver

import (
	"context"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// callsCSV is a handler's body that is written as CSV. Its cursors and coverage become headers.
type callsCSV struct {
	cursor, older string
	report.Coverage
	batches iter.Seq[[]*appevent.Call] // ends early if the request is cancelled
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

func (page *endedPage) csv() callsCSV {
	return callsCSV{page.Cursor, page.Older, page.Coverage, slices.Values([][]*appevent.Call{page.Calls})}
}

// wholeCSV has all matches of some forward searches. It finds each batch when that is written, so it needs
// little memory, and a slow reader blocks no other report.
func (s *Server) wholeCSV(ctx context.Context, searches []*endedSearch, coverage report.Coverage) callsCSV {
	var end appevent.Cursors
	for _, x := range searches {
		end = append(end, appevent.Cursor{Origin: x.origin, Number: max(x.at, x.kept.Last)})
	}
	return callsCSV{cursor: end.String(), Coverage: coverage, batches: func(yield func([]*appevent.Call) bool) {
		for {
			page := new(endedPage)
			select {
			case s.reports <- struct{}{}:
			case <-ctx.Done():
				return
			}
			err := page.fill(ctx, searches, true, maxEnded)
			<-s.reports
			if err != nil || !yield(page.Calls) || !page.More {
				return
			}
			for _, x := range searches {
				_, x.at = x.span()
			}
		}
	}}
}

// links returns the cursors as links (RFC 8288).
func (c callsCSV) links(q *request) string {
	link := func(parameter, cursor, relation string) string {
		query := q.URL.Query()
		query.Del("after")
		query.Del("before")
		query.Set(parameter, cursor)
		return fmt.Sprintf("<%s?%s>; rel=%q", q.URL.Path, query.Encode(), relation)
	}
	links := link("after", c.cursor, "next")
	if c.older != "" {
		links += ", " + link("before", c.older, "prev")
	}
	return links
}

func (s *Server) writeCSV(w http.ResponseWriter, q *request, c callsCSV) {
	name := "calls.csv"
	if !c.Complete {
		name = "calls-incomplete.csv" // a saved file keeps no other header
	}
	h := w.Header()
	h.Set("Link", c.links(q))
	h.Set("Holdline-Complete", strconv.FormatBool(c.Complete))
	h.Set("Holdline-Counted-From", c.CountedFrom)
	h.Set("Content-Disposition", "attachment; filename="+name)
	h.Add("Access-Control-Expose-Headers", "Link, Holdline-Complete, Holdline-Counted-From")
	s.begin(w, http.StatusOK, "text/csv; charset=utf-8")
	rows := [][]string{{
		"id", "began", "answered", "ended", "direction", "outcome", "calling", "calling_name", "calling_withheld", "called", "queue",
		"answered_by", "agent", "hung_up_by", "cause", "wait_ms", "talk_ms", "hold_ms", "into", "gap", "visits", "switch_call_ids", "switch",
	}}
	for calls := range c.batches {
		for _, call := range calls {
			rows = append(rows, csvRow(call))
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(s.o.WriteTimeout))
		if _, err := w.Write(textfile.CSV(rows)); err != nil {
			return // the response stays unterminated, so the client reports an error
		}
		rows = rows[:0]
	}
	if q.Context().Err() != nil {
		panic(http.ErrAbortHandler) // the only way to leave the response unterminated
	}
}

func csvRow(c *appevent.Call) []string {
	var visits []string
	for _, x := range c.Visits {
		visits = append(visits, x.Queue+" "+x.Result)
	}
	ms := func(n int64) string { return strconv.FormatInt(n, 10) }
	return []string{
		c.ID, c.Began, c.Answered, c.Ended, c.Direction, c.Outcome, c.Calling, c.CallingName, strconv.FormatBool(c.CallingWithheld), c.Called, c.Queue,
		c.AnsweredBy, c.Agent, c.HungUpBy, c.Cause, ms(c.WaitMS), ms(c.TalkMS), ms(c.HoldMS), c.Into, strconv.FormatBool(c.Gap),
		strings.Join(visits, "|"), strings.Join(c.SwitchCallIDs, "|"), c.Switch,
	}
}
