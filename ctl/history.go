package ctl

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

func historyCommand() *cli.Command {
	return &cli.Command{
		Name:      "history",
		Usage:     "list ended calls, or show the events of one",
		ArgsUsage: "[ID]",
		Description: "Lists calls newest first, as far back as the journal or the feed reaches (limits.call_records, limits.feed_records).\n" +
			"The last line shows that time. External numbers are masked. To collect each call once, pass the\n" +
			"cursor of one run to --after in the next.\n\n" +
			examples("linkctl calls history --last 10m", "linkctl calls history --dn 1042", "linkctl calls history --json --after 184201.1",
				"linkctl calls history --csv --numbers > calls.csv", "linkctl calls history 4709"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "dn", Usage: "filter by `NUMBER` (DN or alias)"},
			&cli.DurationFlag{Name: "last", Usage: "only calls that ended within this time (0 = all)"},
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			&cli.StringFlag{Name: "after", Usage: "only calls that ended after this `CURSOR`; --limit then keeps the oldest"},
			&cli.StringFlag{Name: "before", Usage: "only calls that ended before this `CURSOR`, to page back"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "csv", Usage: "write the list as CSV, with short call IDs; without --limit and --after, all of it"},
			numbersFlag(),
			newestFlag("calls"),
		},
		Action: do(history),
	}
}

func history(ctx context.Context, c *cmd) (err error) {
	q := &apipb.CallHistoryRequest{
		Read: c.read(), Device: c.String("dn"), LastMs: c.Duration("last").Milliseconds(), Switch: c.String("switch"), Numbers: c.Bool("numbers"),
		Most: uint32(c.Uint("limit")), After: c.String("after"), Before: c.String("before"),
	}
	if arg := c.Args().First(); arg != "" {
		if q.Id, err = positive("call", arg); err != nil {
			return err
		}
	}
	if c.Bool("csv") && (c.out.json || q.Id != 0) {
		return usagef("--csv writes the list of calls: omit --json and the call ID")
	}
	r, err := c.api.CallHistory(ctx, q)
	if err != nil {
		return err
	}
	if r.Cursor == "" && q.After+q.Before != "" {
		return statusError{exitFailed, "the node's release does not support --after and --before: upgrade it"}
	}
	if r.CursorTooOld {
		fmt.Fprintln(c.std.Err, "linkctl: cursor too old: the history no longer reaches back to it, so calls may be missing")
	}
	if c.Bool("csv") {
		err = c.writeHistoryCSV(ctx, q, r)
	} else {
		err = c.out.show(historyOf(r, q.Id != 0))
	}
	c.explainEmpty(r.EmptyBecause)
	return err
}

// writeHistoryCSV writes the first page and, without --limit, the older ones. It holds one page at a time.
// The cursor of any calls that were left out goes to standard error.
func (c *cmd) writeHistoryCSV(ctx context.Context, q *apipb.CallHistoryRequest, page *apipb.CallHistoryResponse) error {
	c.warn(each(page.Coverage.GetGaps(), func(g *apipb.HistoryGap) string { return "linkctl: " + gapText(g) }))
	rows := append([][]string{strings.Fields(historyColumns)}, each(page.Calls, historyRow)...)
	for {
		_, err := c.std.Out.Write(textfile.CSV(rows))
		if err != nil {
			return err
		}
		if page.Older == "" || c.IsSet("limit") {
			break
		}
		q.Before, q.Most = page.Older, 0
		page, err = c.api.CallHistory(ctx, q)
		if err != nil {
			return fmt.Errorf("the CSV is incomplete, so continue with --before %s: %w", q.Before, err)
		}
		rows = each(page.Calls, historyRow)
	}
	switch {
	case page.Older != "":
		fmt.Fprintf(c.std.Err, "linkctl: older calls were left out: raise --limit, or continue with --before %s\n", page.Older)
	case page.More:
		fmt.Fprintf(c.std.Err, "linkctl: newer calls were left out: continue with --after %s\n", page.Cursor)
	}
	return nil
}

const historyColumns = "id switch began answered ended direction outcome calling calling_name called queue " +
	"answered_by agent hung_up_by cause wait_ms talk_ms hold_ms into gap switch_call_ids"

// historyRow returns a call's historyColumns, with times in UTC.
func historyRow(e *apipb.EndedCall) []string {
	utc := func(ms int64) string {
		if ms == 0 {
			return ""
		}
		return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
	}
	return []string{
		number(e.Id), e.Switch, utc(e.BeganMs), utc(e.AnsweredMs), utc(e.EndedMs), e.Direction, e.Outcome, e.Calling, e.CallingName, e.Called, e.Queue,
		e.AnsweredBy, e.Agent, e.HungUpBy, e.Cause, fmt.Sprint(e.WaitMs), fmt.Sprint(e.TalkMs), fmt.Sprint(e.HoldMs), unless0(e.Into), fmt.Sprint(e.Gap),
		strings.Join(each(e.Names, (*apipb.CallName).GetCall), "|"),
	}
}

