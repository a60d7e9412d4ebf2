package ctl

import (
	"context"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func monitorsCommand() *cli.Command {
	return &cli.Command{
		Name:  "monitors",
		Usage: "list client monitors",
		Description: "Lists each monitor with its cross-reference ID, client and target. UPSTREAM shows whether the device\n" +
			"is monitored on the switch.\n\n" +
			examples("linkctl monitors --switch pbx1", "linkctl monitors --device 2001", "linkctl monitors --session 3"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			&cli.StringFlag{Name: "device", Usage: "filter by device"},
			&cli.Uint64Flag{Name: "session", Usage: "filter by session `ID`"},
			limitFlag(),
		},
		Action: do(monitors),
	}
}

func monitors(ctx context.Context, c *cmd) error {
	q := &apipb.MonitorsRequest{Read: c.read(), Switch: c.String("switch"), Device: c.String("device"), Session: c.Uint64("session")}
	v := &listing[*apipb.MonitorInfo]{
		name: "monitors", titles: "XREF CLIENT SESSION SWITCH DEVICE CALL TYPE STATE CLAIMED UPSTREAM FILTER",
		row: func(m *apipb.MonitorInfo, _ when) []string {
			return []string{number(m.Xref), m.Client, number(m.Session), m.Switch, m.Device, unless0(m.Call), m.Type, m.State,
				yesNo(m.Claimed), yesNo(m.Upstream), m.Filter}
		},
	}
	return showPages(c, v, func(size uint32) ([]*apipb.MonitorInfo, bool, error) {
		q.PageSize = size
		r, err := c.api.Monitors(ctx, q)
		v.applied, q.After = appliedOf(r.GetApplied()), r.GetNext()
		return r.GetMonitors(), q.After == 0, err
	})
}
