package setup

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
)

const (
	// defaultSite is the site of a node whose file names none.
	defaultSite = "default"
	// witnessSite is the site of a witness whose flag names none.
	witnessSite = "witness"
)

var isSiteName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`).MatchString

// location is a host or a link on the command line: [SITE=]HOST[:PORT].
type location struct {
	site string // empty if absent
	host string
	port int // 0 if absent
}

func parseLocation(text string) (at location, err error) {
	site, address, named := strings.Cut(text, "=")
	if !named {
		site, address = "", text
	} else if !isSiteName(site) {
		return at, invalid("%q is not a host's address with a valid site: a site has letters, digits, '.', '_' and '-', as in east=10.0.0.1", text)
	}
	at.site = site
	at.host, at.port, err = parseAddress(address)
	return at, err
}

// assignSites completes the sites of the nodes that get files. A voter on another host never inherits
// a site, because the cluster would then misjudge which nodes fail together. An edge has no part in that.
func (l *layout) assignSites(o Options, from *config.Config) error {
	inherited := ""
	if from != nil && from.Node.Site != defaultSite {
		inherited = from.Node.Site
	}
	hasSites := inherited != "" || slices.ContainsFunc(l.voters(), func(n *node) bool { return n.site != "" || n.role == witness })
	for _, n := range l.written() {
		switch {
		case n == l.existing && inherited != "":
			if n.site != "" && n.site != inherited {
				return invalid("%s is at site %s, not %s: list its host first, or change site in %s", n.id, inherited, n.site, o.From)
			}
			n.site = inherited
		case n == l.existing:
		case n.role == witness:
			n.site = cmp.Or(n.site, witnessSite)
		case l.inPlace && n != l.replaced:
			n.site = cmp.Or(n.site, o.Site, inherited)
		case n.role == edge && n.site+o.Site == "":
			n.site, n.siteAssumed = inherited, inherited != ""
		default:
			n.site = cmp.Or(n.site, o.Site)
		}
		if hasSites && n.site == "" {
			if n == l.replaced {
				return invalid("this cluster has sites: specify the new host's with --site")
			}
			return invalid("this cluster has sites, but %s has none: write it as SITE=%[1]s", n.host)
		}
	}
	for _, n := range l.written() {
		if n.role == witness && l.votersAt(n.site) > 1 {
			return invalid("the witness shares site %s with another voter, so both would fail together: put it at a third site", n.site)
		}
	}
	return nil
}

func (l *layout) votersAt(site string) (count int) {
	for _, n := range l.voters() {
		if n.site == site {
			count++
		}
	}
	return count
}

// nearestSite guesses the site of an IP address: that of the voter with the longest common prefix. It is
// empty if no voter has an address of that family.
func (l *layout) nearestSite(address string) string {
	ip, _ := netip.ParseAddr(address) // an invalid address has no bits
	for bits := ip.BitLen(); bits > 0; bits-- {
		for _, n := range l.voters() {
			host, _ := netip.ParseAddr(n.host) // a name is in no prefix
			if netip.PrefixFrom(ip, bits).Contains(host) {
				return n.site
			}
		}
	}
	return ""
}

// siteWarnings reports a cluster across sites whose quorum depends on one of them.
func (l *layout) siteWarnings() []string {
	voters := l.voters()
	for _, n := range voters {
		if here := l.votersAt(n.site); n.site != "" && here > len(voters)/2 && here < len(voters) {
			return []string{fmt.Sprintf("site %s has %d of the %d voters, so its loss stops the cluster: use three sites, or two and --witness", n.site, here, len(voters))}
		}
	}
	return nil
}

// printAssumedSites names the edges that have taken the site of the existing node.
func (e *extension) printAssumedSites() {
	for _, n := range e.layout.written() {
		if n.siteAssumed {
			e.printf("Assuming that %s is at site %s, like %s. Otherwise change site in %s.\n", n.id, n.site, e.from.Node.ID, n.file)
		}
	}
}

// printUnknownLinkSites points out possible misspellings. A switch may well be at a site of its own.
func (d *draft) printUnknownLinkSites() {
	for _, site := range slices.Compact(slices.Sorted(slices.Values(d.linkSites))) {
		if site != "" && d.layout.votersAt(site) == 0 {
			d.printf("Note: site %s has a link but no voter. Check its spelling if that is unintended.\n", site)
		}
	}
}
