package proposer

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func callFact(epoch uint64) func(uint64) *fsmpb.Command {
	return func(ordinal uint64) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{Epoch: epoch, Ordinal: ordinal,
			Body: &fsmpb.Fact_Call{Call: new(fsmpb.CallEvent)}}}}
	}
}

// flow sends n events of calls, one every so often.
func flow(t *testing.T, s Stream, n int, every time.Duration) {
	t.Helper()
	for range n {
		if err := s.Send(t.Context(), callFact(1), nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(every)
	}
}

func TestPace(t *testing.T) {
	// An entry of fakeRaft takes 1 ms.
	for name, test := range map[string]func(*testing.T, *fakeRaft, *Proposer, Stream){
		"events without a break share entries": func(t *testing.T, r *fakeRaft, _ *Proposer, s Stream) {
			flow(t, s, 6000, time.Second/6000)
			if n := r.entryCount(); n < 195 || n > 215 {
				t.Errorf("6,000 events within a second took %d entries, want one in five commit times", n)
			}
		},
		"small entries are the rarer the more they cost": func(t *testing.T, r *fakeRaft, _ *Proposer, s Stream) {
			for _, c := range []struct{ commit, gap time.Duration }{
				{time.Millisecond, 5 * time.Millisecond}, {3 * time.Millisecond, 15 * time.Millisecond}, {10 * time.Millisecond, slowPace},
			} {
				time.Sleep(time.Second)
				r.mu.Lock()
				r.slower = c.commit - time.Millisecond
				r.mu.Unlock()
				// One event per commit time would look like a sender that awaits each commit.
				const every = 500 * time.Microsecond
				flow(t, s, 2000, every) // for the average
				before := s.Applied()
				r.mu.Lock()
				r.entries = nil
				r.mu.Unlock()
				flow(t, s, 2000, every)
				n, want := r.entryCount(), int(time.Second/c.gap)
				if events := s.Applied() - before; n < want-2 || n > want+2 || events < 1950 {
					t.Errorf("with commits of %v, a second had %d entries of %d events; want %d of 2,000", c.commit, n, events, want)
				}
			}
		},
		"a sender that awaits each commit is not paced after a flow": func(t *testing.T, _ *fakeRaft, _ *Proposer, s Stream) {
			flow(t, s, 1000, time.Second/6000)
			began := time.Now()
			for range 100 {
				for flow(t, s, 1, 0); s.Applied() < s.Last(); {
					time.Sleep(100 * time.Microsecond)
				}
			}
			if took := time.Since(began); took > 120*time.Millisecond {
				t.Errorf("100 events in turn took %v, want about 1 ms each", took)
			}
		},
		"nor are several such senders": func(t *testing.T, _ *fakeRaft, p *Proposer, s Stream) {
			tidying := p.Stream("tidying", 100)
			progress := func(uint64) *fsmpb.Command {
				return &fsmpb.Command{Kind: &fsmpb.Command_SessionProgress{SessionProgress: new(fsmpb.SessionProgress)}}
			}
			for _, senders := range []uint64{2, 32, 8} {
				began := time.Now()
				for end := s.Last() + 200*senders; s.Last() < end; time.Sleep(10 * time.Microsecond) {
					if s.Last()-s.Applied() == senders {
						continue
					}
					if s.Last()%(3*senders) == 0 {
						_ = tidying.Send(t.Context(), progress, nil)
					}
					flow(t, s, 1, 0)
				}
				if took := time.Since(began); took > 300*time.Millisecond {
					t.Errorf("200 events of each of %d senders took %v, want about 1 ms each", senders, took)
				}
			}
		},
		"random bursts do not pass for such senders": func(t *testing.T, r *fakeRaft, _ *Proposer, s Stream) {
			r.slower = 2 * time.Millisecond
			random := rand.New(rand.NewPCG(1, 2))
			for end := time.Now().Add(6 * time.Second); time.Now().Before(end); {
				flow(t, s, 1+random.IntN(5), 20*time.Microsecond)
				time.Sleep(time.Duration(random.ExpFloat64() * float64(2500*time.Microsecond)))
			}
			if n := r.entryCount(); n > 460 {
				t.Errorf("1,200 events/s took %d entries in 6 s, want about one in five commit times, which is 400", n)
			}
		},
		"relayed agent events share them too": func(t *testing.T, r *fakeRaft, _ *Proposer, s Stream) {
			for i := range 6000 {
				f := &fsmpb.Fact{Epoch: 1, Ordinal: uint64(i + 1), Verbatim: new(fsmpb.Verbatim), Body: &fsmpb.Fact_Agent{Agent: new(fsmpb.AgentEvent)}}
				if err := s.Send(t.Context(), func(uint64) *fsmpb.Command { return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}} }, nil); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second / 6000)
			}
			if n := r.entryCount(); n > 260 {
				t.Errorf("6,000 facts within a second took %d entries, want one in %v", n, pace)
			}
		},
		"one after the other they go at once": func(t *testing.T, _ *fakeRaft, _ *Proposer, s Stream) {
			for i := range uint64(100) {
				flow(t, s, 1, time.Millisecond+time.Microsecond)
				if s.Applied() != i+1 {
					t.Fatalf("event %d isn't applied when its entry could be", i+1)
				}
			}
		},
		"the copies of one event go at once": func(t *testing.T, _ *fakeRaft, _ *Proposer, s Stream) {
			for i := range uint64(20) {
				flow(t, s, 4, 100*time.Microsecond)
				time.Sleep(2700 * time.Microsecond) // three entries in all
				if s.Applied() != 4*(i+1) {
					t.Fatalf("after %d times four events %d are applied", i+1, s.Applied())
				}
				time.Sleep(2 * slowPace)
			}
		},
		"short pauses between bursts do not end the pacing": func(t *testing.T, r *fakeRaft, _ *Proposer, s Stream) {
			for range 200 {
				flow(t, s, 6, 100*time.Microsecond)
				time.Sleep(4400 * time.Microsecond)
			}
			if n := r.entryCount(); n > 220 {
				t.Errorf("200 bursts within a second took %d entries, want one each at most", n)
			}
		},
		"after a break they go at once, also if the last one gave up": func(t *testing.T, _ *fakeRaft, p *Proposer, s Stream) {
			flow(t, s, 1000, time.Second/6000)
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()
			if _, err := p.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: new(fsmpb.Expire)}}); err == nil {
				t.Error("tidying up didn't wait for the next entry")
			}
			time.Sleep(time.Second)
			flow(t, s, 1, 2*time.Millisecond)
			if n := s.Applied(); n != 1001 {
				t.Errorf("%d events are applied, want 1001", n)
			}
		},
		"a request goes at once between them": func(t *testing.T, _ *fakeRaft, p *Proposer, s Stream) {
			for range 20 {
				flow(t, s, 100, time.Second/6000)
				began := time.Now()
				if _, err := p.Propose(t.Context(), ready()); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > 2*time.Millisecond { // its own entry, and one before it
					t.Errorf("a request took %v", took)
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &fakeRaft{state: raft.Leader, applied: map[uint64]uint64{}}
				p, stop := start(t, r, nil)
				defer stop()
				test(t, r, p, p.Stream("link", 10000))
			})
		})
	}
}

