package consensus

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
)

// withHistory runs a test on a follower in term 3. It has applied entries 2 to 4 of term 2, and 5 to 7
// of term 3, and has stored 8 and 9.
func withHistory(t *testing.T, test func(*scripted)) {
	withFollower(t, func(f *scripted) {
		f.accepts(request(2, 1, 1, 3, 4))
		f.accepts(request(3, 4, 2, 5, 7))
		synctest.Wait()
		test(f)
	})
}

func (f *scripted) send(q *raft.AppendEntriesRequest) {
	_ = f.leader.AppendEntries("f", "f", q, new(raft.AppendEntriesResponse)) // the tests check its effect
}

func (f *scripted) compact(through uint64) {
	if err := f.logs.DeleteRange(1, through); err != nil {
		f.t.Fatal(err)
	}
}

func withOtherData(q *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	for _, l := range q.Entries {
		l.Data, l.Extensions = []byte("other"), nil
		checksum.Seal(l)
	}
	return q
}

func TestAnotherHistoryIsDetected(t *testing.T) {
	for name, contradict := range map[string]func(*scripted){
		"a later term opens below the applied index": func(f *scripted) { f.send(request(4, 4, 2, 1, 0)) },
		"the previous entry has a later term":        func(f *scripted) { f.send(request(4, 7, 4, 0, 0)) },
		"the previous entry has an earlier term":     func(f *scripted) { f.send(request(4, 7, 2, 1, 0)) },
		"the same term opens earlier":                func(f *scripted) { f.send(request(3, 3, 2, 1, 0)) },
		"the same term has other applied commands":   func(f *scripted) { f.send(withOtherData(request(3, 4, 2, 1, 0))) },
		"the same term has other stored commands":    func(f *scripted) { f.send(withOtherData(request(3, 7, 3, 1, 0))) },
		"a compacted entry has a later term":         func(f *scripted) { f.compact(3); f.send(request(3, 2, 3, 0, 0)) },
		"an installed snapshot has an earlier term":  func(f *scripted) { f.installs(3, 20); f.send(request(4, 12, 4, 0, 0)) },
		"a snapshot ends below the applied index":    func(f *scripted) { _ = f.snapshot(4, 6, strings.NewReader("snapshot")) },
	} {
		t.Run(name, func(t *testing.T) {
			withHistory(t, func(f *scripted) {
				contradict(f)
				if f.Divergence() == nil {
					f.t.Error("the follower has found no contradiction")
				}
			})
		})
	}
}

func TestOrdinaryRequestsShowNoOtherHistory(t *testing.T) {
	for name, c := range map[string]struct {
		send       func(*scripted)
		unverified bool
	}{
		"a repeated append":             {send: func(f *scripted) { f.accepts(request(3, 4, 2, 5, 7)) }},
		"an old commit notice":          {send: func(f *scripted) { f.accepts(request(3, 3, 2, 0, 3)) }},
		"a deposed leader's entries":    {send: func(f *scripted) { f.send(request(2, 4, 2, 3, 0)) }},
		"a deposed leader's snapshot":   {send: func(f *scripted) { _ = f.snapshot(2, 6, strings.NewReader("snapshot")) }},
		"a new leader replaces a tail":  {send: func(f *scripted) { f.accepts(withOtherData(request(4, 7, 3, 3, 10))) }},
		"a new leader probes that tail": {send: func(f *scripted) { f.send(request(5, 9, 4, 1, 0)) }},
		"a repeated snapshot":           {send: func(f *scripted) { f.installs(3, 20); f.installs(3, 20) }},
		"a corrupt repetition": {send: func(f *scripted) {
			q := request(3, 4, 2, 1, 0)
			q.Entries[0].Data[0] ^= 1
			f.send(q)
		}},
		"compacted entries":                {func(f *scripted) { f.compact(6); f.accepts(request(3, 4, 2, 5, 9)) }, true},
		"compaction up to a later term":    {func(f *scripted) { f.compact(7); f.accepts(request(3, 3, 2, 0, 0)) }, true},
		"an append across a snapshot":      {func(f *scripted) { f.installs(3, 20); f.accepts(request(3, 18, 3, 4, 22)) }, true},
		"an append across a replaced tail": {func(f *scripted) { f.installs(4, 8); f.accepts(request(4, 7, 3, 3, 10)) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			withHistory(t, func(f *scripted) {
				c.send(f)
				if err := f.Divergence(); err != nil {
					f.t.Error(err)
				}
				if got := f.TakeUnverified(); got != c.unverified {
					f.t.Errorf("unverified is %t, want %t", got, c.unverified)
				}
			})
		})
	}
}

func TestNodeWithAnotherHistoryNeitherFollowsNorVotes(t *testing.T) {
	withHistory(t, func(f *scripted) {
		f.send(request(4, 4, 2, 1, 0))
		heartbeat := make(chan raft.RPCResponse, 1)
		f.heartbeat(raft.RPC{Command: request(3, 0, 0, 0, 0), RespChan: heartbeat})
		vote := &raft.RequestVoteRequest{RPCHeader: fromLeader, Term: 5, LastLogIndex: 99, LastLogTerm: 4, LeadershipTransfer: true}
		for name, err := range map[string]error{
			"heartbeat": (<-heartbeat).Error,
			"append":    f.leader.AppendEntries("f", "f", request(4, 9, 3, 1, 10), new(raft.AppendEntriesResponse)),
			"snapshot":  f.snapshot(4, 20, strings.NewReader("snapshot")),
			"vote":      f.leader.RequestVote("f", "f", vote, new(raft.RequestVoteResponse)),
		} {
			if !errors.Is(err, ErrDiverged) {
				f.t.Errorf("%s: got %v", name, err)
			}
		}
		time.Sleep(3 * f.config.HeartbeatTimeout)
		if leader, _ := f.Raft().LeaderWithID(); leader != "" {
			f.t.Errorf("it still follows %s", leader)
		}
		f.hasApplied("2/2", "3/2", "4/2", "5/3", "6/3", "7/3")
	})
}
