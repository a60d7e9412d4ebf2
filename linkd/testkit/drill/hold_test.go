package drill

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
)

// undoHeldUpgrade takes three voters and two edges to this version under a hold, and back to the last release.
func undoHeldUpgrade(t *testing.T, release string) {
	t.Setenv(levelhold.Variable, fmt.Sprint(fsm.MaxLevel-1))
	s := newStage(t, SceneOptions{Rate: 12, Agents: 60, Named: true, Seed: 52, Release: release, Edge: true, paired: true, Apps: true, Journal: true, Serve: "any"})
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute) // sixteen restarts outlast the stage's limit on a busy machine
	defer cancel()
	s.ctx = ctx
	s.awaitCover()
	since := s.mark()

	s.reinstall(linkd, s.Cluster.Members())
	s.statusShows("the upgrade is held", "by n1, n2 and n3")
	s.awaitRaftSnapshots()
	s.ctl("token", "create", "--role", "reader", "made-on-hold")
	records := s.callRecords()

	s.reinstall(release, s.Cluster.Members())
	s.everyEventTold(since)
	if kept := s.callRecords(); len(records) < 100 || slices.ContainsFunc(records, func(r string) bool { return !slices.Contains(kept, r) }) {
		t.Errorf("the release has %d call records, which lack some of the %d from before", len(kept), len(records))
	}
	if tokens := s.ctl("token", "list"); !strings.Contains(tokens, "made-on-hold") {
		t.Errorf("the release has these tokens:\n%s", tokens)
	}
	for _, n := range s.Cluster.Members() {
		if aside, _ := filepath.Glob(filepath.Join(n.Data, "aside-*")); len(aside) > 0 {
			t.Errorf("%s did not use its data: %v", n.ID, aside)
		}
	}
	for _, c := range s.TServers {
		if lost := c.Report().Lost; lost > 0 {
			t.Errorf("%s received messagesLost %d times", c.Name(), lost)
		}
	}

	s.reinstall(linkd, slices.Concat(s.Cluster.Edges, s.Cluster.Nodes[:1]))
	t.Setenv(levelhold.Variable, "")
	s.reinstall(linkd, s.Cluster.Nodes[1:])
	s.statusShows("the upgrade is held", "n2 has no hold")
	s.reinstall(linkd, s.Cluster.Nodes[:1])
	s.until("the upgrade is final", func(context.Context) bool { return s.status(s.leader()).Level == fsm.MaxLevel })
}

func (s *stage) awaitCover() {
	s.t.Helper()
	s.statusShows("Survives the loss")
}

// reinstall restarts nodes in turn with another program.
func (s *stage) reinstall(program string, nodes []*Process) {
	s.t.Helper()
	for _, n := range nodes {
		if err := n.Terminate(s.ctx); err != nil {
			s.t.Errorf("stop %s: %v", n.ID, err)
		}
		n.command[0] = program
		s.restart(n)
		s.recovered()
		s.awaitCover()
	}
	s.judge("the restarts with " + program)
}

// awaitRaftSnapshots waits until every member has written a new one.
func (s *stage) awaitRaftSnapshots() {
	s.t.Helper()
	began := time.Now()
	isNew := func(file string) bool {
		info, err := os.Stat(file)
		return err == nil && info.ModTime().After(began)
	}
	for _, n := range s.Cluster.Members() {
		for {
			files, _ := filepath.Glob(filepath.Join(n.Data, "snapshots", "*[0-9]", "meta.json"))
			if slices.ContainsFunc(files, isNew) {
				break
			}
			if err := sleep(s.ctx, time.Second); err != nil {
				s.t.Fatalf("%s has written no Raft snapshot: %v", n.ID, err)
			}
		}
	}
}

func (s *stage) callRecords() []string {
	s.t.Helper()
	lines := strings.Split(s.ctl("calls", "history", "--csv", "--numbers"), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return strings.Count(line, ",") < 5 }) // notes on the coverage
}
