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
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/transport/raftnet"
)

// methodJoin carries an applicant. Any node receives it, and forwards it to the leader.
const methodJoin = "join"

// applicant is a join request: a node requests to become a member, to remain one, or to leave.
// Other releases read its field names.
type applicant struct {
	ID, Disk, Boot string // the IDs of the node, its data directory and its process
	Address        string // of its Raft port
	Blank          bool   // its data directory is empty
	Age            uint64 // of its data directory: see age.go
	Leaves         bool   // it requests its removal, in order to set its data aside
	Passed         bool   // another node has forwarded the request, so it is not forwarded again
	Removed        bool   // its own data records its removal
	Edge           bool
	Site           string
	Level          uint32 // the highest feature level that it supports
	// Ages are its records of the voters' directories, by their IDs.
	Ages map[string]ageRecord `json:",omitempty"`
	// Lineage is that of its data.
	Lineage store.Lineage `json:",omitzero"`
}

// The codes with which a join request is refused.
const (
	codeRefused = "refused"
	codeOut     = "out"
	codeCopy    = "copy"
)

var refusalEvents = map[string]admission.Event{codeRefused: admission.Deferred, codeOut: admission.NotMember, codeCopy: admission.Outdated}

var (
	errOut  = errors.New("its data no longer belongs to this cluster: the node was removed or replaced, or the cluster was recovered without it")
	errCopy = errors.New(admission.CopyReason)
)

// application describes this node as it is now.
func (n *Node) application() applicant {
	address, _ := raftnet.SplitDisk(n.port.Raft().Addr().String())
	blank := n.o.Store.Blank()
	return applicant{
		ID: n.o.ID, Disk: n.disk, Boot: n.port.BootID(), Address: address, Age: n.age.Load(),
		Blank: blank, Removed: !blank && !hasMember(n.KnownMembers(), n.o.ID),
		Edge: n.o.Self.GetEdge(), Site: n.o.Self.GetSite(), Level: n.o.Self.GetLevel(), Ages: n.voterAges(),
		Lineage: n.o.Store.Lineage(),
	}
}

// sendJoin sends a request to all other nodes. A node that knows no other node is accepted.
func (n *Node) sendJoin(ctx context.Context, a applicant) error {
	if n.Late().State() == raft.Leader {
		return n.members.admit(ctx, a)
	}
	return n.sendJoinAmong(ctx, n.Others(), a)
}

// sendJoinAmong sends a request to some nodes at once, and returns the first decision. A request to leave
// fails only if all refuse it. A rejection of the data waits for the other responses too, because it may
// come from the other cluster of a split brain.
func (n *Node) sendJoinAmong(ctx context.Context, others []string, a applicant) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan error, len(others))
	for _, address := range others {
		n.running.Go(func() { responses <- n.sendJoinTo(ctx, address, a) })
	}
	var failures []error
	var rejection error
	for range others {
		err := <-responses
		switch refused := refusal(err); {
		case err == nil:
			return nil
		case refused == nil || a.Leaves:
			failures = append(failures, err)
		case refused.Code == codeOut:
			rejection = err
		default:
			return err
		}
	}
	if rejection != nil {
		return rejection
	}
	// The order is fixed, because each new reason is logged.
	slices.SortFunc(failures, func(x, y error) int { return strings.Compare(x.Error(), y.Error()) })
	return errors.Join(failures...)
}

func (n *Node) sendJoinTo(ctx context.Context, address string, a applicant) error {
	err := n.callJoin(ctx, address, a)
	if err == nil {
		return nil
	}
	response, responded := errors.AsType[*raftnet.Error](err)
	if responded && passedAgeCheck(a, response) {
		n.admitter.observe(admission.Observation{Event: admission.PeerVouches})
	}
	return fmt.Errorf("query the node at %s: %w", address, err)
}

// passedAgeCheck reports whether a request has failed for another reason than the directory's age,
// which handleJoin checks first.
func passedAgeCheck(a applicant, response *raftnet.Error) bool {
	return !a.Leaves && response.Code != codeCopy && response.Code != raftnet.CodeBusy
}

func (n *Node) callJoin(ctx context.Context, address string, a applicant) error {
	request, err := json.Marshal(a)
	if err != nil {
		return err
	}
	_, err = n.port.Call(ctx, address, a.method(), request)
	return err
}

// refusal returns the decision in an error of sendJoin, or nil if it has none.
func refusal(err error) *raftnet.Error {
	response, responded := errors.AsType[*raftnet.Error](err)
	if responded && refusalEvents[response.Code] != "" {
		return response
	}
	return nil
}

// joinResult translates the result of sendJoin.
func joinResult(err error) admission.Observation {
	refused := refusal(err)
	switch {
	case err == nil:
		return admission.Observation{Event: admission.Accepted}
	case refused != nil: // its text is the same, whichever node forwarded it
		return admission.Observation{Event: refusalEvents[refused.Code], Reason: refused.Text}
	}
	return admission.Observation{Event: admission.NoLeader, Reason: err.Error()}
}

// handleJoin serves a join request, even before Raft runs. Any node refuses an outdated copy or a
// duplicate ID; the leader decides everything else.
func (n *Node) handleJoin(ctx context.Context, from string, request []byte) ([]byte, error) {
	var a applicant
	if err := json.Unmarshal(request, &a); err != nil {
		return nil, fmt.Errorf("decode the join request: %w", err)
	}
	if n.isCopy(a) && !a.Leaves {
		return nil, encodeRefusal(fmt.Errorf("node %s: %w", a.ID, errCopy))
	}
	if err := n.recordAddress(ctx, a); err != nil {
		return nil, encodeRefusal(err)
	}
	if from == a.ID && !a.Blank {
		n.checkOwnAge(a)
	}
	if n.Late().State() == raft.Leader {
		return nil, n.decideJoin(ctx, a)
	}
	if a.Blank {
		n.lost.Store(a.ID, emptyDisk{a.Disk, time.Now()})
	}
	leader, _ := n.Late().LeaderWithID()
	if leader == "" || a.Passed {
		return nil, fmt.Errorf("node %s has no contact with a leader", n.o.ID)
	}
	a.Passed = true
	return nil, n.callJoin(ctx, string(leader), a)
}

// decideJoin is the leader's part of handleJoin. It does not judge the data of a later generation: an error
// without a code lets that node start, as if it had reached no leader.
func (n *Node) decideJoin(ctx context.Context, a applicant) error {
	if !a.Blank && !a.Leaves && a.Lineage.Succeeds(lineageOf(n.Replica().View())) {
		return fmt.Errorf("node %s leads the cluster from before the recovery (split brain)", n.o.ID)
	}
	return encodeRefusal(n.members.admit(ctx, a))
}

// encodeRefusal gives an error its code. It returns nil for nil.
func encodeRefusal(err error) error {
	code := codeRefused
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errOut):
		code = codeOut
	case errors.Is(err, errCopy):
		code = codeCopy
	}
	return &raftnet.Error{Code: code, Text: err.Error()}
}
