package consensus

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store/checksum"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// journal is a state machine that lists what it applies and restores.
type journal struct {
	raft.FSM
	mu   sync.Mutex
	seen []string
}

func (j *journal) Apply(l *raft.Log) any {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.seen = append(j.seen, string(l.Data))
	return nil
}

func (j *journal) Restore(r io.ReadCloser) error {
	data, err := io.ReadAll(r)
	j.Apply(&raft.Log{Data: data})
	return err
}

type monotonicLog struct{ *raft.InmemStore }

func (monotonicLog) IsMonotonic() bool { return true }

// scripted is one real follower, whose leaders are played by the test.
type scripted struct {
	*Node
	t       *testing.T
	state   *journal
	leader  *raft.InmemTransport
	members raft.Configuration
	snaps   raft.SnapshotStore
}

func withFollower(t *testing.T, test func(*scripted)) {
	synctest.Test(t, func(t *testing.T) {
		f := &scripted{t: t, state: new(journal), members: raft.Configuration{Servers: []raft.Server{{ID: "f", Address: "f"}, {ID: "l", Address: "l"}}}}
		_, wire := raft.NewInmemTransport("f")
		_, f.leader = raft.NewInmemTransport("l")
		f.leader.Connect("f", wire)
		c, logs, snaps := raft.DefaultConfig(), monotonicLog{raft.NewInmemStore()}, raft.NewInmemSnapshotStore()
		c.LocalID, c.Logger, f.snaps = "f", hclog.NewNullLogger(), snaps
		err := raft.BootstrapCluster(c, logs, logs, snaps, wire, f.members)
		if err == nil {
			f.Node, err = Start(c, f.state, logs, logs, snaps, wire)
		}
		if err != nil {
			t.Fatal(err)
		}
		defer f.Shutdown()
		test(f)
	})
}

var fromLeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("l"), Addr: []byte("l")}

// request has entries of the leader's term after prev, whose data is "index/term".
func request(term, prev, prevTerm, entries, commit uint64) *raft.AppendEntriesRequest {
	q := &raft.AppendEntriesRequest{RPCHeader: fromLeader, Term: term, PrevLogEntry: prev, PrevLogTerm: prevTerm, LeaderCommitIndex: commit}
	for i := prev + 1; i <= prev+entries; i++ {
		l := &raft.Log{Index: i, Term: term, Data: fmt.Appendf(nil, "%d/%d", i, term)}
		checksum.Seal(l)
		q.Entries = append(q.Entries, l)
	}
	return q
}

func (f *scripted) accepts(q *raft.AppendEntriesRequest) {
	f.t.Helper()
	var a raft.AppendEntriesResponse
	if err := f.leader.AppendEntries("f", "f", q, &a); err != nil || !a.Success {
		f.t.Fatalf("the append after entry %d was rejected (%v)", q.PrevLogEntry, err)
	}
}

func (f *scripted) snapshot(term, index uint64, data io.Reader) error {
	q := &raft.InstallSnapshotRequest{
		RPCHeader: fromLeader, SnapshotVersion: 1, Term: term, LastLogIndex: index, LastLogTerm: term,
		Configuration: raft.EncodeConfiguration(f.members), ConfigurationIndex: 1, Size: int64(len("snapshot")),
	}
	var a raft.InstallSnapshotResponse
	if err := f.leader.InstallSnapshot("f", "f", q, &a, data); err != nil || a.Success {
		return err
	}
	return errors.New("the snapshot was rejected")
}

func (f *scripted) installs(term, index uint64) {
	f.t.Helper()
	if err := f.snapshot(term, index, strings.NewReader("snapshot")); err != nil {
		f.t.Fatal(err)
	}
}

func (f *scripted) hasApplied(want ...string) {
	f.t.Helper()
	synctest.Wait()
	if !slices.Equal(f.state.seen, want) {
		f.t.Errorf("applied %q, want %q", f.state.seen, want)
	}
}

// hashicorp/raft#697, with a stale tail that ends before, at and beyond the snapshot.
func TestSnapshotOverAStaleTail(t *testing.T) {
	for _, tail := range []uint64{2, 4, 9} {
		withFollower(t, func(f *scripted) {
			f.accepts(request(2, 1, 1, tail, 0))
			f.installs(3, 5)
			if last := f.Raft().LastIndex(); last != 5 {
				f.t.Errorf("with a tail of %d, the follower votes with last index %d", tail, last)
			}
			f.accepts(request(3, 5, 3, 2, 7))
			f.hasApplied("snapshot", "6/3", "7/3")
		})
	}
}

