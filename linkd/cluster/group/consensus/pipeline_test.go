package consensus

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const roundTrip = 30 * time.Millisecond

// farWire is a transport with a round trip, whose pipelines can reject or lose an append.
type farWire struct {
	*raft.InmemTransport
	spoil func() (reject, lose bool)
}

func neverSpoil() (reject, lose bool) { return false, false }

func (w farWire) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	time.Sleep(roundTrip / 2)
	defer time.Sleep(roundTrip / 2)
	return w.InmemTransport.AppendEntries(id, to, q, a)
}

type farAppend struct {
	Done
	q    *raft.AppendEntriesRequest
	a    *raft.AppendEntriesResponse
	sent time.Time
}

func (f *farAppend) Start() time.Time                      { return f.sent }
func (f *farAppend) Request() *raft.AppendEntriesRequest   { return f.q }
func (f *farAppend) Response() *raft.AppendEntriesResponse { return f.a }

// farPipe blocks like Raft's own pipeline if its responses are not read.
type farPipe struct {
	out    chan *farAppend
	done   chan raft.AppendFuture
	closed chan struct{}
}

func (w farWire) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	p, back := &farPipe{make(chan *farAppend, Window), make(chan raft.AppendFuture), make(chan struct{})}, make(chan *farAppend, Window)
	each := func(from chan *farAppend, delay time.Duration, do func(*farAppend)) {
		for {
			select {
			case f := <-from:
				time.Sleep(time.Until(f.sent.Add(delay)))
				do(f)
			case <-p.closed:
				return
			}
		}
	}
	go each(p.out, roundTrip/2, func(f *farAppend) {
		if reject, lose := w.spoil(); lose {
			f.Err = errors.New("lost")
		} else if !reject {
			f.Err = w.InmemTransport.AppendEntries(id, to, f.q, f.a)
		}
		back <- f
	})
	go each(back, roundTrip, func(f *farAppend) {
		select {
		case p.done <- f:
		case <-p.closed:
		}
	})
	return p, nil
}

func (p *farPipe) Consumer() <-chan raft.AppendFuture { return p.done }
func (p *farPipe) Close() error                       { close(p.closed); return nil }

func (p *farPipe) AppendEntries(q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f := &farAppend{q: q, a: a, sent: time.Now()}
	select {
	case p.out <- f:
		return f, nil
	case <-p.closed:
		return nil, raft.ErrPipelineShutdown
	}
}

// withDistantFollower runs a leader and one voter, which is needed for every commit.
func withDistantFollower(t *testing.T, spoil func() (reject, lose bool), test func(t *testing.T, leader *Node, applied func() []string)) {
	beforeElection(t, spoil, func(t *testing.T, leader *Node, applied func() []string) {
		time.Sleep(10 * time.Second)
		test(t, leader, applied)
	})
}

// beforeElection is withDistantFollower from the start of the two nodes.
func beforeElection(t *testing.T, spoil func() (reject, lose bool), test func(t *testing.T, leader *Node, applied func() []string)) {
	overWire(t, func(w *raft.InmemTransport) raft.Transport { return farWire{w, spoil} }, test)
}

// overWire is beforeElection with any transport for the leader.
func overWire(t *testing.T, wrap func(*raft.InmemTransport) raft.Transport, test func(t *testing.T, leader *Node, applied func() []string)) {
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Minute)
		_, lw := raft.NewInmemTransport("l")
		_, fw := raft.NewInmemTransport("f")
		lw.Connect("f", fw)
		fw.Connect("l", lw)
		start := func(id raft.ServerID, state *journal, wire raft.Transport, timeout time.Duration) *Node {
			c, logs, snaps := raft.DefaultConfig(), &slowLog{monotonicLog: monotonicLog{raft.NewInmemStore()}}, raft.NewInmemSnapshotStore()
			c.LocalID, c.Logger, c.HeartbeatTimeout, c.ElectionTimeout = id, hclog.NewNullLogger(), timeout, timeout
			if err := raft.BootstrapCluster(c, logs, logs, snaps, wire, raft.Configuration{Servers: []raft.Server{{ID: "f", Address: "f"}, {ID: "l", Address: "l"}}}); err != nil {
				t.Fatal(err)
			}
			n, err := Start(c, state, logs, logs, snaps, wire)
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
		state := new(journal)
		follower, leader := start("f", state, fw, time.Hour), start("l", new(journal), wrap(lw), time.Second)
		defer follower.Shutdown()
		defer leader.Shutdown()
		test(t, leader, func() []string {
			synctest.Wait()
			state.mu.Lock()
			defer state.mu.Unlock()
			return slices.Clone(state.seen)
		})
	})
}

