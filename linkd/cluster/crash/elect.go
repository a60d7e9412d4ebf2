package crash

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// stands is the peer call by which a node asks those before it whether they stand.
const stands = "stands"

const (
	turn    = 60 * time.Millisecond // that each candidate waits for the one before it
	longest = 8                     // turns that one takes until it is elected, or is not
)

// stand has this node elected once its turn has come, if nobody else leads by then.
func (w *Watch) stand(ctx context.Context, own Report) {
	ahead, ok := w.ahead(own)
	if !ok {
		return
	}
	clock.Sleep(ctx, time.Duration(len(ahead))*turn)
	w.giveWay(ctx, ahead)
	w.takeTurn(ctx, own.Term)
	// An election asked for here passes by pre-vote and the check of a known
	// leader, so both are looked at again right before.
	term := w.o.Raft.CurrentTerm()
	if w.leaderless() { // another one stands: it has its turn, too
		clock.Sleep(ctx, turn)
		if !w.leaderless() || w.o.Raft.CurrentTerm() != term {
			return
		}
	} else if _, follows := w.leads(own.Process); !follows || term != own.Term {
		return
	}
	if w.o.Postponed() {
		return
	}
	w.o.Noticed(Standing, own.Process)
	w.elect(ctx, "starting election: a majority confirmed that the leader's process exited", own.Process.Node, own.Term)
}

// giveWay waits while one of those that come before this node is being elected: its votes are
// on their way, and two that stand at once refuse each other for an election timeout.
func (w *Watch) giveWay(ctx context.Context, ahead []string) {
	for n := 0; n < longest && w.anyStands(ctx, ahead); n++ {
		clock.Sleep(ctx, turn)
	}
}

// takeTurn waits if this node has just told a later candidate that it does not stand: that one is
// standing now, and the two would split the vote. From its return on, this node reports that it stands.
func (w *Watch) takeTurn(ctx context.Context, term uint64) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, turn/8) {
		w.mu.Lock()
		free := time.Since(w.conceded) >= longest*turn/2 || w.o.Raft.CurrentTerm() != term
		if free {
			w.turnTaken = time.Now()
		}
		if w.mu.Unlock(); free {
			return
		}
	}
}

// anyStands asks nodes whether they stand for election.
func (w *Watch) anyStands(ctx context.Context, ids []string) bool {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	answers := make(chan bool, len(ids))
	asked := 0
	for _, s := range voters(w.o.Configuration()) {
		if slices.Contains(ids, string(s.ID)) {
			asked++
			w.spawn(func(context.Context) {
				data, err := w.o.Port.Call(ctx, string(s.Address), stands, nil)
				answers <- err == nil && string(data) == "true"
			})
		}
	}
	for range asked {
		select {
		case yes := <-answers:
			if yes {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// standing answers whether this node stands for election, is about to, or was elected. A negative
// answer is binding: see takeTurn.
func (w *Watch) standing(context.Context, string, []byte) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	state := w.o.Raft.State()
	yes := state == raft.Candidate || state == raft.Leader || time.Since(w.turnTaken) < 2*turn
	if !yes {
		w.conceded = time.Now()
	}
	return json.Marshal(yes)
}

// leaderless tells whether this node knows of no leader and doesn't stand itself.
func (w *Watch) leaderless() bool {
	_, leader := w.o.Raft.LeaderWithID()
	return leader == "" && w.o.Raft.State() == raft.Follower
}

// elect has this node stand for election, for a reason that is logged.
func (w *Watch) elect(ctx context.Context, why, leader string, term uint64) {
	w.count(func(s *Stats) { s.Elections++ })
	w.log.Info(why, "leader", leader, "term", term, "host_absent", w.Absent(leader))
	if err := w.o.Elect(ctx); err != nil && ctx.Err() == nil {
		w.log.Warn("cannot start an election", "error", err)
	}
}

// Stats counts what a Watch saw.
type Stats struct {
	StreamEnds uint64 `help:"Raft streams that another node closed."`
	Looks      uint64 `help:"Liveness checks of the leader after one of its Raft streams closed."`
	Deaths     uint64 `help:"Exits of other nodes' processes that this node detected."`
	Heard      uint64 `help:"Process exit reports received from other nodes."`
	Silences   uint64 `help:"Elections that this node started because the leader's heartbeat timed out on a majority."`
	Elections  uint64 `help:"Elections that this node started without waiting for a heartbeat to time out."`
	Deposed    uint64 `help:"Times that another node was elected while this leader was running, without a planned switchover."`
}

// count changes the Stats.
func (w *Watch) count(change func(*Stats)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.stats)
}

// Stats returns the counters of this moment.
func (w *Watch) Stats() (now Stats) {
	w.count(func(s *Stats) { now = *s })
	return now
}
