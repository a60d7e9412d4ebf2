package proposer

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/stored"
)

// Raft is the part of *raft.Raft that the proposer needs.
type Raft interface {
	Apply(data []byte, timeout time.Duration) raft.ApplyFuture
	State() raft.RaftState
	LeaderWithID() (raft.ServerAddress, raft.ServerID)
}

// Options of a proposer.
type Options struct {
	Raft Raft
	// NowMS is the log time for the next entry.
	NowMS func() int64
	// WallMS is the wall time for the next entry, or 0 if it must carry none. May be nil.
	WallMS func() int64
	// Forward hands a marshalled fsmpb.Proposal to the leader at a Raft address
	// and returns the marshalled fsmpb.ProposalResult; nil where no other node can lead.
	Forward func(ctx context.Context, leader string, proposal []byte) ([]byte, error)
	Logger  hclog.Logger
	// EntryBytes is the largest log entry, default 256 KiB.
	EntryBytes int
	// Distant reports whether commits take a round trip to another site. May be nil.
	Distant func() bool
	// View returns this node's state, which shows when a request has its outcome. If it is nil, a secret goes only to
	// the leader that receives its command.
	View func() *fsm.State
}

const (
	inFlight       = 2                     // entries on their way to a majority at once
	inFlightFar    = 16                    // the same if the majority is distant
	retry          = 10 * time.Millisecond // before trying again without a leader
	forwardTimeout = 5 * time.Second       // of one hand-over to the leader

	// clientsPerEntry bounds the clients' commands that a node adds to an entry. They are small but
	// slow to apply, and a failover brings tens of thousands, which events would wait behind.
	clientsPerEntry = 1024

	// maxSecrets bounds what is kept for requests whose turn has not come; the
	// oldest goes first.
	maxSecrets = 8192
)

type secretKey struct{ session, attachment, ordinal uint64 }

// Proposer implements Log and Secrets. Run drives it.
type Proposer struct {
	o       Options
	secrets *lru.Cache[secretKey, []byte] // kept outside the Raft log until the request is written

	mu      sync.Mutex
	single  []*item   // commands of Propose and Hand, oldest first
	streams []*stream // in turn
	turn    int
	flying  int
	closed  bool
	paused  bool          // after a failure, until the pause is over
	wake    chan struct{} // one slot

	budgetAt time.Time     // from when the budget allows another entry
	began    time.Time     // of the last entry
	gathered int           // commands queued since Run last collected them
	facts    int           // among them
	firstAt  time.Time     // when the first of those was queued
	expected int           // facts that senders who awaited the last entry will queue; 0: unknown
	flight   time.Duration // moving average of an entry's time in flight
	timer    *time.Timer   // fires when the next entry is due
	urgent   bool          // what waits can't wait for others

	handed raft.ServerAddress      // to whom the last hand-over went
	recall context.CancelCauseFunc // ends it

	own     map[secretKey]ownSecret // of this node's requests
	tidy    *time.Timer             // runs while own is not empty
	elected chan struct{}           // one slot: the leader has changed

	stats Stats
}

// New makes a proposer; it does nothing until Run.
func New(o Options) *Proposer {
	if o.EntryBytes == 0 {
		o.EntryBytes = 256 << 10
	}
	if o.WallMS == nil {
		o.WallMS = func() int64 { return 0 }
	}
	p := &Proposer{o: o, wake: make(chan struct{}, 1), timer: time.NewTimer(0)}
	p.own, p.tidy, p.elected = make(map[secretKey]ownSecret), time.NewTimer(0), make(chan struct{}, 1)
	p.secrets, _ = lru.New[secretKey, []byte](maxSecrets) // fails for sizes below 1 only
	return p
}

// Take implements Secrets.
func (p *Proposer) Take(session, attachment, ordinal uint64) ([]byte, bool) {
	key := secretKey{session, attachment, ordinal}
	secret, ok := p.secrets.Get(key)
	if !ok || !p.secrets.Remove(key) {
		return nil, false
	}
	return secret, true
}

// Propose implements Log.
func (p *Proposer) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	return p.ProposeWithSecret(ctx, c, nil)
}

// ProposeWithSecret is Propose for a keyed request whose secret, which may be nil, travels outside the Raft log.
func (p *Proposer) ProposeWithSecret(ctx context.Context, c *fsmpb.Command, secret []byte) (fsm.Result, error) {
	it, err := p.newItem(c, secret)
	if err != nil {
		return fsm.Result{}, fmt.Errorf("propose: %w", err)
	}
	p.mu.Lock()
	p.keepLocked(it)
	p.mu.Unlock()
	results, err := p.await(ctx, []*item{it}, false)
	if err != nil {
		return fsm.Result{}, err
	}
	if refused := results[0].Err; refused != nil {
		p.mu.Lock()
		delete(p.own, it.key) // the state will never show this request
		p.mu.Unlock()
		return results[0], refused
	}
	return results[0], nil
}

