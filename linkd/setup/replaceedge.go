package setup

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
)

// replacedEdge returns the edge that --replace names, or nil. No file lists the edges, so only the running
// cluster knows them.
func (e *extension) replacedEdge() *apipb.Member {
	id, _, _ := strings.Cut(e.Replace, "=")
	for _, m := range e.members {
		if m.Id == id && m.Edge {
			return m
		}
	}
	return nil
}

// edgeLayout plans the new host of an edge. It keeps its ID, so that it takes the place of the old one.
func (e *extension) edgeLayout(old *apipb.Member) (*layout, error) {
	if e.Witness != "" {
		return nil, invalid("%s is an edge, which cannot become a witness: omit --witness", old.Id)
	}
	n := &node{id: old.Id, role: edge}
	n.host, n.port = splitAddress(old.Address)
	if _, address, moved := strings.Cut(e.Replace, "="); moved {
		host, port, err := parseAddress(address)
		if err != nil {
			return nil, err
		}
		n.host, n.port = host, cmp.Or(port, n.port)
	}
	l := &layout{replaced: n}
	if err := l.keepVoters(e.from, Options{}); err != nil {
		return nil, err
	}
	l.nodes = append(l.nodes, n)
	return l, l.place(e.Options, e.sys, e.from)
}

// printMovedClients prints the commands that give the clients of a replaced edge their new address.
func (e *extension) printMovedClients(old *apipb.Member) {
	from, _ := splitAddress(old.Address)
	to := e.layout.replaced.host
	if !isNetwork(to) {
		to = "IP"
	}
	for _, k := range e.from.Clients {
		i := slices.Index(k.Addresses, from)
		if i < 0 || from == to {
			continue
		}
		addresses := slices.Clone(k.Addresses)
		addresses[i] = to
		e.printf("\nAuthorise client %s at its new address:\n", k.Name)
		e.printf("  %s %s\n", e.linkctl(e.from.Node.APISocket), shell("client", "set", "--addresses", strings.Join(addresses, ","), k.Name))
	}
}
