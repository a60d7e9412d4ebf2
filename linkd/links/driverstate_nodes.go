package links

import (
	"context"

	"github.com/holdline/holdline/linkd/crash"
)

// Node implements contract.Nodes.
func (s driverState) Node() string { return s.m.o.NodeID }

// UnheardNodes implements contract.Nodes.
func (s driverState) UnheardNodes() (ids []string) {
	for n := range s.view().CoreNodes() {
		if s.m.o.Unheard(n.Id) {
			ids = append(ids, n.Id)
		}
	}
	return ids
}

// Responds implements contract.Nodes.
func (s driverState) Responds(ctx context.Context, node string) bool {
	return s.m.o.Vital(ctx, node) == crash.Alive
}
