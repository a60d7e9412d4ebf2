package linkd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/vault"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/transport/raftnet"
)

// methodReach asks a node which switches it has a working link to: their names, one
// a line.
const methodReach = "reach"

// methodSurvey carries the leader's surveys: see links.Manager.Surveyed.
const methodSurvey = "survey"

// offerReach lets other nodes use this one's ways to the switches.
func (d *Daemon) offerReach() {
	port := d.node.Port()
	port.HandleTunnels(func(ctx context.Context, from, name string) (net.Conn, error) {
		if name == operatorsWay {
			return d.inbox.Connect(ctx, from)
		}
		return d.plane.Load().links.DialFor(ctx, from, name)
	})
	port.Handle(methodSurvey, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		return d.plane.Load().links.Surveyed(ctx, request)
	})
	port.Handle(methodReach, func(context.Context, string, []byte) ([]byte, error) {
		return []byte(strings.Join(d.plane.Load().links.Reachable(), "\n")), nil
	})
}

// raftAddress is where another node's port is.
func (d *Daemon) raftAddress(node string) (string, error) {
	n, ok := d.node.Replica().View().Node(node)
	if !ok || n.RaftAddress == "" {
		return "", fmt.Errorf("the address of node %s is not known yet", node)
	}
	return n.RaftAddress, nil
}

// relay connects to a link's switch through another node.
func (d *Daemon) relay(ctx context.Context, node, link string) (net.Conn, error) {
	address, err := d.raftAddress(node)
	if err != nil {
		return nil, err
	}
	return d.node.Port().Tunnel(ctx, address, link)
}

func (d *Daemon) reach(ctx context.Context, node string) ([]string, error) {
	address, err := d.raftAddress(node)
	if err != nil {
		return nil, err
	}
	answer, err := d.node.Port().Call(ctx, address, methodReach, nil)
	if err != nil {
		return nil, err
	}
	return strings.Fields(string(answer)), nil
}

func (d *Daemon) survey(ctx context.Context, node string, request []byte) ([]byte, error) {
	address, err := d.raftAddress(node)
	if err != nil {
		return nil, err
	}
	response, err := d.node.Port().Call(ctx, address, methodSurvey, request)
	if refused := new(raftnet.Error); errors.As(err, &refused) && refused.Code == raftnet.CodeUnknownMethod {
		return nil, links.ErrNoSurvey
	}
	return response, err
}

func (d *Daemon) votes(node string) bool {
	return slices.ContainsFunc(d.node.Configuration().Servers, func(s raft.Server) bool { return string(s.ID) == node && s.Suffrage == raft.Voter })
}

func (d *Daemon) detoured(node string) bool {
	address, err := d.raftAddress(node)
	return err == nil && d.node.Port().Detoured(address)
}

func (d *Daemon) advancing(node string) bool {
	c := d.node.Consensus()
	return c != nil && c.Advancing(raft.ServerID(node))
}

// lag is how long a member takes to store this leader's entries.
func (d *Daemon) lag(node string) time.Duration {
	c := d.node.Consensus()
	if c == nil {
		return 0
	}
	return c.Lag(raft.ServerID(node))
}

// handOver gives leadership to another node.
func (d *Daemon) handOver(ctx context.Context, node string) error {
	if err := d.node.Transfer(ctx, node); err != nil {
		return fmt.Errorf("transfer leadership to %s: %w", node, err)
	}
	return nil
}

// members are those of the cluster; before it is formed, those who are to form it.
func (d *Daemon) members() []raft.Server {
	all := d.node.KnownMembers()
	if len(all) > 0 {
		return all
	}
	for _, p := range d.c.Cluster.Peers {
		all = append(all, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address), Suffrage: raft.Voter})
	}
	return all
}

// probes are what came of trying the other members' Raft ports. However often the status is asked
// for, each is tried once a second: its handshakes are for nodes.
type probes struct {
	mu   sync.Mutex
	last map[raft.ServerAddress]*attempt
}

type attempt struct {
	at   time.Time
	done chan struct{}
	err  error
}

// probe tries another member's Raft port, and looks who answers.
func (d *Daemon) probe(ctx context.Context, m raft.Server) error {
	p := &d.probes
	p.mu.Lock()
	a := p.last[m.Address]
	if a == nil || time.Since(a.at) > time.Second {
		a = &attempt{at: time.Now(), done: make(chan struct{})}
		if p.last == nil || len(p.last) > 100 { // members move
			p.last = make(map[raft.ServerAddress]*attempt)
		}
		p.last[m.Address] = a
		p.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // others wait for it, too
		defer cancel()
		id, _, err := d.node.Port().ProbeDirect(ctx, string(m.Address))
		if err == nil && id != string(m.ID) {
			err = fmt.Errorf("node %s responds at that address", id)
		}
		a.err = err
		close(a.done)
		return err
	}
	p.mu.Unlock()
	select {
	case <-a.done:
		return a.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// dialer opens connections to nodes and switches. It does not wait for DNS.
func (d *Daemon) dialer() func(ctx context.Context, address string) (net.Conn, error) {
	return d.names.Dialer(d.host.Connect)
}

// dialled lists the addresses that this node may have to dial in a failover.
func (d *Daemon) dialled() (addresses []string) {
	for _, m := range d.members() {
		address, _ := raftnet.SplitDisk(string(m.Address))
		addresses = append(addresses, address)
	}
	for l := range d.node.Replica().View().Links() {
		if !l.Disabled && !d.c.IsEdge() {
			addresses = append(addresses, l.Address)
		}
	}
	return addresses
}

// methodSecrets fetches secret values of relayed messages from the node that received them.
const methodSecrets = "secrets"

// openVault makes this node's vault and lets the other nodes fetch from it.
func (d *Daemon) openVault() {
	port := d.node.Port()
	d.vault = vault.New(d.c.Node.ID, func(ctx context.Context, node string, request []byte) ([]byte, error) {
		address, err := d.raftAddress(node)
		if err != nil {
			return nil, err
		}
		return port.Call(ctx, address, methodSecrets, request)
	})
	port.Handle(methodSecrets, func(_ context.Context, _ string, request []byte) ([]byte, error) {
		return d.vault.Serve(request), nil
	})
}
