package setup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
)

// addSwitch gives this node a switch's credentials, and the cluster the switch unless it has it. So the
// same command serves on every host.
func (e *editor) addSwitch(ctx context.Context) error {
	name := e.changes.AddSwitch
	cluster, err := clusterConfig(ctx, e.node)
	if err != nil {
		return fmt.Errorf("a switch can be added only to a running cluster: %w", err)
	}
	e.scratch, err = os.MkdirTemp("", "linkd-edit")
	if err != nil {
		return err
	}
	defer os.RemoveAll(e.scratch)
	existing := findSwitch(cluster.Switches, name)
	drafted, err := e.draftSwitch(ctx, name, existing)
	if err != nil {
		return err
	}
	sw := cmp.Or(existing, &drafted.Switches[0])
	var addition *apipb.ApplyRequest
	if existing == nil {
		addition, err = e.planAddition(ctx, cluster, sw)
		if err != nil {
			return err
		}
	}
	contents := make(map[string][]byte)
	for setting, source := range drafted.Files(name) {
		if source == "" {
			continue
		}
		contents[setting], err = os.ReadFile(source)
		if err != nil {
			return err
		}
	}
	if err := e.putCredentials(sw, contents); err != nil {
		return err
	}
	if err := e.addListener(ctx, name); err != nil {
		return err
	}
	if err := e.commit(ctx); err != nil {
		return err
	}
	if addition == nil {
		e.printf("The cluster already has switch %s, and keeps its settings.\n", name)
		return nil
	}
	if _, err := e.node.Apply(ctx, addition); err != nil {
		return fmt.Errorf("this node is prepared, but the cluster may lack the switch: run the command again: %w", err)
	}
	e.printf("Added switch %s with %s to the cluster.\n", name, plural(len(sw.InOrder()), "DN"))
	return nil
}

// draftSwitch turns the flags into a configuration with that one switch. It probes only a new one.
func (e *editor) draftSwitch(ctx context.Context, name string, existing *config.Switch) (*config.Config, error) {
	l := &layout{dir: filepath.Dir(e.path)}
	if err := l.keepVoters(e.file, Options{}); err != nil {
		return nil, err
	}
	l.inPlace = !slices.ContainsFunc(l.nodes, func(n *node) bool { return !e.sys.isLocal(n.host) })
	d := &draft{run: e.run, layout: l, name: name, needsPassword: true}
	if err := d.askSwitch(ctx); err != nil {
		return nil, err
	}
	if e.Island {
		narrowed, err := e.withIsland(ctx, d, existing)
		if err != nil {
			return nil, err
		}
		d = narrowed
	}
	steps := []func(context.Context) error{d.askLogin, d.examine, d.askDomain}
	if existing != nil {
		if !d.describes(existing) {
			return nil, invalid("the cluster already has a switch %s with other addresses: choose another name, or use linkctl links move", name)
		}
		d.Profile = cmp.Or(d.Profile, profileOf(existing))
		d.SameServer = d.listsDNs() && !existing.SeparateServers // another host has decided that
		steps = steps[:1]
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	if existing == nil {
		d.printTopology()
	}
	_, c, err := d.check()
	return c, err
}

// describes reports whether a switch has the draft's protocol and links.
func (d *draft) describes(sw *config.Switch) bool {
	for _, address := range d.links {
		if !slices.ContainsFunc(sw.Links, func(l config.Link) bool { return l.Address == address }) {
			return false
		}
	}
	return string(sw.Protocol) == d.protocol
}

func profileOf(sw *config.Switch) string {
	if own := sw.CSTA(); own != nil {
		return string(own.Profile)
	}
	return ""
}

// planAddition returns a request that adds a switch to the cluster, and changes nothing else.
func (e *editor) planAddition(ctx context.Context, cluster *config.Shared, sw *config.Switch) (*apipb.ApplyRequest, error) {
	if len(cluster.Switches) > 0 {
		sw.MonitorRelease = cluster.MonitorRelease()
	}
	wanted := &config.Shared{Switches: append(cluster.WithoutDNs().Switches, *sw)}
	q := &apipb.ApplyRequest{Name: "switch " + sw.Name, Text: string(wanted.Write()), DryRun: true}
	r, err := e.node.Apply(ctx, q)
	if err != nil {
		return nil, err
	}
	if len(r.Errors) > 0 {
		return nil, rejection(r.Errors)
	}
	for _, c := range r.Changes {
		if !strings.HasPrefix(c.What, fmt.Sprintf("switch %q", sw.Name)) {
			return nil, fmt.Errorf("nothing was changed, because this would also %s %s: try again, or use linkctl export and linkctl apply", c.Action, c.What)
		}
	}
	for _, warning := range r.Warnings {
		e.printf("%s\n", warning)
	}
	q.DryRun, q.MadeFor = false, r.MadeFor
	return q, nil
}

// putCredentials stores the contents of a switch's files, by setting, and names them in the node's file.
// A file that another switch uses too is left to that one. A relative path is replaced, because it depends
// on the node's working directory.
func (e *editor) putCredentials(sw *config.Switch, contents map[string][]byte) error {
	f, err := parseText(e.text)
	if err != nil {
		return err
	}
	if findSwitch(e.file.Switches, sw.Name) == nil {
		block := &config.Shared{Switches: []config.Switch{*sw}}
		if err := appendBlocks(f, block.WithoutDNs()); err != nil {
			return err
		}
	}
	newPaths := make(map[string]string)
	for _, setting := range slices.Sorted(maps.Keys(contents)) {
		path := e.file.Files(sw.Name)[setting]
		if !filepath.IsAbs(path) || e.isUsedByOther(sw.Name, path) {
			path = unusedPath(filepath.Join(filepath.Dir(e.path), sw.Name+"."+strings.TrimSuffix(setting, "_file")))
			newPaths[setting] = path
		}
		e.credentials = append(e.credentials, file{path, contents[setting]})
	}
	if len(newPaths) > 0 || findSwitch(e.file.Switches, sw.Name) == nil {
		setPaths(f, sw, newPaths)
		e.text = f.Bytes()
	}
	return nil
}

func (e *editor) isUsedByOther(sw, path string) bool {
	return slices.ContainsFunc(e.file.Switches, func(o config.Switch) bool {
		return o.Name != sw && slices.Contains(slices.Collect(maps.Values(e.file.Files(o.Name))), path)
	})
}

func unusedPath(stem string) string {
	path := stem
	for i := 2; exists(path); i++ {
		path = fmt.Sprint(stem, i)
	}
	return path
}
