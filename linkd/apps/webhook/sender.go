package webhook

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	commitEvery = 100 * time.Millisecond // bounds the duplicates after a failover
	resetPoll   = 100 * time.Millisecond // how often a reset checks whether older events are left
	// maxChanges bounds a commit: no request starts while so many changes of held lanes are uncommitted.
	maxChanges = 1000
	namedLanes = 5 // in a report
)

// sender delivers one webhook's queue during one term.
type sender struct {
	o          *Options
	d          Deps
	log        hclog.Logger
	deliveries *prometheus.CounterVec
	report     *atomic.Pointer[report]

	queue    *queue
	breaker  breaker
	sending  int
	retrying int  // how many of those are retries
	retried  bool // the last request was a retry
	retiring bool // no further request starts
	accepted uint64
	logged   time.Time // when dropped events were last logged
}

// report describes the failing lanes for an operator.
type report struct {
	since    time.Time // of the oldest failure
	err      error
	subjects []string // the oldest lanes; none if the receiver is down
	more     int
}

// attempt is one delivery of a lane's first message.
type attempt struct {
	lane    *lane
	event   *appevent.Event
	isRetry bool
	response
}

// run delivers until ctx ends or the queue is deleted. Once inUse ends, it finishes its requests, commits
// their results and returns, so that a sender with new settings continues without duplicates.
func (s *sender) run(ctx, inUse context.Context, term uint64) {
	v, err := replica.WaitFor(inUse, s.d.Replica, s.hasQueue)
	if err != nil {
		return
	}
	committed, _ := v.Webhook(s.o.Name)
	s.queue = newQueue(s.o, v, committed)
	client := s.newClient()
	defer client.CloseIdleConnections()
	defer s.report.Store(nil)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	attempts, commits := make(chan *attempt, s.o.Concurrency), make(chan struct{}, 1)
	committing := false
	timer := time.NewTimer(0)
	defer timer.Stop()
	var settled *attempt
	retired := inUse.Done()
	for {
		changed, v := s.d.Replica.Changed(), s.d.Replica.View()
		if ctx.Err() != nil || !s.hasQueue(v) {
			return
		}
		if settled != nil {
			s.settle(v, settled)
		}
		for a := s.next(v); a != nil; a = s.next(v) {
			m := s.o.message(v, a.event)
			running.Go(func() {
				a.response = s.deliver(ctx, client, m)
				attempts <- a
			})
		}
		s.publish()
		if s.queue.dirty && !committing {
			progress := s.queue.takeProgress()
			progress.Term, committing = term, true
			running.Go(func() {
				s.commit(ctx, progress)
				commits <- struct{}{}
			})
		}
		if s.retiring && s.sending == 0 && !committing {
			return
		}
		timer.Stop()
		if due, ok := s.nextDue(); ok {
			timer.Reset(time.Until(due))
		}
		if s.queue.full() {
			changed = nil
		}
		settled = nil
		select {
		case settled = <-attempts:
		case <-commits:
			committing = false
		case <-retired:
			s.retiring, retired = true, nil
		case <-changed:
		case <-timer.C:
		case <-ctx.Done():
		}
	}
}

func (s *sender) hasQueue(v *fsm.State) bool {
	w, _ := v.Webhook(s.o.Name)
	return w.GetSwitch() == s.o.Switch
}

// commit proposes progress until it is applied, because the next one builds on it, and then pauses.
func (s *sender) commit(ctx context.Context, w *fsmpb.Webhook) {
	for done := false; !done && ctx.Err() == nil; clock.Sleep(ctx, commitEvery) {
		_, err := s.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_WebhookProgress{WebhookProgress: w}})
		if done = err == nil; !done {
			s.log.Debug("webhook progress not committed", "error", err)
		}
	}
}

func (s *sender) deliver(ctx context.Context, client *http.Client, m message) response {
	post := func(m message) response { return s.post(ctx, client, m) }
	if s.o.Format == zammad {
		return deliverToZammad(post, m)
	}
	return post(m)
}

// timetables are those from which a request may start, in order of preference. Retries alternate
// with first attempts and get half of the requests at most, so that neither starves the other.
func (s *sender) timetables() []*timetable {
	q := s.queue
	switch {
	case s.retiring, s.sending >= s.o.Concurrency, s.breaker.open() && s.sending > 0, len(q.changes) >= maxChanges:
		return nil
	case s.retrying >= max(s.o.Concurrency/2, 1):
		return []*timetable{&q.fresh}
	case s.retried:
		return []*timetable{&q.fresh, &q.retries}
	}
	return []*timetable{&q.retries, &q.fresh}
}

