package holdline

import (
	"context"
	"fmt"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Drain makes a node a witness, as linkctl members drain does.
func (c *Cluster) Drain(ctx context.Context, leader, n *Node) error {
	if _, err := leader.operator.DrainMember(ctx, connect.NewRequest(&apipb.DrainMemberRequest{Id: n.ID})); err != nil {
		return fmt.Errorf("drain %s: %w", n.ID, err)
	}
	return nil
}
