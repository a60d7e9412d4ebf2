package node

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet"
)

// census is the result of querying every node that can be found. The file's peers are not enough:
// spares may have replaced them, and the members in a stopped node's data may be outdated.
type census struct {
	addresses map[string]string   // of the other nodes, by ID
	responses map[string]standing // by ID
}

// takeCensus queries the file's peers, some members, and then the members that any response names,
// except those for which skip is true.
func (n *Node) takeCensus(ctx context.Context, members []raft.Server, skip func(raft.ServerID) bool) census {
	c := census{make(map[string]string), make(map[string]standing)}
	var mu sync.Mutex
	var queries sync.WaitGroup
	asked := make(map[Peer]bool)
	var query func(members []raft.Server) // with mu held
	query = func(members []raft.Server) {
		for _, m := range members {
			address, _ := raftnet.SplitDisk(string(m.Address))
			p := Peer{string(m.ID), address}
			if p.ID == n.o.ID || asked[p] || skip(m.ID) {
				continue
			}
			if asked[p] = true; c.addresses[p.ID] == "" {
				c.addresses[p.ID] = address
			}
			queries.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				if s, err := n.standingAt(ctx, address); err == nil && (s.ID == p.ID || s.ID == "") {
					mu.Lock()
					defer mu.Unlock()
					c.responses[p.ID] = s
					query(s.Members)
				}
			})
		}
	}
	mu.Lock()
	query(members)
	for _, p := range n.o.Peers {
		query([]raft.Server{{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(n.whereIs(p))}})
	}
	mu.Unlock()
	queries.Wait()
	return c
}
