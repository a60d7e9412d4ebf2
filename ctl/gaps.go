package ctl

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func gapsCommand() *cli.Command {
	return &cli.Command{
		Name:  "gaps",
		Usage: "list the periods in which events may have been lost",
		Description: "Lists each switch's last 64 gaps, oldest first, and then the losses that only one client had. A gap\n" +
			"lasts from the time at which the link was last known to work until the resync is complete.\n\n" +
			examples("linkctl gaps", "linkctl gaps --json"),
		Action: do(gapsList),
	}
}

// gapCauses explains the causes of a gap where failoverCauses does not fit.
var gapCauses = map[string]string{
	"":              "unknown",
	"planned":       "leadership transfer", // the cluster also makes one after a fault
	"no_link":       "no link",
	"link_change":   "change of link",
	"server_lost":   "server lost",
	"switch_fault":  "switch fault",
	"monitor_lost":  "monitor lost",
	"missed_events": "missed events",
}

func gapsList(ctx context.Context, c *cmd) error {
	r, err := c.api.Failover(ctx, &apipb.FailoverRequest{History: true})
	if err != nil {
		return err
	}
	h, at := cmp.Or(r.GapHistory, new(apipb.GapHistory)), appliedOf(r.Applied)
	o := object{{"applied", at}, {"gaps", objectsOf(h.Gaps)}, {"client_losses", objectsOf(h.ClientLosses)}, {"partial", h.Partial}}
	return c.out.show(reply{o, func(s *screen) {
		if len(h.Gaps) == 0 {
			s.linef("no gap is recorded")
		} else {
			s.table("BEGAN LASTED SWITCH DEVICES CAUSE DETAIL", each(h.Gaps, gapRow))
		}
		if len(h.ClientLosses) > 0 {
			s.gap()
			s.table("REPORTED CLIENT LOSS", each(h.ClientLosses, func(a *apipb.AlarmInfo) []string {
				return []string{when(a.RaisedMs).local(), a.Object, a.Text}
			}))
		}
		at.footnote(s)
	}})
}

func gapRow(g *apipb.GapInfo) []string {
	lasted, devices := "ongoing", ""
	if g.ToMs != 0 {
		lasted = (time.Duration(g.ToMs-g.FromMs) * time.Millisecond).String()
	}
	if g.Devices > 0 {
		devices = fmt.Sprint(g.Devices)
	}
	return []string{when(g.FromMs).local(), lasted, g.Switch, devices, cmp.Or(gapCauses[g.Cause], failoverCauses[g.Cause], g.Cause), g.Detail}
}
