package node

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet"
)

// Others lists every Raft address at which another node, except an edge, may be: from the
// configuration file, from the last known membership, and from join requests.
func (n *Node) Others() (all []string) {
	all = slices.Clone(n.o.Known)
	add := func(id raft.ServerID, address raft.ServerAddress) {
		if at, _ := raftnet.SplitDisk(string(address)); string(id) != n.o.ID && !n.isEdge(id) && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	for _, p := range n.o.Peers {
		add(raft.ServerID(p.ID), raft.ServerAddress(p.Address))
		add(raft.ServerID(p.ID), raft.ServerAddress(n.whereIs(p)))
	}
	for _, m := range n.KnownMembers() {
		add(m.ID, m.Address)
		if at, err := n.ServerAddr(m.ID); err == nil {
			add(m.ID, at)
		}
	}
	return all
}

// recordAddress records the address in a join request. It fails while another process with that ID
// runs at the previous address, so that a clone cannot divert the original's traffic.
func (n *Node) recordAddress(ctx context.Context, a applicant) error {
	id, address := raft.ServerID(a.ID), raft.ServerAddress(raftnet.JoinDisk(a.Address, a.Disk))
	if was, err := n.ServerAddr(id); err == nil && was != address {
		if err := n.members.checkDuplicate(ctx, raft.Server{ID: id, Address: was}, a); err != nil && !errors.Is(err, errUnanswered) {
			return err
		}
	}
	n.announced.Store(id, address)
	return nil
}

// whereIs returns the address in a peer's last join request, or else the configured one.
func (n *Node) whereIs(p Peer) string {
	if announced, ok := n.announced.Load(raft.ServerID(p.ID)); ok {
		at, _ := raftnet.SplitDisk(string(announced.(raft.ServerAddress)))
		return at
	}
	return p.Address
}

// whoIsAt returns the ID of the node at an address. It is empty if that is unknown or ambiguous.
func (n *Node) whoIsAt(address string) (id string) {
	members := n.Configuration().Servers
	for _, p := range n.o.Peers {
		if len(members) == 0 && p.Address == address {
			return p.ID
		}
	}
	for _, m := range members {
		at, err := n.ServerAddr(m.ID)
		if port, _ := raftnet.SplitDisk(string(at)); err != nil || port != address {
			continue
		}
		if id != "" {
			return ""
		}
		id = string(m.ID)
	}
	return id
}

// ServerAddr implements raft.ServerAddressProvider. It prefers the address in a member's last join
// request: only a leader can update the membership, and its election may need that member's vote.
func (n *Node) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if string(id) == n.o.ID {
		return raft.ServerAddress(n.port.Raft().Addr().String()), nil
	}
	for _, m := range n.Configuration().Servers {
		if m.ID != id {
			continue
		}
		if announced, ok := n.announced.Load(id); ok {
			_, disk := raftnet.SplitDisk(string(m.Address))
			if _, its := raftnet.SplitDisk(string(announced.(raft.ServerAddress))); its == disk {
				return announced.(raft.ServerAddress), nil
			}
		}
		return m.Address, nil
	}
	return "", fmt.Errorf("node %s is not a member", id)
}
