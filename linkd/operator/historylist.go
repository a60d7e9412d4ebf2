package operator

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/transport/api/apipb"
)

// The history merges several lists of ended calls: each switch's journal, and the feed for the calls that
// no journal has. A cursor has a place in each.

// historyCursor is a place in the history. One without journals reads only the feed.
type historyCursor struct {
	feed     fsm.Position
	journals appevent.Cursors
}

func (c historyCursor) String() string {
	return strings.TrimSuffix(c.feed.String()+"_"+c.journals.String(), "_")
}

// parseHistoryCursor returns nil for an empty text.
func parseHistoryCursor(text string) (*historyCursor, error) {
	if text == "" {
		return nil, nil
	}
	position, rest, hasJournals := strings.Cut(text, "_")
	feed, err := parsePosition(position)
	journals, ok := appevent.ParseCursors(rest)
	if hasJournals && !ok {
		err = fmt.Errorf("invalid cursor %.80q: use one that the history has returned", text)
	}
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	return &historyCursor{feed, journals}, nil
}

// historyList is one request for a page.
type historyList struct {
	s             *Service
	v             *fsm.State
	q             *apipb.CallHistoryRequest
	r             *apipb.CallHistoryResponse
	after, before *historyCursor // nil: there is no such bound
	sinceMS       int64
	most          int

	journals []*fsmpb.Journal // that are read
	feedOnly bool             // some switch's calls come only from the feed
	misses   int              // records that were decoded and did not match
}

// candidates are one list's matches, nearest to the cursor first.
type candidates struct {
	journal *fsmpb.Journal // nil: they are the feed's
	calls   []*endedCall
	// next finds a journal's next match, or returns nil.
	next func() *endedCall
}

// listHistory fills r with a page of calls, newest first. After a cursor, they are the oldest ones.
func (s *Service) listHistory(ctx context.Context, v *fsm.State, q *apipb.CallHistoryRequest, r *apipb.CallHistoryResponse) (err error) {
	h := &historyList{s: s, v: v, q: q, r: r, most: int(min(cmp.Or(q.Most, mostEnded), mostAsked))}
	if h.after, err = parseHistoryCursor(q.After); err != nil {
		return err
	}
	if h.before, err = parseHistoryCursor(q.Before); err != nil {
		return err
	}
	if q.LastMs > 0 {
		h.sinceMS = v.WallMS(s.o.Replica.NowMS()) - q.LastMs
	}
	h.chooseJournals()
	lists, err := h.gather(ctx)
	if err != nil {
		return err
	}
	page := h.take(lists)
	h.setCursors(lists, page)
	h.setCoverage()
	if err := h.describe(ctx, page); err != nil {
		return err
	}
	if h.forward() {
		slices.Reverse(r.Calls)
	}
	return nil
}

func (h *historyList) forward() bool { return h.after != nil }

// selected returns the journals of the request's switches, and whether each switch has one.
func (h *historyList) selected() (journals []*fsmpb.Journal, all bool) {
	all = true
	for sw := range h.v.Switches() {
		switch j, ok := h.v.Journal(sw.Name); {
		case h.q.Switch != "" && sw.Name != h.q.Switch:
		case ok:
			journals = append(journals, j)
		default:
			all = false
		}
	}
	return journals, all
}

func (h *historyList) chooseJournals() {
	journals, all := h.selected()
	for _, c := range []*historyCursor{h.after, h.before} {
		if c != nil && c.journals == nil {
			journals = nil
		}
	}
	h.journals, h.feedOnly = journals, !all || len(journals) == 0
}

// gather returns each list's candidates. It reads the feed only if the page may need it.
func (h *historyList) gather(ctx context.Context) (lists []*candidates, err error) {
	coveredMS := int64(0)
	for _, j := range h.journals {
		lists, coveredMS = append(lists, h.fromJournal(ctx, j)), max(coveredMS, j.CoveredMs)
	}
	found := h.fill(lists)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	switch {
	case h.feedOnly:
		coveredMS = math.MaxInt64
		h.r.CursorTooOld = h.r.CursorTooOld || h.forward() && h.after.feed.Before(h.v.Feed().Floor())
	case h.forward(), found > h.most:
		return lists, nil
	}
	list, err := h.fromFeed(ctx, coveredMS)
	return append(lists, list), err
}

