package diagnose

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/provision"
	"github.com/holdline/holdline/transport/api/apipb"
)

// File is the node's configuration file. Its zero value stands for a node without one.
type File struct {
	Name string
	Read func() (*config.Config, error)
}

// comparison caches the differences between the node's file and the cluster's configuration.
type comparison struct {
	mu      sync.Mutex
	file    *config.Shared
	written time.Time // when the file was, that was read last
	of      string    // the state that was compared
	differs string
}

// reread reads the file if it has changed since: one with 50,000 DNs takes seconds.
func (c *comparison) reread(r File) {
	info, err := os.Stat(r.Name)
	if err != nil || info.ModTime().Equal(c.written) {
		return
	}
	c.written = info.ModTime()
	if now, err := r.Read(); err == nil {
		c.file, c.of = now.Stated(), ""
	}
}

// named is how many differences are written out.
const named = 3

// drift reports how the file, as it is now, differs from the cluster's configuration. It ignores
// DNs, which imports change every day.
func (d *Checks) drift(v *fsm.State) (text, todo string) {
	if v.ClusterID() == "" || v.Seeding() {
		return "", ""
	}
	c := &d.compared
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.file == nil {
		c.file = d.Config.Stated()
	}
	c.reread(d.File)
	if of := fmt.Sprint(v.ClusterID(), v.Counters().Provisioned); of != c.of {
		c.of, c.differs = of, differences(v, c.file)
	}
	if c.differs == "" {
		return "", ""
	}
	return "differs from the cluster's configuration, which takes precedence. Applying the file would " + c.differs, "no action is needed if the file is only outdated: linkctl export shows the cluster's configuration, and linkctl apply replaces it with a file's"
}

func differences(v *fsm.State, file *config.Shared) string {
	now := provision.Of(v)
	var all []string
	for _, c := range now.Changes(file.WithoutDNs().Over(now)) {
		all = append(all, strings.TrimSuffix(c.Action+" "+c.What+": "+c.How, ": "))
	}
	text := strings.Join(all[:min(len(all), named)], "; ")
	if len(all) > named {
		text += fmt.Sprintf("; and %d more", len(all)-named)
	}
	return text
}

// ignoredSettings reports switch settings without effect: each node its own, and the leader the cluster's.
func (d *Checks) ignoredSettings() (out []*apipb.Finding) {
	v := d.Node.Replica().View()
	for sw := range v.Switches() {
		for _, x := range provision.Ignored(v, sw, d.Config.Files(sw.Name)) {
			if x.PerNode || d.Node.Role().Leading() {
				out = append(out, operator.SettingIgnored.Finding(operator.OK, sw.Name+" "+x.Setting, x.Remedy, "reports that %s", x.Text))
			}
		}
	}
	for _, l := range d.Links() {
		if l.Outdated {
			out = append(out, operator.SettingIgnored.Finding(operator.OK, l.Name, "linkctl links restart "+l.Name,
				"still uses the settings from before the last apply for link %s of switch %s", l.Name, l.Switch))
		}
	}
	return out
}
