package holdline

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/rig/process"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Cluster is a running cluster.
type Cluster struct {
	Nodes []*Node // the voters
	Edge  *Node   // nil without Options.Edge
	all   []*Node
	hot   bool // standbys monitor what the leader does
	http  *http.Client
}

// Node is one node, and the process that it is at the moment.
type Node struct {
	ID                    string
	Host                  *hosts.Host
	Raft, API, HTTP       string
	TServer, Any, Profile string
	Extra                 []string // see Options.Settings
	Data, Log             string
	*process.Process

	config   string
	operator apipbconnect.OperatorClient
	backups  apipbconnect.BackupsClient
}

// Operator is the node's API.
func (n *Node) Operator() apipbconnect.OperatorClient { return n.operator }

// Backups returns a client of the node's backup service.
func (n *Node) Backups() apipbconnect.BackupsClient { return n.backups }

// Start starts a cluster and waits until all nodes are ready.
func Start(ctx context.Context, o Options) (_ *Cluster, err error) {
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	nodes, err := layOut(o)
	if err != nil {
		return nil, err
	}
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true)
	c := &Cluster{all: nodes, hot: o.Standby == "" || o.Standby == "hot", http: &http.Client{Transport: &http.Transport{Protocols: &protocols}}}
	c.Nodes, c.Edge = o.split(nodes)
	for _, n := range nodes {
		args := []string{"run", "--config", n.config}
		if o.Profile {
			args = []string{n.config, n.Profile}
		}
		n.Process = process.New(process.Spec{Name: n.ID, Program: o.Linkd, Args: args, Host: n.Host, Log: n.Log})
		n.backups = apipbconnect.NewBackupsClient(c.http, "http://"+n.API, connect.WithGRPC())
		n.operator = apipbconnect.NewOperatorClient(c.http, "http://"+n.API, connect.WithGRPC())
	}
	defer func() {
		if err != nil {
			c.Close()
			err = fmt.Errorf("%w; the nodes' logs are in %s", err, o.Dir)
		}
	}()
	for _, n := range nodes {
		if err := n.Process.Start(); err != nil {
			return nil, err
		}
	}
	for _, n := range nodes {
		if err := c.Ready(ctx, n); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// PIDs are those of the processes that run.
func (c *Cluster) PIDs() []int {
	var out []int
	for _, n := range c.all {
		out = append(out, n.PID())
	}
	return out
}

// Close ends the nodes. Leadership that is handed on while all leave is of no
// use to anybody: they get little time.
func (c *Cluster) Close() {
	var all []*process.Process
	for _, n := range c.all {
		if n.Process != nil {
			all = append(all, n.Process)
		}
	}
	process.Stop(context.Background(), time.Second, all...)
	c.http.CloseIdleConnections()
}

// Ready waits until a node says that it is ready.
func (c *Cluster) Ready(ctx context.Context, n *Node) error {
	for {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+"/readyz", nil)
		if err != nil {
			return err
		}
		if resp, err := http.DefaultClient.Do(req); err == nil {
			resp.Body.Close()
			if resp.StatusCode == http.StatusOK {
				return nil
			}
		}
		if !n.Running() {
			return fmt.Errorf("node %s exited: see %s", n.ID, n.Log)
		}
		if err := wait(ctx, 10*time.Millisecond); err != nil {
			return fmt.Errorf("node %s is not ready: %w", n.ID, err)
		}
	}
}

