package links

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/secret"
)

// verifyWait is how long a request on an unverified call waits for the snapshot.
const verifyWait = time.Second

// answerWait is how long a link that is left for another one may take to answer what
// it was asked.
const answerWait = time.Second

// delivery is how far a client's request, an intent of this term, has come.
type delivery struct {
	seen    time.Time
	attempt *attempt // nil: no connection has it
	apart   []byte   // what travelled beside the log, which only this leader has
}

// attempt is the delivery on the connection that the request was given to. It can be
// taken back until it is written, and is written once.
type attempt struct {
	at    atomic.Int32
	query string // its key in requests.queries

	mu     sync.Mutex
	riders []rider // identical queries that share it
}

const (
	queued  int32 = iota
	written       // or about to be: never again
	over          // answered or refused
	takenBack
)

func (t *attempt) move(from, to int32) bool { return t.at.CompareAndSwap(from, to) }

// refusal is a request that was not sent and never will be.
type refusal struct{ category, value string }

func (e *refusal) Error() string { return e.category + "/" + e.value }

var (
	errNotVerified = errors.New("the request's call is waiting for a resync")
	errNoLink      = &refusal{"systemResourceAvailibility", "networkOutOfService"}
	errTooLate     = &refusal{"performanceManagement", "generic"}
	errNoSecret    = &refusal{"operation", "generic"}
	errNotBuilt    = &refusal{"operation", "generic"}
	errNoCall      = &refusal{"operation", "invalidCallID"}
	errWrongState  = &refusal{"stateIncompatibility", "invalidObjectState"}
)

// requests sends what clients ask for on the driven link.
type requests struct {
	a    *activeLink
	pace pace
	// queries are the attempts of relayed queries that may not be written yet, by what they ask.
	queries map[string]*attempt
}

// step sends the intents of this term and epoch that were not sent yet.
func (r *requests) step(ctx context.Context, v *fsm.State) {
	a, s := r.a, r.a.leader
	for i := range v.Intents() {
		if i.Switch != a.sw || i.Term != s.term || i.Waiting {
			continue
		}
		d := s.delivery(i.Id)
		if d.attempt != nil || i.Epoch > a.epoch {
			continue
		}
		verified := d.seen.Add(verifyWait) // or it never will be
		s.takeSecret(i, d)
		if (i.Request.Relay == nil && r.awaitsName(v, i.Request.First) || awaitsNames(v, i)) && time.Now().Before(verified) {
			a.wakeAt(verified)
			continue
		}
		// One of an earlier epoch that this leader didn't give to a link was given
		// to none: nobody else may send what its term committed.
		_, err := r.order(v, i)
		var no *refusal
		switch {
		case err == nil && i.Request.Relay.GetQuery():
			r.query(ctx, i, d)
		case err == nil:
			if at := r.pace.due(i.Request, a.current(), a.conn.Status()); time.Until(at) > 0 {
				a.wakeAt(at)
				continue
			}
			r.pace.note(i.Request)
			r.send(ctx, i.Id, d, a.conn.Execute)
		case errors.As(err, &no):
			s.refuse(ctx, i.Id, d, no)
		case time.Now().Before(verified):
			a.wakeAt(verified)
		default:
			s.refuse(ctx, i.Id, d, errWrongState)
		}
	}
	for id := range s.requests {
		if _, ok := v.Intent(id); !ok {
			delete(s.requests, id)
		}
	}
}

// delivery finds how far an intent has come; a new one is seen now.
func (s *switchLeader) delivery(intent uint64) *delivery {
	d := s.requests[intent]
	if d == nil {
		d = &delivery{seen: time.Now()}
		s.requests[intent] = d
	}
	return d
}

