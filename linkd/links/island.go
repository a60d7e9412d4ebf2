package links

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/holdline/holdline/fsm"
)

// A switch with the setting island names one node. All its links use that node's sockets, through a
// tunnel if another node leads. The switch therefore never has two active links, even in a partition.

var (
	errWrongTunnel = errors.New("the link must be reopened through the switch's island node")
	errCutOff      = errors.New("the node that tunnels the link is unreachable")
)

// requiredTunnel returns the node through which this node must open a switch's links, or "".
func (m *Manager) requiredTunnel(sw *fsm.Switch) string {
	if sw.Island == m.o.NodeID {
		return ""
	}
	return sw.Island
}

// islandNode is the state of a required tunnel's node. After any change, a failed link is retried at once.
type islandNode struct {
	boot   string
	cutOff bool
	// merged identifies the node's last island, and home is true once the cluster has all of its calls.
	merged uint64
	home   bool
}

// islandNodeOf returns the zero value if the switch requires no tunnel.
func (m *Manager) islandNodeOf(sw *fsm.Switch) islandNode {
	id := m.requiredTunnel(sw)
	if id == "" {
		return islandNode{}
	}
	v := m.o.Group.View()
	n, _ := v.Node(id)
	return islandNode{boot: n.GetBootId(), cutOff: n.GetCutOff(), merged: n.GetIslandTakenIn(), home: v.Home(id, n.GetIslandTakenIn())}
}

// wrongPath returns why the connection's path to the switch is no longer allowed, or nil.
func (c *connection) wrongPath() error {
	m, now := c.link.m, c.link.config.Load()
	switch {
	case now.settings.SeparateServers != c.config.settings.SeparateServers:
		return errServersChanged
	case now.sw.Island == "":
		return nil
	case c.via != m.requiredTunnel(now.sw):
		return errWrongTunnel
	case m.islandNodeOf(now.sw).cutOff:
		return errCutOff
	}
	return nil
}

// openThroughIsland opens the link through its required tunnel.
func (l *link) openThroughIsland(ctx context.Context, c *config, node string) (*connection, error) {
	if !l.m.leads() {
		return nil, fmt.Errorf("%w: only the leader opens it, through island node %s", errNotReached, node)
	}
	if l.m.islandNodeOf(c.sw).cutOff {
		return nil, errCutOff
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		for other := range l.m.o.Group.View().Links() {
			if other.Switch == c.Switch && other.Address == address {
				return l.m.dialThrough(ctx, node, other.Name, address)
			}
		}
		return nil, fmt.Errorf("node %s tunnels only to the addresses of configured links, not to %s", node, address)
	}
	conn, err := l.openBy(ctx, c, node, dial, func(ctx context.Context) (net.Conn, error) { return dial(ctx, c.Address) })
	if err != nil {
		return nil, fmt.Errorf("open the link through island node %s: %w", node, err)
	}
	return conn, nil
}
