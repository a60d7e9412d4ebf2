package active

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
)

// RequestWait is how long a request waits for an active link, for the snapshot of its call, or for its secret part.
const RequestWait = time.Second

// secretPoll is how often a new leader checks whether the client's node has given it a request's secret part.
const secretPoll = 10 * time.Millisecond

// refusal is the CSTA error for a request that was not sent, and never will be.
type refusal struct{ category, value string }

func (e *refusal) Error() string { return e.category + "/" + e.value }

var (
	errNotVerified = errors.New("the request's call is waiting for a resync")
	errNoLink      = &refusal{"systemResourceAvailibility", "networkOutOfService"}
	errTooLate     = &refusal{"performanceManagement", "generic"}
	errNoSecret    = errNoLink // it was lost with the client's node
	errNotBuilt    = &refusal{"operation", "generic"}
	errNoCall      = &refusal{"operation", "invalidCallID"}
	errWrongState  = &refusal{"stateIncompatibility", "invalidObjectState"}
)

// requests sends the clients' requests.
type requests struct {
	link *Link
	pace pace
	// queries are the attempts of relayed queries that may not be written yet, by their content.
	queries map[string]*attempt
}

// step sends the intents that no connection has. That includes this term's intents of earlier epochs,
// which no other leader may have sent.
func (r *requests) step(ctx context.Context, v *fsm.State) {
	term := r.link.term
	term.mu.Lock()
	defer term.mu.Unlock()
	var held []uint64 // attachments whose later requests must not overtake one that waits for its secret
	for i := range v.Intents() {
		if !term.isToSend(i) {
			continue
		}
		d := term.delivery(i.Id)
		if d.attempt != nil || i.Epoch > r.link.epoch || slices.Contains(held, i.Attachment) {
			continue
		}
		term.takeSecret(i, d)
		if i.Request.Secret && d.secret == nil && time.Since(d.seen) < RequestWait {
			held = append(held, i.Attachment)
			r.link.wakeAt(time.Now().Add(secretPoll))
			continue
		}
		r.deliver(ctx, v, i, d)
	}
	latest := r.link.node.Replica.View() // RefuseExpiring may have seen intents that v lacks
	for id := range term.deliveries {
		if _, ok := latest.Intent(id); !ok {
			delete(term.deliveries, id)
		}
	}
}

// deliver sends a request, rejects it, or has it wait.
func (r *requests) deliver(ctx context.Context, v *fsm.State, i *fsm.Intent, d *delivery) {
	l := r.link
	waitEnd := d.seen.Add(RequestWait)
	mayWait := time.Now().Before(waitEnd)
	needsSnapshot := awaitsNames(v, i) || i.Request.Relay == nil && r.awaitsName(v, i.Request.First)
	if needsSnapshot && mayWait {
		l.wakeAt(waitEnd)
		return
	}
	_, err := r.order(v, i)
	var refused *refusal
	switch {
	case err == nil && r.overtakesBacklog(v, i):
		l.term.refuse(ctx, i.Id, d, errTooLate)
	case err == nil && i.Request.Relay.GetQuery():
		r.query(ctx, i, d)
	case err == nil:
		r.sendPaced(ctx, i, d)
	case errors.As(err, &refused):
		l.term.refuse(ctx, i.Id, d, refused)
	case mayWait:
		l.wakeAt(waitEnd)
	default:
		l.term.refuse(ctx, i.Id, d, errWrongState)
	}
}

// sendPaced sends a request unless the last one for its call or device is too recent.
func (r *requests) sendPaced(ctx context.Context, i *fsm.Intent, d *delivery) {
	l := r.link
	if due := r.pace.due(i.Request, l.c.Settings(), l.c.Conn.Status()); time.Until(due) > 0 {
		l.wakeAt(due)
		return
	}
	r.pace.note(i.Request)
	r.send(ctx, i.Id, d, l.c.Conn.Execute)
}

// send gives an intent to the connection. Just before the request is written, the term, the epoch and
// the intent's deadline are checked again.
func (r *requests) send(ctx context.Context, id uint64, d *delivery, execute func(uint64, func() (*driver.Request, error), func(error))) {
	l, t := r.link, new(attempt)
	d.attempt = t
	offset, secretPart, seen := l.offset, d.secret, d.seen
	check := func() (*driver.Request, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		v := l.node.Replica.View()
		i, ok := v.Intent(id)
		switch {
		case !ok:
			return nil, errSuperseded
		case l.Superseded(v):
			return nil, errNoLink
		case l.node.Clock.Boottime().Milliseconds()+offset >= i.DueMs, isSnapshot(i) && time.Since(seen) > snapshotWait:
			return nil, errTooLate
		}
		o, err := r.order(v, i)
		if err != nil {
			return nil, err
		}
		if i.Request.Secret {
			o.Secret, err = secret.Parse(secretPart)
			if secretPart == nil || err != nil {
				return nil, errNoSecret
			}
		}
		if !i.Request.Relay.GetQuery() {
			left := time.Duration(i.DueMs-offset)*time.Millisecond - l.node.Clock.Boottime()
			o.Deadline = time.Now().Add(left)
		}
		merged, ok := t.write()
		if !ok {
			return nil, driver.ErrHalted
		}
		for _, x := range merged {
			o.Requesters = append(o.Requesters, x.asker)
		}
		return o, nil
	}
	execute(id, check, func(err error) {
		l.node.Metrics.Request(l.c.Name, err)
		if ctx.Err() != nil && !driver.WasSent(err) { // a draining link no longer runs its mailbox
			t.giveBack()
		}
		l.c.Mailbox.Post(func() { r.sent(ctx, d, t, id, err) })
	})
}

// sent takes the connection's result. A request that was written but has no response is left to its deadline.
func (r *requests) sent(ctx context.Context, d *delivery, t *attempt, id uint64, err error) {
	r.link.term.mu.Lock()
	defer r.link.term.mu.Unlock()
	var refused *refusal
	r.forgetQuery(t, driver.WasSent(err))
	switch {
	case err == nil:
		t.finish()
	case driver.WasSent(err), d.attempt != t: // or it was taken back
	case ctx.Err() != nil, r.link.c.Conn.Err() != nil, errors.Is(err, errNotVerified), errors.Is(err, driver.ErrHalted):
		d.attempt = nil
	case errors.As(err, &refused):
		r.link.term.refuse(ctx, id, d, refused)
	default: // the message cannot be built
		r.link.term.refuse(ctx, id, d, errNotBuilt)
	}
}
