package ctl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/urfave/cli/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/transport/api/apipb"
)

// clientLists are the lists of a client block that have a flag of the same name.
var clientLists = []string{"addresses", "may", "dns", "switches", "groups", "destinations"}

func clientCommand() *cli.Command {
	return &cli.Command{
		Name:  "client",
		Usage: "list, authorise, change and remove CTI clients and applications",
		Subcommands: []*cli.Command{clientListCommand(), {
			Name: "add", Usage: "authorise a client by its address, a new token or both", ArgsUsage: "NAME",
			Description: "Adds a client block to the cluster, and leaves the others unchanged. Lists are separated by commas.\n\n" +
				examples("linkctl client add --addresses 10.0.1.11,10.0.1.12 tserver", "TOKEN=$(linkctl client add --token --may monitor crm)"),
			Flags: append(clientFlags(),
				&cli.BoolFlag{DisableDefaultText: true, Name: "token", Usage: "create a token for an app_listener, and print it once"},
				&cli.UintFlag{Name: "days", Value: 90, Usage: "days until the token expires"},
			),
			Action: do(addClient),
		}, {
			Name: "set", Usage: "change a client's addresses or rights", ArgsUsage: "NAME",
			Description: "Each flag replaces that setting. The other settings and the client's tokens are left unchanged.\n" +
				"Removing the right archive deletes that archive's backlog, and needs confirmation.\n\n" +
				examples("linkctl client set primary --addresses 10.1.0.12", "linkctl client set crm --may monitor --clear dns"),
			Flags: append(clientFlags(),
				&cli.StringSliceFlag{Name: "clear", Usage: "`LISTS` that return to their default, such as dns,groups"},
				dryRunFlag(), yesFlag(),
			),
			Action: do(setClient),
		}, clientRemoveCommand()},
	}
}

func clientFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringSliceFlag{Name: "addresses", Usage: "IP `ADDRESSES` or prefixes from which it connects"},
		&cli.StringSliceFlag{Name: "may", Usage: "its `RIGHTS`: monitor, control, route, record, listen, delegate, archive (default: the first three)"},
		&cli.StringSliceFlag{Name: "dns", Usage: "`NUMBERS` to which the rights apply, such as 1000-1099 (default: all)"},
		&cli.StringSliceFlag{Name: "switches", Usage: "`NAMES` of the switches that it may use, or * (default: any, on a listener of one)"},
		&cli.StringSliceFlag{Name: "groups", Usage: "`QUEUES` that it may join (default: those in --dns, or else all)"},
		&cli.StringSliceFlag{Name: "destinations", Usage: "`NUMBERS` to which it may send calls (default: all)"},
		&cli.BoolFlag{DisableDefaultText: true, Name: "optional", Usage: "raise no alarm while it is absent; --optional=false restores the alarm"},
	}
}

func addClient(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	if !c.IsSet("addresses") && !c.Bool("token") {
		return usagef("a client is recognised by --addresses, --token or both: specify one")
	}
	block := hclwrite.NewBlock("client", []string{name})
	if err := c.putClientFlags(block.Body()); err != nil {
		return err
	}
	if c.Bool("token") {
		block.Body().SetAttributeValue("tokens", cty.ListVal([]cty.Value{cty.StringVal(name)}))
	}
	e, err := c.plan(ctx, func(export *hclwrite.Body) (string, error) { return putClient(export, name, block), nil })
	if err != nil {
		return err
	}
	if e.modifies() {
		return fmt.Errorf("client %s exists with other settings: choose another name, or change it with linkctl client set", name)
	}
	added, err := c.commit(ctx, e)
	if err != nil {
		return err
	}
	token := ""
	if c.Bool("token") {
		r, err := c.api.CreateToken(ctx, &apipb.CreateTokenRequest{Name: name, Role: "application", Days: c.days()})
		if err != nil {
			fmt.Fprintf(c.std.Err, "linkctl: client %s is authorised, but no token was created\n", clean(name))
			return err
		}
		token = r.Token
	}
	return c.out.show(reply{object{{"name", name}, {"added", added}, {"token", token}}, func(s *screen) {
		switch {
		case token != "":
			s.linef("%s", token)
		case added:
			s.linef("client %s is added", name)
		default:
			s.linef("client %s already has these settings", name)
		}
	}})
}

func setClient(ctx context.Context, c *cmd) error {
	name, cleared := c.Args().First(), c.StringSlice("clear")
	if len(cleared) == 0 && !slices.ContainsFunc(flagNames(clientFlags()), c.IsSet) {
		return usagef("specify a setting to change, such as --addresses 10.1.0.12")
	}
	for _, setting := range cleared {
		if !slices.Contains(clientLists, setting) {
			return usagef("--clear %q: use any of %s", setting, strings.Join(clientLists, ", "))
		}
		if c.IsSet(setting) {
			return usagef("--%s and --clear %[1]s are mutually exclusive", setting)
		}
	}
	e, err := c.plan(ctx, func(export *hclwrite.Body) (string, error) {
		block := export.FirstMatchingBlock("client", []string{name})
		if block == nil {
			return "", fmt.Errorf("unknown client %q: see linkctl client list, or use linkctl client add", name)
		}
		for _, setting := range cleared {
			block.Body().RemoveAttribute(setting)
		}
		if err := c.putClientFlags(block.Body()); err != nil {
			return "", err
		}
		return putClient(export, name, block), nil
	})
	if err != nil {
		return err
	}
	if e.deletesData() {
		if err := c.confirmEdit("client set", e, "Change this client?"); err != nil {
			return err
		}
	}
	return c.commitAndShow(ctx, e)
}

// putClientFlags writes the given flags into a client block. An empty value is left for the node to reject:
// clearing a list widens the client's rights, which an unset shell variable must not do.
func (c *cmd) putClientFlags(client *hclwrite.Body) error {
	if err := checkNoIPAddress(c.StringSlice("dns")...); err != nil {
		return fmt.Errorf("--dns: %w", err)
	}
	for _, setting := range clientLists {
		if items := c.StringSlice(setting); len(items) > 0 {
			client.SetAttributeValue(setting, cty.ListVal(each(items, cty.StringVal)))
		}
	}
	if c.Bool("optional") {
		client.SetAttributeValue("optional", cty.True)
	} else if c.IsSet("optional") {
		client.RemoveAttribute("optional")
	}
	return nil
}

// putClient reduces an export to its client blocks, with one more or in place of its namesake. It returns
// that block's title.
func putClient(export *hclwrite.Body, name string, client *hclwrite.Block) string {
	others := slices.DeleteFunc(blocksOf(export, "client"), func(b *hclwrite.Block) bool { return b.Labels()[0] == name })
	for _, block := range export.Blocks() {
		export.RemoveBlock(block)
	}
	export.AppendBlock(client)
	for _, block := range others {
		export.AppendBlock(block)
	}
	return fmt.Sprintf("client %q", name)
}
