package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
)

// sitePortStep separates the listener ports of two sites' switches. Nodes that share a host use those between.
const sitePortStep = 10

// sites returns the sites of the links, in the order of their first mention.
func (d *draft) sites() (sites []string) {
	for _, site := range d.linkSites {
		if !slices.Contains(sites, site) {
			sites = append(sites, site)
		}
	}
	return sites
}

// checkIslandFlags rejects the flags that contradict --island.
func (d *draft) checkIslandFlags() error {
	switch {
	case !d.Island:
		return nil
	case d.protocol == broadworks:
		return invalid("--island applies only with --asterisk, --freeswitch or --csta")
	case d.Edges+d.HAProxy != "":
		return invalid("with --island, clients connect directly to their site's node, which alone serves them in a partition: omit --edges and --haproxy")
	case len(d.layout.voters()) == 1:
		return invalid("--island needs a cluster with nodes at several sites: a single node cannot be partitioned")
	}
	return nil
}

// checkIslandLinks fails unless the links and the DNs can be divided into one switch for each site.
func (d *draft) checkIslandLinks() error {
	if !d.Island {
		return nil
	}
	for i, address := range d.links {
		site := d.linkSites[i]
		switch {
		case site == "":
			return invalid("--island needs the site of each address: write SITE=%s", address)
		case d.linkSites[slices.Index(d.links, address)] != site:
			return invalid("%s is listed for two sites, but with --island each site has its own switch", address)
		case d.needsTopology() && slices.Contains(d.linkSites[:i], site):
			return invalid("site %s has several addresses, but an island cannot have separate servers: "+
				"use --same-server if they lead to one server, or add the others with linkd edit --add-switch", site)
		}
	}
	for _, item := range list(d.DNs + "," + d.Queues) {
		site, numbers, named := strings.Cut(item, "=")
		if named && (numbers == "" || !slices.Contains(d.linkSites, site)) {
			return invalid("%q in --dns or --queues needs a switch's site and a number, as in %s=1000-1099", item, d.linkSites[0])
		}
	}
	return nil
}

// islandAt returns the ID of the node that serves a site during a partition. It is empty for a site
// that keeps the quorum, where an island would only add a single point of failure.
func (l *layout) islandAt(site string) (string, error) {
	voters := l.voters()
	here := l.votersAt(site)
	i := slices.IndexFunc(voters, func(n *node) bool { return n.site == site && n.role != witness })
	switch {
	case here == 0:
		return "", invalid("--island needs a voter at site %s, which has none: correct the site's name, or run a node there", site)
	case here == len(voters):
		return "", invalid("all voters are at site %s, so it needs no island: omit --island", site)
	case i < 0:
		return "", invalid("site %s has only a witness or a drained node, which serves no clients: --island needs a full node there", site)
	case here > len(voters)/2:
		return "", nil
	}
	return voters[i].id, nil
}

// narrowTo returns a copy of the draft that has only one site's links and DNs.
func (d *draft) narrowTo(site, island string) *draft {
	sw := *d
	sw.run = new(*d.run) // discovery changes the options
	sw.site, sw.island = site, island
	sw.DNs, sw.Queues = itemsAt(site, d.DNs), itemsAt(site, d.Queues)
	sw.links, sw.linkSites, sw.siteSwitches = nil, nil, nil
	for i, address := range d.links {
		if d.linkSites[i] == site {
			sw.links = append(sw.links, address)
			sw.linkSites = append(sw.linkSites, site)
		}
	}
	return &sw
}

// itemsAt selects a site's items from a list of [SITE=]ITEM. An item without a site belongs to all.
func itemsAt(site, text string) string {
	var own []string
	for _, item := range list(text) {
		item = strings.TrimPrefix(item, site+"=")
		if !strings.Contains(item, "=") {
			own = append(own, item)
		}
	}
	return strings.Join(own, ",")
}

// splitBySite gives each site a switch with the site's name, if --island requests that.
func (d *draft) splitBySite(context.Context) error {
	if !d.Island {
		return nil
	}
	for _, site := range d.sites() {
		island, err := d.layout.islandAt(site)
		if err != nil {
			return err
		}
		sw := d.narrowTo(site, island)
		sw.name = site
		d.siteSwitches = append(d.siteSwitches, sw)
	}
	return nil
}

// withIsland returns the draft of an added switch with its site and island. existing is nil unless the
// cluster already has that switch.
func (e *editor) withIsland(ctx context.Context, d *draft, existing *config.Switch) (*draft, error) {
	sites := d.sites()
	if len(sites) > 1 {
		return nil, invalid("a switch with --island is at one site, but its addresses are at %s: add one switch for each", strings.Join(sites, " and "))
	}
	site := sites[0]
	if existing != nil && existing.Site == site && existing.Island != "" {
		return d.narrowTo(site, existing.Island), nil
	}
	current, err := e.currentVoters(ctx)
	if err != nil {
		return nil, err
	}
	island, err := current.islandAt(site)
	if err != nil {
		return nil, err
	}
	if existing != nil && existing.Island != island {
		return nil, invalid("the cluster already has switch %s, without an island at site %s: set its site and island with linkctl export and linkctl apply", d.name, site)
	}
	return d.narrowTo(site, island), nil
}

// currentVoters returns the cluster's voters with their sites, which the node's file does not have.
func (e *editor) currentVoters(ctx context.Context) (*layout, error) {
	status, err := e.node.Status(ctx, new(apipb.StatusRequest))
	if err != nil {
		return nil, fmt.Errorf("read the sites of the nodes: %w", err)
	}
	l := new(layout)
	for _, m := range status.Members {
		if !m.Voter {
			continue
		}
		n := &node{id: m.Id, site: m.Site}
		if m.State == "drained" {
			n.role = witness
		}
		l.nodes = append(l.nodes, n)
	}
	slices.SortFunc(l.nodes, func(a, b *node) int { return cmp.Compare(a.id, b.id) })
	return l, nil
}

// printIsland states the benefit and the cost of a site's switch.
func (d *draft) printIsland() {
	if d.island == "" {
		d.printf("Switch %s needs no island, because site %s keeps the quorum in a partition.\n", d.name, d.site)
		return
	}
	d.printf("In a partition, %s keeps serving switch %s. While %[1]s is down, no node serves it.\n", d.island, d.name)
}

// printSiteConnections prints the addresses that each site's clients can use during a partition.
func (d *draft) printSiteConnections(ctx context.Context) {
	for _, l := range d.switchListeners() {
		var addresses []string
		for _, n := range d.layout.serving() {
			if n.id == l.sw.island || l.sw.island == "" && n.site == l.sw.site {
				addresses = append(addresses, joinAddress(d.sys.hostFor(ctx, n.host, d.clients), l.Port+n.shift))
			}
		}
		d.printf("%s at %s connect to %s.\n", l.Purpose, l.sw.site, strings.Join(addresses, ", "))
	}
}
