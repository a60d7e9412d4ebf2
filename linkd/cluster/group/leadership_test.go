package group

import (
	"context"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
	"google.golang.org/protobuf/proto"
)

// moving is a Raft whose term moves on while the barrier is waited for.
type moving struct{ term, by uint64 }

func (m *moving) CurrentTerm() uint64               { return m.term }
func (m *moving) Barrier(time.Duration) raft.Future { m.term += m.by; return m }
func (m *moving) Error() error                      { return nil }

// Leadership may be lost, and gained by another node, while the log is applied.
func TestDutiesRunWithTheTermOfTheirElection(t *testing.T) {
	for by, want := range map[uint64]bool{0: true, 1: false} {
		r := &moving{term: 7, by: by}
		if still, err := holds(r, r.term); err != nil || still != want {
			t.Errorf("the term moved on by %d: duties run: %v, %v", by, still, err)
		}
	}
}

// A leader may go before the level that all nodes support is raised: its duty ends,
// though there is still something to do. Else neither a stop nor a change of leaders
// would ever end.
func TestRaiseLevelEndsWithLeadership(t *testing.T) {
	r := replica.New(clock.NewLogClock(clock.System()), func(err error) { t.Error(err) })
	entry, err := proto.Marshal(&fsmpb.Entry{TimeMs: 1, Level: 1, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(&raft.Log{Index: 1, Type: raft.LogCommand, Data: entry})
	if v := r.View(); common(v) <= v.Level() {
		t.Fatalf("nothing to raise: level %d, common %d", v.Level(), common(v))
	}
	g := &Group{replica: r, proposer: proposer.New(proposer.Options{})}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := g.raiseLevel(ended); err != nil {
		t.Error(err)
	}
}
