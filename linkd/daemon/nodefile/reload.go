package nodefile

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/listeners"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// Reloaded returns the configuration of a running node after it has reloaded a file.
func Reloaded(running, file *config.Config) *config.Config {
	c := *running
	c.Node.LogLevel = file.Node.LogLevel
	c.Listeners, c.Cisco, c.IVRs, c.Apps, c.SIP = file.Listeners, file.Cisco, file.IVRs, file.Apps, file.SIP
	c.Webhooks = file.Webhooks
	c.Switches = file.Switches // for the paths of their credentials
	return &c
}

// part is a piece of a file that a reload replaces as a whole.
type part struct {
	settings   any
	switches   []string // that it serves
	checkFiles func() error
}

// parts returns a file's parts by name.
func parts(c *config.Config) map[string]part {
	all := map[string]part{"log_level": {settings: c.Node.LogLevel, checkFiles: func() error { return nil }}}
	for _, b := range listeners.Blocks(c) {
		all[b.String()] = part{b.Options, b.Switches, b.CheckFiles}
	}
	if c.IsEdge() { // it sends no webhooks and opens no links
		return all
	}
	for _, w := range c.Webhooks {
		switches := w.Switches
		if switches == nil {
			switches = []string{w.Switch}
		}
		all[fmt.Sprintf("webhook %q", w.Name)] = part{w, switches, func() error {
			_, err := w.CheckFiles()
			return err
		}}
	}
	for _, sw := range c.Switches {
		if paths := credentials(c, sw.Name); len(paths) > 0 {
			all[fmt.Sprintf("credentials of switch %q", sw.Name)] = part{settings: paths, checkFiles: func() error { return checkCredentials(&sw, paths) }}
		}
	}
	return all
}

// credentials returns the paths that a file sets for a switch, by setting.
func credentials(c *config.Config, sw string) map[string]string {
	paths := c.Files(sw)
	maps.DeleteFunc(paths, func(_, path string) bool { return path == "" })
	return paths
}

func checkCredentials(sw *config.Switch, paths map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		if _, err := os.ReadFile(paths[name]); err != nil {
			return fmt.Errorf("switch %q: read %s: %w", sw.Name, name, err)
		}
	}
	if own := sw.CSTA(); own != nil {
		if _, err := own.CheckFiles(); err != nil {
			return fmt.Errorf("switch %q: %w", sw.Name, err)
		}
	}
	return nil
}

// Changes lists the effects of reloading a file, as in: add app_listener "crm".
func Changes(running, file *config.Config) (changes []string) {
	was, is := parts(running), parts(Reloaded(running, file))
	for name, p := range is {
		old, existed := was[name]
		if !existed {
			changes = append(changes, "add "+name)
		} else if !reflect.DeepEqual(old.settings, p.settings) {
			changes = append(changes, "change "+name)
		}
		delete(was, name)
	}
	for name := range was {
		changes = append(changes, "remove "+name)
	}
	slices.Sort(changes)
	return changes
}

// Check fails if a node must not reload a file. A fault in a part that stays the same is only a warning,
// so that it cannot block an urgent change elsewhere.
func Check(running, file *config.Config, v *fsm.State) (warnings []string, err error) {
	if file.Node.ID != running.Node.ID {
		return nil, fmt.Errorf("the file is for node %s, but this is %s: correct node.id", file.Node.ID, running.Node.ID)
	}
	next := Reloaded(running, file)
	was, is := parts(running), parts(next)
	for _, name := range slices.Sorted(maps.Keys(is)) {
		p := is[name]
		fault := p.checkFiles()
		if i := slices.IndexFunc(p.switches, func(sw string) bool { return isUnknown(sw, next, v) }); i >= 0 {
			fault = fmt.Errorf("%s is for switch %q, which is neither in the cluster nor in the file: correct the name, or add the switch first", name, p.switches[i])
		}
		if fault != nil && reflect.DeepEqual(was[name].settings, p.settings) {
			warnings = append(warnings, fault.Error())
		} else {
			err = errors.Join(err, fault)
		}
	}
	for sw := range v.Switches() {
		if !running.IsEdge() && losesLogin(running, next, sw.Name) {
			err = errors.Join(err, fmt.Errorf("the file no longer names the credentials of switch %q, which the cluster still uses: restore them, or remove the switch with linkctl apply first", sw.Name))
		}
	}
	return warnings, err
}

func isUnknown(sw string, c *config.Config, v *fsm.State) bool {
	if v.ClusterID() == "" || sw == auth.AllSwitches {
		return false
	}
	_, inCluster := v.Switch(sw)
	return !inCluster && !hasSwitch(c, sw)
}

func hasSwitch(c *config.Config, name string) bool {
	return slices.ContainsFunc(c.Switches, func(sw config.Switch) bool { return sw.Name == name })
}

// losesLogin detects a mistake that would show only at the link's next login, perhaps during a failover.
func losesLogin(running, next *config.Config, sw string) bool {
	had := credentials(running, sw)
	if len(had) > 0 && !hasSwitch(next, sw) {
		return true
	}
	if had["password_file"] == "" || credentials(next, sw)["password_file"] != "" {
		return false
	}
	_, err := next.Password(sw) // from the environment
	return err != nil
}

// NeedRestart names the file's settings that differ from the running node's, and that no reload changes.
func NeedRestart(running, file *config.Config) (names []string) {
	was, is := fixedSettings(running), fixedSettings(file)
	for _, name := range slices.Sorted(maps.Keys(is)) {
		if !reflect.DeepEqual(was[name], is[name]) {
			names = append(names, name)
		}
	}
	return names
}

func fixedSettings(c *config.Config) map[string]any {
	all := map[string]any{
		"tls": c.TLS, "https": c.HTTPS, "sip_check": c.SIPCheck, "alarms": c.Alarms,
		"limits.entry_bytes": c.Limits.EntryBytes, "limits.handshakes_pending": c.Limits.HandshakesPending,
	}
	for block, settings := range map[string]any{"node": c.Node, "cluster": c.Cluster} {
		for _, f := range setting.Fields(reflect.ValueOf(settings)) {
			all[block+"."+f.Name] = f.Value.Interface()
		}
	}
	delete(all, "node.log_level")
	peers := make(map[string]bool)
	for _, p := range c.Cluster.Peers {
		peers[p.ID] = true
	}
	all["cluster.peer"] = peers // a member has their addresses from the cluster
	return all
}
