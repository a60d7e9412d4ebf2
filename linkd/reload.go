package linkd

import (
	"context"
	"os"

	"github.com/holdline/holdline/linkd/config"
)

// Reload says when the node's file is to be read again, and reads it. Without it the
// node goes by the file that it was started with.
type Reload struct {
	When <-chan os.Signal
	Read func() (*config.Config, error)
	File string // its name
}

// reread takes over what may change while the node runs: the log level, and the
// certificates' files.
func (d *Daemon) reread(ctx context.Context, r Reload) {
	for {
		select {
		case <-r.When:
		case <-ctx.Done():
			return
		}
		c, err := r.Read()
		if err != nil {
			d.log.Error("configuration reload failed: keeping the previous configuration", "error", err)
			continue
		}
		d.book.Level().File(c.Node.LogLevel)
		d.log.Info("log level and certificates reloaded; other node settings need a restart, and clients, switches, links, limits and timers need linkctl apply", "log_level", c.Node.LogLevel)
		d.node.Port().ReadTLS()
		d.mu.Lock()
		ivrs := d.ivrs
		d.mu.Unlock()
		for _, l := range d.plane.Load().ports() {
			l.ReadTLS()
		}
		for _, s := range ivrs {
			s.ReadTLS()
		}
	}
}
