package drill

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// replaced waits until another node than p leads.
func (s *stage) replaced(p *Process) {
	s.t.Helper()
	s.until("another node than "+p.ID+" leads", func(context.Context) bool { return s.leader() != p })
}

// ended waits until a node's process is gone, and wants it to have failed.
func (s *stage) ended(p *Process) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	select {
	case <-p.Ended():
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.err == nil {
			s.t.Errorf("%s ended as if nothing were wrong", p.ID)
		}
	case <-limit.Done():
		s.t.Fatalf("%s goes on", p.ID)
	}
}

// A leader's disk hangs, and then another's is full. Each time the process ends, another
// node leads, and the first comes back when its disk is well again.
func TestSickDisks(t *testing.T) {
	if testing.Short() {
		t.Skip("runs three real processes")
	}
	dir := t.TempDir()
	ds := mountDisks(t, dir, 16)
	s := newStage(t, SceneOptions{Rate: times(50.0, 10), Seed: 16, Dir: dir})
	t.Cleanup(func() { // before the nodes are stopped, which would wait for their disks
		for _, d := range ds {
			d.Resume()
			d.SetFull(false)
		}
	})
	var sick *Process
	s.breakLeader("a disk that hangs", func(p *Process) {
		sick = p
		ds[p.ID].Hang()
		s.replaced(p)
		if !p.Running() {
			t.Error("the process was gone before its disk answered: the hard case was not tested")
		}
		ds[p.ID].Resume()
		s.ended(p)
	}, 20)
	s.restart(sick)
	s.judge("a disk that hung, and back")
	s.breakLeader("a full disk", func(p *Process) {
		sick = p
		ds[p.ID].SetFull(true)
		s.replaced(p)
		s.ended(p)
	}, 20)
	ds[sick.ID].SetFull(false)
	s.restart(sick)
	s.judge("a full disk, and room again")
}

// A node whose state is wrong is made the leader. It finds out, hands over, and joins anew.
func TestSickState(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: times(50.0, 10), Seed: 17}, func(t *testing.T, s *stage) {
		var odd *Process
		s.breakLeader("a wrong state", func(p *Process) {
			// The node first compares state hashes 5 s after its start, so it may lead only briefly.
			odd = s.Cluster.Nodes[(slices.Index(s.Cluster.Nodes, p)+1)%3]
			odd.injectFault("--spoil-state")
			if err := odd.Terminate(s.ctx); err != nil {
				t.Fatal(err)
			}
			s.restart(odd)
			s.transfer(odd)
			s.recovered()
			s.replaced(odd)
			s.until("its data are set aside", func(context.Context) bool {
				kept, _ := filepath.Glob(filepath.Join(odd.Data, "aside-*", "wal"))
				return len(kept) == 1
			})
			s.until("it is back", func(ctx context.Context) bool { return odd.WaitReady(ctx) == nil })
		}, 20)
		s.votes(3)
		s.judge("a wrong state, and joined anew")
		if doubt := s.doubt(odd); doubt != "" {
			t.Errorf("%s still %s", odd.ID, doubt)
		}
	})
}

// doubt is what a node says against its own state.
func (s *stage) doubt(p *Process) string {
	s.t.Helper()
	for _, m := range s.status(p).Members {
		if m.Id == p.ID {
			for _, f := range m.Findings {
				if strings.Contains(f.Text, "has a state hash mismatch") {
					return f.Text
				}
			}
		}
	}
	return ""
}