// fill gives each journal's list the matches that a page can take of it, and one more if there is one. It
// returns their number.
func (h *historyList) fill(lists []*candidates) (found int) {
	heads := make([]*candidates, len(lists)) // each has its list's last call
	extend := func(i int) {
		heads[i] = new(candidates)
		if c := lists[i].next(); c != nil {
			lists[i].calls, heads[i].calls = append(lists[i].calls, c), []*endedCall{c}
			found++
		}
	}
	for i := range lists {
		extend(i)
	}
	for range h.most {
		best := h.nearest(heads)
		if best == nil {
			break
		}
		extend(slices.Index(heads, best))
	}
	return found
}

// checkEvery is the number of a journal's calls after which a search checks whether it is cancelled.
const checkEvery = 256

// fromJournal returns an empty list that can find a journal's matches. It finds no more once ctx has ended.
func (h *historyList) fromJournal(ctx context.Context, j *fsmpb.Journal) *candidates {
	origin := appevent.EndedOrigin(h.v, j)
	above, upTo := j.Ended.Floor, j.Ended.Last
	if h.after != nil {
		at := h.after.journals.InEnded(h.v, j)
		h.r.CursorTooOld = h.r.CursorTooOld || at.Origin != origin || at.Number < above
		above = max(above, at.Number)
	}
	if h.before != nil {
		upTo = min(upTo, h.before.journals.InEnded(h.v, j).Number)
	}
	match, i := h.matcher(j.Switch), uint64(0)
	return &candidates{journal: j, next: func() *endedCall {
		for above+i < upTo && (i%checkEvery != 0 || ctx.Err() == nil) {
			n := upTo - i
			if h.forward() {
				n = above + 1 + i
			}
			i++
			if c := match(n); c != nil {
				return &endedCall{EndedCall: &apipb.EndedCall{EndedMs: c.ChangedMs}, record: c, number: n}
			}
		}
		return nil
	}}
}

// freeMisses is how many records a search may decode in vain before it takes turns with other such searches.
// Without an index, many of them could otherwise take all cores from Apply.
const freeMisses = 256

// matcher returns a function that gives a journal's record if it passes the request's filters. Decoding is
// slow, so the index and then the record's bytes rule calls out first.
func (h *historyList) matcher(sw string) func(number uint64) *fsmpb.CallRecord {
	device := h.v.DeviceID(sw, h.q.Device)
	ruledOut := func(uint64) bool { return false }
	if device != "" || h.sinceMS > 0 {
		ruledOut = h.s.o.Indexes.RuledOut(h.v, sw, device, h.sinceMS)
	}
	name, isDevice := []byte(device), func(p *fsmpb.CallParty) bool { return p.Device == device }
	return func(n uint64) *fsmpb.CallRecord {
		if ruledOut(n) {
			return nil
		}
		if encoded, kept := h.v.EncodedEndedCall(sw, n); !kept || !bytes.Contains(encoded, name) {
			return nil
		}
		if h.misses >= freeMisses {
			h.s.searching.Lock()
			defer h.s.searching.Unlock()
		}
		c, _ := h.v.EndedCall(sw, n)
		if c.ChangedMs < h.sinceMS || device != "" && !slices.ContainsFunc(c.Parties, isDevice) {
			h.misses++
			return nil
		}
		return c
	}
}

// fromFeed returns the matches that the feed has up to a wall time, and that the journals lack.
func (h *historyList) fromFeed(ctx context.Context, toMS int64) (*candidates, error) {
	calls, err := h.s.replay(ctx, h.v, h.q, h.r, replayScope{toMS: toMS})
	list := new(candidates)
	for id, c := range calls {
		_, recorded := h.v.CallRecord(c.Switch, id)
		switch {
		case isActive(h.v, id), recorded && len(h.journals) > 0, c.EndedMs < h.sinceMS, c.last == fsm.Position{}:
		case h.after != nil && !h.after.feed.Before(c.last):
		case h.before != nil && !c.last.Before(h.before.feed):
		case h.q.Device == "" || slices.Contains(c.ids, h.v.DeviceID(c.Switch, h.q.Device)):
			list.calls = append(list.calls, c)
		}
	}
	slices.SortFunc(list.calls, func(a, b *endedCall) int { return cmp.Or(a.last.Compare(b.last), cmp.Compare(a.Id, b.Id)) })
	if !h.forward() {
		slices.Reverse(list.calls)
	}
	return list, err
}

