package ctl

import (
	"context"
	"strconv"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func callsCommand() *cli.Command {
	return &cli.Command{
		Name:      "calls",
		Usage:     "list active calls, or show one in detail",
		ArgsUsage: "[ID]",
		Description: "Lists calls and their connections, oldest first. With an ID, shows that call in detail.\n\n" +
			examples("linkctl calls", "linkctl calls --switch pbx1 --device 2001", "linkctl calls 4711"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "filter by switch"},
			&cli.StringFlag{Name: "device", Usage: "filter by device (DN or alias)"},
			&cli.StringFlag{Name: "site", Usage: "filter by site"},
			&cli.StringFlag{Name: "state", Usage: "filter by connection state: initiated, alerting, connected, hold, queued or fail"},
			limitFlag(),
		},
		Subcommands: []*cli.Command{historyCommand(), eraseCommand()},
		Action:      do(calls),
	}
}

func calls(ctx context.Context, c *cmd) (err error) {
	q := &apipb.CallsRequest{Read: c.read(), Switch: c.String("switch"), Device: c.String("device"), Site: c.String("site"), State: c.String("state")}
	v := &listing[*apipb.CallInfo]{
		name: "calls", titles: "CALL SWITCH PARTIES CALLING CALLED AGE VERIFIED",
		row: func(k *apipb.CallInfo, now when) []string {
			parties := each(k.Parties, func(p *apipb.PartyInfo) string { return p.Device + " " + p.State })
			return []string{number(k.Id), k.Switch, strings.Join(parties, ", "), k.Calling, k.Called, when(k.BeganMs).age(now), yesNo(k.Verified)}
		},
	}
	if arg := c.Args().First(); arg != "" {
		if q.Id, err = positive("call", arg); err != nil {
			return err
		}
		v.full, v.none = wholeCall, statusError{exitFailed, "no active call has the ID " + arg}
	}
	return showPages(c, v, func(size uint32) ([]*apipb.CallInfo, bool, error) {
		q.PageSize = size
		r, err := c.api.Calls(ctx, q)
		v.applied, q.After = appliedOf(r.GetApplied()), r.GetNext()
		v.emptyBecause = new(r.GetEmptyBecause())
		return r.GetCalls(), q.After == 0, err
	})
}

// positive reads an ID that the state machine minted.
func positive(what, s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil || n == 0 {
		return 0, usagef("%q is not a valid %s ID: use a positive integer", s, what)
	}
	return n, nil
}

func wholeCall(s *screen, k *apipb.CallInfo, now when) {
	names := each(k.Names, func(n *apipb.CallName) string { return n.Call + " on " + n.Link })
	late := ""
	if k.Late {
		late = "the start of the call was not observed"
	}
	s.pairs(
		"call", number(k.Id),
		"switch", k.Switch,
		"calling", k.Calling,
		"called", k.Called,
		"began", when(k.BeganMs).localAndAge(now),
		"changed", when(k.ChangedMs).localAndAge(now),
		"verified", yesNo(k.Verified),
		"late", late,
		"switch call IDs", strings.Join(names, ", "),
		"linkage", k.Linkage,
		"linked to", unless0(k.LinkedTo),
		"correlator", string(k.Correlator),
		"user data", string(k.UserData),
		"variables", strings.Join(each(k.Variables, func(v *apipb.VariableInfo) string { return v.Name + "=" + string(v.Value) }), ", "),
		"version", unless0(k.Version),
	)
	s.gap()
	s.table("DEVICE STATE SINCE", each(k.Parties, func(p *apipb.PartyInfo) []string {
		return []string{p.Device, p.State, when(p.SinceMs).age(now)}
	}))
}
