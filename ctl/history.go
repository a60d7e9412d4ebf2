package ctl

import (
	"context"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func historyCommand() *cli.Command {
	return &cli.Command{
		Name:      "history",
		Usage:     "list ended calls, or show the events of one",
		ArgsUsage: "[ID]",
		Description: "Lists calls newest first, as far back as the feed reaches (limits.feed_records, limits.feed_bytes).\n" +
			"The last line shows that time. External numbers are masked.\n\n" +
			examples("linkctl calls history --last 10m", "linkctl calls history --dn 1042", "linkctl calls history 4709"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "dn", Usage: "filter by `NUMBER` (DN or alias)"},
			&cli.DurationFlag{Name: "last", Usage: "only calls that ended within this time (0 = all)"},
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			numbersFlag(),
			newestFlag("calls"),
		},
		Action: do(history),
	}
}

func history(ctx context.Context, c *cmd) (err error) {
	q := &apipb.CallHistoryRequest{
		Read: c.read(), Device: c.String("dn"), LastMs: c.Duration("last").Milliseconds(), Switch: c.String("switch"), Numbers: c.Bool("numbers"),
		Most: uint32(c.Uint("limit")),
	}
	if arg := c.Args().First(); arg != "" {
		if q.Id, err = positive("call", arg); err != nil {
			return err
		}
	}
	r, err := c.api.CallHistory(ctx, q)
	if err != nil {
		return err
	}
	return c.out.show(historyOf(r, q.Id != 0))
}

// historyOf shows calls in a table, or one with its events.
func historyOf(r *apipb.CallHistoryResponse, one bool) reply {
	at := appliedOf(r.Applied)
	o := object{{"applied", at}, {"since", when(r.SinceMs)}, {"calls", objectsOf(r.Calls)}}
	if one {
		o = append(o, pair{"events", objectsOf(r.Events)})
	}
	return reply{o, func(s *screen) {
		if one && len(r.Calls) == 1 {
			endedCall(s, r.Calls[0])
			s.gap()
			for _, e := range r.Events {
				showEvent(s, e)
			}
		} else {
			s.table("CALL SWITCH BEGAN LASTED CALLING CALLED DEVICES ENDED", each(r.Calls, func(e *apipb.EndedCall) []string {
				return []string{number(e.Id), e.Switch, when(e.BeganMs).local(), lasted(e), e.Calling, e.Called, strings.Join(e.Devices, ", "), e.How}
			}))
		}
		s.linef("(the feed reaches back to %s)", or(when(r.SinceMs).local(), "no event yet"))
		at.footnote(s)
	}}
}

func endedCall(s *screen, e *apipb.EndedCall) {
	s.pairs(
		"call", number(e.Id),
		"switch", e.Switch,
		"calling", e.Calling,
		"called", e.Called,
		"began", or(when(e.BeganMs).local(), "before the feed's oldest event"),
		"lasted", lasted(e),
		"ended", e.How,
		"devices", strings.Join(e.Devices, ", "),
		"known as", strings.Join(each(e.Names, func(n *apipb.CallName) string { return n.Call + " on " + n.Link }), ", "),
	)
}

func lasted(e *apipb.EndedCall) string {
	if e.BeganMs == 0 {
		return ""
	}
	return (time.Duration(e.EndedMs-e.BeganMs) * time.Millisecond).Round(100 * time.Millisecond).String()
}
