package links

import (
	"context"

	"github.com/holdline/holdline/linkd/cluster/crash"
)

// Node implements driver.State.
func (s driverState) Node() string { return s.m.o.NodeID }

// UnresponsiveNodes implements driver.State.
func (s driverState) UnresponsiveNodes() (ids []string) {
	for n := range s.view().CoreNodes() {
		if s.m.o.Peers.Unheard(n.Id) {
			ids = append(ids, n.Id)
		}
	}
	return ids
}

// Responds implements driver.State.
func (s driverState) Responds(ctx context.Context, node string) bool {
	return s.m.o.Peers.Vital(ctx, node) == crash.Alive
}
