package deadlines

import (
	"context"
	"errors"
	"slices"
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

const (
	// retry is the pause after a proposal that failed or changed nothing.
	retry = 20 * time.Millisecond
	// stallTime is the duration of a proposal from which commits count as stalled. Clients cannot keep their
	// sessions alive during a stall, so the next expiry of a session extends it instead.
	stallTime = 2 * time.Second
)

// Run proposes that deadlines have passed until ctx ends. nowMS is log time, ms
// since the Unix epoch. All that are due go together, as far as one entry takes them:
// one by one, each for the time of a commit, thousands would hold up the next.
func Run(ctx context.Context, log Log, r Replica, nowMS func() int64, logger hclog.Logger) error {
	stalled := false
	for ctx.Err() == nil {
		changed := r.Changed()
		v := r.View()
		due := fsm.Due(v, nowMS())
		if len(due) == 0 {
			stalled = false
			next, ok := fsm.NextDeadline(v)
			wait(ctx, changed, ok, time.Duration(next.GetDueMs()-nowMS())*time.Millisecond)
			continue
		}
		began := time.Now()
		err := propose(ctx, log, expiries(due, stalled, v.Level()))
		stalled = time.Since(began) >= stallTime
		if err != nil && !errors.Is(err, errWithdrawn) && ctx.Err() == nil {
			logger.Warn("timer expiries not committed", "count", len(due), "first", due[0].Kind, "error", err)
		}
		if left := fsm.Due(r.View(), nowMS()); len(left) > 0 && left[0] == due[0] {
			wait(ctx, nil, true, retry) // still there: it was not due by the entry's time
		}
	}
	return nil
}

// expiries returns the commands for some deadlines. After a stall, those of sessions say so if the feature level allows.
func expiries(due []*fsmpb.Deadline, stalled bool, level uint32) []*fsmpb.Command {
	commands := make([]*fsmpb.Command, len(due))
	for i, d := range due {
		expire := &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs, Stalled: stalled && isOfSession(d.Kind)}
		commands[i] = &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: expire}}
		if fsm.Needs(commands[i]) > level {
			expire.Stalled = false
		}
	}
	return commands
}

func isOfSession(k fsmpb.DeadlineKind) bool {
	return k == fsmpb.DeadlineKind_SESSION || k == fsmpb.DeadlineKind_UNCLAIMED_MONITORS
}

var errWithdrawn = errors.New("commits have stalled")

// propose withdraws the end of a session that is still queued after stallTime.
func propose(ctx context.Context, log Log, commands []*fsmpb.Command) error {
	endsSession := func(c *fsmpb.Command) bool { return isOfSession(c.GetExpire().Kind) && !c.GetExpire().Stalled }
	if slices.ContainsFunc(commands, endsSession) {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, stallTime, errWithdrawn)
		defer cancel()
	}
	_, err := log.ProposeAll(ctx, commands)
	return err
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
