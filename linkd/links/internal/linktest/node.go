package linktest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/deadlines"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
)

// Node is one node of a Rig.
type Node struct {
	*Rig
	ID     string
	Boot   string
	logger hclog.Logger // nil: the usual one
	Adjust func(*links.Options)
	// MayOverhear can be set while the node runs; nil: every client may.
	MayOverhear links.MayOverhear
	*instant.Member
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
	o := links.Options{
		NodeID: n.ID, Boot: n.Boot, Log: n.Member, Secrets: n.Member, Replica: n.Replica, Clock: clock.Monotonic(),
		Drivers:  Drivers,
		Dial:     func(ctx context.Context, a string) (net.Conn, error) { return n.Dial(ctx, a) },
		Password: func(string) (string, error) { return "secret", nil },
		Logger:   n.chooseLogger(), Applied: n.WatchFacts, SteadyMS: n.SteadyMS,
		Ended: func(id string) bool { n.mu.Lock(); defer n.mu.Unlock(); return n.Nodes[id] != nil && n.Nodes[id].Dead },
		Vital: func(context.Context, string) crash.Vital { return crash.Alive },
		MayOverhear: func(v *fsm.State, sw, client string, listens bool, devices []string) bool {
			return n.MayOverhear == nil || n.MayOverhear(v, sw, client, listens, devices)
		},
		Follows: func() bool { return true },
		Mark:    func(failover.Step, string) {},
	}
	if !n.xsi && !n.AMI {
		o.Survey = n.Survey
	}
	if n.Adjust != nil {
		n.Adjust(&o)
	}
	manager := links.New(o)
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
func (n *Node) Lead() {
	term := n.Rig.Log.NextTerm()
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

// LeadWithSurveys starts all nodes with surveys and leadership transfers, has a lead, and waits for
// final anchors.
func (r *Rig) LeadWithSurveys(adjust func(*Node, *links.Options)) {
	r.Reaching(false)
	for _, n := range r.Nodes {
		transfers := n.Adjust
		n.Adjust = func(o *links.Options) {
			transfers(o)
			o.Survey = n.Survey
			adjust(n, o)
		}
		n.Start()
	}
	r.Begin("a")
	time.Sleep(2 * anchor.MaxLag)
}

// Reaching makes the rig's nodes reach the switch through each other, and hand
// leadership over. Its result lists the hand-overs so far.
func (r *Rig) Reaching(relays bool) func() []string {
	var moves []string
	for _, n := range r.Nodes {
		n.Adjust = func(o *links.Options) {
			if relays {
				o.Relay = func(ctx context.Context, node, link string) (net.Conn, error) {
					return r.Nodes[node].manager().DialFor(ctx, n.ID, link)
				}
			}
			o.Survey = nil
			o.Reach = func(_ context.Context, node string) ([]string, error) {
				return r.Nodes[node].manager().Reachable(), nil
			}
			o.HandOver = func(_ context.Context, node string) error {
				r.mu.Lock()
				moves = append(moves, n.ID+">"+node)
				r.mu.Unlock()
				go func() { // as Raft does: the leader's work ends, then the other's begins
					n.Resign()
					r.Nodes[node].Lead()
				}()
				return nil
			}
		}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: n.ID}}}})
	}
	return func() []string {
		r.mu.Lock()
		defer r.mu.Unlock()
		return moves
	}
}