func TestRepeatedSnapshotKeepsAcknowledgedEntries(t *testing.T) {
	withFollower(t, func(f *scripted) {
		f.installs(2, 5)
		f.accepts(request(2, 5, 2, 2, 0))
		f.installs(2, 5)
		f.installs(2, 6) // the log has this entry
		f.accepts(request(2, 7, 2, 0, 7))
		f.hasApplied("snapshot", "6/2", "7/2")
	})
}

// The response to the first append after a snapshot is lost, so the leader repeats it.
func TestAppendThatOverlapsTheSnapshot(t *testing.T) {
	withFollower(t, func(f *scripted) {
		f.installs(2, 5)
		f.accepts(request(2, 5, 2, 1, 0))
		f.accepts(request(2, 5, 2, 2, 0))
		f.accepts(request(2, 3, 2, 5, 8))
		f.hasApplied("snapshot", "6/2", "7/2", "8/2")
	})
}

func TestStalledSnapshotDoesNotBlockTheNextLeader(t *testing.T) {
	withFollower(t, func(f *scripted) {
		data, sender := io.Pipe()
		defer sender.Close()
		if err := f.snapshot(2, 5, data); err == nil {
			f.t.Fatal("a snapshot without data was installed")
		}
		f.accepts(request(3, 1, 1, 1, 2))
		f.hasApplied("2/3")
	})
}

func TestUnmatchedEntriesAreNotCommitted(t *testing.T) {
	withFollower(t, func(f *scripted) {
		f.accepts(request(2, 1, 1, 2, 0))
		f.accepts(request(3, 2, 2, 0, 3)) // the new leader's entry 3 is another one
		f.hasApplied("2/2")
	})
}

func TestCorruptEntryIsRejected(t *testing.T) {
	withFollower(t, func(f *scripted) {
		q := request(2, 1, 1, 2, 3)
		q.Entries[1].Data[0] ^= 1
		if err := f.leader.AppendEntries("f", "f", q, new(raft.AppendEntriesResponse)); !errors.Is(err, checksum.ErrMismatch) {
			f.t.Errorf("the append returned %v", err)
		}
		f.accepts(request(2, 1, 1, 2, 3))
		f.hasApplied("2/2", "3/2")
	})
}

func TestLargeAppendIsSplit(t *testing.T) {
	withFollower(t, func(f *scripted) {
		q := request(2, 1, 1, 5, 6)
		for i, kib := range []int{300, 100, 100, 100, 1} {
			q.Entries[i].Data, q.Entries[i].Extensions = make([]byte, kib<<10), nil
			checksum.Seal(q.Entries[i])
		}
		var counts []int
		for _, part := range split(q) {
			f.accepts(part)
			counts = append(counts, len(part.Entries))
		}
		if synctest.Wait(); !slices.Equal(counts, []int{1, 2, 2}) || f.Raft().CommitIndex() != 6 {
			f.t.Errorf("parts of %v entries committed up to %d", counts, f.Raft().CommitIndex())
		}
	})
}

func TestCandidateGrantsNoPreVoteForItsOwnTerm(t *testing.T) {
	withFollower(t, func(f *scripted) {
		grants := func(term uint64) bool {
			var a raft.RequestPreVoteResponse
			q := &raft.RequestPreVoteRequest{RPCHeader: fromLeader, Term: term, LastLogIndex: 9, LastLogTerm: 1}
			if err := f.leader.RequestPreVote("f", "f", q, &a); err != nil {
				f.t.Fatal(err)
			}
			return a.Granted
		}
		if err := f.leader.TimeoutNow("f", "f", &raft.TimeoutNowRequest{RPCHeader: fromLeader}, new(raft.TimeoutNowResponse)); err != nil {
			f.t.Fatal(err)
		}
		synctest.Wait()
		term := f.Raft().CurrentTerm()
		if grants(term) || !grants(term+1) {
			f.t.Errorf("granted for its term: %t; for the next: %t", grants(term), grants(term+1))
		}
		time.Sleep(f.config.ElectionTimeout)
		if !grants(term) {
			f.t.Error("a node that has missed the election is refused for good")
		}
	})
}
