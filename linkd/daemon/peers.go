package daemon

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store/diskhealth"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/raftnet"
)

// peers looks up the other nodes, and sends the requests that handlePeerRequests serves.
type peers struct {
	config    *config.Config
	node      *node.Node
	prober    *prober
	operators *operatorClients
}

func newPeers(c *config.Config, n *node.Node) *peers {
	identify := func(ctx context.Context, address string) (string, error) {
		id, _, err := n.Port().ProbeDirect(ctx, address)
		return id, err
	}
	tunnel := func(ctx context.Context, address string) (net.Conn, error) {
		return n.Port().Tunnel(ctx, address, operatorTunnel)
	}
	return &peers{config: c, node: n, prober: newProber(identify), operators: newOperatorClients(tunnel)}
}

// members are the cluster's members or, until it is formed, the peers in the configuration file.
func (p *peers) members() []raft.Server {
	all := p.node.KnownMembers()
	if len(all) > 0 {
		return all
	}
	for _, peer := range p.config.Cluster.Peers {
		all = append(all, raft.Server{ID: raft.ServerID(peer.ID), Address: raft.ServerAddress(peer.Address), Suffrage: raft.Voter})
	}
	return all
}

// otherVoters is empty until Raft runs.
func (p *peers) otherVoters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(p.node.Configuration().Servers), func(s raft.Server) bool {
		return s.Suffrage != raft.Voter || string(s.ID) == p.config.Node.ID
	})
}

func (p *peers) IsVoter(id string) bool {
	return slices.ContainsFunc(p.node.Configuration().Servers, func(s raft.Server) bool { return string(s.ID) == id && s.Suffrage == raft.Voter })
}

func (p *peers) Voters() (n int) {
	for _, s := range p.node.Configuration().Servers {
		if s.Suffrage == raft.Voter {
			n++
		}
	}
	return n
}

func (p *peers) raftAddress(id string) (string, error) {
	n, ok := p.node.Replica().View().Node(id)
	if !ok || n.RaftAddress == "" {
		return "", fmt.Errorf("the address of node %s is not known yet", id)
	}
	return n.RaftAddress, nil
}

// apiAddresses lists the operator APIs of all nodes.
func (p *peers) apiAddresses() (addresses []string) {
	for n := range p.node.Replica().View().Nodes() {
		if n.ApiAddress != "" {
			addresses = append(addresses, n.ApiAddress)
		}
	}
	return addresses
}

// failoverAddresses lists the nodes and switches that this node may have to dial in a failover.
func (p *peers) failoverAddresses() (addresses []string) {
	for _, m := range p.members() {
		address, _ := raftnet.SplitDisk(string(m.Address))
		addresses = append(addresses, address)
	}
	for l := range p.node.Replica().View().Links() {
		if !l.Disabled && !p.config.IsEdge() {
			addresses = append(addresses, l.Address)
		}
	}
	return addresses
}

// Detoured reports whether traffic to a node passes through a third node.
func (p *peers) Detoured(id string) bool {
	address, err := p.raftAddress(id)
	return err == nil && p.node.Port().Detoured(address)
}

// Advancing reports whether a member is storing this leader's entries.
func (p *peers) Advancing(id string) bool {
	c := p.node.Consensus()
	return c != nil && c.Advancing(raft.ServerID(id))
}

// lag is how long a member takes to store this leader's entries.
func (p *peers) lag(id string) time.Duration {
	c := p.node.Consensus()
	if c == nil {
		return 0
	}
	return c.Lag(raft.ServerID(id))
}

func (p *peers) TransferLeadership(ctx context.Context, id string) error {
	if err := p.node.Transfer(ctx, id); err != nil {
		return fmt.Errorf("transfer leadership to %s: %w", id, err)
	}
	return nil
}

// Tunnel connects to a link's switch through another node.
func (p *peers) Tunnel(ctx context.Context, id, link string) (net.Conn, error) {
	address, err := p.raftAddress(id)
	if err != nil {
		return nil, err
	}
	return p.node.Port().Tunnel(ctx, address, link)
}

// Survey implements links.Peers.
func (p *peers) Survey(ctx context.Context, id string, request []byte) ([]byte, error) {
	return p.call(ctx, id, methodSurvey, request)
}

// Ended implements links.Peers.
func (p *peers) Ended(id string) bool { return p.node.Ended(id) }

// Unheard implements links.Peers.
func (p *peers) Unheard(id string) bool { return p.node.Unheard(id) }

// Unplanned implements links.Peers.
func (p *peers) Unplanned(term uint64) bool { return p.node.Unplanned(term) }

// Vital implements links.Peers.
func (p *peers) Vital(ctx context.Context, id string) crash.Vital { return p.node.Vital(ctx, id) }

func (p *peers) fetchSecrets(ctx context.Context, id string, request []byte) ([]byte, error) {
	return p.call(ctx, id, methodSecrets, request)
}

// diskReport returns the zero Report if the node at address does not respond.
func (p *peers) diskReport(ctx context.Context, address string) diskhealth.Report {
	response, err := p.node.Port().Call(ctx, address, methodProbeDisk, nil)
	var r diskhealth.Report
	if err == nil {
		err = json.Unmarshal(response, &r)
	}
	if err != nil {
		return diskhealth.Report{}
	}
	return r
}

func (p *peers) call(ctx context.Context, id, method string, request []byte) ([]byte, error) {
	address, err := p.raftAddress(id)
	if err != nil {
		return nil, err
	}
	return p.node.Port().Call(ctx, address, method, request)
}
