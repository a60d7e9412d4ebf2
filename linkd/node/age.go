package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/store"
)

// A disk may be restored from an image, or a machine be cloned: then it has forgotten what it
// voted and acknowledged since. So each disk has an age, which rises at each start and every
// minute. Whoever is on a disk of an age that was seen already with another process is on a copy.

// aging is the time after which an image of a disk is known to be old.
const aging = time.Minute

// ages are the disks that this node has heard of, also before its Raft runs.
type ages struct {
	mu    sync.Mutex
	disks map[string]lived
}

// lived is how old a disk was when it was last heard of, and with which process.
type lived struct {
	Age  uint64
	Boot string
}

func (a *ages) load(s *store.Store) error {
	notes, err := s.Notes()
	if err == nil && len(notes) > 0 {
		err = json.Unmarshal(notes, &a.disks)
	}
	if err != nil {
		return fmt.Errorf("read the recorded generation numbers of other nodes' data directories: %w", err)
	}
	return nil
}

// update takes over what the state says, and notes it.
func (a *ages) update(v *fsm.State, s *store.Store) error {
	now := make(map[string]lived)
	for n := range v.Nodes() {
		now[n.Disk] = lived{n.Age, n.BootId}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(now) == 0 || maps.Equal(now, a.disks) {
		return nil
	}
	a.disks = now
	notes, err := json.Marshal(now)
	if err != nil {
		return err
	}
	return s.Note(notes)
}

// isCopy tells whether another process has been seen on an applicant's disk that was as old, or
// older.
func (n *Node) isCopy(a applicant) bool {
	disk := cmp.Or(a.Disk, "-")
	n.seen.mu.Lock()
	known := n.seen.disks[disk]
	n.seen.mu.Unlock()
	if now, ok := n.Replica().View().Node(a.ID); ok && now.Disk == disk && now.Age >= known.Age {
		known = lived{now.Age, now.BootId}
	}
	return disk != "-" && known.Boot != "" && known.Boot != a.Boot && known.Age >= a.Age
}

func (n *Node) grow(applied uint64) error {
	age, err := n.o.Store.Grow(applied)
	if err == nil {
		n.age.Store(age)
	}
	return err
}

// getOn raises the age of this node's disk every minute, and tells the others; and it notes
// how old theirs are.
func (n *Node) getOn(ctx context.Context) {
	grown := time.Now()
	for clock.Sleep(ctx, inspectEvery); ctx.Err() == nil; clock.Sleep(ctx, inspectEvery) {
		err := n.seen.update(n.Replica().View(), n.o.Store)
		if err == nil && time.Since(grown) >= aging && n.Role().Live() {
			if err = n.grow(n.Replica().View().Index()); err == nil {
				grown = time.Now()
				_, err = n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n.Self()}}})
			}
		}
		if err != nil && ctx.Err() == nil {
			n.log.Warn("cannot record the generation numbers of other nodes' data directories", "error", err)
		}
	}
}
