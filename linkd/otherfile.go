package linkd

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/provision"
)

// comparison is what a node's file says otherwise than the cluster. It is worked out again when
// either has changed.
type comparison struct {
	mu      sync.Mutex
	file    *config.Shared
	written time.Time // when the file was, that was read last
	of      string    // the state that was compared
	differs string
}

// reread reads the file if it has changed since: one with 50,000 DNs takes seconds.
func (c *comparison) reread(r Reload) {
	info, err := os.Stat(r.File)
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

// otherFile says in what this node's file, as it is now, differs from the cluster, which goes by
// what was applied last. DNs count for nothing: imports change them every day.
func (d *Daemon) otherFile(v *fsm.State) (text, todo string) {
	if v.ClusterID() == "" || v.Seeding() {
		return "", ""
	}
	c := &d.compared
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.file == nil {
		c.file = d.c.Stated()
	}
	c.reread(d.reload)
	if of := fmt.Sprint(v.ClusterID(), v.Counters().Provisioned); of != c.of {
		c.of, c.differs = of, differences(v, c.file)
	}
	if c.differs == "" {
		return "", ""
	}
	return "differs from the cluster's configuration, which takes precedence: " + c.differs, "no action is needed if the file is only outdated: linkctl export shows the cluster's configuration, and linkctl apply replaces it with a file's"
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
