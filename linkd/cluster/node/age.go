package node

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet"
)

// A data directory that is restored from an image, or cloned, has forgotten its later votes and
// acknowledgements. To detect that, each directory has an age, which rises at each start and every
// minute. A directory is a copy if another process has already registered it with that age or a higher one.

// OutdatedCopy is the reason that Options.Renounce receives for such a directory.
const OutdatedCopy = admission.CopyReason

// aging is the time between two rises of a running node's age.
const aging = time.Minute

// ages are the members' registered ages. They are stored outside the Raft log, because a node
// needs them before it has a leader.
type ages struct {
	mu    sync.Mutex
	disks map[string]ageRecord // by the directory's ID
}

// ageRecord is the age with which a process last registered a directory. Its field names are stored.
type ageRecord struct {
	Age  uint64
	Boot string // the process's ID; empty if the directory is unknown
}

// supersedes reports whether the record proves that a process runs on a copy of the directory.
func (r ageRecord) supersedes(age uint64, boot string) bool {
	return r.Boot != "" && r.Boot != boot && r.Age >= age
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

// update stores the ages in the replicated state, if they have changed.
func (a *ages) update(v *fsm.State, s *store.Store) error {
	now := make(map[string]ageRecord)
	for n := range v.Nodes() {
		now[n.Disk] = ageRecord{n.Age, n.BootId}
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

// isCopy reports whether an applicant's directory is an outdated copy. One without an ID never is.
func (n *Node) isCopy(a applicant) bool {
	return a.Disk != "" && n.recordedAge(a.ID, a.Disk).supersedes(a.Age, a.Boot)
}

// recordedAge returns the later of a directory's stored record and the one in the replicated state.
func (n *Node) recordedAge(id, disk string) ageRecord {
	n.seen.mu.Lock()
	stored := n.seen.disks[disk]
	n.seen.mu.Unlock()
	if now, ok := n.Replica().View().Node(id); ok && now.Disk == disk && now.Age >= stored.Age {
		return ageRecord{now.Age, now.BootId}
	}
	return stored
}

// voterAges returns this node's records of the voters' directories.
func (n *Node) voterAges() map[string]ageRecord {
	records := make(map[string]ageRecord)
	for _, m := range votersOf(n.KnownMembers()) {
		if _, disk := raftnet.SplitDisk(string(m.Address)); disk != "" {
			records[disk] = n.recordedAge(string(m.ID), disk)
		}
	}
	return records
}

// checkOwnAge compares this node's age with the record in another voter's join request. A voter sends
// one before it starts Raft, so the result precedes its first election. It does not overrule a leader.
func (n *Node) checkOwnAge(a applicant) {
	switch {
	case !hasMember(votersOf(n.KnownMembers()), a.ID):
	case !a.Ages[n.disk].supersedes(n.age.Load(), n.port.BootID()):
		n.admitter.observe(admission.Observation{Event: admission.PeerVouches})
	case !n.Role().LeaderKnown():
		n.admitter.observe(admission.Observation{Event: admission.PeerObjects})
	}
}

// storeAges also stores the lineage. It does nothing until this process has applied its own registration.
// Before that, its state may be an old Raft snapshot, with lower ages than the stored ones.
func (n *Node) storeAges() error {
	v := n.Replica().View()
	if self, _ := v.Node(n.o.ID); self.GetBootId() != n.port.BootID() {
		return nil
	}
	if err := n.o.Store.SetLineage(lineageOf(v)); err != nil {
		return err
	}
	return n.seen.update(v, n.o.Store)
}

// raiseAge also stores the applied index, by which the next start detects a truncated Raft log.
func (n *Node) raiseAge(applied uint64) error {
	age, err := n.o.Store.Grow(applied)
	if err == nil {
		n.age.Store(age)
	}
	return err
}

// trackAges stores the members' ages, and raises and registers this node's, until ctx ends.
func (n *Node) trackAges(ctx context.Context) {
	raised := time.Now()
	for clock.Sleep(ctx, inspectEvery); ctx.Err() == nil; clock.Sleep(ctx, inspectEvery) {
		err := n.storeAges()
		if err == nil && time.Since(raised) >= aging && n.Role().Live() {
			if err = n.raiseAge(n.Replica().View().Index()); err == nil {
				raised = time.Now()
				_, err = n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n.Self()}}})
			}
		}
		if err != nil && ctx.Err() == nil {
			n.log.Warn("cannot record the generation numbers of other nodes' data directories", "error", err)
		}
	}
}
