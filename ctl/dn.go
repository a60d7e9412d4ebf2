package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func dnCommand() *cli.Command {
	onSwitch := func(usage string) cli.Flag { return &cli.StringFlag{Name: "switch", Usage: usage} }
	return &cli.Command{
		Name:  "dn",
		Usage: "list and manage DNs (devices)",
		Subcommands: []*cli.Command{
			{
				Name:        "list",
				Usage:       "list DNs and their state",
				Description: examples("linkctl dn list", "linkctl dn list --switch pbx1 --limit 0"),
				Flags: []cli.Flag{
					onSwitch("filter by switch"),
					&cli.StringFlag{Name: "site", Usage: "filter by current site"},
					&cli.StringFlag{Name: "state", Usage: "filter by state: in_service, out_of_service, in_call, idle, monitored, unmonitored, or an agent state such as ready"},
					limitFlag(),
				},
				Action: do(dnList),
			},
			{
				Name:        "show",
				Usage:       "show one DN in detail",
				ArgsUsage:   "DN",
				Description: "DN may be an alias. The device is shown for each switch that has it.\n\n" + examples("linkctl dn show 2001", "linkctl dn show --switch pbx1 +493012342001"),
				Flags:       []cli.Flag{onSwitch("the switch that the DN belongs to")},
				Action:      do(dnShow),
			},
			dnImportCommand(),
			dnExportCommand(),
			dnDiscoverCommand(),
			dnSyncCommand(),
			dnAddCommand(),
			dnSetCommand(),
			{
				Name:      "delete",
				Usage:     "delete DNs from the configuration",
				ArgsUsage: "DN...",
				Description: "Deleting an absent DN succeeds; deleting a DN that is in a call is refused. --switch is optional if\n" +
					"the cluster has one switch.\n\n" +
					examples("linkctl dn delete --dry-run 2001 2002", "linkctl dn delete --switch pbx1 2001"),
				Flags: []cli.Flag{
					onSwitch("the devices' switch"),
					&cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "show the result without deleting anything"},
				},
				Action: do(dnDelete),
			},
		},
	}
}

// devices gives the rows of q page by page.
func (c *cmd) devices(ctx context.Context, q *apipb.DevicesRequest, at *applied) func(uint32) ([]*apipb.DeviceInfo, bool, error) {
	return func(size uint32) ([]*apipb.DeviceInfo, bool, error) {
		q.PageSize = size
		r, err := c.api.Devices(ctx, q)
		*at, q.After = appliedOf(r.GetApplied()), r.GetNext()
		return r.GetDevices(), q.After == "", err
	}
}

func dnList(ctx context.Context, c *cmd) error {
	v := &listing[*apipb.DeviceInfo]{
		name: "devices", titles: "DN SWITCH KIND SERVICE SITE AGENTS DND FORWARD CALL-IDS MONITORS UPSTREAM VERIFIED NAME",
		row: func(d *apipb.DeviceInfo, _ when) []string {
			dnd := ""
			if d.Dnd {
				dnd = "yes"
			}
			return []string{d.Id, d.Switch, d.Kind, d.Service, d.Owner, agentsOf(d), dnd, forwardingOf(d), callsOf(d), number(d.Monitors),
				upstreamOf(d), yesNo(d.Verified), d.DisplayName}
		},
	}
	return showPages(c, v, c.devices(ctx, &apipb.DevicesRequest{Read: c.read(), Switch: c.String("switch"), Site: c.String("site"), State: c.String("state")}, &v.applied))
}

func dnShow(ctx context.Context, c *cmd) error {
	id := c.Args().First()
	v := &listing[*apipb.DeviceInfo]{name: "devices", full: wholeDevice, none: statusError{exitFailed, "unknown device " + id}}
	return showPages(c, v, c.devices(ctx, &apipb.DevicesRequest{Read: c.read(), Switch: c.String("switch"), Id: id}, &v.applied))
}

