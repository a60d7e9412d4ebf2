package node

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/consensus"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet"
)

const (
	methodProgress = "progress"
	// attend is the time between two looks of the leader at the members.
	attend = time.Second
	// steady is how many looks in a row a member must have kept up to get a vote.
	steady = 3
	// stepIn is for how long a voter must be gone until a spare takes its place.
	stepIn = 10 * time.Minute
	// rivalry is how many looks pass between two for another cluster.
	rivalry = 10
)

// voters is the leader's duty for the members: who has caught up gets a vote if one is to be
// had; for a voter that is gone for long a spare steps in; and whoever left leaves the state.
func (n *Members) voters(ctx context.Context, _ uint64) error {
	w := watched{kept: make(map[raft.ServerID]int), gone: make(map[raft.ServerID]time.Time)}
	said := ""
	for look := 1; ctx.Err() == nil; look++ {
		if clock.Sleep(ctx, attend); look%rivalry == 0 {
			n.findRival(ctx)
		}
		err := n.attend(ctx, &w)
		switch {
		case err == nil:
			said = ""
		case ctx.Err() == nil && err.Error() != said:
			said = err.Error()
			n.log.Warn("membership change failed: retrying", "error", err)
		}
	}
	return nil
}

// watched is what the leader has seen of the members.
type watched struct {
	last uint64                      // entry of its log at the last look
	kept map[raft.ServerID]int       // looks in a row at which one without a vote had all of it
	gone map[raft.ServerID]time.Time // since when one can't be reached

	// deferred counts the looks in a row at which a reserve node was ready while a listed peer was catching up.
	deferred int

	warned bool // that this node leads though it is drained
}

// look asks every member except the edges how far it is. It gives the voters, those of them that have the
// whole log, and who is ready to vote, if anybody is.
func (n *Members) look(ctx context.Context, w *watched, members []raft.Server) (votes, abreast int, ready *raft.Server) {
	last := w.last
	w.last = n.Raft().LastIndex()
	members = slices.DeleteFunc(slices.Clone(members), func(m raft.Server) bool { return m.Suffrage != raft.Voter && n.isEdge(m.ID) })
	responses := make([]*progress, len(members)) // nil: no response
	var polls sync.WaitGroup
	for i, m := range members {
		polls.Go(func() { responses[i], _ = n.ask(ctx, m) })
	}
	polls.Wait()
	var isPeerCatchingUp bool
	for i, m := range members {
		p := responses[i]
		if p != nil {
			delete(w.gone, m.ID)
		} else if _, ok := w.gone[m.ID]; !ok {
			w.gone[m.ID] = time.Now()
		}
		whole := p != nil && p.Last >= last
		if m.Suffrage != raft.Voter && p != nil && !p.Edge && n.isListed(m.ID) {
			isPeerCatchingUp = true
		}
		switch {
		case m.Suffrage == raft.Voter:
			if votes++; whole {
				abreast++
			}
		case !whole || p.Edge:
			w.kept[m.ID] = 0
		default:
			if w.kept[m.ID]++; w.kept[m.ID] >= steady && (ready == nil || n.precedes(members, m, *ready)) {
				ready = &m
			}
		}
	}
	if ready == nil || n.isListed(ready.ID) || !isPeerCatchingUp {
		w.deferred = 0
	} else if w.deferred++; w.deferred < int(stepIn/attend) { // the peer may never catch up
		ready = nil
	}
	return votes, abreast, ready
}

// precedes reports whether a gets a vote before b. A listed peer precedes a reserve node, which would otherwise
// take the vote that the operator has added for that peer. Among equals, the site with fewer voters comes first.
func (n *Members) precedes(members []raft.Server, a, b raft.Server) bool {
	if n.isListed(a.ID) != n.isListed(b.ID) {
		return n.isListed(a.ID)
	}
	return n.crowd(members, a) < n.crowd(members, b)
}

// isListed reports whether this node's file has a peer block for a member.
func (n *Node) isListed(id raft.ServerID) bool {
	return slices.ContainsFunc(n.o.Peers, func(p Peer) bool { return p.ID == string(id) })
}

