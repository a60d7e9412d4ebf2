package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func failoverCommand() *cli.Command {
	return &cli.Command{
		Name:   "failover",
		Usage:  "inspect the last failover, or list past ones",
		Action: do(failoverShow),
		Subcommands: []*cli.Command{
			{
				Name:  "show",
				Usage: "show the steps of the last failover and their durations",
				Description: "Shows the most recent change of leader, from the first sign of failure to the first event delivered\n" +
					"to a client. AFTER is the time since that sign; TOOK is the time since the previous step. All times\n" +
					"come from the new leader's clock.\n\n" +
					examples("linkctl failover show", "linkctl failover show --json"),
				Action: do(failoverShow),
			},
			{
				Name:  "list",
				Usage: "list past failovers with their cause, pause and gaps",
				Description: "Lists the last 100 changes of leader, oldest first. PAUSE lasts from the first sign of failure until\n" +
					"the switches' events were committed again. GAPS counts the devices that may have lost events.\n\n" +
					examples("linkctl failover list"),
				Action: do(failoverList),
			},
		},
	}
}

// stepTitles explains in the table those steps whose names in JSON and metrics are unclear.
var stepTitles = map[string]string{
	"old leader last heard": "last leader heartbeat",
	"stream ended":          "Raft stream closed",
	"process found ended":   "leader exit detected",
	"asked to lead":         "switchover requested",
	"event told":            "first event delivered",
	"all verified":          "resync complete",
}

func failoverShow(ctx context.Context, c *cmd) error {
	r, err := c.api.Failover(ctx, &apipb.FailoverRequest{Local: c.stale})
	if err != nil {
		return err
	}
	at := appliedOf(r.Applied)
	o := append(object{{"applied", at}}, objectOf(r.Failover)...)
	return c.out.show(reply{append(o, pair{"unreachable", list(r.Unreachable)}), func(s *screen) {
		if f := r.Failover; f.GetNode() == "" {
			s.linef("no node has a record of a failover")
		} else {
			s.linef("%s became leader in term %d (%s), %s", f.Node, f.Term, f.Kind, when(f.BeganMs).local())
			s.gap()
			before := int64(0)
			s.table("AFTER TOOK STEP SWITCH", each(f.Steps, func(p *apipb.FailoverStep) []string {
				took := p.AfterUs - before
				before = p.AfterUs
				return []string{millis(p.AfterUs), millis(took), or(stepTitles[p.Step], p.Step), p.Switch}
			}))
			for _, g := range f.Gaps {
				s.linef("devices of %s that may have lost events: %d", g.Switch, g.Devices)
			}
			c.noteRedelivery(ctx, s)
		}
		if len(r.Unreachable) > 0 {
			s.gap()
			s.linef("unreachable, not queried: %s", strings.Join(r.Unreachable, ", "))
		}
		at.footnote(s)
	}})
}

// failoverCauses explains the kinds of failover.
var failoverCauses = map[string]string{
	"crash":   "leader exit",
	"silence": "leader silence",
	"planned": "planned switchover",
	"start":   "start or quorum loss",
}

func failoverList(ctx context.Context, c *cmd) error {
	r, err := c.api.Failover(ctx, &apipb.FailoverRequest{History: true})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.PastFailover]{
		applied: appliedOf(r.Applied), name: "failovers", rows: r.History,
		titles: "BEGAN CAUSE FROM TO PAUSE GAPS",
		note:   func(s *screen) { c.noteRedelivery(ctx, s) },
		row: func(f *apipb.PastFailover, _ when) []string {
			pause := "unknown"
			if f.PauseUs > 0 {
				pause = millis(f.PauseUs)
			}
			return []string{when(f.BeganMs).local(), or(failoverCauses[f.Kind], f.Kind), f.Previous, f.Node, pause, gapsColumn(f.Gaps)}
		},
	})
}

func gapsColumn(claimed []*apipb.FailoverGap) string {
	if len(claimed) == 0 {
		return "no link claimed"
	}
	var gaps []string
	for _, g := range claimed {
		if g.Devices > 0 {
			gaps = append(gaps, english.Plural(int(g.Devices), "device")+" of "+g.Switch)
		}
	}
	return or(strings.Join(gaps, ", "), "none")
}

func millis(us int64) string { return fmt.Sprintf("%.1fms", float64(us)/1000) }