func dnDelete(ctx context.Context, c *cmd) error {
	sw, err := c.theSwitch(ctx)
	if err != nil {
		return err
	}
	r, err := c.api.DeleteDevices(ctx, &apipb.DeleteDevicesRequest{Switch: sw, Ids: c.Args().Slice(), DryRun: c.Bool("dry-run")})
	if err != nil {
		return err
	}
	refused := 0
	for _, d := range r.Results {
		if d.Result == "refused" {
			refused++
		}
	}
	err = c.out.show(reply{
		object{{"dry_run", c.Bool("dry-run")}, {"switch", sw}, {"deleted", r.Deleted}, {"refused", refused}, {"results", objectsOf(r.Results)}},
		func(s *screen) {
			s.table("DN RESULT ERROR", each(r.Results, func(r *apipb.DeviceResult) []string { return []string{r.Id, r.Result, r.Error} }))
			if c.Bool("dry-run") {
				s.linef("(dry run: nothing was changed)")
			}
		},
	})
	if err == nil && refused > 0 {
		err = statusError{exitFailed, english.Plural(refused, "device") + " refused"}
	}
	return err
}

// theSwitch is the one given, or the only one there is.
func (c *cmd) theSwitch(ctx context.Context) (string, error) {
	if sw := c.String("switch"); sw != "" {
		return sw, nil
	}
	r, err := c.api.Status(ctx, &apipb.StatusRequest{Local: true})
	if err != nil {
		return "", err
	}
	if len(r.Switches) == 1 {
		return r.Switches[0].Name, nil
	}
	names := strings.Join(each(r.Switches, func(s *apipb.SwitchStatus) string { return s.Name }), ", ")
	return "", usagef("--switch is required: the cluster has %s", or(names, "no switches yet"))
}

func wholeDevice(s *screen, d *apipb.DeviceInfo, now when) {
	s.pairs(
		"dn", d.Id,
		"display name", d.DisplayName,
		"switch", d.Switch,
		"kind", d.Kind,
		"provisioned", yesNo(d.Provisioned),
		"aliases", strings.Join(d.Aliases, ", "),
		"user id", d.UserId,
		"wrap-up", d.WrapUp,
		"service", strings.TrimSuffix(d.Service+": "+d.OutBecause, ": "),
		"service from", d.ServiceFrom,
		"site", d.Owner,
		"signed on", signedOn(d, now),
		"owner clients", strings.Join(d.OwnerClients, ", "),
		"default route", d.DefaultRoute,
		"further routes", strings.Join(d.FurtherRoutes, ", "),
		"dialled as", strings.Join(d.DialledAs, ", "),
		"agents", agentsOf(d),
		"do not disturb", yesNo(d.Dnd),
		"forwarding", forwardingOf(d),
		"call IDs", callsOf(d),
		"monitors", number(d.Monitors),
		"upstream", upstreamOf(d),
		"verified", yesNo(d.Verified),
	)
}

// signedOn is what keeps a device in service, the newest last.
func signedOn(d *apipb.DeviceInfo, now when) string {
	return strings.Join(each(d.SignedOn, func(o *apipb.SignOnInfo) string {
		if o.EndsMs == 0 {
			return o.By + " at " + o.Site
		}
		return o.By + " at " + o.Site + " for " + now.age(when(o.EndsMs))
	}), "; ")
}

func agentsOf(d *apipb.DeviceInfo) string {
	return strings.Join(each(d.Agents, func(a *apipb.AgentInfo) string {
		text := a.Agent + " " + a.State
		if a.Group != "" {
			text = a.Agent + "@" + a.Group + " " + a.State
		}
		if a.Pending != "" {
			text += ", then " + a.Pending
		}
		if a.Reason != "" {
			text += " (" + a.Reason + ")"
		}
		return text
	}), "; ")
}

func forwardingOf(d *apipb.DeviceInfo) string {
	var on []string
	for _, f := range d.Forwarding {
		if f.On {
			on = append(on, strings.TrimSpace(f.Type+" to "+f.Destination))
		}
	}
	return strings.Join(on, "; ")
}

func callsOf(d *apipb.DeviceInfo) string { return strings.Trim(fmt.Sprint(d.Calls), "[]") }

// upstreamOf is how the switch reports on the device.
func upstreamOf(d *apipb.DeviceInfo) string {
	switch {
	case d.Monitored:
		return "monitored"
	case d.Refused != "":
		return "refused: " + d.Refused
	case d.Silent:
		return "no response"
	}
	return "no"
}
