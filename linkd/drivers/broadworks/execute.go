package broadworks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// requests carries out the clients' requests.
type requests struct {
	*link
	services *services
	// taps needs the connection's event lock.
	taps []*tap
	// moving serialises the requests that move a route point's call, by its callId.
	moving  work.KeyLocks
	resends resendOrder
}

func newRequests(l *link, s *services) *requests { return &requests{link: l, services: s} }

// Execute implements driver.Conn. A client's request becomes one or a few requests of Xsi-Actions (§3.5.4).
//
// While the server spreads events over several nodes, those of different users lose their order. So requests wait
// briefly until this link receives them all.
func (c *Conn) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	number := c.requests.resends.numbers.Add(1)
	c.link.conn.Later(driver.PriorityClient, func(ctx context.Context) {
		select {
		case <-c.source.Exclusive():
		case <-ctx.Done():
		}
		result, err := c.requests.carryOut(ctx, intent, number, prepare)
		c.WithEventLock(func() {
			if err == nil {
				result.Intent = intent
				c.Emit(driver.OutcomeFact(result))
			}
			done(err)
		})
	}, done)
}

// carryOut returns a request's outcome, or the error for driver.Conn.Execute. number is its place in the resendOrder.
func (q *requests) carryOut(ctx context.Context, intent, number uint64, prepare func() (*driver.Request, error)) (*fsmpb.Outcome, error) {
	o, err := prepare()
	if err != nil {
		return nil, err
	}
	still := func() error {
		_, err := prepare()
		return err
	}
	r := &request{requests: q, Request: o, still: still, result: &fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}}
	r.deadline = cmp.Or(o.Deadline, time.Now().Add(q.o.RequestTimeout))
	r.ticket = q.resends.enter(r.subject(), number)
	defer q.resends.leave(r.ticket)
	if r.ticket.delayed.Load() {
		inTime := r.awaitEarlier()
		if q.conn.Err() != nil {
			return nil, driver.ErrNotSent
		}
		if err := still(); err != nil {
			return nil, err
		}
		if !inTime {
			return refuse("systemResourceAvailibility", "resourceBusy"), nil
		}
	}
	ctx = xsi.WithResend(xsi.ForCallControl(ctx), r.awaitCapacity)
	ctx = xsi.WithObeyed(ctx, func() { r.changed.Store(true) })
	act, refusal := r.action(ctx)
	if refusal != nil {
		return refusal, nil
	}
	if r.looked { // that took a while
		if err := still(); err != nil {
			return nil, err
		}
	}
	began, pausedBefore := time.Now(), r.paused.Load()
	err = act(r, ctx)
	q.conn.Observe(began.Add(time.Duration(r.paused.Load()-pausedBefore)), err) // a back-off is no part of the round trip
	return r.outcomeOf(intent, err)
}

// outcomeOf is carryOut's result for the error of an act.
func (r *request) outcomeOf(intent uint64, err error) (*fsmpb.Outcome, error) {
	if err != nil && r.isHalfDone(err) {
		r.conn.Log.Warn("request failed after one of its steps was carried out", "intent", intent, "undone", r.undone)
		return nil, driver.ErrTimeout
	}
	if no, ok := errors.AsType[*rejection](err); ok {
		return no.outcome, no.err
	}
	switch status, responded := errors.AsType[*xsi.StatusError](err); {
	case err == nil:
		r.conn.WithEventLock(func() { r.noteTap(r.Request) })
		return r.result, nil
	case !xsi.NotObeyed(err):
		r.conn.Log.Warn("request outcome unknown", "intent", intent, "error", err)
		return nil, driver.ErrTimeout
	case !responded, status.Is(xsi.ErrOverload) && r.conn.Err() != nil: // the next link may send it
		return nil, errors.Join(driver.ErrNotSent, err)
	default:
		refusal := refuse(r.refusal(err))
		code := 0
		if status.Info != nil {
			code = status.Info.ErrorCode
		}
		refusal.Reason = fmt.Sprintf("%s: BroadWorks responded with status %d and error code %d", refusal.Value, status.Status, code)
		r.conn.Log.Info("request refused", "intent", intent, "status", status.Status, "code", code, "told", refusal.Value) // the error may name a party
		return refusal, nil
	}
}
