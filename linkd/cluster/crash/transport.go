package crash

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft"
)

// Transport is Raft's network transport with a door through which this node can
// ask its own Raft for an election.
type Transport struct {
	*raft.NetworkTransport
	rpcs  chan raft.RPC
	asked func()
	given atomic.Bool

	beforePreVote atomic.Pointer[func()]
	onVoteRequest atomic.Pointer[func(*raft.RequestVoteRequest)]
	mayVote       func() bool // nil: always
}

// NewTransport wraps a transport that keeps MaxPool connections. Run must run as long as Raft does. asked is
// called when a leader that hands over asks this node to lead.
func NewTransport(t *raft.NetworkTransport, asked func()) *Transport {
	return &Transport{NetworkTransport: t, rpcs: make(chan raft.RPC), asked: asked}
}

// Consumer implements raft.Transport.
func (t *Transport) Consumer() <-chan raft.RPC { return t.rpcs }

// Run hands on what comes from the network, until ctx ends.
func (t *Transport) Run(ctx context.Context) {
	in := t.NetworkTransport.Consumer()
	for {
		select {
		case rpc := <-in:
			switch rpc.Command.(type) {
			case *raft.TimeoutNowRequest:
				t.asked()
			case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest:
				if t.abstains() {
					rpc.Respond(nil, errAbstains)
					continue
				}
			}
			select {
			case t.rpcs <- rpc:
				t.reportVoteRequest(rpc)
			case <-ctx.Done():
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// OnVoteRequest has f called with each vote request that is passed to Raft. f must not wait.
func (t *Transport) OnVoteRequest(f func(*raft.RequestVoteRequest)) { t.onVoteRequest.Store(&f) }

func (t *Transport) reportVoteRequest(rpc raft.RPC) {
	q, isVote := rpc.Command.(*raft.RequestVoteRequest)
	if f := t.onVoteRequest.Load(); isVote && f != nil {
		(*f)(q)
	}
}

// Elect asks this node's Raft to start an election at once, as a leader does that
// hands over (TimeoutNow: without pre-vote, and others vote though they know a
// leader).
func (t *Transport) Elect(ctx context.Context) error {
	answer := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{
		Command:  &raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax},
		RespChan: answer,
	}
	select {
	case t.rpcs <- rpc:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case r := <-answer:
		if r.Error != nil {
			return fmt.Errorf("start a Raft election: %w", r.Error)
		}
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// TimeoutNow implements raft.Transport: this node hands leadership over.
func (t *Transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, q *raft.TimeoutNowRequest, a *raft.TimeoutNowResponse) error {
	t.given.Store(true) // before the other one may lead
	err := t.NetworkTransport.TimeoutNow(id, to, q, a)
	if err != nil {
		t.given.Store(false)
	}
	return err
}

// HandedOver tells whether this node has asked another one to lead since it was last asked.
func (t *Transport) HandedOver() bool { return t.given.Swap(false) }

// MaxPool is how many connections to one member Raft's transport may keep: so many may
// be from before that member's process, or the way to it, was another one.
const MaxPool = 3

var errAbstains = errors.New("the node does not vote until a peer has checked its data directory")

// VoteOnlyIf fails all vote and pre-vote requests, sent or received, while mayVote returns false.
// Call it before Raft starts.
func (t *Transport) VoteOnlyIf(mayVote func() bool) { t.mayVote = mayVote }

func (t *Transport) abstains() bool { return t.mayVote != nil && !t.mayVote() }

// RequestVote implements raft.Transport.
func (t *Transport) RequestVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, a *raft.RequestVoteResponse) error {
	if t.abstains() {
		return errAbstains
	}
	return retried(func() error { return t.NetworkTransport.RequestVote(id, to, q, a) })
}

// BeforePreVote has wait called before each pre-vote request is sent.
func (t *Transport) BeforePreVote(wait func()) { t.beforePreVote.Store(&wait) }

// RequestPreVote implements raft.WithPreVote.
func (t *Transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, a *raft.RequestPreVoteResponse) error {
	if wait := t.beforePreVote.Load(); wait != nil {
		(*wait)()
	}
	if t.abstains() {
		return errAbstains
	}
	return retried(func() error { return t.NetworkTransport.RequestPreVote(id, to, q, a) })
}

// AppendEntries implements raft.Transport.
func (t *Transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) error {
	return retried(func() error { return t.NetworkTransport.AppendEntries(id, to, q, a) })
}

// retried asks again at once where a connection kept from earlier proves dead: Raft
// takes a lost vote for a refused one, and would let a whole election timeout pass.
// Votes and appends are idempotent (Raft paper, section 5.5).
func retried(request func() error) error {
	err := request()
	for n := 0; n < MaxPool && stale(err); n++ {
		err = request()
	}
	return err
}

// stale tells whether an error says that the far side of a connection was gone.
func stale(err error) bool {
	// Raft's codec hides what the connection said (go-msgpack's errors don't unwrap).
	if coded, ok := err.(interface{ Cause() error }); ok {
		err = coded.Cause()
	}
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, net.ErrClosed)
}
