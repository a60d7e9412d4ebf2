package asterisk

import (
	"context"
	"sync"

	"github.com/holdline/holdline/transport/ami"
)

// lister reads a server's lists. Asterisk sends no events meanwhile, so tenants that connect or resync
// together share a reading.
type lister struct {
	turn chan struct{} // held until a reading's last response

	mu   sync.Mutex
	next map[query]*reading // that have not begun
}

func newLister() lister {
	return lister{turn: make(chan struct{}, 1), next: make(map[query]*reading)}
}

// query selects the lists.
type query struct {
	whole     bool   // channels, bridges and devices as well as queues
	variables string // of each channel
}

func (q query) actions() []ami.Action {
	if !q.whole {
		return []ami.Action{ami.NewAction("QueueStatus")}
	}
	return []ami.Action{
		ami.NewAction("DeviceStateList"), ami.NewAction("QueueStatus"),
		ami.NewAction("Status", "Variables", q.variables, "AllVariables", "false"), ami.NewAction("BridgeList"),
	}
}

// reading is one pass over the lists, for all links that requested it before it began.
type reading struct {
	query
	written chan struct{} // closed once its actions are written

	mu     sync.Mutex
	rows   map[string][]*ami.Message // by action, once that has ended
	errors map[string]error
	// truncated counts the rows that were too long, and lack some headers.
	truncated int
}

// request returns a reading whose actions were written during the call. It is complete behind a barrier.
func (l *lister) request(ctx context.Context, client *ami.Client, q query) (*reading, error) {
	l.mu.Lock()
	if l.next[q] == nil {
		l.next[q] = &reading{query: q, written: make(chan struct{}), rows: make(map[string][]*ami.Message), errors: make(map[string]error)}
	}
	r := l.next[q]
	l.mu.Unlock()
	select {
	case <-ctx.Done():
		return nil, ami.ErrClosed
	case <-r.written:
	case l.turn <- struct{}{}:
		l.begin(r, client)
	}
	return r, nil
}

// begin writes a reading's actions, unless another link has done so. The caller has taken the event lock.
func (l *lister) begin(r *reading, client *ami.Client) {
	l.mu.Lock()
	waits := l.next[r.query] == r
	if waits {
		delete(l.next, r.query)
	}
	l.mu.Unlock()
	if !waits {
		<-l.turn
		return
	}
	defer close(r.written)
	actions := r.actions()
	for _, action := range actions {
		ended := func(a ami.Answer, err error) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.rows[action.Name] = a.Rows
			r.truncated += a.Truncated
			if err != nil {
				r.errors[action.Name] = err
			}
			if len(r.rows) == len(actions) {
				<-l.turn
			}
		}
		err := client.Ask(action, ended)
		if err != nil {
			ended(ami.Answer{}, err)
		}
	}
}

func (l *lister) isReading() bool { return len(l.turn) > 0 }
