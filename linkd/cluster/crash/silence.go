package crash

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// silence is the peer call by which nodes ask each other whether they hear the
// leader.
const silence = "silence"

// Unheard is what one node says of a leader that another one doesn't hear.
type Unheard struct {
	Leader string
	Term   uint64 // in which it leads
	Silent bool   // the node hasn't heard it either
	Report Report // what counts when the next leader is chosen
	// Resigned is true if the leader has reported that it has stepped down.
	Resigned bool `json:",omitempty"`
}

// listen has a silent leader replaced once a majority of the voters has heard
// nothing of it for its time (see timeLeft). Raft's followers decide alone, each
// after one to two timeouts, and then refuse each other while one of them still
// trusts the leader; those that ask each other needn't wait for that.
func (w *Watch) listen(ctx context.Context) {
	if w.o.Patience <= 0 {
		return
	}
	for ctx.Err() == nil {
		select {
		case <-time.After(w.nextLook()):
		case <-w.lookNow:
		case <-ctx.Done():
			return
		}
		w.suspectHost()
		if u, ok := w.unheard(); ok && w.votes() {
			w.inquire(ctx, u)
		}
	}
}

// nextLook is the time until listen has something to do.
func (w *Watch) nextLook() time.Duration {
	often, seldom := w.o.Patience/128, w.o.Patience/8
	silence := time.Since(w.o.Raft.LastContact())
	if w.o.Hosts != nil && silence < w.suspectAfter() && w.resigned() == nil {
		return w.suspectAfter() - silence
	}
	wait := w.suspectAfter()
	// Each voter's time ends at one of these two limits, and a moment apart from the others'.
	for _, left := range []time.Duration{w.timeLeft(), w.o.Patience + w.extension() - silence} {
		switch {
		case left > 0:
			wait = min(wait, left)
		case left > -seldom:
			wait = min(wait, often)
		default:
			wait = min(wait, seldom)
		}
	}
	return max(wait, time.Millisecond)
}

// unheard tells whether this node follows a leader that it hasn't heard for its
// time.
func (w *Watch) unheard() (Unheard, bool) {
	_, id := w.o.Raft.LeaderWithID()
	u := Unheard{Leader: string(id), Term: w.o.Raft.CurrentTerm()}
	if r := w.resigned(); r != nil {
		u.Resigned = r.term == u.Term
	}
	silent := w.o.Raft.State() == raft.Follower && w.silent()
	return u, silent && u.Leader != "" && u.Leader != w.o.Port.NodeID()
}

// inquire asks the other voters whether they hear the leader, and stands for
// election if a majority doesn't.
func (w *Watch) inquire(ctx context.Context, u Unheard) {
	all := voters(w.o.Configuration())
	for began := time.Now(); ; clock.Sleep(ctx, w.o.Patience/8) {
		reports, hearing := w.ask(ctx, u, all)
		place := rank(w.o.Port.NodeID(), reports)
		if place < 0 || len(reports) <= len(all)/2 {
			return
		}
		// Those that heard its last heartbeats a little later agree a little later: all
		// of them know then who comes first.
		if hearing && time.Since(w.o.Raft.LastContact()) < w.o.Patience*3/2 {
			return
		}
		if now, still := w.unheard(); !still || now.Leader != u.Leader || now.Term != u.Term {
			return
		}
		// The one before asks, too, within a tick, and waits for the answers. If it gives the
		// leader up by itself before that, its turn comes late, and it is asked again here.
		if time.Since(began) >= time.Duration(place)*w.o.Patience/2 {
			break
		}
	}
	if w.o.Postponed() {
		return
	}
	w.count(func(s *Stats) { s.Silences++ })
	w.o.Noticed(Missed, Process{Node: u.Leader})
	w.stood.Store(u.Term)
	w.elect(ctx, "starting election: the leader's heartbeat timed out on a majority", u.Leader, u.Term)
}

// ask collects the reports of all voters that don't hear the leader, this node's
// own among them, and tells whether another one answered that hears it.
func (w *Watch) ask(ctx context.Context, u Unheard, all []raft.Server) (reports map[string]Report, hearing bool) {
	ctx, cancel := context.WithTimeout(ctx, min(w.o.Patience/4, callLimit))
	defer cancel()
	question, err := json.Marshal(u)
	if err != nil {
		return nil, false
	}
	reports = make(map[string]Report)
	var mu sync.Mutex
	var asked sync.WaitGroup
	for _, s := range all {
		switch id := string(s.ID); id {
		case u.Leader:
		case w.o.Port.NodeID():
			mu.Lock()
			reports[id] = w.report(Process{Node: u.Leader})
			mu.Unlock()
		default:
			asked.Go(func() {
				data, err := w.o.Port.Call(ctx, string(s.Address), silence, question)
				var theirs Unheard
				if err != nil || json.Unmarshal(data, &theirs) != nil {
					return
				}
				mu.Lock()
				defer mu.Unlock()
				if theirs.Silent {
					reports[id] = theirs.Report
				} else {
					hearing = true
				}
			})
		}
	}
	asked.Wait()
	return reports, hearing
}

// answer says whether this node hears a leader that another one asks about.
func (w *Watch) answer(_ context.Context, _ string, data []byte) ([]byte, error) {
	var asked Unheard
	if err := json.Unmarshal(data, &asked); err != nil {
		return nil, fmt.Errorf("decode a leader timeout query: %w", err)
	}
	if asked.Resigned {
		w.noteResignation(asked.Leader, asked.Term)
	}
	own, silent := w.unheard()
	own.Silent = silent && own.Leader == asked.Leader
	own.Report = w.report(Process{Node: asked.Leader})
	if w.o.Raft.State() == raft.Candidate {
		// If it gave the leader up by itself, it asks for pre-votes, which the others
		// refuse. Its turn comes late; it is no hindrance to theirs.
		own.Silent, own.Report.Successor = w.extension() == 0 || w.silent(), w.stood.Load() < asked.Term
	}
	own.Silent = own.Silent && own.Term == asked.Term
	if own.Silent {
		w.agreed.Store(&asked)
	}
	return json.Marshal(own)
}

// Unplanned reports whether this node has started the election of a term because the leader was silent.
func (w *Watch) Unplanned(term uint64) bool { return w.stood.Load()+1 == term }
