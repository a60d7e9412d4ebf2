package linkd

import (
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
)

// lastWords is how long the log may take for the line that says why a node ends.
const lastWords = 100 * time.Millisecond

// sick ends the process of a node that can't trust its disk or its state, so that
// another one can lead. It waits for nothing that may be sick, too: a clean-up that
// waited for a hanging disk would keep a dead leader in office. The process may live on
// in the kernel, until the disk answers; its connections must not.
func (d *Daemon) sick(err error) {
	d.ending.Store(true)
	if s := d.host.Simulation; s != nil {
		d.log.Error("fatal error: node is exiting", "error", err)
		s.Exit(err)
		return
	}
	briefly(func() {
		d.log.Error("fatal error: node is exiting", "error", err)
		d.log.SetLevel(hclog.Off) // nobody needs to read what the end cuts off
		flush(d.log, lastWords)
	})
	hangUp()
	os.Exit(1)
}

// briefly gives f the time for last words.
func briefly(f func()) {
	said := make(chan struct{})
	go func() {
		defer close(said)
		f()
	}()
	select {
	case <-said:
	case <-time.After(lastWords):
	}
}
