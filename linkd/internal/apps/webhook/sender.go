package webhook

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/replica"
	"github.com/prometheus/client_golang/prometheus"
)

const (
	firstPause, longestPause = 500 * time.Millisecond, 30 * time.Second
	longestRetryAfter        = 5 * time.Minute
	commitEvery              = 100 * time.Millisecond // bounds the duplicates after a failover
	zammadStrikes            = 2
)

// sender delivers one webhook's queue during one term.
type sender struct {
	o          *Options
	d          Deps
	log        hclog.Logger
	deliveries *prometheus.CounterVec
	failure    *atomic.Pointer[failure]

	queue    *queue
	sending  int
	accepted uint64
	// While the receiver seems to be down, one message at a time probes it.
	failures int
	resume   time.Time
	lastErr  error
}

// failure is why, and since when, the oldest failing message has not been delivered.
type failure struct {
	since time.Time
	err   error
}

type attempt struct {
	lane *lane
	response
}

func pause(failures int) time.Duration { return min(firstPause<<min(failures-1, 10), longestPause) }

// run delivers until ctx ends or the queue is deleted.
func (s *sender) run(ctx context.Context, term uint64) {
	v, err := replica.WaitFor(ctx, s.d.Replica, s.hasQueue)
	if err != nil {
		return
	}
	committed, _ := v.Webhook(s.o.Name)
	s.queue = newQueue(s.o, v, committed)
	client := s.newClient()
	defer client.CloseIdleConnections()
	defer s.failure.Store(nil)
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	attempts, commits := make(chan attempt, s.o.Concurrency), make(chan *fsmpb.Webhook)
	running.Go(func() { s.commit(ctx, term, commits) })
	timer := time.NewTimer(0)
	defer timer.Stop()
	progress, position := (*fsmpb.Webhook)(nil), s.queue.position
	for {
		changed, v := s.d.Replica.Changed(), s.d.Replica.View()
		if !s.hasQueue(v) {
			return
		}
		if lost := s.queue.fill(v); lost > 0 {
			s.log.Warn("webhook backlog exceeded: events dropped", "events", lost)
		}
		if s.queue.position != position {
			progress, position = s.queue.progress(), s.queue.position
		}
		timer.Stop()
		for l, wait := s.next(); l != nil; l, wait = s.next() {
			if wait > 0 {
				timer.Reset(wait)
				break
			}
			l.sending, s.sending = true, s.sending+1
			m := l.items[0].message
			running.Go(func() { attempts <- attempt{l, s.post(ctx, client, m)} })
		}
		commit := commits
		if progress == nil {
			commit = nil
		}
		if s.queue.size >= fsm.MaxPending {
			changed = nil
		}
		select {
		case a := <-attempts:
			if ctx.Err() == nil && s.settle(a) {
				progress = s.queue.progress()
			}
		case commit <- progress:
			progress = nil
		case <-changed:
		case <-timer.C:
		case <-ctx.Done():
			return
		}
	}
}

func (s *sender) hasQueue(v *fsm.State) bool {
	w, _ := v.Webhook(s.o.Name)
	return w.GetSwitch() == s.o.Switch
}

// commit proposes each progress that it receives, and then pauses.
func (s *sender) commit(ctx context.Context, term uint64, commits <-chan *fsmpb.Webhook) {
	for {
		select {
		case w := <-commits:
			w.Term = term
			if _, err := s.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_WebhookProgress{WebhookProgress: w}}); err != nil {
				s.log.Debug("webhook progress not committed", "error", err)
			}
		case <-ctx.Done():
			return
		}
		select {
		case <-time.After(commitEvery):
		case <-ctx.Done():
		}
	}
}

// next returns the lane to send from next and how long until then, or nil if none can.
func (s *sender) next() (next *lane, wait time.Duration) {
	if s.sending >= s.o.Concurrency || s.failures > 0 && s.sending > 0 {
		return nil, 0
	}
	for _, l := range s.queue.lanes {
		if !l.sending && (next == nil || l.due.Before(next.due)) && !s.queue.waits(l) {
			next = l
		}
	}
	if next == nil {
		return nil, 0
	}
	return next, max(time.Until(next.due), time.Until(s.resume))
}

// settle takes an attempt's response, and reports whether its message has left the queue.
func (s *sender) settle(a attempt) bool {
	l, now := a.lane, time.Now()
	l.sending, s.sending = false, s.sending-1
	defer s.report()
	if a.err == nil || s.hopeless(a) {
		result := "delivered"
		if a.err != nil {
			result = "skipped"
		} else {
			s.accepted++
		}
		s.deliveries.WithLabelValues(result).Inc()
		s.queue.pop(l)
		if s.failures > 1 { // the receiver is back, so no lane needs to sit out its pause
			for _, l := range s.queue.lanes {
				l.due = time.Time{}
			}
		}
		s.failures, s.resume = 0, time.Time{}
		return true
	}
	s.deliveries.WithLabelValues("failed").Inc()
	if l.failures++; l.failures == 1 {
		l.since = now
	}
	l.due, l.accepted, s.lastErr = now.Add(pause(l.failures)), s.accepted, a.err
	// A receiver may well take other messages if it has failed only one, or responds and fails the same again.
	othersFail := slices.ContainsFunc(s.queue.lanes, func(o *lane) bool { return o != l && o.failures > 0 })
	if othersFail && (l.failures == 1 || a.unavailable()) && !now.Before(s.resume) {
		s.failures++
		s.resume = now.Add(pause(s.failures))
	}
	if until := now.Add(min(a.retryAfter, longestRetryAfter)); a.retryAfter > 0 && until.After(s.resume) {
		s.resume = until
	}
	return false
}

// hopeless counts a lane's strikes, and reports whether Zammad will never accept its message: it says
// so, or it keeps rejecting that one while it accepts others.
func (s *sender) hopeless(a attempt) bool {
	if s.o.Format == zammad && !zammadRejects(a.response) {
		return false
	}
	if a.lane.failures > 0 && s.accepted > a.lane.accepted {
		a.lane.strikes++
	}
	return s.o.Format == zammad && (zammadExplains(a.response) || a.lane.strikes >= zammadStrikes)
}

// report publishes the oldest failure, and logs when delivery starts or stops failing.
func (s *sender) report() {
	var oldest *failure
	if failing := slices.DeleteFunc(slices.Clone(s.queue.lanes), func(l *lane) bool { return l.failures == 0 }); len(failing) > 0 {
		oldest = &failure{slices.MinFunc(failing, func(a, b *lane) int { return a.since.Compare(b.since) }).since, s.lastErr}
	}
	switch was := s.failure.Swap(oldest); {
	case was == nil && oldest != nil:
		s.log.Warn("webhook delivery failing: retrying with back-off", "error", oldest.err)
	case was != nil && oldest == nil:
		s.log.Info("webhook delivery resumed")
	}
}
