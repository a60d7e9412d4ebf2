package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/api/release"
)

// Nodes compare their states beside the log: what a leader with a wrong state wrote
// into it would count for all. Each node judges itself alone, and none ends for it.

const (
	methodHash = "hash"
	// compareEvery is how often a node asks the others.
	compareEvery = 5 * time.Second
	// compareWithin is how long they may take to answer.
	compareWithin = 2 * time.Second
)

// hashed is a node's answer to methodHash, which asks for the hash of its state after
// an entry.
type hashed struct {
	Hash    uint64
	Version string // states are compared within one release: encodings may differ where states don't
	Commit  string // and within one commit, since builds from the repository share a version
	Doubted bool   // something speaks against it
}

func (n *Node) answerHash(_ context.Context, _ string, index []byte) ([]byte, error) {
	i, err := strconv.ParseUint(string(index), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("decode the Raft index: %w", err)
	}
	hash, ok := n.Replica().HashAfter(i)
	if !ok {
		return nil, fmt.Errorf("this node has no state hash for entry %d", i)
	}
	return json.Marshal(hashed{Hash: hash, Version: n.o.Self.GetVersion(), Commit: release.Commit(), Doubted: n.Replica().Doubt() != nil})
}

// What the others' hashes can say against a node's state, and what to do about it.
var (
	errOutvoted = errors.New("a majority has a different state hash")
	errDisputed = errors.New("state hashes differ, and there is no majority for any of them: start the missing nodes")
)

// judge compares this node's hash with the other voters'. Its own counts only if it votes.
func judge(own uint64, votes bool, others map[string]hashed, voters int) error {
	count := make(map[uint64]int)
	if votes {
		count[own] = 1
	}
	var differ []string
	for id, o := range others {
		if count[o.Hash]++; o.Hash != own {
			differ = append(differ, id)
		}
	}
	if len(differ) == 0 || 2*count[own] > voters {
		return nil // it is for the others to doubt themselves
	}
	slices.Sort(differ)
	for hash, n := range count {
		if hash != own && 2*n > voters {
			return fmt.Errorf("%w (%s)", errOutvoted, strings.Join(differ, ", "))
		}
	}
	return fmt.Errorf("%w (nodes that differ from this one: %s)", errDisputed, strings.Join(differ, ", "))
}

// compare asks the others for their hashes again and again, until ctx ends. A leader
// that has a wrong state hands over to a node that hasn't.
func (n *Node) compare(ctx context.Context) {
	var before error // that was said
	for clock.Sleep(ctx, compareEvery); ctx.Err() == nil; clock.Sleep(ctx, compareEvery) {
		own, ok := n.Replica().Hash()
		if !ok {
			continue
		}
		voters := votersOf(n.Configuration().Servers)
		others := n.hashes(ctx, voters, own.Index)
		if len(others) == 0 {
			continue
		}
		n.compared.Add(1)
		n.Replica().SetDoubt(judge(own.Hash, hasMember(voters, n.o.ID), others, len(voters)))
		now := n.Doubt()
		switch {
		case now == nil && before != nil:
			n.log.Info("state hash matches the other nodes again", "index", own.Index)
		case now != nil && (before == nil || now.Error() != before.Error()):
			n.log.Error("state hash mismatch on this node", "reason", now, "index", own.Index)
		}
		before = now
		if now != nil && !errors.Is(now, errDisputed) && n.Raft().State() == raft.Leader {
			n.yield(ctx, others)
		}
	}
}

// Doubt is what speaks against this node's state, or nil.
func (n *Node) Doubt() error { return n.Replica().Doubt() }

// StateStats says how this node's state compares with the others'.
type StateStats struct {
	Compared uint64 `help:"Times that this node's state was compared with other nodes'."`
	Doubtful int    `help:"1 if this node has a state hash mismatch."`
}

// StateStats are as of now.
func (n *Node) StateStats() StateStats {
	s := StateStats{Compared: n.compared.Load()}
	if n.Doubt() != nil {
		s.Doubtful = 1
	}
	return s
}

// hashes asks the other voters for their hash after the entry at index.
func (n *Node) hashes(ctx context.Context, voters []raft.Server, index uint64) map[string]hashed {
	ctx, cancel := context.WithTimeout(ctx, compareWithin)
	defer cancel()
	var mu sync.Mutex
	var asked sync.WaitGroup
	others := make(map[string]hashed)
	for _, s := range voters {
		if string(s.ID) == n.o.ID {
			continue
		}
		asked.Go(func() {
			var h hashed
			answer, err := n.port.Call(ctx, string(s.Address), methodHash, strconv.AppendUint(nil, index, 10))
			if err != nil || json.Unmarshal(answer, &h) != nil || h.Version != n.o.Self.GetVersion() || h.Commit != release.Commit() {
				return // it is behind, away, or of another release: next time
			}
			mu.Lock()
			defer mu.Unlock()
			others[string(s.ID)] = h
		})
	}
	asked.Wait()
	return others
}

// yield hands leadership to a voter whose state nothing speaks against. Until one is up to
// date, this node goes on.
func (n *Node) yield(ctx context.Context, others map[string]hashed) {
	var ids []string
	for id, o := range others {
		if !o.Doubted {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return
	}
	if err := n.Transfer(ctx, ids...); err != nil {
		n.log.Warn("still leading despite a state hash mismatch: leadership transfer failed", "to", strings.Join(ids, ","), "error", err)
	}
}