func TestDistantFollowerAppliesWithinOneAndAHalfRoundTrips(t *testing.T) {
	withDistantFollower(t, neverSpoil, func(t *testing.T, leader *Node, applied func() []string) {
		if !leader.Distant() {
			t.Fatal("there is no pipeline")
		}
		var all sync.WaitGroup
		for i := range 5 {
			time.Sleep(7 * time.Millisecond)
			began, entry := time.Now(), leader.Apply(fmt.Append(nil, i), 0)
			all.Go(func() {
				if err := entry.Error(); err != nil || time.Since(began) != roundTrip {
					t.Errorf("entry %d: %v after %s", i, err, time.Since(began))
				}
				leader.Committed()
			})
		}
		all.Wait()
		if time.Sleep(roundTrip / 2); len(applied()) != 5 {
			t.Errorf("the follower has applied %q", applied())
		}
	})
}

func TestPipelineEndsWhenTheFollowerProvesNear(t *testing.T) {
	withDistantFollower(t, neverSpoil, func(t *testing.T, leader *Node, applied func() []string) {
		leader.paces.heartbeat("f", time.Millisecond)
		time.Sleep(3 * time.Second) // later heartbeats are slow again, as on a busy node
		if err := leader.Apply([]byte("x"), 0).Error(); err != nil || leader.Distant() {
			t.Errorf("after a fast heartbeat: error %v, pipeline %t; want neither", err, leader.Distant())
		}
		if time.Sleep(time.Minute); !leader.Distant() || len(applied()) != 1 {
			t.Errorf("after a minute of slow heartbeats: pipeline %t, applied %q; want a pipeline and one entry", leader.Distant(), applied())
		}
	})
}

func TestPipelineSurvivesRejectedAndLostAppends(t *testing.T) {
	var mu sync.Mutex
	rnd, spoilt := rand.New(rand.NewPCG(1, 1)), 0
	spoil := func() (reject, lose bool) {
		mu.Lock()
		defer mu.Unlock()
		n := rnd.IntN(40)
		if n < 2 {
			spoilt++
		}
		return n == 0, n == 1
	}
	withDistantFollower(t, spoil, func(t *testing.T, leader *Node, applied func() []string) {
		var want []string
		for i := range 3000 {
			want = append(want, fmt.Sprint(i))
			leader.Apply([]byte(want[i]), 0)
			leader.Committed()
			time.Sleep(2 * time.Millisecond)
		}
		if time.Sleep(10 * time.Second); !slices.Equal(applied(), want) {
			t.Errorf("the follower has applied %d of %d entries, or not in order", len(applied()), len(want))
		}
	})
	if spoilt < 20 {
		t.Errorf("only %d appends failed", spoilt)
	}
}

func TestLostVoterIsNotNear(t *testing.T) {
	withDistantFollower(t, neverSpoil, func(t *testing.T, leader *Node, _ func() []string) {
		if err := leader.Raft().AddVoter("lost", "lost", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		if !leader.Distant() {
			t.Error("the majority counts as near, although only a distant follower responds")
		}
		leader.followers.set(leader.Raft().CurrentTerm(), "lost", position{match: 1})
		if leader.Distant() {
			t.Error("the majority counts as distant, although a near follower responds")
		}
	})
}

// slowBatches is a state machine that takes a round trip for each batch.
type slowBatches struct{ raft.FSM }

func (slowBatches) ApplyBatch([]*raft.Log) []any {
	time.Sleep(roundTrip)
	return nil
}

func TestCommitNoticePrecedesTheLeadersApply(t *testing.T) {
	withDistantFollower(t, neverSpoil, func(t *testing.T, leader *Node, applied func() []string) {
		state := leader.orderSnapshots(slowBatches{}).(raft.BatchingFSM)
		for i := range 5 { // Raft's own timer can report one commit by chance
			if err := leader.Apply([]byte("x"), 0).Error(); err != nil {
				t.Fatal(err)
			}
			state.ApplyBatch(nil)
			if got := len(applied()); got != i+1 {
				t.Fatalf("the follower has applied %d entries when the leader has %d", got, i+1)
			}
		}
	})
}