// order puts a request into the names of this link. It fails with a *refusal if
// it can't be, with errNotVerified if it can't be yet.
func (r *requests) order(v *fsm.State, i *fsm.Intent) (*driver.Order, error) {
	switch i.Request.Service {
	case fsmpb.Service_ROUTE_SELECT, fsmpb.Service_ROUTE_REJECT, fsmpb.Service_ROUTE_END:
		if i.Epoch != r.a.epoch {
			return nil, errNoLink // the dialogue ended with its association
		}
	}
	if i.Request.Relay != nil {
		return r.relayed(v, i)
	}
	first, err := r.name(v, i.Request.First)
	if err != nil {
		return nil, err
	}
	second, err := r.name(v, i.Request.Second)
	if err != nil {
		return nil, err
	}
	client, err := overhearer(v, i)
	if err != nil {
		return nil, err
	}
	return &driver.Order{Request: i.Request, First: first, Second: second, Client: client}, nil
}

// name is a connection as the switch names it on this link.
func (r *requests) name(v *fsm.State, c *fsmpb.Conn) (*fsmpb.SwitchConn, error) {
	switch {
	case c.GetCall() != 0:
	case c.GetDevice() != "":
		return &fsmpb.SwitchConn{Device: c.Device}, nil
	default:
		return nil, nil
	}
	call, ok := v.Call(c.Call)
	if !ok {
		return nil, errNoCall
	}
	sw, _ := v.Switch(r.a.sw)
	n := slices.IndexFunc(call.Names, func(n *fsmpb.CallName) bool {
		return n.Link == r.a.link.name && (call.Epoch == r.a.epoch || n.Epoch == fsm.NameEpoch(sw))
	})
	if n < 0 || call.Names[n].Call == "" {
		return nil, errNotVerified
	}
	device := c.Device
	for _, p := range call.Connections {
		if p.Device == c.Device && p.SwitchDevice != "" {
			device = p.SwitchDevice
		}
	}
	return &fsmpb.SwitchConn{Call: call.Names[n].Call, Device: device}, nil
}

// awaitsName tells whether a snapshot is under way that may tell how the switch names the
// connection of a party outside.
func (r *requests) awaitsName(v *fsm.State, c *fsmpb.Conn) bool {
	call, ok := v.Call(c.GetCall())
	return ok && fsm.Unnamed(v, call, c.GetDevice()) && slices.ContainsFunc(call.Connections, func(x *fsm.Connection) bool {
		d, ok := v.Device(r.a.sw, x.Device)
		return ok && v.Reported(d) && d.VerifiedEpoch != r.a.epoch
	})
}

// send gives an intent to the connection. Right before it is written
// everything is checked again: that we lead, that the epoch is ours, that it is
// still open and not due.
func (r *requests) send(ctx context.Context, id uint64, d *delivery, execute func(uint64, func() (*driver.Order, error), func(error))) {
	a, t := r.a, new(attempt)
	d.attempt = t
	offset, apart, seen := a.offset, d.apart, d.seen
	check := func() (*driver.Order, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		v := a.m.o.Replica.View()
		i, ok := v.Intent(id)
		switch {
		case !ok:
			return nil, errSuperseded
		case a.superseded(v):
			return nil, errNoLink
		case a.m.o.Clock.Boottime().Milliseconds()+offset >= i.DueMs, isSnapshot(i) && time.Since(seen) > snapshotWait:
			return nil, errTooLate
		}
		o, err := r.order(v, i)
		if err != nil {
			return nil, err
		}
		if i.Request.Secret {
			if o.Secret, err = secret.Parse(apart); apart == nil || err != nil {
				return nil, errNoSecret
			}
		}
		riders, ok := t.write()
		if !ok {
			return nil, driver.ErrNotNow
		}
		for _, x := range riders {
			o.Askers = append(o.Askers, x.Asker)
		}
		return o, nil
	}
	execute(id, check, func(err error) {
		a.m.metrics.request(a.link.name, err)
		a.post(func() { r.sent(ctx, d, t, id, err) })
	})
}