func (n *Members) attend(ctx context.Context, w *watched) error {
	members, index, end, err := n.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	for node := range n.Replica().View().Nodes() {
		if !slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == node.Id }) {
			if _, err := n.Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: node.Id}}}); err != nil {
				return fmt.Errorf("delete the record of removed node %s: %w", node.Id, err)
			}
		}
	}
	if n.Drained(n.o.ID) {
		n.retire(ctx, w, members)
	}
	votes, abreast, ready := n.look(ctx, w, members)
	switch {
	case ready == nil:
		return nil
	case votes >= n.wantedVoters():
		return n.relieve(ctx, w, members, index)
	case votes > 1 && 2*abreast <= votes+1:
		// A voter that hasn't heard yet that another one votes, too, refuses its own vote to
		// it (hashicorp/raft v1.7.3): so the old ones must be enough to settle the change,
		// where there are some.
		return nil
	}
	if err := n.Raft().AddVoter(ready.ID, ready.Address, index, settle).Error(); err != nil {
		return fmt.Errorf("promote node %s to voter: %w", ready.ID, err)
	}
	n.log.Info("member promoted to voter", "member", ready.ID)
	delete(w.kept, ready.ID)
	return nil
}

// Drained tells whether a node is to keep out of leading and serving.
func (n *Node) Drained(id string) bool {
	known, _ := n.Replica().View().Node(id)
	return known.GetDrained()
}

// retire has a drained leader hand over to a voter that isn't. Until one is reachable and up
// to date, this node goes on.
func (n *Members) retire(ctx context.Context, w *watched, members []raft.Server) {
	var ids []string
	for _, m := range members {
		if m.Suffrage == raft.Voter && !n.Drained(string(m.ID)) {
			ids = append(ids, string(m.ID))
		}
	}
	if len(ids) == 0 {
		return
	}
	if err := n.Transfer(ctx, ids...); err != nil && ctx.Err() == nil && !w.warned {
		w.warned = true
		n.log.Warn("still leading although drained: leadership transfer failed", "to", strings.Join(ids, ","), "error", err)
	}
}

// relieve takes the vote of a member that is gone for long: a spare is ready.
func (n *Members) relieve(ctx context.Context, w *watched, members []raft.Server, index uint64) error {
	for _, m := range members {
		since, gone := w.gone[m.ID]
		if m.Suffrage != raft.Voter || !gone || time.Since(since) < stepIn {
			continue
		}
		if err := n.Raft().DemoteVoter(m.ID, index, settle).Error(); err != nil {
			return fmt.Errorf("demote unreachable node %s: %w", m.ID, err)
		}
		n.log.Warn("voter unreachable for too long: a spare replaces it", "member", m.ID, "for", time.Since(since).Round(time.Second))
		return nil
	}
	return nil
}

// crowd is how many voters there are at a member's site: votes are spread.
func (n *Members) crowd(members []raft.Server, of raft.Server) (count int) {
	v := n.Replica().View()
	for _, m := range members {
		if m.Suffrage == raft.Voter && known(v, m).GetSite() == known(v, of).GetSite() {
			count++
		}
	}
	return count
}

// progress is the last entry in a member's log.
func (n *Members) progress(ctx context.Context, m raft.Server) (uint64, error) {
	p, err := n.ask(ctx, m)
	if err != nil {
		return 0, err
	}
	return p.Last, nil
}

// ask requests a member's progress, and notes how its clock differs.
func (n *Members) ask(ctx context.Context, m raft.Server) (*progress, error) {
	if string(m.ID) == n.o.ID {
		return n.ownProgress(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, attend)
	defer cancel()
	asked := n.o.Clock.Now()
	answer, err := n.port.Call(ctx, string(m.Address), methodProgress, nil)
	if err != nil {
		return nil, err
	}
	p := new(progress)
	if err := json.Unmarshal(answer, p); err != nil {
		return nil, fmt.Errorf("read the replication progress of node %s: %w", m.ID, err)
	}
	if _, disk := raftnet.SplitDisk(string(m.Address)); p.Disk != disk {
		return nil, fmt.Errorf("node %s has a new data directory", m.ID)
	}
	n.clocks.Store(string(m.ID), offClock{now: time.Now(), by: p.Now.Sub(asked)})
	return p, nil
}

// progress is how far a node is, in its log and in the day.
type progress struct {
	Disk string
	Last uint64
	Now  time.Time
	Edge bool `json:",omitempty"` // it must not be promoted, whatever the state says

	Leads bool   `json:",omitempty"`
	Age   uint64 `json:",omitempty"` // of its data directory
	Boot  string `json:",omitempty"` // its process's ID
}

func (n *Node) ownProgress() *progress {
	return &progress{
		Disk: n.disk, Last: n.Late().LastIndex(), Now: n.o.Clock.Now(), Edge: n.o.Self.GetEdge(),
		Leads: n.Elected(), Age: n.age.Load(), Boot: n.port.BootID(),
	}
}

// answerProgress fails on a node with another history, so that the leader does not count on it.
func (n *Node) answerProgress(context.Context, string, []byte) ([]byte, error) {
	if n.Diverged() {
		return nil, consensus.ErrDiverged
	}
	return json.Marshal(n.ownProgress())
}
