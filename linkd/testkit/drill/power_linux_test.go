package drill

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/powerfs"
)

// disks are the nodes' data directories, each on a disk whose power can be cut.
type disks map[string]*powerfs.Disk // by node

// mountDisks lays the disks out where a cluster in dir has its data directories.
// They outlive the cluster: unmounting is the last that a test does.
func mountDisks(t *testing.T, dir string, seed uint64) disks {
	t.Helper()
	ds := disks{}
	for i := range uint64(3) {
		id := fmt.Sprintf("n%d", i+1)
		at, backing := filepath.Join(dir, id), filepath.Join(dir, "disk-"+id)
		for _, name := range []string{at, backing} {
			if err := os.Mkdir(name, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		// Syncs take as long as on a fast disk, so that a cut finds one under way.
		d, err := powerfs.Mount(backing, at, powerfs.Options{Rand: rand.New(rand.NewPCG(seed, i)), SyncTime: 2 * time.Millisecond})
		if errors.Is(err, powerfs.ErrUnavailable) {
			t.Skip(err)
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := d.Close(); err != nil {
				t.Error(err)
			}
		})
		ds[id] = d
	}
	return ds
}

// isLog tells whether a file holds a part of the Raft log.
func isLog(name string) bool { return name == "raft.db" || strings.HasSuffix(name, ".wal") }

// cut cuts the power of nodes at one moment: the processes die, and nothing that
// is on its way reaches a disk any more. It waits for a moment at which the first one has
// something on its way to its log.
func (ds disks) cut(t *testing.T, nodes ...*Process) {
	t.Helper()
	for end := time.Now().Add(10 * time.Second); !ds[nodes[0].ID].Unsynced(isLog); {
		if time.Now().After(end) {
			t.Fatalf("%s wrote nothing to its log in 10 s", nodes[0].ID)
		}
	}
	for _, n := range nodes {
		if err := n.Signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		ds[n.ID].PowerOff()
	}
	for _, n := range nodes {
		<-n.Ended()
	}
}

// back gives nodes their power back, without what was not synced, and returns how
// many unsynced writes to the Raft log the cut found.
func (s *stage) back(ds disks, when string, nodes ...*Process) int {
	s.t.Helper()
	unsynced := 0
	for _, n := range nodes {
		losses, err := ds[n.ID].PowerOn()
		if err != nil {
			s.t.Fatal(err)
		}
		for _, l := range losses {
			s.t.Logf("%s: %s: %s", when, n.ID, l)
			if isLog(l.File) {
				unsynced += l.Writes
			}
		}
		if err := n.Start(); err != nil {
			s.t.Fatal(err)
		}
	}
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	for _, n := range nodes {
		if err := n.WaitReady(limit); err != nil {
			s.t.Fatal(err)
		}
	}
	return unsynced
}

// Planted by hand, each seen to fail with all three nodes cut:
//   - Sync keeps every change unsynced: nodes don't start, bbolt finds pages that
//     are named twice.
//   - From the 1,500th write on sync keeps changes to raft.db unsynced, and all of
//     them are lost, so that each log is whole but old: the nodes start and agree,
//     and clients are told of calls again that they saw end.
//
// The leader alone would not do for either: the other two know everything.
func TestLossOfPower(t *testing.T) {
	const seed = 15
	if testing.Short() {
		t.Skip("runs three real processes")
	}
	dir := t.TempDir()
	ds := mountDisks(t, dir, seed)
	s := newStage(t, SceneOptions{Rate: times(50.0, 10), Seed: seed, Dir: dir})
	unsynced := 0
	for i := range times(3, 1) {
		when := fmt.Sprintf("loss of all power %d", i+1)
		s.breakLeader(when, func(*Process) {
			nodes := slices.Clone(s.Cluster.Nodes)
			s.rnd.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
			ds.cut(t, nodes...)
			unsynced += s.back(ds, when, nodes...)
		}, 20)
	}
	// A sync can finish between the check in cut and the power loss: cut until one was interrupted.
	for i := 0; i < times(3, 1) || unsynced == 0 && i < 8; i++ {
		when := fmt.Sprintf("loss of the leader's power %d", i+1)
		var dark *Process
		s.breakLeader(when, func(p *Process) {
			ds.cut(t, p)
			dark = p
		}, 20)
		unsynced += s.back(ds, when, dark)
		s.judge(when + ", and back")
	}
	if unsynced == 0 {
		t.Error("no cut found an unsynced write to a Raft log: nothing was tested")
	}
}
