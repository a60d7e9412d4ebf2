package status

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// lostSites reports the sites of which the leader reaches no node. A site with only edges counts only
// if it has DNs out of service, because edges do not affect the cluster's health.
func lostSites(s *snapshot) (found findings) {
	const todo = "start the site's nodes or restore the network to them; see linkctl sites"
	isCutOff := func(n *fsm.Node) bool { return n.CutOff && s.state.CutOff(s.state.SiteOfNode(n.Id)) }
	if !slices.ContainsFunc(slices.Collect(s.state.Nodes()), isCutOff) { // Sites visits every device
		return nil
	}
	unreachable := func(id string) bool { return s.member(id).GetError() != "" }
	for _, site := range Sites(s.state, nil) {
		switch {
		case !site.CutOff:
		case site.OutOfService > 0:
			found = append(found, finding.SiteCutOff.New(finding.Degraded, site.Name, todo, "site %s is partitioned: %d of its DNs are out of service", site.Name, site.OutOfService))
		case slices.ContainsFunc(site.Nodes, unreachable):
			found = append(found, finding.SiteCutOff.New(finding.Degraded, site.Name, todo, "site %s is down or partitioned: none of its nodes is reachable", site.Name))
		}
	}
	return found
}

// attributeToLostSites marks the findings that only follow from a reported loss of a site.
func (s *snapshot) attributeToLostSites(found findings) {
	for _, cause := range found {
		if !finding.SiteCutOff.Matches(cause) {
			continue
		}
		for _, f := range found {
			if s.followsFromLoss(f, cause.Object) {
				f.LostSite = cause.Object
			}
		}
	}
}

func (s *snapshot) followsFromLoss(f *apipb.Finding, site string) bool {
	isThere := func(node string) bool { return node != "" && s.state.SiteOfNode(node) == site }
	switch {
	case finding.NodeUnreachable.Matches(f), finding.EdgeUnreachable.Matches(f):
		return isThere(f.Object) && remedy(f.Text, "") == "" // a wrong secret is a cause
	case finding.ClientAbsent.Matches(f):
		return slices.ContainsFunc(s.clients, func(c *apipb.ClientStatus) bool { return c.Name == f.Object && c.Site == site })
	case finding.LinkLost.Matches(f), finding.LinkSilent.Matches(f):
		links, _ := s.linksAt(site)
		return slices.Contains(links, f.Object)
	case finding.ProtectionLost.Matches(f):
		return slices.ContainsFunc(s.members, func(m *apipb.Member) bool { return m.Voter && isThere(m.Id) })
	case finding.NoSpareLink.Matches(f):
		_, switches := s.linksAt(site)
		return slices.Contains(switches, f.Object)
	}
	return false
}

// linksAt names the enabled links at a site, and their switches.
func (s *snapshot) linksAt(site string) (links, switches []string) {
	for _, sw := range survival.Configured(s.state).Switches {
		for _, link := range sw.Links {
			if link.Site == site {
				links = append(links, link.Name)
				switches = append(switches, sw.Name)
			}
		}
	}
	return links, switches
}
