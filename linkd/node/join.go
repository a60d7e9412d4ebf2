package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/node/internal/admission"
	"github.com/holdline/holdline/transport/raftnet"
)

const (
	methodJoin = "join"
	// settle is the time that a change of the members may take.
	settle = 10 * time.Second
	// silence is for how long nobody may be heard at a node's address until another disk
	// takes its place: its host may be cut off only.
	silence = 30 * time.Second
	// lookAgain is the time between two looks of a node at its own membership.
	lookAgain = 2 * time.Second
	// patience is how long a node waits for a leader's word on its membership. One that
	// starts without it goes on with its data.
	patience = 2 * time.Second
)

// applicant is a node that asks to be a member, or to remain one, or whether it is dispensable.
type applicant struct {
	ID, Disk, Boot string
	Address        string // of its Raft port
	Blank          bool   // its disk is empty
	Age            uint64 // of its disk
	Leaves         bool   // it means to set its data aside
	Passed         bool   // on to the leader by another node
	Removed        bool   // its own data records its removal
	Edge           bool
	Site           string
	Level          uint32 // the highest that it supports
}

// apply has the leader let this node in, with its disk and its address of now; or say whether
// the cluster can do without its data.
func (n *place) apply(ctx context.Context, leaves bool) error {
	address, _ := raftnet.SplitDisk(n.port.Raft().Addr().String())
	own := applicant{ID: n.o.ID, Disk: n.disk, Boot: n.port.BootID(), Address: address, Blank: n.o.Store.Blank(), Age: n.age.Load(), Leaves: leaves}
	own.Edge, own.Site, own.Level = n.o.Self.GetEdge(), n.o.Self.GetSite(), n.o.Self.GetLevel()
	own.Removed = !own.Blank && !hasMember(n.KnownMembers(), n.o.ID)
	if n.Late().State() == raft.Leader {
		return n.members.admit(ctx, own)
	}
	data, err := json.Marshal(own)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others := n.Others()
	answers := make(chan error, len(others))
	for _, at := range others {
		n.running.Go(func() {
			_, err := n.port.Call(ctx, at, own.method(), data)
			if answered := new(raftnet.Error); errors.As(err, &answered) && answered.Code == raftnet.CodeUnknownMethod {
				if err = errOlder; own.Edge {
					err = errNoEdges
				}
			}
			if err != nil {
				err = fmt.Errorf("query the node at %s: %w", at, err)
			}
			answers <- err
		})
	}
	var failures []error
	for range others {
		failed := <-answers
		if failed == nil || refusal(failed) != nil && !leaves { // one that lets it go is enough
			return failed
		}
		failures = append(failures, failed)
	}
	// In a fixed order, because callers log each new reason.
	slices.SortFunc(failures, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return errors.Join(failures...)
}

// refusal is what the leader itself said no with, if it did.
func refusal(err error) *raftnet.Error {
	var r *raftnet.Error
	if errors.As(err, &r) && slices.Contains([]string{codeRefused, codeOut, codeCopy}, r.Code) {
		return r
	}
	return nil
}

// Others are the addresses of other nodes, except edges: those in the file, those that the cluster had when
// this node last heard of it, and where they said that they are now.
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

// What the leader itself says no with.
const (
	codeRefused = "refused" // for now
	codeOut     = "out"     // the cluster goes on without these data
	codeCopy    = "copy"    // so it does, and they are a copy
)

var (
	errOut = errors.New("its data no longer belongs to this cluster: the node was removed or replaced, or the cluster was recovered without it")
	// errOlder: a node of an older release lets everybody go on that is a member.
	errOlder = errors.New("it runs an older release without data directory IDs")
	errCopy  = errors.New(admission.CopyReason)
)

// answerJoin takes an application, on any node.
func (n *place) answerJoin(ctx context.Context, _ string, data []byte) ([]byte, error) {
	var a applicant
	if err := json.Unmarshal(data, &a); err != nil {
		return nil, fmt.Errorf("decode the join request: %w", err)
	}
	if n.isCopy(a) && !a.Leaves {
		return nil, &raftnet.Error{Code: codeCopy, Text: fmt.Sprintf("node %s: %v", a.ID, errCopy)}
	}
	if err := n.hear(ctx, a); err != nil {
		return nil, &raftnet.Error{Code: codeRefused, Text: err.Error()}
	}
	if n.Late().State() == raft.Leader {
		err := n.members.admit(ctx, a)
		if err == nil {
			return nil, nil
		}
		code := codeRefused
		if errors.Is(err, errOut) {
			code = codeOut
		} else if errors.Is(err, errCopy) {
			code = codeCopy
		}
		return nil, &raftnet.Error{Code: code, Text: err.Error()}
	}
	if a.Blank {
		n.lost.Store(a.ID, emptyDisk{a.Disk, time.Now()})
	}
	leader, _ := n.Late().LeaderWithID()
	if leader == "" || a.Passed {
		return nil, fmt.Errorf("node %s has no contact with a leader", n.o.ID)
	}
	a.Passed = true
	data, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	return n.port.Call(ctx, string(leader), a.method(), data)
}

// hear notes where an applicant says that it is, unless the node that has its name is still where
// it was: a clone must not draw to itself what is meant for the other one.
func (n *place) hear(ctx context.Context, a applicant) error {
	id, address := raft.ServerID(a.ID), raft.ServerAddress(raftnet.JoinDisk(a.Address, a.Disk))
	if was, err := n.ServerAddr(id); err == nil && was != address {
		if err := n.members.double(ctx, raft.Server{ID: id, Address: was}, a); err != nil && !errors.Is(err, errUnanswered) {
			return err
		}
	}
	n.heard.Store(id, address)
	return nil
}

// whereIs is where a node of the file is, or says that it is.
func (n *Node) whereIs(p Peer) string {
	if heard, ok := n.heard.Load(raft.ServerID(p.ID)); ok {
		at, _ := raftnet.SplitDisk(string(heard.(raft.ServerAddress)))
		return at
	}
	return p.Address
}

// whoIsAt is the node that an address belongs to; empty: nobody knows, or several had it.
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

// ServerAddr implements raft.ServerAddressProvider: a member that has moved is found where it
// says that it is. The membership can't say so before there is a leader, and without this
// one's vote there may be none.
func (n *Node) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if string(id) == n.o.ID {
		return raft.ServerAddress(n.port.Raft().Addr().String()), nil
	}
	for _, m := range n.Configuration().Servers {
		if m.ID != id {
			continue
		}
		if heard, ok := n.heard.Load(id); ok {
			_, disk := raftnet.SplitDisk(string(m.Address))
			if _, its := raftnet.SplitDisk(string(heard.(raft.ServerAddress))); its == disk {
				return heard.(raft.ServerAddress), nil
			}
		}
		return m.Address, nil
	}
	return "", fmt.Errorf("node %s is not a member", id)
}
