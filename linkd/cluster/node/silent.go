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
	// methodDismissed asks a node whether it has dismissed a client's connection.
	methodDismissed = "dismissed"
)

// maxDismissed bounds the dismissed connections that a node remembers.
const maxDismissed = 1 << 16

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
	return id != n.o.ID && n.affirms(ctx, id, methodOffline, nil)
}

// Dismiss notes that this node closes a client's connection, and that the Raft log may not show why. The nonce
// is that of the connection's session.
func (n *Node) Dismiss(nonce string) { n.dismissed.Add(nonce, struct{}{}) }

// Dismissed reports whether a node says that it has dismissed a connection.
func (n *Node) Dismissed(ctx context.Context, id, nonce string) bool {
	if id == n.o.ID {
		return n.dismissed.Contains(nonce)
	}
	return n.affirms(ctx, id, methodDismissed, []byte(nonce))
}

// affirms reports whether another node responds to a request with true.
func (n *Node) affirms(ctx context.Context, id, method string, request []byte) bool {
	known, ok := n.Replica().View().Node(id)
	if !ok {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, n.probeLimit(known.RaftAddress))
	defer cancel()
	response, err := n.port.Call(ctx, known.RaftAddress, method, request)
	return err == nil && string(response) == "true"
}

func (n *Node) answerOffline(context.Context, string, []byte) ([]byte, error) {
	return strconv.AppendBool(nil, !n.Role().Live()), nil
}

func (n *Node) answerDismissed(_ context.Context, _ string, nonce []byte) ([]byte, error) {
	return strconv.AppendBool(nil, n.dismissed.Contains(string(nonce))), nil
}

func (n *Node) answerSilent(_ context.Context, _ string, id []byte) ([]byte, error) {
	return strconv.AppendBool(nil, n.Role().Leading() && n.Unheard(string(id))), nil
}
