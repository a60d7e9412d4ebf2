package ctl

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/urfave/cli/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/holdline/holdline/transport/api/apipb"
)

func moveLinkCommand() *cli.Command {
	return &cli.Command{
		Name: "move", Usage: "give a link a new address", ArgsUsage: "LINK HOST:PORT",
		Description: "Every node reopens the link at that address.\n\n" + examples("linkctl links move pbx-1 10.1.0.5:5038"),
		Flags:       []cli.Flag{&cli.BoolFlag{DisableDefaultText: true, Name: "dry-run", Usage: "show the change without making it"}},
		Action:      do(moveLink),
	}
}

func moveLink(ctx context.Context, c *cmd) error {
	link := c.Args().First()
	export, err := c.api.Export(ctx, &apipb.ExportRequest{Read: c.read()})
	if err != nil {
		return err
	}
	text, err := withLinkAddress(export.Text, link, c.Args().Get(1))
	if err != nil {
		return err
	}
	q := &apipb.ApplyRequest{Name: "link " + link, Text: text, DryRun: true}
	r, err := c.api.Apply(ctx, q)
	if err != nil {
		return err
	}
	if len(r.Errors) > 0 {
		_, problem, _ := strings.Cut(r.Errors[0], ": ") // the user has not seen the text
		return usageError{problem}
	}
	for _, change := range r.Changes {
		if !strings.HasSuffix(change.What, fmt.Sprintf(" link %q", link)) {
			return fmt.Errorf("nothing was changed, because this would also %s %s: try again, or use linkctl export and linkctl apply", change.Action, change.What)
		}
	}
	done := len(r.Changes) > 0 && !c.Bool("dry-run")
	if done {
		if err := applyAndWait(ctx, c, q, r.MadeFor); err != nil {
			return err
		}
	}
	return c.out.show(reply{
		object{{"dry_run", c.Bool("dry-run")}, {"changes", objectsOf(r.Changes)}, {"done", done}},
		func(s *screen) { showChanges(s, r.Changes, done, false) },
	})
}

// applyAndWait carries out a dry run's change. The leader delays a change of links after a failover, and
// the operator's next command may depend on it.
func applyAndWait(ctx context.Context, c *cmd, dryRun *apipb.ApplyRequest, madeFor uint64) error {
	r, err := c.api.Apply(ctx, &apipb.ApplyRequest{Name: dryRun.Name, Text: dryRun.Text, MadeFor: madeFor})
	if err != nil || !r.GoesOn {
		return err
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		time.Sleep(time.Second)
		r, err = c.api.Apply(ctx, dryRun)
		if err != nil || len(r.Changes) == 0 {
			return err
		}
	}
	return errors.New("the change is accepted, but still in progress: linkctl links shows the address in use")
}

// withLinkAddress returns an export in which one link has another address.
func withLinkAddress(export, link, address string) (string, error) {
	all, diags := hclwrite.ParseConfig([]byte(export), "export", hcl.InitialPos)
	if diags.HasErrors() {
		return "", fmt.Errorf("read the cluster's configuration: %w", diags)
	}
	for _, sw := range all.Body().Blocks() {
		if block := sw.Body().FirstMatchingBlock("link", []string{link}); block != nil {
			block.Body().SetAttributeValue("address", cty.StringVal(address))
			return string(all.Bytes()), nil
		}
	}
	return "", fmt.Errorf("unknown link %q: see linkctl links", link)
}
