package daemon

import (
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/process"
)

// exitLogTime is how long a fatal exit waits for its log line.
const exitLogTime = 100 * time.Millisecond

// exit has the two ways in which an error stops a node: fail and fatal.
type exit struct {
	log        hclog.Logger
	simulation *host.Simulation // nil on a real host
	failures   chan error       // holds the first error of fail until the daemon receives it
	exiting    atomic.Bool      // fatal has been called, so later errors are only its consequences
}

func newExit(log hclog.Logger, simulation *host.Simulation) *exit {
	return &exit{log: log, simulation: simulation, failures: make(chan error, 1)}
}

// fail makes the daemon stop its parts without a switchover, and return err.
func (e *exit) fail(err error) {
	if e.exiting.Load() {
		return
	}
	e.log.Error("fatal error: node is exiting", "error", err)
	select {
	case e.failures <- err:
	default:
	}
}

// fatal exits the process of a node that cannot trust its disk or its state, so that another node
// can lead. It does no clean-up, which could wait for a hung disk and keep a dead leader in office.
// The kernel may keep the process until the disk responds, so its sockets are reset first.
func (e *exit) fatal(err error) {
	e.exiting.Store(true)
	if e.simulation != nil {
		e.log.Error("fatal error: node is exiting", "error", err)
		e.simulation.Exit(err)
		return
	}
	logged := make(chan struct{})
	go func() {
		defer close(logged)
		e.log.Error("fatal error: node is exiting", "error", err)
		e.log.SetLevel(hclog.Off) // the reset of the sockets would log misleading errors
		flushLog(e.log, exitLogTime)
	}()
	select {
	case <-logged:
	case <-time.After(exitLogTime):
	}
	process.ResetSockets()
	os.Exit(1)
}