// historyOf shows calls in a table, or one with its events.
func historyOf(r *apipb.CallHistoryResponse, one bool) reply {
	at := appliedOf(r.Applied)
	o := object{{"applied", at}, {"since", when(r.SinceMs)}, {"calls", objectsOf(r.Calls)}}
	if one {
		o = append(o, pair{"events", objectsOf(r.Events)})
	} else {
		o = append(o, object{{"cursor", r.Cursor}, {"older", r.Older}, {"more", r.More}, {"cursor_too_old", r.CursorTooOld}, {"empty_because", r.EmptyBecause}}...)
	}
	if c := r.Coverage; c != nil {
		o = append(o, object{{"counted_from", when(c.CountedFromMs)}, {"complete", c.Complete}, {"gaps", objectsOf(c.Gaps)}}...)
	}
	return reply{o, func(s *screen) {
		if one && len(r.Calls) == 1 {
			endedCall(s, r.Calls[0])
			s.gap()
			for _, e := range r.Events {
				showEvent(s, e)
			}
		} else {
			s.table("CALL SWITCH BEGAN ANSWERED LASTED CALLING CALLED QUEUE AGENT DEVICES DIRECTION OUTCOME ENDED", each(r.Calls, func(e *apipb.EndedCall) []string {
				return []string{number(e.Id), e.Switch, when(e.BeganMs).local(), answered(e), lasted(e), e.Calling, e.Called, e.Queue, e.Agent, strings.Join(e.Devices, ", "), e.Direction, outcome(e), e.How}
			}))
			if r.Older != "" {
				s.linef("(older calls: --before %s)", r.Older)
			}
			if r.Cursor != "" {
				s.linef("(newer calls: --after %s)", r.Cursor)
			}
		}
		switch gaps := r.Coverage.GetGaps(); {
		case len(gaps) == 1:
			s.linef("(%s)", gapText(gaps[0]))
		case len(gaps) > 1:
			s.linef("(%s; --json lists all %d gaps)", gapText(gaps[len(gaps)-1]), len(gaps))
		}
		s.linef("(the history reaches back to %s)", or(when(r.SinceMs).local(), "no event yet"))
		at.footnote(s)
	}}
}

func gapText(g *apipb.HistoryGap) string {
	return fmt.Sprintf("calls of switch %s may be missing from %s to %s: %s", g.Switch, when(g.FromMs).local(), or(when(g.ToMs).local(), "now"), g.Reason)
}

func endedCall(s *screen, e *apipb.EndedCall) {
	s.pairs(
		"call", number(e.Id),
		"switch", e.Switch,
		"direction", e.Direction,
		"outcome", outcome(e),
		"calling", strings.TrimSpace(e.Calling+" "+e.CallingName),
		"called", e.Called,
		"began", or(when(e.BeganMs).local(), "before the feed's oldest event"),
		"answered", answered(e),
		"answered by", e.AnsweredBy,
		"queue", e.Queue,
		"agent", e.Agent,
		"waited", lengthUnless0(e.WaitMs),
		"talked", lengthUnless0(e.TalkMs),
		"lasted", lasted(e),
		"hung up by", e.HungUpBy,
		"ended", e.How,
		"devices", strings.Join(e.Devices, ", "),
		"switch call IDs", strings.Join(each(e.Names, func(n *apipb.CallName) string { return strings.TrimSuffix(n.Call+" on "+n.Link, " on ") }), ", "),
	)
}

func outcome(e *apipb.EndedCall) string {
	if e.Gap {
		return e.Outcome + " (gap)"
	}
	return e.Outcome
}

func lasted(e *apipb.EndedCall) string { return span(e.BeganMs, e.EndedMs) }

// answered is the time to answer, or the time of the answer if the call's beginning is unknown.
func answered(e *apipb.EndedCall) string {
	if wait := span(e.BeganMs, e.AnsweredMs); wait != "" {
		return "after " + wait
	}
	return when(e.AnsweredMs).local()
}

func span(fromMS, toMS int64) string {
	if fromMS == 0 || toMS == 0 {
		return ""
	}
	return length(toMS - fromMS)
}

func lengthUnless0(ms int64) string {
	if ms == 0 {
		return ""
	}
	return length(ms)
}

func length(ms int64) string {
	return (time.Duration(ms) * time.Millisecond).Round(100 * time.Millisecond).String()
}
