package clients

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

// The schedule of the commits. One command has the positions of all clients of a node.
const (
	ProgressEvery = 50 * time.Millisecond // the longest delay after Report.Sent
	ProgressBurst = 64                    // or after so many events of one client
	SignOfLife    = 10 * time.Second      // the longest time between a session's commits, which keep it alive
	lifeTick      = time.Second           // between checks for those
	progressLimit = 5 * time.Second       // for one proposal
)

// Delivery tracks how much of the feed has reached one client.
type Delivery interface {
	// Delivered is the position up to which everything reached the client.
	// pending says that more is on its way.
	Delivered() (p fsm.Position, pending bool)
}

// confirming is a Delivery that also knows how far the client has read.
type confirming interface {
	// Confirmed is the position up to which the client has read every event. probed reports whether
	// it follows the delivered position.
	Confirmed() (p fsm.Position, probed bool)
	// CanConfirm reports whether the client's protocol has probes.
	CanConfirm() bool
	// HasRecentEvents reports whether a client without probes may still be reading events.
	HasRecentEvents() bool
}

// positions is what the log records of a client.
type positions struct {
	delivered, confirmed fsm.Position
	probed, canConfirm   bool
	recentEvents         bool
}

func positionsOf(d Delivery) (p positions, pending bool) {
	p.delivered, pending = d.Delivered()
	if k, ok := d.(confirming); ok {
		p.confirmed, p.probed = k.Confirmed()
		p.canConfirm, p.recentEvents = k.CanConfirm(), k.HasRecentEvents()
	}
	if p.delivered.Before(p.confirmed) {
		p.confirmed = p.delivered
	}
	return p, pending
}

// Progress commits the positions of this node's clients to the Raft log.
type Progress struct {
	log    proposer.Log
	logger hclog.Logger
	soon   chan struct{} // something was sent
	now    chan struct{} // much was sent

	mu      sync.Mutex
	reports map[*Report]struct{}
	active  map[*Report]struct{} // those that may have sent > 0
}

// NewProgress makes a Progress. Run it.
func NewProgress(log proposer.Log, logger hclog.Logger) *Progress {
	return &Progress{
		log: log, logger: logger, reports: make(map[*Report]struct{}), active: make(map[*Report]struct{}),
		soon: make(chan struct{}, 1), now: make(chan struct{}, 1),
	}
}

// Report is one attached session's part of the Progress.
type Report struct {
	p                   *Progress
	session, attachment uint64
	delivery            Delivery
	every               time.Duration // between signs of life

	// Guarded by p.mu.
	last     positions // in the log
	sent     int       // events since last that need a commit
	deferred int       // other events since last; below ProgressBurst
	alive    time.Time // last sign of life
	loss     string    // the reason for a loss that awaits its commit
}

// Join reports a session's deliveries until Leave. at is what the log has; the
// session ends without a sign of life for as long as life.
func (p *Progress) Join(session, attachment uint64, life time.Duration, at fsm.Position, d Delivery) *Report {
	every := min(SignOfLife-lifeTick, life/3)
	r := &Report{p: p, session: session, attachment: attachment, delivery: d, every: every, last: positions{delivered: at, confirmed: at}, alive: time.Now()}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reports[r] = struct{}{}
	return r
}

// Leave ends the reports.
func (r *Report) Leave() {
	r.p.mu.Lock()
	defer r.p.mu.Unlock()
	delete(r.p.reports, r)
	delete(r.p.active, r)
}

// Sent notes that events were sent to the client, and schedules the commit of its positions.
func (r *Report) Sent(events int) {
	r.p.mu.Lock()
	r.sent += events
	if _, joined := r.p.reports[r]; joined {
		r.p.active[r] = struct{}{}
	}
	much := r.sent >= ProgressBurst
	r.p.mu.Unlock()
	if much {
		signal(r.p.now)
	} else {
		signal(r.p.soon)
	}
}

// lost has the next commit record a loss that only this client has.
func (r *Report) lost(reason string) {
	r.p.mu.Lock()
	r.loss, r.alive = reason, time.Time{}
	r.p.mu.Unlock()
	r.Sent(1)
}

// sentDeferred notes events whose position can wait for the session's next commit, unless they add up to
// ProgressBurst.
func (r *Report) sentDeferred(events int) {
	r.p.mu.Lock()
	total := r.deferred + events
	r.deferred = total % ProgressBurst
	r.p.mu.Unlock()
	if total >= ProgressBurst {
		r.Sent(total)
	}
}

// Run proposes until ctx ends.
func (p *Progress) Run(ctx context.Context) {
	life := time.NewTicker(lifeTick)
	defer life.Stop()
	soon := time.NewTimer(0)
	<-soon.C
	defer soon.Stop()
	armed := false
	arm := func() {
		if !armed {
			armed = true
			soon.Reset(ProgressEvery)
		}
	}
	for {
		among := p.active
		select {
		case <-ctx.Done():
			return
		case <-p.soon:
			arm()
			continue
		case <-p.now:
		case <-soon.C:
			armed = false
		case <-life.C:
			among = p.reports
		}
		items, more := p.items(among, time.Now())
		if more {
			arm()
		}
		if len(items) > 0 && p.propose(ctx, items) != nil {
			arm()
		}
	}
}

// items collects the positions of some reports that need a commit. more means that output is still
// unacknowledged, so they must be checked again soon.
func (p *Progress) items(among map[*Report]struct{}, now time.Time) (items []*fsmpb.SessionProgress_Item, more bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r := range among {
		life := now.Sub(r.alive) >= r.every
		if r.sent == 0 && !life {
			delete(p.active, r)
			continue
		}
		at, pending := positionsOf(r.delivery)
		if r.sent > 0 && pending {
			more = true
		}
		if !r.last.delivered.Before(at.delivered) && !r.last.confirmed.Before(at.confirmed) && !life {
			if !pending {
				r.sent = 0
			}
			continue
		}
		if !at.delivered.Before(r.last.delivered) {
			r.last = at
		}
		r.alive, r.sent, r.deferred = now, 0, 0
		if pending {
			r.sent, p.active[r] = 1, struct{}{}
		}
		item := r.item(r.last)
		item.Loss, r.loss = r.loss, ""
		items = append(items, item)
	}
	return items, more
}

func (r *Report) item(p positions) *fsmpb.SessionProgress_Item {
	return &fsmpb.SessionProgress_Item{
		Session: r.session, Attachment: r.attachment, Position: p.delivered.Proto(), Confirmed: p.confirmed.Proto(), Unprobed: !p.probed,
		NeedsConfirmation: p.canConfirm, RecentEvents: p.recentEvents,
	}
}

// propose commits positions. After a failure, the next proposal includes their sessions again.
func (p *Progress) propose(ctx context.Context, items []*fsmpb.SessionProgress_Item) error {
	ctx, cancel := context.WithTimeout(ctx, progressLimit)
	defer cancel()
	_, err := p.log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: &fsmpb.SessionProgress{Items: items}}})
	if err != nil && ctx.Err() == nil {
		p.logger.Warn("delivery positions not committed", "sessions", len(items), "error", err)
	}
	if err != nil {
		p.again(items)
	}
	return err
}

// again marks what a failed proposal carried as not reported.
func (p *Progress) again(items []*fsmpb.SessionProgress_Item) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r := range p.reports {
		for _, i := range items {
			if i.Session == r.session && i.Attachment == r.attachment {
				r.last, r.sent, r.alive = positions{}, max(r.sent, 1), time.Time{}
				r.loss = cmp.Or(r.loss, i.Loss)
				p.active[r] = struct{}{}
			}
		}
	}
}
