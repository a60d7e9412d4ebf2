package linktest

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links"
	"github.com/prometheus/client_golang/prometheus"
)

// Setup has a node's options, and the parts of its fake group, peers and credentials that tests replace.
// Each part implements the method of the same name, and starts as that of a healthy node.
type Setup struct {
	links.Options

	Log                         proposer.Log
	Secrets                     proposer.Secrets
	WatchFacts                  func(func(*fsmpb.Fact)) (stop func())
	Late                        func() time.Duration
	LeaderKnown, Isolated, Busy func() bool

	Survey                    func(ctx context.Context, node string, request []byte) ([]byte, error)
	TransferLeadership        func(ctx context.Context, node string) error
	Tunnel                    func(ctx context.Context, node, request string) (net.Conn, error)
	Vital                     func(ctx context.Context, node string) crash.Vital
	Advancing, Ended, Unheard func(node string) bool

	Password  func(sw string) (string, error)
	TokenFile func(sw string) string

	Gaps func(sw string, devices int)
}

// NewManager returns links for the node that do not run yet.
func (n *Node) NewManager() *links.Manager {
	no := func() bool { return false }
	none := func(string) bool { return false }
	s := &Setup{
		Log: n.Member, Secrets: n.Member, WatchFacts: n.WatchFacts, Late: func() time.Duration { return 0 },
		LeaderKnown: func() bool { return true }, Isolated: no, Busy: no,

		Survey: n.Survey, TransferLeadership: n.transferLeadership, Tunnel: n.tunnel,
		Vital:     func(context.Context, string) crash.Vital { return crash.Alive },
		Advancing: none, Ended: n.isDead, Unheard: none,

		Password:  func(string) (string, error) { return "secret", nil },
		TokenFile: func(string) string { return "" },
		Gaps:      func(string, int) {},
	}
	f := fake{n, s}
	s.Options = links.Options{
		NodeID: n.ID, Boot: n.Boot, Group: f, Peers: f, Credentials: f, Timeline: f,
		Drivers: Drivers, Dial: n.Dial, Clock: clock.Monotonic(), Logger: n.chooseLogger(), Metrics: prometheus.NewRegistry(),
	}
	if n.Adjust != nil {
		n.Adjust(s)
	}
	return links.New(s.Options)
}

func (r *Rig) isDead(node string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.Nodes[node] != nil && r.Nodes[node].Dead
}

// transferLeadership ends this node's term and then begins the other's, as Raft does.
func (n *Node) transferLeadership(_ context.Context, node string) error {
	n.mu.Lock()
	n.transfers = append(n.transfers, n.ID+">"+node)
	n.mu.Unlock()
	go func() {
		n.Resign()
		n.Nodes[node].Lead()
	}()
	return nil
}

func (n *Node) tunnel(ctx context.Context, node, request string) (net.Conn, error) {
	if !n.allowsTunnels {
		return nil, errors.New("the test allows no tunnels")
	}
	return n.Nodes[node].manager().DialFor(ctx, n.ID, request)
}

// fake implements the interfaces of links.Options with a node's Setup.
type fake struct {
	n *Node
	s *Setup
}

func (f fake) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	return f.s.Log.Propose(ctx, c)
}

func (f fake) HandOn(ctx context.Context, c *fsmpb.Command, secret *fsmpb.Secret) error {
	return f.n.HandOn(ctx, c, secret)
}

func (f fake) Take(session, attachment, ordinal uint64) ([]byte, bool) {
	return f.s.Secrets.Take(session, attachment, ordinal)
}

func (f fake) WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	return f.n.WaitFor(ctx, ok)
}

func (f fake) Stream(name string, limit int) proposer.Stream { return f.s.Log.Stream(name, limit) }
func (f fake) View() *fsm.State                              { return f.n.View() }
func (f fake) Changed() <-chan struct{}                      { return f.n.Changed() }
func (f fake) WatchFacts(fn func(*fsmpb.Fact)) func()        { return f.s.WatchFacts(fn) }
func (f fake) NowMS() int64                                  { return f.n.NowMS() }
func (f fake) SteadyMS() (int64, bool)                       { return f.n.SteadyMS() }
func (fake) LeaderTime(int64)                                {}
func (f fake) Late() time.Duration                           { return f.s.Late() }
func (f fake) LeaderKnown() bool                             { return f.s.LeaderKnown() }
func (f fake) Isolated() bool                                { return f.s.Isolated() }
func (f fake) Busy() bool                                    { return f.s.Busy() }
func (fake) SlowDisk() bool                                  { return false }

func (f fake) Survey(ctx context.Context, node string, request []byte) ([]byte, error) {
	return f.s.Survey(ctx, node, request)
}

func (f fake) TransferLeadership(ctx context.Context, node string) error {
	return f.s.TransferLeadership(ctx, node)
}

func (f fake) Tunnel(ctx context.Context, node, request string) (net.Conn, error) {
	return f.s.Tunnel(ctx, node, request)
}

// IsVoter is false for the other nodes without Rig.AllowTransfers, so that only the test moves leadership.
func (f fake) IsVoter(node string) bool { return f.n.allowsTransfers || node == f.n.ID }

func (f fake) Voters() int {
	if f.n.allowsTransfers {
		return len(f.n.Nodes)
	}
	return 1
}

func (f fake) Vital(ctx context.Context, node string) crash.Vital { return f.s.Vital(ctx, node) }
func (f fake) Advancing(node string) bool                         { return f.s.Advancing(node) }
func (f fake) Ended(node string) bool                             { return f.s.Ended(node) }
func (f fake) Unheard(node string) bool                           { return f.s.Unheard(node) }
func (fake) Detoured(string) bool                                 { return false }
func (fake) Unplanned(uint64) bool                                { return false }

func (f fake) Password(sw string) (string, error) { return f.s.Password(sw) }
func (f fake) TokenFile(sw string) string         { return f.s.TokenFile(sw) }
func (fake) Files(string) map[string]string       { return nil }

func (f fake) MayObserve(v *fsm.State, sw, client string, listens bool, devices []string) bool {
	return f.n.MayOverhear == nil || f.n.MayOverhear(v, sw, client, listens, devices)
}

func (fake) Mark(failover.Step, string)    {}
func (f fake) Gaps(sw string, devices int) { f.s.Gaps(sw, devices) }
