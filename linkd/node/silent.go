package node

import (
	"context"
	"strconv"
)

const (
	// methodSilent asks the leader whether a member is silent.
	methodSilent = "silent"
	// methodOffline asks a node whether it has stopped serving clients.
	methodOffline = "offline"
)

// Unheard reports whether another node has sent this one nothing for about a heartbeat timeout, or
// since its host was found absent. That is significant only between a leader and a follower, of this term or the last.
func (n *Node) Unheard(id string) bool {
	if watch := n.crash.Load(); watch != nil && watch.Absent(id) {
		return true
	}
	return id != n.o.ID && n.port.Silence(id) >= n.o.Timing.Heartbeat*9/10
}

// Unplanned reports whether this node has stood for a term because the leader was silent.
func (n *Node) Unplanned(term uint64) bool {
	watch := n.crash.Load()
	return watch != nil && watch.Unplanned(term)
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
	ctx, cancel := context.WithTimeout(ctx, n.probeLimit(string(address)))
	defer cancel()
	response, err := n.port.Call(ctx, string(address), methodSilent, []byte(id))
	return err == nil && string(response) == "true"
}

// Offline reports whether another node says that it has stopped serving clients, as one does whose Raft
// has stalled.
func (n *Node) Offline(ctx context.Context, id string) bool {
	known, ok := n.Replica().View().Node(id)
	if !ok || id == n.o.ID {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, n.probeLimit(known.RaftAddress))
	defer cancel()
	response, err := n.port.Call(ctx, known.RaftAddress, methodOffline, nil)
	return err == nil && string(response) == "true"
}

func (n *Node) answerOffline(context.Context, string, []byte) ([]byte, error) {
	return strconv.AppendBool(nil, !n.Role().Live()), nil
}

func (n *Node) answerSilent(_ context.Context, _ string, id []byte) ([]byte, error) {
	return strconv.AppendBool(nil, n.Role().Leading() && n.Unheard(string(id))), nil
}
