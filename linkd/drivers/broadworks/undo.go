package broadworks

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// A request of several steps can stop halfway, with a caller on hold or a guest at its host. No other link or leader
// knows that, so this one undoes it, even if the request has expired or the link is no longer the active one.

const (
	// undoWait is the least time in which an undo is sent again after an overload.
	undoWait = 5 * time.Second
	// undoGrace is how long an undo may outlast its connection, whose Close waits for it.
	undoGrace = time.Second
)

// undo runs the steps that reverse the request's earlier ones. They are sent even during a back-off.
func (r *request) undo(ctx context.Context, steps act) error {
	r.still = func() error { return nil }
	if least := time.Now().Add(undoWait); least.After(r.deadline) {
		r.deadline = least
	}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(undoGrace, cancel) })
	defer stop()
	err := steps(r, xsi.Unthrottled(lasting))
	r.undone = err == nil
	return err
}

// isHalfDone reports whether a request that has failed with err must count as written. That is so once a step has
// succeeded, unless a later one was rejected for good and the undo has succeeded too.
func (r *request) isHalfDone(err error) bool {
	no, isRejection := errors.AsType[*rejection](err)
	isFinal := xsp.Refused(err) || isRejection && no.outcome != nil
	return r.changed.Load() && (!r.undone || !isFinal)
}