// HandOn is Propose for a command that passes a client's request to the next leader: the
// request's secret, taken from Secrets, travels with it.
func (p *Proposer) HandOn(ctx context.Context, c *fsmpb.Command, of *fsmpb.Secret) error {
	it, err := p.newItem(c, nil)
	if err != nil {
		return fmt.Errorf("propose: %w", err)
	}
	it.secret, it.key = of.Value, secretKey{of.Session, of.Attachment, of.Ordinal}
	_, err = p.await(ctx, []*item{it}, false)
	return err
}

// ProposeAll is Propose for many commands at once: they go into as few entries as
// hold them, in their order. A refusal is in the result of its command.
func (p *Proposer) ProposeAll(ctx context.Context, cs []*fsmpb.Command) ([]fsm.Result, error) {
	return p.propose(ctx, cs, false)
}

// propose queues commands and waits for what becomes of them. Local ones were handed
// to this node, and may not be handed on.
func (p *Proposer) propose(ctx context.Context, cs []*fsmpb.Command, local bool) ([]fsm.Result, error) {
	items := make([]*item, len(cs))
	for i, c := range cs {
		it, err := p.newItem(c, nil)
		if err != nil {
			return nil, fmt.Errorf("propose: %w", err)
		}
		items[i] = it
	}
	return p.await(ctx, items, local)
}

func (p *Proposer) await(ctx context.Context, items []*item, local bool) ([]fsm.Result, error) {
	for _, it := range items {
		it.local, it.ctx, it.answer = local, ctx, make(chan answer, 1)
	}
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return nil, ErrClosed
	}
	for _, it := range items {
		p.single = append(p.single, it)
		p.queued(it)
	}
	p.mu.Unlock()
	results := make([]fsm.Result, len(items))
	for i, it := range items {
		select {
		case a := <-it.answer:
			if a.err != nil {
				return nil, a.err
			}
			results[i] = a.result
		case <-ctx.Done():
			return nil, fmt.Errorf("propose to the Raft log: outcome unknown: %w", context.Cause(ctx))
		}
	}
	return results, nil
}

func (p *Proposer) poke() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Run proposes until ctx ends, then fails what waits.
func (p *Proposer) Run(ctx context.Context) {
	var flights sync.WaitGroup
	flights.Go(func() { p.tendSecrets(ctx) })
	for {
		batch, leading := p.take()
		if len(batch) > 0 {
			p.launch(ctx, batch, leading, &flights)
			continue
		}
		select {
		case <-p.wake:
		case <-p.timer.C:
		case <-ctx.Done():
			flights.Wait()
			p.close()
			return
		}
	}
}

// take collects what waits, up to one entry, if another may fly. leading tells whether it is for this node's own log.
func (p *Proposer) take() (batch []*item, leading bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	limit := inFlight
	leading = p.o.Raft.State() == raft.Leader
	if !leading {
		limit = 1 // hand-overs could overtake each other
	} else if p.flying > 0 && p.o.Distant != nil && p.o.Distant() {
		limit = inFlightFar
	}
	if p.flying >= limit || p.paused || !p.due(limit == inFlightFar) {
		return nil, leading
	}
	size := 0
	fits := func(it *item) bool {
		return size+it.size() <= p.o.EntryBytes || len(batch) == 0
	}
	kept := p.single[:0:0]
	for i, it := range p.single {
		if it.ctx.Err() != nil {
			continue // nobody waits for it any more
		}
		if it.local && !leading {
			it.answer <- answer{err: raft.ErrNotLeader}
			continue
		}
		if !fits(it) {
			kept = append(kept, p.single[i:]...)
			break
		}
		batch = append(batch, it)
		size += it.size()
	}
	p.single = kept
	clients, passedOver := 0, -1 // the first turn that clientsPerEntry cut short
	for range p.streams {
		s := p.streams[p.turn%len(p.streams)]
		full := false
		for it := s.peek(); it != nil; it = s.peek() {
			if it.client && clients == clientsPerEntry {
				if passedOver < 0 {
					passedOver = p.turn
				}
				break
			}
			if !fits(it) {
				full = true
				break
			}
			if it.client {
				clients++
			}
			s.next++
			batch = append(batch, it)
			size += it.size()
		}
		p.turn++ // also of a stream that has more: the others come first now
		if full {
			passedOver = -1 // the streams after this one have had no turn at all
			break
		}
	}
	if passedOver >= 0 {
		p.turn = passedOver
	}
	if len(batch) > 0 {
		p.begun(len(batch))
	}
	p.gathered, p.facts = 0, 0
	return batch, leading
}

