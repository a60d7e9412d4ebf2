package diagnose

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/nodefile"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/api/apipb"
)

// File is the node's configuration file. Its zero value stands for a node without one.
type File struct {
	Name string
	Read func() (*config.Config, error)
}

// comparison caches what is known of the node's file.
type comparison struct {
	mu       sync.Mutex
	file     *config.Config // its last valid content
	version  string         // its time and size when it was last read
	fault    error          // why that version is invalid
	rejected error          // why the last reload of that version failed

	seed     *nodefile.Seed
	observed *config.Config // the file that seed has seen last
	settled  uint64         // the version of the cluster's configuration that seed has seen last
}

// reread reads the file if it has changed since: one with 50,000 DNs takes seconds.
func (c *comparison) reread(r File) {
	info, err := os.Stat(r.Name)
	if err != nil || !info.Mode().IsRegular() { // a pipe can be read only once
		return
	}
	version := fmt.Sprint(info.ModTime(), info.Size())
	if version == c.version {
		return
	}
	now, err := r.Read()
	c.version, c.fault, c.rejected = version, nil, nil
	if err == nil {
		c.file = now
	} else if !errors.Is(err, os.ErrPermission) { // the node may have read it as root
		c.fault = err
	}
}

// seedEdits lists the edits of the file's cluster-wide blocks that the cluster lacks.
func (c *comparison) seedEdits(v *fsm.State, started *config.Config) []string {
	if v.ClusterID() == "" || v.Seeding() {
		return nil
	}
	if c.seed == nil {
		c.seed = nodefile.LoadSeed(started.Node.DataDir, v.ClusterID(), started.Shared())
	}
	version := v.Counters().Provisioned
	if c.observed == c.file && c.settled == version {
		return c.seed.Edits()
	}
	if c.observed != c.file {
		c.seed.Observe(c.file.Shared())
	}
	if len(c.seed.Pending) > 0 {
		effective := provision.Of(v)
		if v.ClientsChanged() == 0 { // see clients.Recognise
			effective.Clients = started.Clients
		}
		c.seed.Settle(effective)
	}
	c.observed, c.settled = c.file, version
	_ = c.seed.Save(started.Node.DataDir) // the disk has findings of its own
	return c.seed.Edits()
}

// NoteReload records the result of a reload.
func (d *Checks) NoteReload(err error) {
	c := &d.compared
	c.mu.Lock()
	defer c.mu.Unlock()
	c.version = "" // a change of the file's mode leaves it the same
	c.reread(d.File)
	c.rejected = err
}

// Edit is a change of the node's file that has had no effect. Its Condition follows the words "the file".
type Edit struct{ Condition, Remedy string }

// IneffectiveEdits examines the file as it is now. A change of the cluster alone is never reported.
func (d *Checks) IneffectiveEdits(v *fsm.State) (all []Edit) {
	c := &d.compared
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reread(d.File)
	if err := cmp.Or(c.fault, c.rejected); err != nil {
		faults := strings.Split(strings.ToValidUTF8(err.Error(), "?"), "\n")
		return []Edit{{"cannot be loaded (" + firstFew(faults) + ")", "correct it before the node restarts, and run linkd reload"}}
	}
	if c.file == nil {
		return nil
	}
	if changes := nodefile.Changes(d.running(), c.file); len(changes) > 0 {
		all = append(all, Edit{"has changes that await a reload (" + firstFew(changes) + ")", "run linkd reload on the node's host"})
	}
	if names := nodefile.NeedRestart(d.Config, c.file); len(names) > 0 {
		all = append(all, Edit{"has changes that await a restart (" + firstFew(names) + ")", "restart the node"})
	}
	if d.DiskFault != nil { // the seed is on that disk
		return all
	}
	if edits := c.seedEdits(v, d.Config); len(edits) > 0 {
		all = append(all, Edit{"was edited without effect, because it only seeds a new cluster (" + firstFew(edits) + ")",
			"make the change with linkctl (docs/guides/changes.md), or undo the edit"})
	}
	return all
}

func firstFew(all []string) string {
	const most = 3
	if len(all) > most {
		return fmt.Sprintf("%s; and %d more", strings.Join(all[:most], "; "), len(all)-most)
	}
	return strings.Join(all, "; ")
}

// ignoredSettings reports switch settings without effect: each node its own, and the leader the cluster's.
func (d *Checks) ignoredSettings() (out []*apipb.Finding) {
	v := d.Node.Replica().View()
	for sw := range v.Switches() {
		check := func() []config.Ignored { return provision.Ignored(v, sw, d.running().Files(sw.Name)) }
		for _, x := range d.ignored.get(d.configVersion(v), sw.Name, check) {
			if x.PerNode || d.Node.Role().Leading() {
				out = append(out, finding.SettingIgnored.New(finding.OK, sw.Name+" "+x.Setting, x.Remedy, "reports that %s", x.Text))
			}
		}
	}
	for _, l := range d.Links() {
		if l.Outdated {
			out = append(out, finding.SettingIgnored.New(finding.OK, l.Name, "linkctl links restart "+l.Name,
				"still uses the settings from before the last apply for link %s of switch %s", l.Name, l.Switch))
		}
	}
	return out
}
