package deadlines

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Log is the way into the replicated log.
type Log interface {
	ProposeAll(ctx context.Context, cs []*fsmpb.Command) ([]fsm.Result, error)
}

// Replica is this node's copy of the state.
type Replica interface {
	View() *fsm.State
	// Changed is closed when the state next changes.
	Changed() <-chan struct{}
}

// retry is the pause after a proposal that failed or changed nothing.
const retry = 20 * time.Millisecond

// Run proposes that deadlines have passed until ctx ends. nowMS is log time, ms
// since the Unix epoch. All that are due go together, as far as one entry takes them:
// one by one, each for the time of a commit, thousands would hold up the next.
func Run(ctx context.Context, log Log, r Replica, nowMS func() int64, logger hclog.Logger) error {
	for ctx.Err() == nil {
		changed := r.Changed()
		v := r.View()
		due := fsm.Due(v, nowMS())
		if len(due) == 0 {
			next, ok := fsm.NextDeadline(v)
			wait(ctx, changed, ok, time.Duration(next.GetDueMs()-nowMS())*time.Millisecond)
			continue
		}
		passed := make([]*fsmpb.Command, len(due))
		for i, d := range due {
			passed[i] = &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}}
		}
		if _, err := log.ProposeAll(ctx, passed); err != nil && ctx.Err() == nil {
			logger.Warn("timer expiries not committed", "count", len(due), "first", due[0].Kind, "error", err)
		}
		if left := fsm.Due(r.View(), nowMS()); len(left) > 0 && left[0] == due[0] {
			wait(ctx, nil, true, retry) // still there: it was not due by the entry's time
		}
	}
	return nil
}

// wait waits for a change, for the next deadline if there is one, or for ctx.
func wait(ctx context.Context, changed <-chan struct{}, timed bool, d time.Duration) {
	var due <-chan time.Time
	if timed {
		t := time.NewTimer(d)
		defer t.Stop()
		due = t.C
	}
	select {
	case <-changed:
	case <-due:
	case <-ctx.Done():
	}
}
