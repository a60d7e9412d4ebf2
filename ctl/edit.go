package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/transport/api/apipb"
)

// edit changes the text of the cluster's export. It returns the title of the one block that it changes, as
// the node's review names it: switch "pbx" link "a".
type edit func(export *hclwrite.Body) (title string, err error)

// reviewedEdit is an edit that the node has checked, and not yet applied.
type reviewedEdit struct {
	dryRun   *apipb.ApplyRequest
	madeFor  uint64
	changes  []*apipb.SetupChange
	warnings []string
}

// review has the node check an edit. It fails if another block would change too, as it would after a
// concurrent change by another operator. The export has no DNs, so they stay as they are.
func (c *cmd) review(ctx context.Context, change edit) (*reviewedEdit, error) {
	return c.reviewExport(ctx, &apipb.ExportRequest{WithoutDns: true}, change)
}

// reviewExport is review of an export that the caller chooses.
func (c *cmd) reviewExport(ctx context.Context, which *apipb.ExportRequest, change edit) (*reviewedEdit, error) {
	which.Read = &apipb.Read{Leader: true}
	export, err := c.api.Export(ctx, which)
	if err != nil {
		return nil, err
	}
	file, diags := hclwrite.ParseConfig([]byte(export.Text), "export", hcl.InitialPos)
	if diags.HasErrors() {
		return nil, fmt.Errorf("read the cluster's configuration: %w", diags)
	}
	title, err := change(file.Body())
	if err != nil {
		return nil, err
	}
	q := &apipb.ApplyRequest{Name: title, Text: string(file.Bytes()), DryRun: true}
	if err := c.extendTimeout(time.Duration(len(q.Text)/1000) * timePerKB); err != nil {
		return nil, err
	}
	r, err := c.api.Apply(ctx, q)
	if err != nil {
		return nil, err
	}
	withoutPosition := func(message string) string { // the user has not seen the text
		_, problem, _ := strings.Cut(strings.TrimPrefix(message, title), ": ")
		return problem
	}
	if len(r.Errors) > 0 {
		return nil, usageError{strings.Join(each(r.Errors, withoutPosition), "; ")}
	}
	for _, other := range r.Changes {
		if other.What != title {
			return nil, fmt.Errorf("nothing was changed, because this would also %s %s: try again, or use linkctl export and linkctl apply", other.Action, other.What)
		}
	}
	return &reviewedEdit{dryRun: q, madeFor: r.MadeFor, changes: r.Changes, warnings: each(r.Warnings, withoutPosition)}, nil
}

// plan is review that prints the warnings.
func (c *cmd) plan(ctx context.Context, change edit) (*reviewedEdit, error) {
	e, err := c.review(ctx, change)
	if err != nil {
		return nil, err
	}
	c.warnOf(e)
	return e, nil
}

func (c *cmd) warnOf(e *reviewedEdit) {
	c.warn(each(e.warnings, func(w string) string { return "linkctl: " + w }))
}

// modifies reports whether the edit changes or removes a block that exists.
func (e *reviewedEdit) modifies() bool {
	return slices.ContainsFunc(e.changes, func(change *apipb.SetupChange) bool { return change.Action != "add" })
}

// deletesData reports whether the node warns that the edit deletes call records or an archive's backlog.
func (e *reviewedEdit) deletesData() bool {
	return slices.ContainsFunc(e.warnings, func(w string) bool { return deletion.MatchString(": " + w) })
}

// confirmEdit is confirm for an edit. A dry run needs no confirmation.
func (c *cmd) confirmEdit(command string, e *reviewedEdit, question string) error {
	if c.Bool("dry-run") {
		return nil
	}
	return c.confirm(command, func(s *screen) { showChanges(s, e.changes, false, false) }, question)
}

// commit applies an edit, unless it changes nothing or --dry-run is given. It waits for the result, because
// the leader delays a change of links after a failover, and the operator's next command may depend on it.
func (c *cmd) commit(ctx context.Context, e *reviewedEdit) (done bool, err error) {
	if len(e.changes) == 0 || c.Bool("dry-run") {
		return false, nil
	}
	r, err := c.api.Apply(ctx, &apipb.ApplyRequest{Name: e.dryRun.Name, Text: e.dryRun.Text, MadeFor: e.madeFor})
	if err != nil || !r.GoesOn {
		return err == nil, err
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); {
		time.Sleep(time.Second)
		r, err = c.api.Apply(ctx, e.dryRun)
		if err != nil || len(r.Changes) == 0 {
			return err == nil, err
		}
	}
	return false, errors.New("the change is accepted, but still in progress: linkctl export shows the configuration in use")
}

// commitAndShow is commit that prints the changes.
func (c *cmd) commitAndShow(ctx context.Context, e *reviewedEdit) error {
	done, err := c.commit(ctx, e)
	if err != nil {
		return err
	}
	return c.out.show(reply{
		object{{"dry_run", c.Bool("dry-run")}, {"changes", objectsOf(e.changes)}, {"done", done}},
		func(s *screen) { showChanges(s, e.changes, done, false) },
	})
}

// blocksOf returns the blocks of one type.
func blocksOf(body *hclwrite.Body, kind string) []*hclwrite.Block {
	return slices.DeleteFunc(body.Blocks(), func(b *hclwrite.Block) bool { return b.Type() != kind })
}