// nextDue is when a request can start, unless that depends on a response or a commit.
func (s *sender) nextDue() (due time.Time, ok bool) {
	for _, t := range s.timetables() {
		if len(*t) > 0 && (!ok || (*t)[0].due.Before(due)) {
			due, ok = (*t)[0].due, true
		}
	}
	return latest(due, s.breaker.resume()), ok
}

// next starts an attempt, or returns nil if none is due.
func (s *sender) next(v *fsm.State) *attempt {
	q, now := s.queue, time.Now()
	for !s.retiring {
		q.fill(v)
		l, from := s.take(now)
		if l == nil {
			return nil
		}
		e := q.first(v, l)
		switch {
		case e == nil:
		case e.Type == appevent.Reset && q.precedes(v, l):
			from.add(l, now.Add(resetPoll))
		default:
			l.sending, s.sending, s.retried = true, s.sending+1, from == &q.retries
			if s.retried {
				s.retrying++
			}
			return &attempt{lane: l, event: e, isRetry: s.retried}
		}
	}
	return nil
}

// take removes a lane that is due from its timetable.
func (s *sender) take(now time.Time) (*lane, *timetable) {
	if now.Before(s.breaker.resume()) {
		return nil, nil
	}
	for _, t := range s.timetables() {
		if l := t.take(now); l != nil {
			return l, t
		}
	}
	return nil, nil
}

// settle takes an attempt's response.
func (s *sender) settle(v *fsm.State, a *attempt) {
	q, l, now := s.queue, a.lane, time.Now()
	if l.sending, s.sending = false, s.sending-1; a.isRetry {
		s.retrying--
	}
	s.noteOutcome(a.err)
	if a.err == nil {
		s.deliveries.WithLabelValues("delivered").Inc()
		q.finish(v, l)
		s.endOutage(now)
		s.accepted++
		return
	}
	f := s.noteFailure(a, now)
	s.breaker.fail(f, now)
	if s.o.Format == zammad && zammadNeverAccepts(a.response, f.strikes) {
		s.deliveries.WithLabelValues("skipped").Inc()
		q.finish(v, l)
		return
	}
	s.deliveries.WithLabelValues("failed").Inc()
	longest := rejectedPause
	if a.unavailable() {
		longest = outagePause
	}
	q.hold(l)
	q.retries.add(l, now.Add(max(pause(f.count, longest), a.retryAfter+jitter(a.retryAfter))))
}

func (s *sender) noteFailure(a *attempt, now time.Time) *failure {
	f := a.lane.failure
	switch {
	case f == nil:
		f = &failure{subject: subject(a.event), since: now, place: s.queue.failing.PushBack(a.lane)}
		a.lane.failure = f
	case a.status == http.StatusTooManyRequests, s.o.Format == zammad && !zammadRejects(a.response):
	case a.specific || s.accepted > f.accepted:
		if f.singledOut = true; !f.early {
			f.strikes++
		}
	}
	if !f.early {
		f.accepted = s.accepted
	}
	f.count, f.last, f.early = f.count+1, a.response, false
	return f
}

// endOutage follows an accepted message. The lanes that have failed repeatedly since the one before
// may have met an outage, and are retried at once.
func (s *sender) endOutage(now time.Time) {
	s.breaker.close()
	for e := s.queue.failing.Back(); e != nil; e = e.Prev() {
		l := e.Value.(*lane)
		f := l.failure
		if f.sawAccepted {
			break
		}
		f.sawAccepted, f.early = true, !l.sending && f.count > 1 && f.last.retryAfter == 0
		if f.early {
			s.queue.retries.advance(l, now)
		}
	}
}

// publish updates the report, and logs dropped events and when delivery starts or stops failing.
func (s *sender) publish() {
	q := s.queue
	if q.dropped > 0 && time.Since(s.logged) >= overflowEvery {
		s.log.Warn("webhook backlog exceeded: events dropped", "events", q.dropped)
		q.dropped, s.logged = 0, time.Now()
	}
	var r *report
	if e := q.failing.Front(); e != nil {
		oldest := e.Value.(*lane).failure
		r = &report{since: oldest.since, err: oldest.last.err}
		for ; e != nil && len(r.subjects) < namedLanes && !s.breaker.open(); e = e.Next() {
			r.subjects = append(r.subjects, e.Value.(*lane).failure.subject)
			r.more = q.failing.Len() - len(r.subjects)
		}
	}
	switch was := s.report.Swap(r); {
	case was == nil && r != nil:
		s.log.Warn("webhook delivery failing: retrying with back-off", "error", r.err)
	case was != nil && r == nil:
		s.log.Info("webhook delivery resumed")
	}
}
