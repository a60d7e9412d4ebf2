package survival

import "slices"

// Assess returns the outcome of the loss of each node, each link and each site, in that order.
func (l *Layout) Assess() (outcomes []Outcome) {
	for _, n := range l.Nodes {
		outcomes = append(outcomes, l.After(OfNode(n.ID)))
	}
	for _, sw := range l.Switches {
		alone := Layout{Leader: l.Leader, Nodes: l.Nodes, Switches: []Switch{sw}} // its links do not affect the others
		for _, link := range sw.Links {
			outcomes = append(outcomes, alone.After(Loss{Kind: LinkLoss, Name: link.Name, Links: []string{link.Name}}))
		}
	}
	for _, site := range l.sites() {
		outcomes = append(outcomes, l.worstAfter(l.ofSite(site)))
	}
	for i := range outcomes {
		o := &outcomes[i]
		o.WithoutLogin, o.Stranded = l.withoutLogin(o.Loss), l.stranded(o.Loss)
		o.CutOffEdges = l.cutOffEdges(o.Loss)
	}
	return outcomes
}

// heirs lists the nodes that could be elected after a loss. It is empty if the leader remains.
func (l *Layout) heirs(loss Loss) (ids []string) {
	if !slices.Contains(loss.Nodes, l.Leader) {
		return nil
	}
	for _, n := range l.Nodes {
		if n.MayLead() && !slices.Contains(loss.Nodes, n.ID) {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// withoutLogin lists the heirs that lack a password. Each counts, because an election does not know of passwords.
func (l *Layout) withoutLogin(loss Loss) []string {
	return slices.DeleteFunc(l.heirs(loss), func(id string) bool { return len(l.Node(id).NoLogin) == 0 })
}

// sites lists the sites of the nodes and links.
func (l *Layout) sites() (names []string) {
	for _, n := range l.Nodes {
		names = append(names, n.Site)
	}
	for _, sw := range l.Switches {
		for _, link := range sw.Links {
			names = append(names, link.Site)
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// ofSite returns the loss of the nodes and links that name a site.
func (l *Layout) ofSite(site string) Loss {
	loss := Loss{Kind: SiteLoss, Name: site}
	for _, n := range l.Nodes {
		if n.Site == site {
			loss.Nodes = append(loss.Nodes, n.ID)
		}
	}
	for _, sw := range l.Switches {
		for _, link := range sw.Links {
			if link.Site == site {
				loss.Links = append(loss.Links, link.Name)
			}
		}
	}
	return loss
}

// worstAfter returns the worst outcome of a site's loss, given that links without a site may be lost
// with it. It assumes that the switches are laid out alike: their first such links share a site, as do
// their second ones.
func (l *Layout) worstAfter(known Loss) Outcome {
	worst := l.After(known)
	for rank := 0; ; rank++ {
		wider := known
		for _, sw := range l.Switches {
			if unknown := sw.mayShareSite(known); rank < len(unknown) {
				wider.Assumed = append(wider.Assumed, unknown[rank])
			}
		}
		if len(wider.Assumed) == 0 {
			return worst
		}
		wider.Links = slices.Concat(known.Links, wider.Assumed)
		if o := l.After(wider); compareGaps(o.Gaps, worst.Gaps) > 0 {
			worst = o
		}
	}
}

// mayShareSite lists the links that name no site, unless only one link is known to outlive the loss.
func (sw *Switch) mayShareSite(loss Loss) (names []string) {
	left := sw.linksAfter(loss)
	for _, link := range left {
		if link.Site == "" && len(left) > 1 {
			names = append(names, link.Name)
		}
	}
	return names
}

func (sw *Switch) linksAfter(loss Loss) []Link {
	return slices.DeleteFunc(slices.Clone(sw.Links), func(link Link) bool { return slices.Contains(loss.Links, link.Name) })
}
