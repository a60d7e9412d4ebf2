package setup

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2/hclwrite"

	"github.com/holdline/holdline/linkd/config"
)

// removeSwitch deletes a switch's listeners and webhooks from this node's file. The switch's own block names
// the credentials, so it stays for as long as the cluster has the switch.
func (e *editor) removeSwitch(ctx context.Context) error {
	name := e.changes.RemoveSwitch
	cluster, err := clusterConfig(ctx, e.node)
	if err != nil {
		return fmt.Errorf("a switch can be removed only from a running node: %w", err)
	}
	f, err := parseText(e.text)
	if err != nil {
		return err
	}
	changed := stopServing(f, e.file, name)
	switch {
	case findSwitch(cluster.Switches, name) == nil:
		return e.forgetSwitch(ctx, f, name, changed)
	case len(cluster.Switches) == 1:
		return invalid("%s is the cluster's only switch: add its successor first, with --add-switch", name)
	case changed == 0:
		e.printf("This node has no listener or webhook for switch %s.\n", name)
	default:
		if err := e.proceed(ctx, "This disconnects the node's clients of switch "+name+". Continue?"); err != nil {
			return err
		}
		if err := e.commitRemoval(ctx, f); err != nil {
			return err
		}
	}
	e.printf("After the last host, remove the switch from the cluster:\n  %s switch remove %s\n", e.linkctl(e.file.Node.APISocket), name)
	return nil
}

// forgetSwitch also removes the block of a switch that the cluster lacks. changed counts the earlier changes
// of f. The credentials stay on disk, because the saved previous text names them.
func (e *editor) forgetSwitch(ctx context.Context, f *hclwrite.File, name string, changed int) error {
	block := f.Body().FirstMatchingBlock("switch", []string{name})
	if block == nil && changed == 0 {
		e.printf("Neither the cluster nor %s has a switch %q. Nothing was changed.\n", e.path, name)
		return nil
	}
	credentials := slices.Sorted(maps.Values(e.file.Files(name)))
	f.Body().RemoveBlock(block)
	if err := e.commitRemoval(ctx, f); err != nil {
		return err
	}
	for _, path := range without(credentials, "") {
		if !e.isUsedByOther(name, path) {
			e.printf("No switch uses %s any more.\n", path)
		}
	}
	return nil
}

func (e *editor) commitRemoval(ctx context.Context, f *hclwrite.File) error {
	e.text = blankLines.ReplaceAll(f.Bytes(), []byte("\n\n"))
	return e.commit(ctx)
}

// stopServing takes a switch out of the listeners and webhooks in f, which is the text of c. It removes the
// blocks that serve no other, and returns the number of blocks that it has changed or removed.
func stopServing(f *hclwrite.File, c *config.Config, name string) (changed int) {
	narrow := func(block *hclwrite.Block, served ...string) {
		if !slices.Contains(served, name) {
			return
		}
		changed++
		if others := without(served, name); len(others) > 0 {
			setList(block.Body(), "switches", others)
		} else {
			f.Body().RemoveBlock(block)
		}
	}
	for _, l := range c.Apps {
		narrow(f.Body().FirstMatchingBlock("app_listener", []string{l.Name}), l.Switches...)
	}
	for _, w := range c.Webhooks {
		narrow(f.Body().FirstMatchingBlock("webhook", []string{w.Name}), w.Switches...)
	}
	for _, block := range f.Body().Blocks() {
		narrow(block, get(block.Body(), "switch"))
	}
	return changed
}
