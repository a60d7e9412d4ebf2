package grouptest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
	"google.golang.org/protobuf/proto"
)

// Log is the log of a group.
type Log struct {
	Clock *clock.LogClock

	mu      sync.Mutex
	index   uint64
	term    uint64
	members []*Member
}

// New makes an empty log.
func New(c clock.Clock) *Log { return &Log{Clock: clock.NewLogClock(c), term: 1} }

// NextTerm begins a term, as an election does, and returns it.
func (l *Log) NextTerm() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.term++
	return l.term
}

// Leap has the next entry come behind an index, as in an island's log.
func (l *Log) Leap(index uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index = index
}

// Put puts commands into the log, as one entry, and says what became of each.
func (l *Log) Put(cs ...*fsmpb.Command) []fsm.Result {
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: l.Clock.StampMS(), Level: 1, Commands: cs})
	if err != nil {
		panic(fmt.Sprintf("cannot encode a command: %v", err))
	}
	results, _ := l.write(data).([]fsm.Result)
	return results
}

// write has every member apply an entry, and returns what one of them says.
func (l *Log) write(data []byte) (answer any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index++
	entry := &raft.Log{Index: l.index, Term: l.term, Type: raft.LogCommand, Data: data}
	for _, m := range l.members {
		if m.deaf {
			m.missed = append(m.missed, entry)
		} else {
			answer = m.Apply(entry)
		}
	}
	return answer
}

// Member is one node's end of the log, and its state.
type Member struct {
	*proposer.Proposer
	*replica.Replica
	log   *Log
	queue chan *write

	deaf   bool // it hears nothing of the log
	missed []*raft.Log

	mu    sync.Mutex
	lag   time.Duration
	mute  bool
	twice bool
}

// Join adds a member, before anything is in the log. fatal hears of an entry that it can't
// apply.
func (l *Log) Join(fatal func(error)) *Member {
	m := &Member{log: l, queue: make(chan *write, 100), Replica: replica.New(l.Clock, fatal)}
	m.Proposer = proposer.New(proposer.Options{Raft: end{m}, NowMS: l.Clock.StampMS, Logger: hclog.NewNullLogger()})
	l.members = append(l.members, m)
	return m
}

// Run puts what the member proposes into the log until ctx ends.
func (m *Member) Run(ctx context.Context) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		m.Proposer.Run(ctx)
	}()
	for {
		select {
		case w := <-m.queue:
			m.commit(ctx, w)
		case <-ended:
			return
		}
	}
}

func (m *Member) commit(ctx context.Context, w *write) {
	m.mu.Lock()
	lag, twice := time.Until(w.at.Add(m.lag)), m.twice
	m.mu.Unlock()
	if lag > 0 {
		select {
		case <-time.After(lag):
		case <-ctx.Done():
		}
	}
	switch {
	case ctx.Err() != nil:
		w.err = raft.ErrRaftShutdown
	case m.isMute():
		w.err = raft.ErrLeadershipLost
	default:
		if w.answer = m.log.write(w.data); twice && numbered(w.data) {
			m.log.write(w.data)
		}
	}
	close(w.done)
}

// numbered tells whether an entry has commands of streams only.
func numbered(data []byte) bool {
	var e fsmpb.Entry
	return proto.Unmarshal(data, &e) == nil && !slices.ContainsFunc(e.Commands, func(c *fsmpb.Command) bool {
		return c.GetClient() == nil && c.GetFact() == nil
	})
}

// Lag is how long an entry of this member takes to count.
func (m *Member) Lag(d time.Duration) { m.set(func() { m.lag = d }) }

// Twice has what this member's streams propose come twice, as from one that isn't sure of
// the first.
func (m *Member) Twice() { m.set(func() { m.twice = true }) }

// Mute has nothing of this member get into the log, as if nobody led, until it is called
// with false.
func (m *Member) Mute(on bool) {
	m.set(func() { m.mute = on })
	m.LeaderChanged()
}

func (m *Member) set(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

func (m *Member) isMute() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.mute
}

// Deafen has the member hear nothing of the log until Hear or Rejoin.
func (m *Member) Deafen() {
	m.log.mu.Lock()
	defer m.log.mu.Unlock()
	m.deaf = true
}

// Hear has the member read what it missed.
func (m *Member) Hear() {
	m.log.mu.Lock()
	defer m.log.mu.Unlock()
	for _, entry := range m.missed {
		m.Apply(entry)
	}
	m.missed, m.deaf = nil, false
}

// Rejoin has the member come back with another one's snapshot, as Raft does if it is too
// far behind.
func (m *Member) Rejoin(from *Member) error {
	m.log.mu.Lock()
	defer m.log.mu.Unlock()
	m.missed, m.deaf = nil, false
	var b bytes.Buffer
	if err := from.View().WriteSnapshot(&b); err != nil {
		return err
	}
	return m.Restore(io.NopCloser(&b))
}

// end is Raft as the proposer sees it: every member leads.
type end struct{ m *Member }

func (e end) State() raft.RaftState {
	if e.m.isMute() {
		return raft.Follower
	}
	return raft.Leader
}

func (e end) LeaderWithID() (raft.ServerAddress, raft.ServerID) { return "", "" }

func (e end) Apply(data []byte, _ time.Duration) raft.ApplyFuture {
	w := &write{data: data, at: time.Now(), done: make(chan struct{})}
	e.m.queue <- w
	return w
}

// write is an entry on its way.
type write struct {
	data   []byte
	at     time.Time
	done   chan struct{}
	answer any
	err    error
}

func (w *write) Error() error  { <-w.done; return w.err }
func (w *write) Response() any { return w.answer }
func (w *write) Index() uint64 { return 0 }
