package consensus

import "github.com/hashicorp/raft"

// retainFactor bounds the log that is kept for a lagging follower, as a multiple of
// raft.Config.TrailingLogs.
const retainFactor = 32

// compaction is the raft.LogStore that the library sees. On the leader it keeps the entries
// that a reachable follower still needs. Raft compacts without regard to followers, so a
// snapshot transfer that outlasts the trailing log would repeat for ever
// (hashicorp/consul#9609).
type compaction struct {
	raft.LogStore
	n *Node
}

func (c compaction) IsMonotonic() bool {
	m, ok := c.LogStore.(raft.MonotonicLogStore)
	return ok && m.IsMonotonic()
}

func (c compaction) DeleteRange(from, to uint64) error {
	last, err := c.LastIndex()
	if err != nil {
		return err
	}
	if r := c.n.Raft(); r != nil && to < last && r.State() == raft.Leader {
		keep := to + 1
		for _, s := range r.GetConfiguration().Configuration().Servers {
			if f, ok := c.n.followers.get(r.CurrentTerm(), s.ID); ok && !f.unreachable {
				keep = min(keep, f.needs)
			}
		}
		limit := last - min(last, retainFactor*r.ReloadableConfig().TrailingLogs)
		if keep = min(max(keep, limit), to+1); keep <= from {
			return nil
		}
		to = keep - 1
	}
	return c.LogStore.DeleteRange(from, to)
}
