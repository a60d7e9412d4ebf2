package status

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

// siteEvidence holds the sites that one source gives for each client block.
type siteEvidence map[string][]string

// siteOf is empty unless the source gives exactly one site.
func (e siteEvidence) siteOf(client string) string {
	if len(e[client]) != 1 {
		return ""
	}
	return e[client][0]
}

func (e siteEvidence) add(client, site string) {
	if !slices.Contains(e[client], site) {
		e[client] = append(e[client], site)
	}
}

// locateClients sets each row's site. A client that is away has no node, so it gets the site of the edge on
// its host, or else of its session's last node, or else of the nodes in r that remember it.
func locateClients(rows, sessions []*apipb.ClientStatus, v *fsm.State, r *apipb.StatusResponse) {
	byHost, bySession, byMemory := sitesOfEdgeHosts(v, r), sitesOfNodes(sessions, r), sitesOfNodes(r.Clients, r)
	for _, c := range rows {
		if c.State == clientAway {
			c.Site = cmp.Or(byHost.siteOf(c.Name), bySession.siteOf(c.Name), byMemory.siteOf(c.Name))
		} else {
			c.Site = MemberOf(r, c.Node).Site
		}
	}
}

func sitesOfNodes(rows []*apipb.ClientStatus, r *apipb.StatusResponse) siteEvidence {
	found := make(siteEvidence)
	for _, c := range rows {
		if c.Configured && c.Node != "" {
			found.add(c.Name, MemberOf(r, c.Node).Site)
		}
	}
	return found
}

func sitesOfEdgeHosts(v *fsm.State, r *apipb.StatusResponse) siteEvidence {
	sites := make(map[string]string) // by an edge's IP address
	for _, m := range r.Members {
		at, err := netip.ParseAddrPort(m.Address)
		if m.Edge && err == nil && !at.Addr().IsLoopback() {
			sites[at.Addr().String()] = m.Site
		}
	}
	found := make(siteEvidence)
	for c := range v.Clients() {
		for _, address := range c.Addresses {
			if site, ok := sites[address]; ok {
				found.add(c.Name, site)
			}
		}
	}
	return found
}
