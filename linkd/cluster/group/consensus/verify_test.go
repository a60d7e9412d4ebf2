package consensus

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// blockingWire is a farWire whose heartbeats can be blocked while its appends pass.
type blockingWire struct {
	farWire
	pipelined bool
	blocked   atomic.Bool
}

func (w *blockingWire) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if isHeartbeat(q) && w.blocked.Load() {
		time.Sleep(10 * time.Second)
		return errors.New("timed out")
	}
	return w.farWire.AppendEntries(id, to, q, a)
}

func (w *blockingWire) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if !w.pipelined {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	return w.farWire.AppendEntriesPipeline(id, to)
}

func TestOnlyAppendsSentInARoundConfirmIt(t *testing.T) {
	for _, pipelined := range []bool{false, true} {
		wire := &blockingWire{pipelined: pipelined}
		wrap := func(w *raft.InmemTransport) raft.Transport {
			wire.farWire = farWire{w, neverSpoil}
			return wire
		}
		overWire(t, wrap, func(t *testing.T, leader *Node, _ func() []string) {
			time.Sleep(10 * time.Second)
			wire.blocked.Store(true)
			time.Sleep(time.Second)
			if leader.Distant() != pipelined {
				t.Fatalf("pipelined = %t, want %t", leader.Distant(), pipelined)
			}
			leader.Apply([]byte("before"), 0)
			time.Sleep(roundTrip / 2)
			round := leader.BeginRound()
			time.Sleep(roundTrip - time.Millisecond)
			if leader.IsConfirmed(round) {
				t.Errorf("pipelined %t: an earlier append confirmed the round", pipelined)
			}
			time.Sleep(time.Second)
			if !leader.IsConfirmed(round) {
				t.Errorf("pipelined %t: an idle leader's appends did not confirm the round", pipelined)
			}
		})
	}
}
