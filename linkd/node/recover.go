package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/replica"
	"github.com/holdline/holdline/linkd/store"
	"github.com/holdline/holdline/transport/raftnet"
)

// A cluster that lost a majority of its disks for good can't agree on anything any more. A
// person begins it anew with what one node has: two entries at the end of its log, one by
// which the state begins a new generation, and one by which this node is the only member.
// Its disk gets another name, so that nothing reaches it that nodes of before may still send.

// Remains are what a disk has of its cluster.
type Remains struct {
	State   *fsm.State
	Members []raft.Server
	last    raft.Log // its index and term
}

// ReadRemains reads a disk on which no Raft runs.
func ReadRemains(s *store.Store) (_ *Remains, err error) {
	var wrong error
	state := replica.New(clock.NewLogClock(clock.System()), func(err error) { wrong = errors.Join(wrong, err) })
	r := new(Remains)
	saved, err := s.Snapshots.List()
	if err != nil {
		return nil, fmt.Errorf("list the Raft snapshots: %w", err)
	}
	for _, meta := range saved { // the newest first
		_, data, failed := s.Snapshots.Open(meta.ID)
		if failed == nil {
			failed = state.Restore(data)
		}
		if err = failed; err == nil {
			state.StoreConfiguration(meta.ConfigurationIndex, meta.Configuration)
			r.last = raft.Log{Index: meta.Index, Term: meta.Term}
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the Raft snapshots: %w", err)
	}
	end, err := s.Logs.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("read the Raft log: %w", err)
	}
	for r.last.Index < end {
		l := new(raft.Log)
		if err := s.Logs.GetLog(r.last.Index+1, l); err != nil {
			return nil, fmt.Errorf("read log entry %d: %w", r.last.Index+1, err)
		}
		state.Apply(l)
		r.last = *l
	}
	if wrong != nil {
		return nil, wrong
	}
	if r.last.Index == 0 {
		return nil, errors.New("the data directory is empty")
	}
	r.State, r.Members = state.View(), state.Configuration().Servers
	return r, nil
}

// Recover has this node, whose Raft has not run yet, begin the next generation of its cluster
// alone.
func (n *Node) Recover(r *Remains) error {
	s := n.o.Store
	disk, err := s.RenameDisk()
	if err == nil {
		err = s.Judge(isMember) // whoever said that its data are out
	}
	if err == nil {
		err = s.SetEdge(false)
	}
	if err != nil {
		return err
	}
	recovery := &fsmpb.Recover{Node: n.o.ID}
	if r.State.Level() >= fsm.LevelCallIDRanges {
		recovery.WallMs = n.o.Clock.Now().UnixMilli()
	}
	entry := &fsmpb.Entry{TimeMs: r.State.TimeMS(), Level: fsm.LevelMembers, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_Recover{Recover: recovery}},
	}}
	data, err := entry.MarshalVT()
	if err != nil {
		return err
	}
	address, _ := raftnet.SplitDisk(n.port.Raft().Addr().String())
	alone := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(n.o.ID), Address: raft.ServerAddress(raftnet.JoinDisk(address, disk))}}}
	return s.Logs.StoreLogs([]*raft.Log{
		{Index: r.last.Index + 1, Term: r.last.Term, Type: raft.LogCommand, Data: data},
		{Index: r.last.Index + 2, Term: r.last.Term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(alone)},
	})
}

// Lost fails if the cluster's majority isn't lost, as far as those say that answer now. If it
// is, others are told with what is known of them.
func (n *Node) Lost(ctx context.Context, r *Remains) (others []string, err error) {
	said, _ := n.place.ask(ctx)
	voters, well := 0, 0
	for _, m := range r.Members {
		vote := 0
		if m.Suffrage == raft.Voter {
			vote = 1
		}
		voters += vote
		id := string(m.ID)
		address, disk := raftnet.SplitDisk(string(m.Address))
		at, answers := said[id]
		switch {
		case id == n.o.ID:
			well += vote
		case !answers:
			others = append(others, fmt.Sprintf("%s at %s does not respond", id, address))
		case at.Leader != "":
			return nil, fmt.Errorf("the cluster is running: node %s is in contact with the leader %s; start linkd on this host", id, at.Leader)
		case at.Disk != disk || at.Blank:
			others = append(others, id+" has a new, empty data directory")
		default:
			well += vote
			others = append(others, fmt.Sprintf("%s responds, and its Raft log ends at entry %d", id, at.Last))
			if at.Last > r.last.Index {
				err = fmt.Errorf("node %s has a longer Raft log (to entry %d; this node's ends at %d): run linkd recover there", id, at.Last, r.last.Index)
			}
		}
	}
	if 2*well > voters {
		return nil, fmt.Errorf("quorum is not lost: %d of %d voters have their data; start linkd on this host", well, voters)
	}
	return others, err
}

// findRival looks whether a node of the file leads another cluster: one that was begun anew while
// the old one's majority lived, and was only cut off. Which one is to go on a person decides.
func (n *Members) findRival(ctx context.Context) {
	said, _ := n.place.ask(ctx)
	for id, s := range said {
		if id == n.o.ID || s.Leader != id || slices.ContainsFunc(s.Members, n.place.isThisDisk) {
			continue
		}
		if before := n.rival.Swap(&id); before == nil {
			n.log.Error("split brain: another cluster is also serving", "led_by", id)
		}
		return
	}
	n.rival.Store(nil)
}

// emptyDisk is a disk without data that has asked to join.
type emptyDisk struct {
	name string
	seen time.Time
}

// Orphaned names those who came back with empty disks, if they are so many that there will never
// be a leader again.
func (n *Node) Orphaned() (ids []string) {
	votes := 0
	for _, m := range n.Configuration().Servers {
		if m.Suffrage != raft.Voter {
			continue
		}
		votes++
		// A founding member's disk is empty at first too, but it is the one that the cluster knows.
		_, disk := raftnet.SplitDisk(string(m.Address))
		if e, ok := n.lost.Load(string(m.ID)); ok && e.(emptyDisk).name != disk && time.Since(e.(emptyDisk).seen) < silence {
			ids = append(ids, string(m.ID))
		}
	}
	if n.Role().LeaderKnown() || 2*(votes-len(ids)) > votes {
		return nil
	}
	return ids
}

// Votes are how many voters there are, and how many there are to be, as a leader has it; elsewhere
// none are missing.
func (n *Node) Votes() (are, wanted int) {
	for _, m := range n.Configuration().Servers {
		if m.Suffrage == raft.Voter {
			are++
		}
	}
	if !n.Role().Leading() {
		return are, are
	}
	return are, n.wantedVoters()
}

// Rival is who leads another cluster than this node does; empty: nobody.
func (n *Node) Rival() string {
	if id := n.rival.Load(); id != nil && n.Role().Leading() {
		return *id
	}
	return ""
}
