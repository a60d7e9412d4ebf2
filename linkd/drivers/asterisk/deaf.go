package asterisk

import (
	"strings"
	"sync/atomic"

	"github.com/holdline/holdline/transport/ami"
)

// deaf notices that Asterisk tells nothing of queues and agents, as it does if its user lacks read = agent. A queue is
// a device as well, and that somebody waits there is told with the phones' states: who came has to be told, too.
type deaf struct {
	waits string // the queue to which somebody came of whom nothing was told
	is    atomic.Bool
}

func (d *deaf) event(m *ami.Message) {
	if m.Event() == "QueueCallerJoin" {
		d.waits = ""
		return
	}
	queue, ok := strings.CutPrefix(m.Get("Device"), "Queue:")
	switch {
	case !ok:
	case m.Get("State") == "RINGING":
		d.waits = strings.Clone(queue)
	case m.Get("State") == "NOT_INUSE" && queue == d.waits: // they left again
		d.is.Store(true)
	}
}
