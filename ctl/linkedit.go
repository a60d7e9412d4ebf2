package ctl

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/urfave/cli/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/transport/api/apipb"
)

func addLinkCommand() *cli.Command {
	return &cli.Command{
		Name: "add", Usage: "add a link to a switch", ArgsUsage: "LINK HOST:PORT",
		Description: "The link uses the switch's login. On Asterisk and FreeSWITCH it must lead to the same server as the\n" +
			"other links, unless the switch has separate_servers (docs/guides/redundant-pbx.md).\n\n" +
			examples("linkctl links add --site west pbx-2 10.2.0.5:1040"),
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "switch", Usage: "the link's switch; optional if the cluster has one"},
			&cli.StringFlag{Name: "site", Usage: "`NAME` of the site of that address"},
			&cli.Int64Flag{Name: "priority", Value: 1, Usage: "1 to 100; the highest working priority is used"},
			dryRunFlag(),
		},
		Action: do(addLink),
	}
}

func moveLinkCommand() *cli.Command {
	return &cli.Command{
		Name: "move", Usage: "give a link a new address", ArgsUsage: "LINK HOST:PORT",
		Description: "Every node reopens the link at that address.\n\n" + examples("linkctl links move pbx-1 10.1.0.5:5038"),
		Flags:       []cli.Flag{dryRunFlag()},
		Action:      do(moveLink),
	}
}

func removeLinkCommand() *cli.Command {
	return &cli.Command{
		Name: "remove", Usage: "remove a link from its switch", ArgsUsage: "LINK",
		Description: "Disables the link first, so that another takes over without losing events. Removing the only working\n" +
			"link is refused (exit status 6), unless you have disabled it.\n\n" + examples("linkctl links remove pbx-2"),
		Flags:  []cli.Flag{dryRunFlag()},
		Action: do(removeLink),
	}
}

func addLink(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	switchName, err := c.theSwitch(ctx)
	if err != nil {
		return err
	}
	e, err := c.plan(ctx, func(export *hclwrite.Body) (string, error) {
		sw, err := findSwitch(export, switchName)
		if err != nil {
			return "", err
		}
		sw.Body().RemoveBlock(sw.Body().FirstMatchingBlock("link", []string{name})) // the review compares the two
		link := sw.Body().AppendNewBlock("link", []string{name}).Body()
		link.SetAttributeValue("address", cty.StringVal(c.Args().Get(1)))
		link.SetAttributeValue("priority", cty.NumberIntVal(c.Int64("priority")))
		if site := c.String("site"); site != "" {
			link.SetAttributeValue("site", cty.StringVal(site))
		}
		return linkTitle(sw, name), nil
	})
	if err != nil {
		return err
	}
	if e.modifies() {
		return fmt.Errorf("link %s exists with other settings: choose another name, or use linkctl links move", name)
	}
	return c.commitAndShow(ctx, e)
}

func moveLink(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	e, err := c.review(ctx, func(export *hclwrite.Body) (string, error) {
		sw, link, err := findLink(export, name)
		if err != nil {
			return "", err
		}
		link.Body().SetAttributeValue("address", cty.StringVal(c.Args().Get(1)))
		return linkTitle(sw, name), nil
	})
	if err != nil {
		return err
	}
	return c.commitAndShow(ctx, e)
}

func removeLink(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	removal := func(export *hclwrite.Body) (string, error) {
		sw, link, err := findLink(export, name)
		if err != nil {
			return "", err
		}
		if len(blocksOf(sw.Body(), "link")) == 1 {
			return "", statusError{exitRefused, name + " is its switch's only link: add another first, or use linkctl links move or linkctl switch remove"}
		}
		sw.Body().RemoveBlock(link)
		return linkTitle(sw, name), nil
	}
	e, err := c.plan(ctx, removal)
	if err != nil {
		return err
	}
	if c.Bool("dry-run") {
		return c.commitAndShow(ctx, e)
	}
	if _, err := c.api.ChangeLink(ctx, &apipb.ChangeLinkRequest{Link: name, Action: apipb.ChangeLinkRequest_DISABLE}); err != nil {
		return err
	}
	e, err = c.review(ctx, removal) // disabling has outdated the first review
	if err == nil {
		err = c.commitAndShow(ctx, e)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("link %s is disabled, but its removal has not finished", name), err)
	}
	return nil
}

// findLink returns a link's block in an export, and that of its switch.
func findLink(export *hclwrite.Body, name string) (sw, link *hclwrite.Block, err error) {
	for _, sw := range blocksOf(export, "switch") {
		if link := sw.Body().FirstMatchingBlock("link", []string{name}); link != nil {
			return sw, link, nil
		}
	}
	return nil, nil, fmt.Errorf("unknown link %q: see linkctl links", name)
}

func linkTitle(sw *hclwrite.Block, link string) string {
	return fmt.Sprintf("switch %q link %q", sw.Labels()[0], link)
}