// launch starts one batch; its end is handled by a goroutine of flights.
func (p *Proposer) launch(ctx context.Context, batch []*item, leading bool, flights *sync.WaitGroup) {
	commit := func() ([]fsm.Result, error) { return p.handOver(ctx, batch) }
	if leading {
		for _, it := range batch {
			if it.secret != nil {
				p.secrets.Add(it.key, it.secret)
			}
		}
		future := p.o.Raft.Apply(entryOf(p.o.NowMS(), p.o.WallMS(), batch), 0)
		commit = func() ([]fsm.Result, error) { return resultsOf(future) }
	}
	flights.Go(func() {
		began := time.Now()
		results, err := commit()
		p.land(ctx, batch, results, err, time.Since(began))
	})
}

func resultsOf(entry raft.ApplyFuture) ([]fsm.Result, error) {
	if err := entry.Error(); err != nil {
		return nil, err
	}
	switch r := entry.Response().(type) {
	case []fsm.Result:
		return r, nil
	case error:
		return nil, r
	default:
		return nil, fmt.Errorf("unexpected state machine result of type %T", r)
	}
}

// land settles a batch: answers on success, another try on failure.
func (p *Proposer) land(ctx context.Context, batch []*item, results []fsm.Result, err error, took time.Duration) {
	if err == nil && len(results) != len(batch) {
		err = fmt.Errorf("%d results for %d commands", len(results), len(batch))
	}
	p.mu.Lock()
	p.landed(batch, took)
	p.stats.Batches++
	p.stats.Commands += uint64(len(batch))
	if err != nil {
		p.stats.Failures++
		p.returnLocked(batch, err)
		p.pauseLocked(ctx)
	} else {
		for i, it := range batch {
			result := results[i]
			result.Err = stored.Refusal(result.Err)
			if it.stream != nil {
				it.stream.landed(it.ordinal, result)
			} else {
				it.answer <- answer{result: result}
			}
		}
	}
	p.mu.Unlock()
	if err != nil && !errors.Is(err, raft.ErrNotLeader) && !errors.Is(err, errNoLeader) {
		p.o.Logger.Debug("proposal failed: retrying", "commands", len(batch), "error", err)
	}
	p.poke()
}

// returnLocked puts the commands of a failed batch back in their order.
func (p *Proposer) returnLocked(batch []*item, err error) {
	var again []*item
	for _, it := range batch {
		switch {
		case it.stream != nil:
			it.stream.rewind(it.ordinal)
		case it.local:
			it.answer <- answer{err: err}
		default:
			again = append(again, it)
		}
	}
	p.single = append(again, p.single...)
}

// pauseLocked waits a moment before the next try, so that an election is not a
// busy loop.
func (p *Proposer) pauseLocked(ctx context.Context) {
	if p.paused || ctx.Err() != nil {
		return
	}
	p.paused = true
	time.AfterFunc(retry, func() {
		p.mu.Lock()
		p.paused = false
		p.mu.Unlock()
		p.poke()
	})
}

// LeaderChanged ends a pause at once: somebody leads. What was handed to another node,
// and has no answer, is handed over again: a leader that stands still gives none.
func (p *Proposer) LeaderChanged() {
	p.mu.Lock()
	p.paused = false
	if leader, _ := p.o.Raft.LeaderWithID(); p.recall != nil && leader != "" && leader != p.handed {
		p.recall(errSuperseded)
		p.recall = nil
	}
	p.mu.Unlock()
	select {
	case p.elected <- struct{}{}:
	default:
	}
	p.poke()
}

func (p *Proposer) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, it := range p.single {
		it.answer <- answer{err: ErrClosed}
	}
	p.single = nil
	for _, s := range p.streams {
		s.die(ErrClosed)
	}
	p.streams = nil
}

// Oldest is for how long the oldest command has waited that isn't on its way to the
// log, or of a stream's that has not taken effect.
func (p *Proposer) Oldest() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := time.Now()
	now := first
	if len(p.single) > 0 {
		first = p.single[0].at
	}
	for _, s := range p.streams {
		if len(s.items) > 0 && s.items[0].at.Before(first) {
			first = s.items[0].at
		}
	}
	return now.Sub(first)
}

// Stats counts what the proposer did.
type Stats struct {
	Batches  uint64 `help:"Log entries proposed."`
	Commands uint64 `help:"Commands in the log entries proposed."`
	Forwards uint64 `help:"Batches forwarded to the leader."`
	Failures uint64 `help:"Batches whose commit failed or is unconfirmed; they are proposed again."`
	Waiting  int    `help:"Commands waiting to be committed to the Raft log."`
}

// Stats are the counts since the start.
func (p *Proposer) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.stats
	now.Waiting = p.waiting()
	return now
}
