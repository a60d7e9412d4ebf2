package operator

import (
	"context"
	"fmt"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/operator/access"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/holdline/holdline/linkd/operator/provision"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// Replica is the node's copy of the state.
type Replica interface {
	View() *fsm.State
	NowMS() int64
	Changed() <-chan struct{}
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// Raft is the part of *raft.Raft that operators' questions need. Before the cluster
// is formed it is a follower that knows no leader.
type Raft interface {
	State() raft.RaftState
	LeaderWithID() (raft.ServerAddress, raft.ServerID)
	LastIndex() uint64
	CurrentTerm() uint64
	VerifyLeader() raft.Future
	LeadershipTransfer() raft.Future
	LeadershipTransferToServer(id raft.ServerID, address raft.ServerAddress) raft.Future
}

// Options of the service.
type Options struct {
	NodeID  string
	Edge    bool // this node is one
	Version string
	BootID  string
	Replica Replica
	Log     proposer.Log
	// Indexes are those of the node's application listeners. May be nil.
	Indexes *report.Indexes
	// EntryBytes is the size of the largest Raft log entry; 0: the default.
	EntryBytes int
	// PreferredSite is the node's preferred_site; empty: none.
	PreferredSite string
	// Timing and Placement are the node's settings of these names.
	Timing, Placement string
	// Raft is that of the group that the node serves from now.
	Raft func() Raft
	// Leading: this node leads and has applied what earlier leaders committed.
	Leading func() bool
	// CutOff tells whether nothing is served from here, because no leader has been heard of for some seconds. Nil:
	// that can't be.
	CutOff func() bool
	// Members are those of the cluster, or those who are to form it.
	Members func() []raft.Server
	// Formed reports whether the cluster exists, even if the state is not loaded yet. Nil: the state says.
	Formed func() bool
	// DataRejected reports whether a leader has rejected this node's data. Nil: none has.
	DataRejected func() bool
	// Stalemate queries the voters, and returns a finding if too many have outdated data ever to elect a leader. May be nil.
	Stalemate func(context.Context) *apipb.Finding
	// Stranded reports whether a node is an edge that must rejoin after a recovery. Nil: none is.
	Stranded func(*fsm.Node) bool
	// Remove takes a member out, on the leader. Its refusal is for safety; force overrides it.
	Remove func(ctx context.Context, id string, force bool) error
	// Probe tries another member's Raft port.
	Probe func(context.Context, raft.Server) error
	// Lag returns how long a member takes to store this node's entries; 0 unless this node leads. May be nil.
	Lag func(node string) time.Duration
	// Ready says why the node is not ready; Findings, all that needs a person here.
	Ready    func() []string
	Findings func() []*apipb.Finding
	// NoLeader is the last alarm that this node heard no leader; nil: there was none.
	NoLeader func() *apipb.AlarmInfo
	// DiskStalled is this node's last alarm about a stalled disk, if any. May be nil.
	DiskStalled func() *apipb.AlarmInfo
	// Links are the node's own links as they are now.
	Links func() []*apipb.LinkInfo
	// Listeners are the node's listeners for clients. May be nil.
	Listeners func() []*apipb.ListenerInfo
	// SwitchLink has a link of its switch driven, RestartLink opens its connection on
	// this node anew.
	SwitchLink, RestartLink func(link string) error
	// Failover is the trace of the node's last takeover.
	Failover func() (failover.Trace, bool)
	// Failovers are the traces of its latest takeovers. May be nil.
	Failovers func() []failover.Trace
	// Trace has what was said on the node's links and to its clients, Logbook the last
	// lines of its log.
	Trace   *trace.Ring
	Logbook *logbook.Book
	// Files are what else somebody needs who wasn't there, by name: the node's settings, say.
	Files func() map[string][]byte
	// NotApplied warns of the per-node settings in a file. It may be nil.
	NotApplied func(*config.Shared) []string
	// Reload reads the node's file again. It may be nil.
	Reload func(context.Context, *apipb.ReloadRequest) (*apipb.ReloadResponse, error)
	// Discover lists a switch's devices from this node. It may be nil.
	Discover func(ctx context.Context, sw string, contexts []string) (driver.Inventory, error)
	// Dial gives a client for another node's operators' API.
	Dial func(*fsm.Node) apipbconnect.OperatorClient
	// Pin is what new tokens have of the key that the nodes show; nil: they show a
	// certificate that is trusted elsewhere. It fails where tokens are of no use.
	Pin func() ([]byte, error)
	// Activity has this node's contacts with clients. May be nil.
	Activity *activity.Register
	// Secrets are those to which tokens are bound.
	Secrets tokensecret.Secrets
	Logger  hclog.Logger
}

// Service implements apipbconnect.OperatorHandler.
type Service struct {
	o     Options
	setup provision.Setup
	rates rates

	started time.Time

	watches, follows, traces room

	feedTurn  chan struct{} // one slot: for who reads the feed
	traceTurn chan struct{} // one slot: for who looks through the trace
	fileTurn  chan struct{} // one slot: files are parsed one at a time, which bounds memory
	searching iolock.Mutex  // the history's long searches share one core
	draining  iolock.Mutex  // two drains must not each count on the other's node

	discovering iolock.Mutex // a node has one extra login at a time
}

// New makes the service.
func New(o Options) *Service {
	return &Service{
		started: time.Now(),

		o: o, setup: provision.Setup{Log: o.Log, Replica: o.Replica}, traceTurn: make(chan struct{}, 1), feedTurn: make(chan struct{}, 1), fileTurn: make(chan struct{}, 1),
		watches: room{in: access.Shares{What: "open feed streams", Most: watchesMax, Each: watchesEach}},
		follows: room{in: access.Shares{What: "live traces", Most: followsMax, Each: followsEach}},
		traces: room{
			in:    access.Shares{Most: tracesMax, Each: tracesEach},
			queue: access.Shares{What: "queued traces", Most: waitingMax, Each: waitingEach},
		},
	}
}

var (
	_ apipbconnect.OperatorHandler = (*Service)(nil)
	_ apipbconnect.BackupsHandler  = (*Service)(nil)
	_ apipbconnect.ClientsHandler  = (*Service)(nil)
	_ apipbconnect.TrialsHandler   = (*Service)(nil)
	_ apipbconnect.RecordsHandler  = (*Service)(nil)
)

// leader returns a client for the leading node, or nil where this node leads.
func (s *Service) leader() (apipbconnect.OperatorClient, error) {
	_, id := s.o.Raft().LeaderWithID()
	if string(id) == s.o.NodeID {
		return nil, nil
	}
	if id == "" {
		return nil, api.NotLeader("", "")
	}
	n, ok := s.o.Replica.View().Node(string(id))
	if !ok || n.ApiAddress == "" {
		return nil, connect.NewError(connect.CodeUnavailable, fmt.Errorf("node %s is the leader, but its API address is not known yet: try again", id))
	}
	return s.o.Dial(n), nil
}

// reading is a request that says how it wants to be answered.
type reading[Q any] interface {
	*Q
	GetRead() *apipb.Read
}

// read answers a question from the state, or has the leader do it. A leader's state is up to
// date without a log entry: it answers a change only once it has applied it, and began
// with all that earlier leaders committed. That it still leads, a majority says.
func read[Q, R any, P reading[Q]](ctx context.Context, s *Service, req *connect.Request[Q], pass func(apipbconnect.OperatorClient, context.Context, *connect.Request[Q]) (*connect.Response[R], error), answer func(*fsm.State, *Q) (*R, error)) (*connect.Response[R], error) {
	if P(req.Msg).GetRead().GetLeader() && (!s.o.Leading() || s.o.Raft().VerifyLeader().Error() != nil) {
		leader, err := s.leader()
		if err != nil || leader == nil || api.FromNode(ctx) {
			return nil, s.notLeader()
		}
		return pass(leader, ctx, connect.NewRequest(req.Msg))
	}
	r, err := answer(s.o.Replica.View(), req.Msg)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(r), nil
}

// notLeader refers the caller to the leader. An elected node serves only once it has applied the earlier
// terms and a new cluster's configuration, so it has the caller wait.
func (s *Service) notLeader() error {
	_, id := s.o.Raft().LeaderWithID()
	if string(id) == s.o.NodeID {
		return api.LeaderNotReady(s.o.NodeID)
	}
	n, _ := s.o.Replica.View().Node(string(id))
	return api.NotLeader(string(id), n.GetApiAddress())
}

func (s *Service) applied(v *fsm.State) *apipb.Applied {
	return &apipb.Applied{
		Node: s.o.NodeID, Index: v.Index(), Term: v.Term(), TimeMs: v.WallMS(v.TimeMS()), Position: v.Feed().Last().String(),
		ClusterId: v.ClusterID(), IsLeader: s.o.Raft().State() == raft.Leader, NowMs: v.WallMS(s.o.Replica.NowMS()), Island: v.Island() != nil,
	}
}