// nearest returns the list whose first call is nearest to the cursor, or nil if all are empty.
func (h *historyList) nearest(lists []*candidates) (best *candidates) {
	for _, l := range lists {
		if len(l.calls) > 0 && (best == nil || l.calls[0].EndedMs < best.calls[0].EndedMs == h.forward()) {
			best = l
		}
	}
	return best
}

// take removes a page's calls from the lists. Calls that ended with the same feed record share a cursor,
// and stay on one page.
func (h *historyList) take(lists []*candidates) (page []*endedCall) {
	for len(page) < h.most {
		best := h.nearest(lists)
		if best == nil {
			break
		}
		n := 1
		for best.journal == nil && n < len(best.calls) && best.calls[n].last == best.calls[0].last {
			n++
		}
		page, best.calls = append(page, best.calls[:n]...), best.calls[n:]
	}
	return page
}

// head is the place after the newest calls. It is not before the request's cursor, even on a node that lags.
func (h *historyList) head() historyCursor {
	after := cmp.Or(h.after, new(historyCursor))
	if after.journals == nil && h.v.Feed().Last().Before(after.feed) {
		return *after
	}
	head := historyCursor{feed: slices.MaxFunc([]fsm.Position{after.feed, h.v.Feed().Last()}, fsm.Position.Compare)}
	journals, _ := h.selected()
	for _, j := range journals {
		origin := appevent.EndedOrigin(h.v, j)
		head.journals = append(head.journals, appevent.Cursor{Origin: origin, Number: max(j.Ended.Last, after.journals.InEnded(h.v, j).Number)})
	}
	return head
}

// setCursors sets the places of the newest calls, and of the calls that the page has left in the lists.
func (h *historyList) setCursors(lists []*candidates, page []*endedCall) {
	head := h.head()
	h.r.Cursor = head.String()
	h.r.More = slices.ContainsFunc(lists, func(l *candidates) bool { return len(l.calls) > 0 })
	if !h.r.More {
		return
	}
	beyondFeed := &historyCursor{feed: fsm.Position{Index: head.feed.Index + 1}}
	rest := historyCursor{feed: cmp.Or(h.after, h.before, beyondFeed).feed}
	for _, c := range page {
		if c.record == nil {
			rest.feed = c.last
		}
	}
	for i, l := range lists[:len(h.journals)] {
		at := head.journals[i]
		switch {
		case len(l.calls) > 0 && h.forward():
			at.Number = l.calls[0].number - 1
		case len(l.calls) > 0:
			at.Number = l.calls[0].number
		case !h.forward():
			at.Number = 0
		}
		rest.journals = append(rest.journals, at)
	}
	if h.forward() {
		h.r.Cursor = rest.String()
	} else {
		h.r.Older = rest.String()
	}
}

func (h *historyList) setCoverage() {
	if len(h.journals) == 0 {
		return
	}
	c := new(apipb.HistoryCoverage)
	for _, j := range h.journals {
		c.CountedFromMs = max(c.CountedFromMs, j.CoveredMs, h.sinceMS)
		for _, g := range report.GapsOf(j, report.Period{FromMS: h.sinceMS}) {
			c.Gaps = append(c.Gaps, &apipb.HistoryGap{Switch: g.Switch, Reason: g.Reason, FromMs: g.FromMS, ToMs: g.ToMS})
		}
	}
	c.Complete, h.r.Coverage = len(c.Gaps) == 0, c
}

// describe adds a page's calls to the response. For the journals' records it replays only their time of
// the feed, which adds the links and details.
func (h *historyList) describe(ctx context.Context, page []*endedCall) error {
	var records []*fsmpb.CallRecord
	for _, c := range page {
		if c.record != nil {
			records = append(records, c.record)
		}
	}
	replayed, err := h.s.replay(ctx, h.v, h.q, h.r, scopeOf(records))
	for _, c := range page {
		if c.record != nil {
			c = fromRecord(h.v, c.record, replayed[c.record.Id], h.s.mask(h.v, c.record.Switch, h.q.Numbers))
		}
		h.r.Calls = append(h.r.Calls, c.EndedCall)
	}
	return err
}
