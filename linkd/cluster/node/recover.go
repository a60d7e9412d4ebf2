package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet"
)

// A cluster that lost a majority of its disks for good can't agree on anything any more. A
// person begins it anew with what one node has: two entries at the end of its log, one by
// which the state begins a new generation, and one by which this node is the only voter.
// Its disk gets another name, so that nothing reaches it that nodes of before may still send.

// strandedDisk is the disk name of an edge after a recovery. No disk has it, so the edge's data
// receives no entries, and the edge stays listed until it rejoins or is removed.
const strandedDisk = "stranded"

// Stranded reports whether a node is an edge that has not rejoined since a recovery.
func Stranded(n *fsm.Node) bool { return n.GetDisk() == strandedDisk }

func lineageOf(v *fsm.State) store.Lineage {
	return store.Lineage{Cluster: v.ClusterID(), Generation: v.Generation()}
}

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
		err = s.Judge(string(admission.VerdictMember)) // overrides an earlier rejection
	}
	if err == nil {
		err = s.SetEdge(false)
	}
	if err == nil {
		next := lineageOf(r.State)
		next.Generation++
		err = s.SetLineage(next)
	}
	if err != nil {
		return err
	}
	recovery := &fsmpb.Recover{Node: n.o.ID, WallMs: n.o.Clock.Now().UnixMilli()}
	entry := &fsmpb.Entry{TimeMs: r.State.TimeMS(), Level: fsm.LevelMembers, Commands: []*fsmpb.Command{
		{Kind: &fsmpb.Command_Recover{Recover: recovery}},
	}}
	address, _ := raftnet.SplitDisk(n.port.Raft().Addr().String())
	members := []raft.Server{{ID: raft.ServerID(n.o.ID), Address: raft.ServerAddress(raftnet.JoinDisk(address, disk))}}
	for _, m := range r.Members {
		if was := known(r.State, m); was.GetEdge() && was.Id != n.o.ID {
			at, _ := raftnet.SplitDisk(string(m.Address))
			// A stranded edge receives no entries, so its old level must not keep the cluster from serving.
			edge := &fsmpb.Node{Id: was.Id, Edge: true, Disk: strandedDisk, Level: max(was.Level, fsm.OldestLevel), RaftAddress: at}
			entry.Level, entry.Commands = fsm.LevelEdges, append(entry.Commands, &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: edge}}})
			members = append(members, raft.Server{ID: m.ID, Address: raft.ServerAddress(raftnet.JoinDisk(at, strandedDisk)), Suffrage: raft.Nonvoter})
		}
	}
	data, err := entry.MarshalVT()
	if err != nil {
		return err
	}
	return s.Logs.StoreLogs([]*raft.Log{
		{Index: r.last.Index + 1, Term: r.last.Term, Type: raft.LogCommand, Data: data},
		{Index: r.last.Index + 2, Term: r.last.Term, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(raft.Configuration{Servers: members})},
	})
}

// Survivor is another node of the cluster, as a recovery finds it.
type Survivor struct {
	ID     string
	Edge   bool
	Blank  bool   // it responds, with an empty data directory
	Copy   bool   // it responds, and its data is a rejected copy, which it sets aside by itself
	Report string // a sentence about it
}

// Lost is Survey with only the reports.
func (n *Node) Lost(ctx context.Context, r *Remains) (others []string, err error) {
	all, err := n.Survey(ctx, r)
	for _, s := range all {
		others = append(others, s.Report)
	}
	return others, err
}

// Survey queries every other node that the data, the file or a responding node knows. It fails if
// the cluster has a leader or a quorum, or if a node that can lead has a longer Raft log.
func (n *Node) Survey(ctx context.Context, r *Remains) (others []Survivor, err error) {
	c, err := n.leaderlessCensus(ctx, r.Members)
	if err != nil {
		return nil, err
	}
	if err := n.checkQuorumLost(c, r.Members); err != nil {
		return nil, err
	}
	longest := r.last.Index
	for _, id := range slices.Sorted(maps.Keys(c.addresses)) {
		s, responds := c.responses[id]
		o := Survivor{ID: id, Edge: s.Edge || r.State.IsEdge(id), Blank: s.Blank, Copy: s.Copy, Report: id}
		if o.Edge {
			o.Report = "edge " + id
		}
		switch {
		case !responds:
			o.Report += " at " + c.addresses[id] + " does not respond"
		case s.Blank:
			o.Report += " has a new, empty data directory"
		case s.Out:
			o.Report += " responds, but the cluster has rejected its data"
		default:
			o.Report += fmt.Sprintf(" responds, and its Raft log ends at entry %d", s.Last)
			if err := n.checkQuorumLost(c, s.Members); err != nil && s.Last > r.last.Index { // its members are newer
				return nil, err
			}
			if !o.Edge && s.Last > longest {
				longest = s.Last
				err = fmt.Errorf("node %s has a longer Raft log (to entry %d; this node's ends at %d): run linkd recover there", id, s.Last, r.last.Index)
			}
		}
		others = append(others, o)
	}
	return others, err
}

// leaderlessCensus fails if a node is in contact with a leader. One that has just lost its leader
// gets the time to notice.
func (n *Node) leaderlessCensus(ctx context.Context, members []raft.Server) (census, error) {
	for end := time.Now().Add(n.o.Timing.Isolation()); ; clock.Sleep(ctx, n.o.Timing.Lease) {
		c, follower := n.takeCensus(ctx, members, func(raft.ServerID) bool { return false }), ""
		if ctx.Err() != nil { // the census may lack running nodes
			return c, context.Cause(ctx)
		}
		for _, id := range slices.Sorted(maps.Keys(c.responses)) {
			if leader := c.responses[id].Leader; leader != "" && (follower == "" || leader == id) {
				follower = id
			}
		}
		if follower == "" {
			return c, nil
		}
		if leader := c.responses[follower].Leader; leader == follower || time.Now().After(end) {
			return c, fmt.Errorf("the cluster is running: node %s reports that %s leads; start linkd on this host", follower, leader)
		}
	}
}

// checkQuorumLost fails if most voters of a configuration still have their data.
func (n *Node) checkQuorumLost(c census, members []raft.Server) error {
	voters, intact := votersOf(members), 0
	if len(voters) == 1 && n.isThisDisk(voters[0]) && n.DataRejected() {
		return nil // it does not start Raft, so its cluster never has a leader that could readmit it
	}
	for _, m := range voters {
		_, disk := raftnet.SplitDisk(string(m.Address))
		if s, responds := c.responses[string(m.ID)]; n.isThisDisk(m) || responds && !s.Blank && !s.Out && s.Disk == disk {
			intact++
		}
	}
	if 2*intact > len(voters) {
		return fmt.Errorf("quorum is not lost: %d of %d voters have their data; start linkd on this host", intact, len(voters))
	}
	return nil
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
	if !n.Elected() {
		return are, are
	}
	return are, n.wantedVoters()
}
