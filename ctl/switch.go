package ctl

import (
	"context"
	"fmt"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api/apipb"
)

func switchCommand() *cli.Command {
	return &cli.Command{
		Name:  "switch",
		Usage: "list and remove switches",
		Subcommands: []*cli.Command{{
			Name: "list", Usage: "list switches",
			Description: "To add one, run linkd edit --add-switch on each voter's host.\n\n" + examples("linkctl switch list"),
			Action:      do(listSwitches),
		}, {
			Name: "remove", Usage: "remove a switch with its links, DNs and call records", ArgsUsage: "SWITCH",
			Description: "First run linkd edit --remove-switch on each node's host, because a listener without its switch\n" +
				"raises an alarm. This command asks for confirmation. Clients of other switches stay connected.\n\n" +
				examples("linkctl switch remove --dry-run branch", "linkctl switch remove --yes branch"),
			Flags:  []cli.Flag{dryRunFlag(), yesFlag()},
			Action: do(removeSwitch),
		}},
	}
}

func listSwitches(ctx context.Context, c *cmd) error {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{Local: c.stale})
	if err != nil {
		return err
	}
	return c.out.show(&listing[*apipb.SwitchStatus]{
		applied: appliedOf(r.Applied), name: "switches", rows: r.Switches, titles: "SWITCH PROTOCOL STATUS LINK DEVICES CALLS",
		row: func(sw *apipb.SwitchStatus, _ when) []string {
			return []string{sw.Name, sw.Protocol, sw.Status, sw.Link, number(sw.Devices), number(sw.Calls)}
		},
	})
}

func removeSwitch(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	withDNs := new(apipb.ExportRequest) // so that the node warns of routes to the switch
	e, err := c.reviewExport(ctx, withDNs, func(export *hclwrite.Body) (string, error) {
		sw, err := findSwitch(export, name)
		if err != nil {
			return "", err
		}
		if len(blocksOf(export, "switch")) == 1 {
			return "", statusError{exitRefused, name + " is the cluster's only switch: add its successor first, with linkd edit --add-switch"}
		}
		export.RemoveBlock(sw)
		return fmt.Sprintf("switch %q", name), nil
	})
	if err != nil {
		return err
	}
	c.warnOf(e)
	if err := c.confirmEdit("switch remove", e, "Remove this switch with its links, DNs and call records?"); err != nil {
		return err
	}
	return c.commitAndShow(ctx, e)
}

// findSwitch returns a switch's block in an export.
func findSwitch(export *hclwrite.Body, name string) (*hclwrite.Block, error) {
	sw := export.FirstMatchingBlock("switch", []string{name})
	if sw == nil {
		return nil, fmt.Errorf("unknown switch %q: see linkctl switch list", name)
	}
	return sw, nil
}
