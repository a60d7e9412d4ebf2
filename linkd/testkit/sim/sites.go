package sim

import (
	"context"
	"fmt"
	"slices"
	"syscall"
)

// With the trait Sites, each voter has a site of its own. The first two also have a link of the first
// switch. The switch itself and the clients are at no site.

// site returns the name of a machine's site, or an empty string.
func (m *machine) site() string {
	i := slices.Index(m.w.machines, m)
	if i < 0 || !m.w.o.has(Sites) {
		return ""
	}
	return siteName(i)
}

func siteName(i int) string { return fmt.Sprint("site", i+1) }

// linkPlace returns a link's site and priority as settings. Odd seeds prefer the first link.
func (d *domain) linkPlace(link int) string {
	if !d.o.has(Sites) {
		return ""
	}
	return fmt.Sprintf("site = %q\npriority = %d\n", siteName(link), 2-link*int(d.o.Seed%2))
}

// endpoints returns the IP address of a machine, and the address of its site's link if there is one.
func (m *machine) endpoints() []string {
	link := slices.Index(m.w.machines, m)
	if m.site() == "" || link >= m.w.o.links() {
		return []string{m.ip}
	}
	return []string{m.ip, m.w.linkAddress(link)}
}

// loseSite ends a node, its clients' connections and its site's link together.
func loseSite(how absence) func(context.Context, *machine, int) {
	return func(ctx context.Context, m *machine, variant int) {
		defer m.w.net.remove(how, m.endpoints())()
		crash(ctx, m, variant)
	}
}

// absence is how a lost endpoint appears to its peers.
type absence int

const (
	resetting absence = iota // its connections are reset, and new ones refused
	silent                   // nothing comes back
)

// absentee is a lost IP address, or one port of it.
type absentee struct {
	endpoint string
	how      absence
}

// remove takes endpoints off the network until restore is called. Their connections do not return.
func (n *network) remove(how absence, endpoints []string) (restore func()) {
	lost, show := n.hide(how, endpoints)
	if how == resetting {
		n.reject(lost)
	}
	return func() {
		n.reject(lost)
		show()
	}
}

// hide silences the connections of endpoints for good, and returns their ends. New ones fail until show is called.
func (n *network) hide(how absence, endpoints []string) (lost []*conn, show func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, endpoint := range endpoints {
		n.absent[absentee{endpoint, how}]++
		for c := range n.conns {
			if c.owner.ip == endpoint || c.at.String() == endpoint {
				lost = append(lost, c, c.far)
			}
		}
	}
	for _, c := range lost {
		c.silenced = true
		c.poke()
	}
	return lost, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		for _, endpoint := range endpoints {
			n.absent[absentee{endpoint, how}]--
		}
	}
}

// reject resets the ends of connections.
func (n *network) reject(ends []*conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range ends {
		if c.broken == nil {
			c.broken = syscall.ECONNRESET
			c.poke()
		}
	}
}

// isAbsent reports whether any of the endpoints is lost in that way. The caller holds the mutex.
func (n *network) isAbsent(how absence, endpoints ...string) bool {
	return slices.ContainsFunc(endpoints, func(endpoint string) bool { return n.absent[absentee{endpoint, how}] > 0 })
}
