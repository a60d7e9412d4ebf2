package survival

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/transport/api/apipb"
)

// Client is one client's use of a listener.
type Client struct {
	Name, Node, Listener string
	// Hosts lists the nodes with a listener that could serve it, including its own.
	Hosts []string
	// LeaderOnly is true if that listener serves only on the leader.
	LeaderOnly bool
}

// stranded lists the clients that a loss would leave without a listener.
func (l *Layout) stranded(loss Loss) (clients []Client) {
	for _, c := range l.Clients {
		if slices.Contains(loss.Nodes, c.Node) && !l.canMove(c, loss) {
			clients = append(clients, c)
		}
	}
	return clients
}

// canMove reports whether another node would serve a client that has lost its own.
func (l *Layout) canMove(c Client, loss Loss) bool {
	if c.LeaderOnly {
		return !slices.ContainsFunc(l.heirs(loss), func(id string) bool { return !slices.Contains(c.Hosts, id) })
	}
	return slices.ContainsFunc(c.Hosts, func(id string) bool {
		n := l.Node(id)
		return n.works() && !n.Drained && !slices.Contains(loss.Nodes, id)
	})
}

// StrandedNames returns the distinct names in Stranded, sorted.
func (o Outcome) StrandedNames() (names []string) {
	for _, c := range o.Stranded {
		names = append(names, c.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// listenerRemedy is the remedy for a stranded client.
func (l *Layout) listenerRemedy(c Client, loss Loss) string {
	var lacking []string
	for _, n := range l.Nodes {
		if !n.Drained && !slices.Contains(c.Hosts, n.ID) && !slices.Contains(loss.Nodes, n.ID) {
			lacking = append(lacking, n.ID)
		}
	}
	if len(lacking) == 0 {
		return "bring back or undrain another node with listener " + c.Listener
	}
	return fmt.Sprintf("add listener %s on %s with linkd edit --add-listener", c.Listener, list(lacking, "and"))
}

// observedClients returns the clients in a status. It leaves out those of edges, which share their fate.
func observedClients(r *apipb.StatusResponse) (clients []Client) {
	members := slices.DeleteFunc(slices.Clone(r.Members), (*apipb.Member).GetEdge)
	for _, m := range members {
		for _, used := range m.Listeners {
			hosts := hostsOf(used, m, members)
			for _, c := range r.Clients {
				if c.Node == m.Id && c.Listener == used.Name && listenerKind(c) == used.Kind {
					clients = append(clients, Client{Name: c.Name, Node: m.Id, Listener: used.Name, Hosts: hosts, LeaderOnly: used.LeaderOnly})
				}
			}
		}
	}
	return clients
}

func listenerKind(c *apipb.ClientStatus) string {
	if c.Kind == "archive" {
		return "application"
	}
	return c.Kind
}

// hostsOf lists the members that could serve the clients of one member's listener. A member that does
// not report its listeners is assumed to have it.
func hostsOf(used *apipb.ListenerInfo, owner *apipb.Member, members []*apipb.Member) (ids []string) {
	replaces := func(other *apipb.ListenerInfo) bool {
		// The owner would not have a second listener unless it differed, as in its encoding or TLS.
		isSecond := func(own *apipb.ListenerInfo) bool {
			return own != used && own.Kind == other.Kind && own.Name == other.Name
		}
		return other.Kind == used.Kind && servesAll(other, used.Switches) && !slices.ContainsFunc(owner.Listeners, isSecond)
	}
	for _, m := range members {
		if !m.ListenersKnown || slices.ContainsFunc(m.Listeners, replaces) {
			ids = append(ids, m.Id)
		}
	}
	return ids
}

func servesAll(l *apipb.ListenerInfo, switches []string) bool {
	lacks := func(sw string) bool { return !slices.Contains(l.Switches, sw) }
	return !slices.ContainsFunc(switches, lacks)
}
