package linkd

import (
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/internal/process"
)

// exitLogTime is how long a fatal exit waits for its log line.
const exitLogTime = 100 * time.Millisecond

// fatal exits the process of a node that cannot trust its disk or its state, so that another node
// can lead. It does no clean-up, which could wait for a hung disk and keep a dead leader in office.
// The kernel may keep the process until the disk responds, so its sockets are reset first.
func (d *Daemon) fatal(err error) {
	d.ending.Store(true)
	if s := d.host.Simulation; s != nil {
		d.log.Error("fatal error: node is exiting", "error", err)
		s.Exit(err)
		return
	}
	briefly(func() {
		d.log.Error("fatal error: node is exiting", "error", err)
		d.log.SetLevel(hclog.Off) // the reset of the sockets would log misleading errors
		flush(d.log, exitLogTime)
	})
	process.ResetSockets()
	os.Exit(1)
}

// briefly waits for f for at most exitLogTime.
func briefly(f func()) {
	said := make(chan struct{})
	go func() {
		defer close(said)
		f()
	}()
	select {
	case <-said:
	case <-time.After(exitLogTime):
	}
}