func wait(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Leader is the node that leads and drives the switch's link, as it says itself.
func (c *Cluster) Leader(ctx context.Context) (*Node, error) {
	for {
		for _, n := range c.Nodes {
			if s := n.status(ctx); s != nil && s.Applied.IsLeader && s.Leader == n.ID && len(s.Switches) == 1 && s.Switches[0].Node == n.ID {
				return n, nil
			}
		}
		if err := wait(ctx, 10*time.Millisecond); err != nil {
			return nil, fmt.Errorf("find the leader: %w", err)
		}
	}
}

func (n *Node) status(ctx context.Context) *apipb.StatusResponse {
	if !n.Running() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	r, err := n.operator.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	if err != nil {
		return nil
	}
	return r.Msg
}

// Settled waits until nothing is left of what happened before: every node is
// ready and follows the leader, the switch is normal with every device verified,
// and each follower has its standby link, with every monitor if it is hot. It gives the leader. slow is told what
// is missing when it takes long; it may be nil.
func (c *Cluster) Settled(ctx context.Context, slow func(missing string)) (*Node, error) {
	told := time.Now()
	for _, n := range c.Nodes {
		if err := c.Ready(ctx, n); err != nil {
			return nil, err
		}
	}
	for {
		leader, err := c.Leader(ctx)
		if err != nil {
			return nil, err
		}
		missing := c.unsettled(ctx, leader)
		if missing == "" {
			return leader, nil
		}
		if slow != nil && time.Since(told) > 5*time.Second {
			told = time.Now()
			slow(missing)
		}
		if err := wait(ctx, 20*time.Millisecond); err != nil {
			return nil, fmt.Errorf("the cluster has not settled, %s: %w", missing, err)
		}
	}
}

// Covered waits until a failover would continue every monitored device without a gap.
func (c *Cluster) Covered(ctx context.Context, leader *Node) error {
	for {
		r, err := leader.operator.Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
		if err == nil && r.Msg.Switches[0].Covered >= r.Msg.Switches[0].Monitored {
			return nil
		}
		if err := wait(ctx, 20*time.Millisecond); err != nil {
			return fmt.Errorf("wait until a hot standby monitors every device: %w", err)
		}
	}
}

// Survives waits until the status promises that the loss of any node or site costs no event.
func (c *Cluster) Survives(ctx context.Context) (*Node, *apipb.StatusResponse, error) {
	for {
		leader, err := c.Leader(ctx)
		if err != nil {
			return nil, nil, err
		}
		r, err := leader.operator.Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
		if err == nil && r.Msg.GetSurvival().GetSurvives() {
			return leader, r.Msg, nil
		}
		if err := wait(ctx, 200*time.Millisecond); err != nil {
			return nil, nil, fmt.Errorf("wait until the cluster would survive a lost site: %w", err)
		}
	}
}

// unsettled says what is missing; empty if nothing is.
func (c *Cluster) unsettled(ctx context.Context, leader *Node) string {
	s := leader.status(ctx)
	if s == nil {
		return "the leader does not respond"
	}
	if sw := s.Switches[0]; sw.Status != "normal" || sw.Unverified != 0 {
		return fmt.Sprintf("the switch is %s, %d devices are unverified", sw.Status, sw.Unverified)
	}
	for _, n := range c.Nodes {
		state, monitors := n.link(ctx)
		want := "standby"
		if n == leader {
			want = "active"
		} else if all := s.Switches[0].Monitored; c.hot && uint64(monitors) < all {
			return fmt.Sprintf("%d of %d monitors are up on the standby link of node %s", monitors, all, n.ID)
		}
		if state != want {
			return fmt.Sprintf("the link of node %s is %s, not %s", n.ID, state, want)
		}
		if other := n.status(ctx); other == nil || other.Leader != leader.ID {
			return "node " + n.ID + " does not follow the leader"
		}
	}
	return ""
}

// link is the state of the node's own link, and how many monitors are up on it.
func (n *Node) link(ctx context.Context) (state string, monitors uint32) {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	r, err := n.operator.Links(ctx, connect.NewRequest(&apipb.LinksRequest{Local: true}))
	if err != nil {
		return "unknown", 0
	}
	for _, l := range r.Msg.Links {
		if l.Node == n.ID {
			return l.State, l.Monitors
		}
	}
	return "missing", 0
}

// Transfer hands leadership to another node, as linkctl does.
func (c *Cluster) Transfer(ctx context.Context, leader *Node) error {
	_, err := leader.operator.TransferLeader(ctx, connect.NewRequest(&apipb.TransferLeaderRequest{}))
	if err != nil {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	return nil
}

// Step of a takeover, and when it came.
type Step struct {
	Name string
	At   time.Time
}

// Steps are those of the newest takeover, as the node that took over tells them.
func (n *Node) Steps(ctx context.Context) ([]Step, error) {
	r, err := n.operator.Failover(ctx, connect.NewRequest(&apipb.FailoverRequest{Local: true}))
	if err != nil {
		return nil, fmt.Errorf("get the failover steps of node %s: %w", n.ID, err)
	}
	var out []Step
	began := time.UnixMilli(r.Msg.GetFailover().GetBeganMs())
	for _, s := range r.Msg.GetFailover().GetSteps() {
		out = append(out, Step{s.Step, began.Add(time.Duration(s.AfterUs) * time.Microsecond)})
	}
	return out, nil
}
