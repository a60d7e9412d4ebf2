package ctl

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/textfile"
)

func applyCommand() *cli.Command {
	return &cli.Command{
		Name:      "apply",
		Usage:     "apply switches, links, DNs, clients, limits and timers from a file",
		ArgsUsage: "FILE",
		Description: "Shows the differences, asks for confirmation and applies them atomically without interrupting calls.\n" +
			"FILE is an export or a node's configuration file; - reads standard input. Block types that FILE\n" +
			"omits are left unchanged, as are the DNs of a switch for which it lists none.\n\n" +
			examples("linkctl apply --dry-run pbx.hcl", "linkctl apply pbx.hcl", "linkctl apply --yes pbx.hcl"),
		Flags: []cli.Flag{
			dryRunFlag(),
			yesFlag(),
		},
		Action: do(apply),
	}
}

func exportCommand() *cli.Command {
	return &cli.Command{
		Name:      "export",
		Usage:     "write switches, links, DNs, clients, limits and timers to a file",
		ArgsUsage: "[FILE]",
		Description: "Writes to standard output, or replaces FILE atomically. linkctl apply restores the result. Only\n" +
			"linkctl backup also saves tokens and call records.\n\n" +
			examples("linkctl export", "linkctl export pbx.hcl"),
		Action: do(func(ctx context.Context, c *cmd) error {
			r, err := c.api.Export(ctx, &apipb.ExportRequest{Read: c.read()})
			if err != nil {
				return err
			}
			if file := c.Args().First(); file != "" && file != "-" {
				if err := replaceFile(file, func(w io.Writer) error { _, err := io.WriteString(w, r.Text); return err }); err != nil {
					return fmt.Errorf("export to %s: %w", file, err)
				}
				return c.out.show(reply{object{{"file", file}}, func(s *screen) { s.linef("%s: written", file) }})
			}
			if c.out.json {
				return c.out.show(reply{object{{"text", r.Text}}, nil})
			}
			_, err = io.WriteString(c.std.Out, r.Text)
			return err
		}),
	}
}

func apply(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	text, err := c.readText(name)
	if err != nil {
		return err
	}
	if err := textfile.CheckHCL(text); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	q := &apipb.ApplyRequest{Name: strings.ToValidUTF8(name, "?"), Text: strings.ToValidUTF8(string(text), "?"), DryRun: true}
	r, err := c.api.Apply(ctx, q)
	if err != nil {
		return err
	}
	if len(r.Errors) > 0 {
		return c.rejected(name, r.Errors)
	}
	c.warn(r.Warnings)
	answer := func(done, goesOn bool) reply {
		o := object{{"dry_run", c.Bool("dry-run")}, {"changes", objectsOf(r.Changes)}, {"done", done}, {"goes_on", goesOn}, {"warnings", list(r.Warnings)}}
		return reply{o, func(s *screen) { showChanges(s, r.Changes, done, goesOn) }}
	}
	if c.Bool("dry-run") || len(r.Changes) == 0 {
		return c.out.show(answer(false, false))
	}
	if err := c.confirm("apply", answer(false, false).text, "Apply these changes?"); err != nil {
		return err
	}
	q.DryRun, q.MadeFor = false, r.MadeFor
	done, err := c.api.Apply(ctx, q)
	if err != nil {
		return err
	}
	return c.out.show(answer(true, done.GoesOn))
}

func showChanges(s *screen, all []*apipb.SetupChange, done, goesOn bool) {
	for _, c := range all {
		s.linef("%-6s  %s", c.Action, strings.TrimSuffix(c.What+": "+c.How, ": "))
	}
	switch {
	case len(all) == 0:
		s.linef("nothing to change")
	case goesOn:
		s.linef("%s accepted and in progress: linkctl apply --dry-run shows the remainder", english.Plural(len(all), "change"))
	case done:
		s.linef("%s applied", english.Plural(len(all), "change"))
	}
}
