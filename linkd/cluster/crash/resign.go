package crash

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// After a short network outage, a leader's lease can expire while its messages wait for TCP's next
// retransmission. They arrive after it has stepped down, and would start its followers' heartbeat timeout
// again. So it reports its resignation, which ends that time at once.

// resigns is the peer call of that report. Its payload is the term.
const resigns = "resigns"

// resignation is a follower's knowledge that the leader of a term has stepped down.
type resignation struct {
	term    uint64
	learned time.Time
}

// SteppedDown must be called when this node has ceased to lead and knows no successor. It reports that
// to the other voters in the background. They ignore it if this node has since entered a later term.
func (w *Watch) SteppedDown() {
	term := w.o.Raft.CurrentTerm()
	for _, s := range voters(w.o.Configuration()) {
		if string(s.ID) != w.o.Port.NodeID() {
			w.spawn(func(ctx context.Context) { w.reportResignation(ctx, string(s.Address), term) })
		}
	}
}

// reportResignation tries until the voter's heartbeat timeout has made the report needless.
func (w *Watch) reportResignation(ctx context.Context, address string, term uint64) {
	ctx, cancel := context.WithTimeout(ctx, 2*w.o.Patience)
	defer cancel()
	for ctx.Err() == nil && w.leaderless() && w.o.Raft.CurrentTerm() == term {
		_, err := w.o.Port.Call(ctx, address, resigns, fmt.Append(nil, term))
		if err == nil {
			return
		}
		clock.Sleep(ctx, w.o.Patience/8)
	}
}

func (w *Watch) receiveResignation(_ context.Context, from string, data []byte) ([]byte, error) {
	var term uint64
	if err := json.Unmarshal(data, &term); err != nil {
		return nil, fmt.Errorf("decode a leader's resignation: %w", err)
	}
	w.noteResignation(from, term)
	return nil, nil
}

// noteResignation ignores all but the first report about this node's present leader.
func (w *Watch) noteResignation(node string, term uint64) {
	_, leader := w.o.Raft.LeaderWithID()
	if leader != raft.ServerID(node) || term != w.o.Raft.CurrentTerm() || w.resigned() != nil {
		return
	}
	w.resignation.Store(&resignation{term, time.Now()})
	select {
	case w.lookNow <- struct{}{}:
	default:
	}
}

// resigned returns the resignation of the present term's leader, or nil.
func (w *Watch) resigned() *resignation {
	if r := w.resignation.Load(); r != nil && r.term == w.o.Raft.CurrentTerm() {
		return r
	}
	return nil
}
