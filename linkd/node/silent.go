package node

import (
	"context"
	"strconv"
)

// methodSilent asks the leader whether a member is silent.
const methodSilent = "silent"

// Unheard reports whether another node has sent this one nothing for about a heartbeat timeout.
// That is significant only between a leader and a follower, of this term or the last.
func (n *Node) Unheard(id string) bool {
	return id != n.o.ID && n.port.Silence(id) >= n.o.Timing.Heartbeat*9/10
}

// Excluded reports whether the leader, and so the majority, goes on without a silent node. It is
// false if that cannot be established at once.
func (n *Node) Excluded(ctx context.Context, id string) bool {
	address, leader := n.Late().LeaderWithID()
	switch {
	case leader == "" || string(leader) == id || !n.Unheard(id):
		return false
	case string(leader) == n.o.ID:
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, n.o.Timing.Patience())
	defer cancel()
	response, err := n.port.Call(ctx, string(address), methodSilent, []byte(id))
	return err == nil && string(response) == "true"
}

func (n *Node) answerSilent(_ context.Context, _ string, id []byte) ([]byte, error) {
	return strconv.AppendBool(nil, n.Role().Leading() && n.Unheard(string(id))), nil
}
