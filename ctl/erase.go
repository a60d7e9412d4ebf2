package ctl

import (
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

func eraseCommand() *cli.Command {
	return &cli.Command{
		Name:      "erase",
		Usage:     "erase the records and events of one number's calls",
		ArgsUsage: "NUMBER",
		Description: "Removes every ended call that has the number, with any dialling prefix, from the call history and from\n" +
			"the JSON API of all nodes. It cannot be undone. Calls that have not ended stay (exit status 1). Copies in\n" +
			"the Raft log and its snapshots age out later. Backups and an archive's database keep theirs.\n\n" +
			examples("linkctl calls erase --dry-run +49301234567", "linkctl calls erase +49301234567"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "only the calls of this switch"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "only show what would be erased"},
			&cli.BoolFlag{DisableDefaultText: true, Name: "force", Usage: "erase the calls even if NUMBER is a DN, or matches different numbers"},
		},
		Action: do(erase),
	}
}

func erase(ctx context.Context, c *cmd) error {
	q := &apipb.EraseCallsRequest{Number: c.Args().First(), Switch: c.String("switch"), DryRun: c.Bool("dry-run"), Force: c.Bool("force")}
	r, err := c.api.EraseCalls(ctx, q)
	if err != nil {
		return err
	}
	verb := "erased"
	if q.DryRun {
		verb = "would erase"
	}
	o := object{{"dry_run", q.DryRun}, {"calls", r.Calls}, {"events", r.Events}, {"numbers", append([]string{}, r.Numbers...)}, {"active", append([]uint64{}, r.Active...)}}
	err = c.out.show(reply{o, func(s *screen) {
		if len(r.Numbers) == 0 {
			s.linef("no call has the number %s", q.Number)
			return
		}
		s.linef("%s %s and %s of %s", verb, english.Plural(int(r.Calls), "call"), english.Plural(int(r.Events), "event"), or(strings.Join(r.Numbers, ", "), q.Number))
	}})
	if err == nil && len(r.Active) > 0 {
		return statusError{exitFailed, "calls with this number have not ended (" + strings.Join(each(r.Active, number), ", ") + "): repeat the command when they have"}
	}
	return err
}