// sent notes what became of an intent at the link. One that was not written
// gets its outcome now; one that was and got no answer is left to its deadline.
func (r *requests) sent(ctx context.Context, d *delivery, t *attempt, id uint64, err error) {
	var no *refusal
	r.forgetQuery(t, driver.Written(err))
	switch {
	case err == nil:
		t.at.Store(over)
	case driver.Written(err), d.attempt != t: // or it was taken back
	case ctx.Err() != nil, r.a.conn.Err() != nil, errors.Is(err, errNotVerified), errors.Is(err, driver.ErrNotNow):
		d.attempt = nil
	case errors.As(err, &no):
		r.a.leader.refuse(ctx, id, d, no)
	default: // the message can't be built
		r.a.leader.refuse(ctx, id, d, errNotBuilt)
	}
}

// refuse settles an intent that never left.
func (s *switchLeader) refuse(ctx context.Context, id uint64, d *delivery, why *refusal) {
	d.attempt = new(attempt)
	d.attempt.at.Store(over)
	s.m.log.Info("request not sent", "switch", s.sw, "intent", id, "reason", why)
	s.wg.Go(func() {
		s.m.resolve(ctx, "intent resolved", &fsmpb.IntentResolved{Intent: id, Result: fsmpb.OutcomeResult_NOT_DONE, Category: why.category, Value: why.value})
	})
}

// takeBack stops the requests on the connection. What was not written goes out on the
// switch's next link.
func (r *requests) takeBack() {
	r.a.conn.Halt()
	r.a.runPosted()
	for _, d := range r.a.leader.requests {
		if t := d.attempt; t != nil && (t.move(queued, takenBack) || t.at.Load() == takenBack) {
			d.attempt = nil
		}
	}
}

// awaitAnswers waits until the switch has read all that was written on the connection, and
// has answered: once another link is claimed its answers don't count, and the connection
// ends with a reset.
func (r *requests) awaitAnswers(ctx context.Context) {
	a, read := r.a, false
	a.conn.AskStatus(func() { a.post(func() { read = true }) })
	limit := time.NewTimer(answerWait)
	defer limit.Stop()
	for a.runPosted(); !read || len(r.unanswered()) > 0; a.runPosted() {
		select {
		case <-a.wake:
		case <-limit.C:
			return
		case <-a.conn.Done():
			return
		case <-ctx.Done():
			return
		}
	}
	a.sink.flush(ctx, flushLimit)
}

// unanswered are the intents that were written, or perhaps, and have no answer.
func (r *requests) unanswered() (ids []uint64) {
	for id, d := range r.a.leader.requests {
		if d.attempt != nil && d.attempt.at.Load() == written {
			ids = append(ids, id)
		}
	}
	return ids
}

// abandon is for when the connection's answers count no more: what has none gets its
// outcome from what the switch shows.
func (r *requests) abandon(ctx context.Context) {
	s := r.a.leader
	r.a.runPosted()
	v := s.m.o.Replica.View()
	for _, id := range r.unanswered() {
		s.requests[id].attempt.at.Store(over)
		if i, ok := v.Intent(id); ok {
			s.wg.Go(func() { s.m.sent(ctx, id, i.Epoch) })
		}
	}
}

// handOnRequests is for when leadership was lost: intents of its term that were never
// written are the next leader's, which can't know that they weren't. It returns once that
// one drives the switch: no more of them can come to light.
func (s *switchLeader) handOnRequests(ctx context.Context) {
	_, _ = s.m.o.Replica.WaitFor(ctx, func(v *fsm.State) bool {
		for i := range v.Intents() {
			if v.Term() <= s.term { // it would be handed on to nobody
				break
			}
			if i.Switch != s.sw || i.Term != s.term || s.delivery(i.Id).attempt != nil {
				continue
			}
			s.delivery(i.Id).attempt = new(attempt)
			s.takeSecret(i, s.delivery(i.Id))
			apart := s.delivery(i.Id).apart
			s.m.wg.Go(func() { s.handOn(ctx, i, apart) })
		}
		sw, _ := v.Switch(s.sw)
		l, ok := v.Link(sw.GetLink())
		return !ok || l.Term > s.term
	})
}
