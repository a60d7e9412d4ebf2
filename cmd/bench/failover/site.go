package failover

import (
	"context"
	"fmt"
	"net"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/transport/api/apipb"
)

// In the scenario Site, each voter's host is a site. The first two also have a link to the switch, which
// is lost with them. A fourth host runs an edge.
const (
	voters      = 3
	linkedSites = 2
)

// Hosts is the number of hosts that a scenario needs.
func (s Scenario) Hosts() int {
	if s == Site || s.isBlip() {
		return voters + 1
	}
	return voters
}

// switchPorts opens the ports of the switch: one at the address here, or one at each linked site.
func switchPorts(s Scenario, places []*hosts.Host, here string) ([]net.Listener, error) {
	if s != Site {
		port, err := net.Listen("tcp", net.JoinHostPort(here, "0"))
		return []net.Listener{port}, err
	}
	var ports []net.Listener
	for _, host := range places[:linkedSites] {
		port, err := host.Listen("0")
		if err != nil {
			for _, open := range ports {
				open.Close()
			}
			return nil, err
		}
		ports = append(ports, port)
	}
	return ports, nil
}

// gatherAtOneSite moves leadership to the site of the active link, and waits until the cluster would
// survive the loss of that site.
func (h *holdlineStage) gatherAtOneSite(ctx context.Context) error {
	for {
		leader, status, err := h.cluster.Survives(ctx)
		if err != nil {
			return err
		}
		link := status.Switches[0].Link
		if link == leader.LinkName() {
			return nil
		}
		i := slices.IndexFunc(h.cluster.Nodes, func(n *holdline.Node) bool { return n.LinkName() == link })
		if i < 0 {
			return fmt.Errorf("link %q is at no site", link)
		}
		request := &apipb.TransferLeaderRequest{To: h.cluster.Nodes[i].ID}
		if _, err := leader.Operator().TransferLeader(ctx, connect.NewRequest(request)); err != nil {
			return fmt.Errorf("move leadership to the site of link %s: %w", link, err)
		}
	}
}
