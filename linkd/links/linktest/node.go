package linktest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/deadlines"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// Node is one node of a Rig.
type Node struct {
	*Rig
	ID     string
	Boot   string
	logger hclog.Logger // nil: the usual one
	// Adjust changes the setup at each Start. It may be nil.
	Adjust func(*Setup)
	// MayOverhear can be set while the node runs; nil: every client may.
	MayOverhear func(v *fsm.State, sw, client string, listens bool, devices []string) bool
	*grouptest.Member
	Links  *links.Manager
	Stop   context.CancelFunc // of Run
	Resign func()             // ends Lead
	done   chan struct{}
	Dead   bool
}

// Start runs the node's links.
func (n *Node) Start() {
	ctx, stop := context.WithCancel(n.Context)
	n.Stop = stop
	manager := n.NewManager()
	n.mu.Lock()
	n.Links = manager
	n.mu.Unlock()
	n.Work.Go(func() {
		if err := manager.Run(ctx); err != nil {
			n.T.Errorf("links of %s: %v", n.ID, err)
		}
	})
}

// manager returns Links to another node's goroutine, which may run while Revive replaces it.
func (n *Node) manager() *links.Manager {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.Links
}

// Survey passes a standby's or the leader's request to another node.
func (n *Node) Survey(ctx context.Context, node string, request []byte) ([]byte, error) {
	n.mu.Lock()
	to := n.Nodes[node]
	var manager *links.Manager
	if to != nil && !to.Dead && !n.Dead {
		manager = to.Links
	}
	n.mu.Unlock()
	if manager == nil {
		return nil, fmt.Errorf("node %s is down", node)
	}
	return manager.Surveyed(ctx, request)
}

// Respond gives the node a survey, and returns its report.
func (n *Node) Respond(s placement.Survey) (report placement.Report) {
	n.T.Helper()
	request, _ := json.Marshal(s)
	response, err := n.Links.Surveyed(n.Context, request)
	if err := cmp.Or(err, json.Unmarshal(response, &report)); err != nil {
		n.T.Fatal(err)
	}
	return report
}

func (n *Node) chooseLogger() hclog.Logger {
	switch {
	case n.logger != nil:
		return n.logger
	case testing.Verbose():
		return hclog.New(&hclog.LoggerOptions{Name: n.ID, Level: hclog.Debug})
	}
	return hclog.NewNullLogger()
}

// Lead makes the node the leader of a new term.
func (n *Node) Lead() { n.LeadIn(n.Rig.Log.NextTerm()) }

// LeadIn starts the leader's duties in a given term, as after an isolation.
func (n *Node) LeadIn(term uint64) {
	ctx, cancel := context.WithCancel(n.Context)
	n.done = make(chan struct{})
	n.Resign = func() {
		cancel()
		<-n.done
		n.Resign = nil
	}
	n.Work.Go(func() {
		defer close(n.done)
		var all sync.WaitGroup
		all.Go(func() {
			if err := n.Links.Lead(ctx, term); err != nil {
				n.T.Errorf("%s leads: %v", n.ID, err)
			}
		})
		all.Go(func() { _ = deadlines.Run(ctx, n, n.Replica, n.NowMS, hclog.NewNullLogger()) })
		all.Wait()
	})
}

// Restart ends the node's links and starts them again.
func (n *Node) Restart() {
	n.Stop()
	n.Start()
}

// Link is what the node says of a link.
func (n *Node) Link(name string) links.LinkInfo {
	for _, l := range n.Links.Status() {
		if l.Name == name {
			return l
		}
	}
	return links.LinkInfo{}
}

// Kill ends the node's process: its connections close and nothing more of it
// gets into the log.
func (n *Node) Kill() {
	n.mu.Lock()
	n.Dead = true
	n.mu.Unlock()
	n.Mute(true)
	n.Net.Kill("node:" + n.ID)
	if n.Resign != nil {
		n.Resign()
	}
	n.Stop()
}

// Revive starts a node again that was killed.
func (r *Rig) Revive(id string) {
	r.T.Helper()
	n := r.Nodes[id]
	r.mu.Lock()
	n.Dead = false
	r.mu.Unlock()
	n.Mute(false)
	n.Start()
}

// Dial connects, unless the node's process is dead.
func (n *Node) Dial(ctx context.Context, address string) (net.Conn, error) {
	n.mu.Lock()
	dead := n.Dead
	n.mu.Unlock()
	if dead {
		return nil, errors.New("the process is dead")
	}
	return n.Net.Dialer("node:"+n.ID)(ctx, address)
}

// Continuing lists the links on which a node could take over without a gap.
func (n *Node) Continuing() (names []string) {
	for _, name := range []string{"l1", "l2"} {
		if l := n.Link(name); (l.CoversAll || n.xsi && l.Covered > 0) && l.Covered == n.View().Census("sw").Monitored {
			names = append(names, name)
		}
	}
	return names
}

// Leads has a node lead, and waits until all is compared.
func (r *Rig) Leads(node string) {
	r.T.Helper()
	r.Nodes[node].Lead()
	r.Await(5*time.Second, node+" leads", ServedBy(node))
}

// LeadWithTransfers starts all nodes with leadership transfers, has a lead, and waits for final anchors.
// adjust may be nil.
func (r *Rig) LeadWithTransfers(adjust func(*Node, *Setup)) {
	r.AllowTransfers()
	for _, n := range r.Nodes {
		if adjust != nil {
			n.Adjust = func(s *Setup) { adjust(n, s) }
		}
		n.Start()
	}
	r.Begin("a")
	time.Sleep(2 * anchor.MaxLag)
}

// AllowTransfers makes all nodes voters, between which placement can move leadership. It must precede their start.
func (r *Rig) AllowTransfers() {
	r.allowsTransfers = true
	for id := range r.Nodes {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id}}}})
	}
}

// AllowTunnels is AllowTransfers for nodes that also tunnel each other's links.
func (r *Rig) AllowTunnels() {
	r.allowsTunnels = true
	r.AllowTransfers()
}

// Transfers lists the transfers of leadership that placement has made, each as "from>to".
func (r *Rig) Transfers() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.transfers)
}