// A command must be proposed although nothing follows it, whenever it arrives after a burst.
func TestLastCommandAfterABurstIsProposed(t *testing.T) {
	for name, before := range map[string]func(s Stream, pause time.Duration, encode func()){
		"the waiting commands are withdrawn": func(s Stream, pause time.Duration, encode func()) {
			flow(t, s, enough, 0)
			s.Close()
			time.Sleep(pause)
			encode()
		},
		"it is delayed after its encoding": func(_ Stream, pause time.Duration, encode func()) {
			time.Sleep(pause)
			encode()
			time.Sleep(time.Millisecond)
		},
	} {
		for step := range 200 {
			synctest.Test(t, func(t *testing.T) {
				p, stop := start(t, &fakeRaft{state: raft.Leader, applied: map[uint64]uint64{}}, nil)
				defer stop()
				s := p.Stream("link", 10000)
				flow(t, s, 400+3*(step/20), time.Second/6000)
				var last *item
				before(s, time.Duration(step%20)*500*time.Microsecond, func() {
					last, _ = p.newItem(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: new(fsmpb.Expire)}}, nil)
				})
				synctest.Wait()
				ctx, cancel := context.WithTimeout(t.Context(), 2*slowPace)
				defer cancel()
				if _, err := p.await(ctx, []*item{last}, false); err != nil {
					t.Errorf("%s, step %d: %v", name, step, err)
				}
			})
		}
	}
}
