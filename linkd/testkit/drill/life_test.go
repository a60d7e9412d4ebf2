package drill

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// linkd runs a command of linkd that must succeed.
func (s *stage) linkd(args ...string) {
	s.t.Helper()
	output := filepath.Join(s.t.TempDir(), "output")
	p, err := s.Cluster.Platform.Start(append([]string{linkd}, args...), output)
	if err == nil {
		err = p.Wait()
	}
	text, _ := os.ReadFile(output)
	s.t.Logf("$ linkd %s\n%s", strings.Join(args, " "), text)
	if err != nil {
		s.t.Fatal(err)
	}
}

// tryCtl runs a linkctl command that may fail.
func (s *stage) tryCtl(args ...string) (string, error) {
	s.t.Helper()
	var out bytes.Buffer
	status := ctl.RunOn(s.ctx, s.Cluster.Platform.Dialer(""), ctl.Std{In: strings.NewReader(""), Out: &out, Err: &out}, append([]string{"linkctl"}, args...))
	s.t.Logf("$ linkctl %s\n%s", strings.Join(args, " "), &out)
	if status != 0 {
		return out.String(), fmt.Errorf("linkctl exited with status %d", status)
	}
	return out.String(), nil
}

// ctl runs a linkctl command that must succeed, with all nodes as endpoints.
func (s *stage) ctl(args ...string) string {
	s.t.Helper()
	out, err := s.tryCtl(s.withEndpoints(args)...)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

// ctlRetrying repeats a linkctl command for as long as it fails with a text in its output.
func (s *stage) ctlRetrying(transient string, args ...string) {
	s.t.Helper()
	s.until("linkctl "+strings.Join(args, " ")+" succeeds", func(ctx context.Context) bool {
		out, err := s.tryCtl(s.withEndpoints(args)...)
		if err == nil {
			return true
		}
		if !strings.Contains(out, transient) {
			s.t.Fatal(err)
		}
		_ = sleep(ctx, time.Second)
		return false
	})
}

func (s *stage) withEndpoints(args []string) []string {
	var nodes []string
	for _, n := range s.Cluster.Nodes {
		nodes = append(nodes, n.Socket)
	}
	return append([]string{"--endpoints", strings.Join(nodes, ",")}, args...)
}

func (s *stage) lose(n *Process) {
	s.t.Helper()
	n.Kill()
	if err := os.RemoveAll(n.Data); err != nil {
		s.t.Fatal(err)
	}
}

// move gives a node that is down another Raft address, in every file.
func (s *stage) move(n *Process) {
	s.t.Helper()
	address, err := s.Cluster.Platform.Reserve()
	if err != nil {
		s.t.Fatal(err)
	}
	for _, other := range s.Cluster.Nodes {
		file, err := os.ReadFile(other.Config)
		if err == nil {
			err = os.WriteFile(other.Config, bytes.ReplaceAll(file, []byte(n.Raft), []byte(address)), 0o600)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	n.Raft = address
}

// A cluster's whole life, as operators lead it: calls go on all the time, and after each step
// the three truths are equal.
func TestWholeLife(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: times(30.0, 10), Agents: 100, Seed: 41, Spares: 1}, func(t *testing.T, s *stage) {
		n := s.Cluster.Nodes
		follower := func() *Process {
			leader, err := s.Cluster.Leader(s.ctx)
			if err != nil {
				t.Fatal(err)
			}
			for _, p := range n[:3] {
				if p != leader {
					return p
				}
			}
			return nil
		}
		s.votes(3)
		s.judge("three voters and a spare")

		p := follower()
		s.lose(p)
		s.restart(p)
		s.votes(3)
		s.judge(p.ID + " lost its disk and was started")

		p = follower()
		p.Kill()
		if err := os.WriteFile(filepath.Join(p.Data, "wal", "wal-meta.db"), []byte("not what it was"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.restart(p)
		s.votes(3)
		s.judge(p.ID + " couldn't read its log")
		if kept, _ := filepath.Glob(filepath.Join(p.Data, "aside-*", "wal")); len(kept) != 1 {
			t.Errorf("what %s had is kept in %q", p.ID, kept)
		}

		p = follower()
		p.Kill()
		s.move(p)
		s.restart(p)
		s.votes(3)
		s.judge(p.ID + " has another address")

		s.ctlRetrying("try again", "leader", "transfer")
		s.recovered()
		s.judge("another one leads")

		leader, err := s.Cluster.Leader(s.ctx)
		if err != nil {
			t.Fatal(err)
		}
		s.ctl("members", "drain", leader.ID)
		s.recovered()
		if now, err := s.Cluster.Leader(s.ctx); err != nil || now == leader {
			t.Errorf("%s leads though it is drained: %v", leader.ID, err)
		}
		s.judge(leader.ID + " is drained")
		s.ctl("members", "undrain", leader.ID)

		// A majority of the disks is lost for good. The spare has an old state, and stays out.
		last := follower()
		for _, p := range n {
			p.Kill()
			if p != last && p != n[3] {
				s.lose(p)
			}
		}
		s.linkd("recover", "--yes", "--config", last.Config)
		s.restart(last)
		s.recovered()
		s.judge("one of three is left")
		s.linkd("rejoin", "--config", n[3].Config)
		for _, p := range n {
			if p != last {
				s.restart(p)
			}
		}
		s.votes(3)
		s.recovered()
		s.judge("all are back")
		s.ctl("members")
		s.ctlRetrying("degraded", "status") // the spare and the standby links may still be catching up
	})
}

// Real nodes come and go in any order, under calls, at length: see TestNodesComeAndGo in
// linkd/cluster/node for the same in virtual time.
func TestNodesComeAndGo(t *testing.T) {
	short.Skip(t)
	steps := times(200, 0)
	if steps == 0 {
		t.Skip("takes a quarter of an hour: make soak")
	}
	s := newStage(t, SceneOptions{Rate: 30, Agents: 100, Seed: 42, Spares: 1})
	for step := range steps {
		p := s.Cluster.Nodes[s.rnd.IntN(3)]
		what := ""
		switch s.rnd.IntN(6) {
		case 0:
			what = "is killed"
			p.Kill()
		case 1:
			what = "loses its disk"
			s.lose(p)
		case 2:
			what = "moves"
			p.Kill()
			s.move(p)
		case 3:
			what = "stops"
			if err := p.Terminate(s.ctx); err != nil {
				t.Errorf("stop %s: %v", p.ID, err)
			}
		case 4:
			what = "is told to join anew"
			s.linkd("rejoin", "--config", p.Config)
			s.until("its data are set aside", func(context.Context) bool {
				_, err := os.Stat(filepath.Join(p.Data, "set-aside-at-next-start"))
				return os.IsNotExist(err)
			})
			s.until("it is back", func(ctx context.Context) bool { return p.WaitReady(ctx) == nil })
		case 5:
			what = "is removed, and joins anew"
			p.Kill()
			s.otherLeads(p)
			s.ctl("members", "remove", p.ID)
			s.linkd("rejoin", "--config", p.Config)
		}
		if !p.Running() {
			s.restart(p)
		}
		s.votes(3)
		s.recovered()
		s.judge(fmt.Sprintf("step %d: %s %s", step+1, p.ID, what))
	}
}

func (s *stage) otherLeads(p *Process) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	if err := s.otherLeader(limit, p); err != nil {
		s.t.Fatal(err)
	}
}
