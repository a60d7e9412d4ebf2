package consensus

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// follower is what the responses of one term have shown of another member.
type follower struct {
	position
	lag lag
	// advanced is when it last stored entries.
	advanced time.Time
}

// position is the result of the last replication call to a follower.
type position struct {
	match       uint64 // its log equals the leader's up to here
	needs       uint64 // the leader's entries from here on are needed to bring it up to date
	unreachable bool   // the call failed
}

// followers tracks replication, which Raft does not expose.
type followers struct {
	mu   sync.Mutex
	term uint64
	all  map[raft.ServerID]follower
}

// accepted notes an append that was sent at the given time, and that a follower has just accepted.
func (n *Node) accepted(id raft.ServerID, q *raft.AppendEntriesRequest, sent time.Time) {
	if len(q.Entries) > 0 {
		n.paces.stored(id, sent)
	}
	match := lastOf(q)
	n.followers.update(q.Term, id, func(f *follower) {
		f.position = position{match: match, needs: match}
		f.lag.matched(match)
		if len(q.Entries) > 0 {
			f.advanced = time.Now()
		}
	})
}

func (f *followers) set(term uint64, id raft.ServerID, p position) {
	f.update(term, id, func(f *follower) { f.position = p })
}

func (f *followers) update(term uint64, id raft.ServerID, change func(*follower)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if term < f.term {
		return
	}
	if term > f.term || f.all == nil {
		f.term, f.all = term, make(map[raft.ServerID]follower)
	}
	state := f.all[id]
	change(&state)
	f.all[id] = state
}

func (f *followers) get(term uint64, id raft.ServerID) (state follower, known bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if term == f.term {
		state, known = f.all[id]
	}
	return state, known
}

func (t transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	if isHeartbeat(q) {
		began, round := time.Now(), t.n.confirmed.advance(0)
		err := t.Transport.AppendEntries(id, to, q, a)
		if err == nil {
			t.n.paces.heartbeat(id, time.Since(began))
		}
		if err == nil && a.Success {
			t.n.confirmed.accepted(id, round)
		}
		return err
	}
	t.n.measureLag(q.Term, id)
	t.n.prepareOpening(id, to, q)
	if f, _ := t.n.followers.get(q.Term, id); t.n.isFull(q) && f.match == q.PrevLogEntry {
		t.n.refill(q)
	}
	for _, part := range split(q) {
		sent, err := t.n.appendUntilAnswered(id, to, part, a)
		if err != nil {
			return err
		}
		if !a.Success {
			t.n.followers.set(q.Term, id, position{needs: min(part.PrevLogEntry, a.LastLog)})
			return nil
		}
		t.n.accepted(id, part, sent)
	}
	return nil
}

// maxAppendBytes bounds the entries of one append, unless it has only one. Raft bounds their
// number alone, so a failure on a slow line could discard minutes of transfer.
const maxAppendBytes = 256 << 10

// split divides an append into consecutive ones of at most maxAppendBytes.
func split(q *raft.AppendEntriesRequest) (parts []*raft.AppendEntriesRequest) {
	rest, size := *q, 0
	for i, l := range q.Entries {
		if before := len(rest.Entries) - len(q.Entries[i:]); before > 0 && size+len(l.Data) > maxAppendBytes {
			part, last := rest, q.Entries[i-1]
			part.Entries = rest.Entries[:before]
			parts, size = append(parts, &part), 0
			rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = last.Index, last.Term, q.Entries[i:]
		}
		size += len(l.Data)
	}
	return append(parts, &rest)
}

func (t transport) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, q *raft.InstallSnapshotRequest, a *raft.InstallSnapshotResponse, data io.Reader) error {
	// Raft brings a removed member up to date one last time. If the node has rejoined with an empty
	// disk, it would receive the snapshot twice, each at half the speed.
	if !t.n.isMember(id, to) {
		return fmt.Errorf("%s at %s is no longer a member", id, to)
	}
	t.n.measureLag(q.Term, id)
	t.n.followers.set(q.Term, id, position{needs: q.LastLogIndex})
	err := t.Transport.InstallSnapshot(id, to, q, a, data)
	if err != nil {
		// The data cannot be sent again, so Raft learns of the failure once the follower is back.
		t.n.followers.set(q.Term, id, position{unreachable: true})
		_, _ = t.n.appendUntilAnswered(id, to, &raft.AppendEntriesRequest{RPCHeader: q.RPCHeader, Term: q.Term}, new(raft.AppendEntriesResponse))
	}
	return err
}

// appendUntilAnswered repeats a request until the follower responds, leaves the
// configuration, or the term ends. Raft doubles its pause after each failure that it sees,
// up to 10 s, and a heartbeat does not end the pause (hashicorp/vault#14153): if the other
// follower failed in that time, nothing would commit. It returns when the last attempt was sent.
func (n *Node) appendUntilAnswered(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (time.Time, error) {
	for {
		sent, round := time.Now(), n.confirmed.advance(0)
		err := n.wire.AppendEntries(id, to, q, a)
		if err == nil {
			if a.Success {
				n.confirmed.accepted(id, round)
			}
			return sent, nil
		}
		n.config.Logger.Debug("append failed, retrying", "peer", id, "error", err)
		n.followers.set(q.Term, id, position{unreachable: true})
		clock.Sleep(n.ctx, n.config.HeartbeatTimeout/10)
		if !n.leads(q.Term) || !n.isMember(id, to) {
			return sent, err
		}
	}
}

func (n *Node) isMember(id raft.ServerID, at raft.ServerAddress) bool {
	return slices.ContainsFunc(n.Membership().Servers, func(s raft.Server) bool { return s.ID == id && s.Address == at })
}
