package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/urfave/cli/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/transport/api/apipb"
)

func clientCommand() *cli.Command {
	return &cli.Command{
		Name:  "client",
		Usage: "list, authorise and remove CTI clients and applications",
		Subcommands: []*cli.Command{clientListCommand(), {
			Name: "add", Usage: "authorise a client by its address, a new token or both", ArgsUsage: "NAME",
			Description: "Adds a client block to the cluster, and leaves the others unchanged. Lists are separated by commas.\n" +
				"To change a client, use linkctl export and linkctl apply.\n\n" +
				examples("linkctl client add --addresses 10.0.1.11,10.0.1.12 tserver", "TOKEN=$(linkctl client add --token --may monitor crm)"),
			Flags: []cli.Flag{
				&cli.StringSliceFlag{Name: "addresses", Usage: "IP `ADDRESSES` or prefixes from which it connects"},
				&cli.BoolFlag{DisableDefaultText: true, Name: "token", Usage: "create a token for an app_listener, and print it once"},
				&cli.UintFlag{Name: "days", Value: 90, Usage: "days until the token expires"},
				&cli.StringSliceFlag{Name: "may", Usage: "its `RIGHTS`: monitor, control, route, record, listen, delegate, archive (default: the first three)"},
				&cli.StringSliceFlag{Name: "dns", Usage: "`NUMBERS` to which the rights apply, such as 1000-1099 (default: all)"},
				&cli.StringSliceFlag{Name: "switches", Usage: "`NAMES` of the switches that it may use, or * (default: any, on a listener of one)"},
				&cli.StringSliceFlag{Name: "groups", Usage: "`QUEUES` that it may join (default: those in --dns, or else all)"},
				&cli.StringSliceFlag{Name: "destinations", Usage: "`NUMBERS` to which it may send calls (default: all)"},
			},
			Action: do(addClient),
		}, clientRemoveCommand()},
	}
}

func addClient(ctx context.Context, c *cmd) error {
	name := c.Args().First()
	if !c.IsSet("addresses") && !c.Bool("token") {
		return usagef("a client is recognised by --addresses, --token or both: specify one")
	}
	export, err := c.api.Export(ctx, &apipb.ExportRequest{Read: c.read()})
	if err != nil {
		return err
	}
	text, err := withClient(export.Text, clientBlock(c, name))
	if err != nil {
		return err
	}
	added, err := applyAddition(ctx, c, name, text)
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

func clientBlock(c *cmd, name string) *hclwrite.Block {
	block := hclwrite.NewBlock("client", []string{name})
	for _, setting := range []string{"addresses", "may", "dns", "switches", "groups", "destinations"} {
		var items []cty.Value
		for _, item := range c.StringSlice(setting) {
			items = append(items, cty.StringVal(item))
		}
		if items != nil {
			block.Body().SetAttributeValue(setting, cty.ListVal(items))
		}
	}
	if c.Bool("token") {
		block.Body().SetAttributeValue("tokens", cty.ListVal([]cty.Value{cty.StringVal(name)}))
	}
	return block
}

// withClient returns the client blocks of an export, with one more or in place of its namesake.
func withClient(export string, client *hclwrite.Block) (string, error) {
	all, diags := hclwrite.ParseConfig([]byte(export), "export", hcl.InitialPos)
	if diags.HasErrors() {
		return "", fmt.Errorf("read the cluster's configuration: %w", diags)
	}
	clients := hclwrite.NewEmptyFile()
	clients.Body().AppendBlock(client)
	for _, block := range all.Body().Blocks() {
		if block.Type() == "client" && block.Labels()[0] != client.Labels()[0] {
			clients.Body().AppendBlock(block)
		}
	}
	return string(clients.Bytes()), nil
}

// applyAddition applies client blocks only if that adds the named client and changes nothing else.
func applyAddition(ctx context.Context, c *cmd, name, text string) (added bool, err error) {
	const file = "client"
	q := &apipb.ApplyRequest{Name: file, Text: text, DryRun: true}
	r, err := c.api.Apply(ctx, q)
	if err != nil {
		return false, err
	}
	withoutPosition := func(message string) string { // the user has not seen the text
		_, problem, _ := strings.Cut(message, ": ")
		return problem
	}
	if len(r.Errors) > 0 {
		return false, usageError{strings.Join(each(r.Errors, withoutPosition), "; ")}
	}
	c.warn(each(r.Warnings, func(w string) string { return "linkctl: " + withoutPosition(w) }))
	for _, change := range r.Changes {
		switch {
		case change.What != fmt.Sprintf("client %q", name):
			return false, statusError{exitFailed, "nothing was changed, because the cluster's clients have just changed: try again"}
		case change.Action != "add":
			return false, statusError{exitFailed, fmt.Sprintf("client %s exists with other settings: choose another name, or change it with linkctl export and linkctl apply", name)}
		}
	}
	if len(r.Changes) == 0 {
		return false, nil
	}
	q.DryRun, q.MadeFor = false, r.MadeFor
	_, err = c.api.Apply(ctx, q)
	return err == nil, err
}
