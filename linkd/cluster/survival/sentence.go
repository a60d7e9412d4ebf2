package survival

import (
	"fmt"
	"slices"
	"strings"
)

// Sentence sums up the outcomes of Assess. It names the first loss that the cluster would not survive, with
// its remedy. The kinds of loss that it survives come first only if every node can be lost, and no cover is
// missing. If it survives all, the sentence names the first loss that would delay events.
func (l *Layout) Sentence(outcomes []Outcome) string {
	failed := slices.DeleteFunc(slices.Clone(outcomes), Outcome.Survived)
	var survived []string
	for _, kind := range []Kind{NodeLoss, LinkLoss, SiteLoss} {
		if !slices.ContainsFunc(failed, func(o Outcome) bool { return o.Kind == kind }) {
			survived = append(survived, string(kind))
		}
	}
	promise := fmt.Sprintf("Survives the loss of any %s without losing events", list(survived, "or"))
	if l.needsRedelivery() {
		promise += " (except that a lost path to BroadWorks can cause a gap)"
	}
	if slices.ContainsFunc(l.Switches, func(sw Switch) bool { return sw.SeparateServers }) {
		promise += " (except those of a lost server)"
	}
	if len(failed) == 0 {
		return promise + l.delayWarning(outcomes) + "."
	}
	if now := l.After(Loss{}); !now.Quorum {
		return "The cluster has no quorum: " + l.Remedy(now) + "."
	}
	for _, sw := range l.Switches {
		if sw.Active.Node == "" {
			return fmt.Sprintf("Switch %s has no active link: linkctl links shows why.", sw.Name)
		}
	}
	if failed[0].Kind == NodeLoss {
		return "The " + l.warning(failed[0])
	}
	if uncovered, short := l.Shortfall(); short {
		return "The " + l.warning(uncovered)
	}
	return promise + ", but the " + l.warning(failed[0])
}

func (l *Layout) warning(o Outcome) string {
	return fmt.Sprintf("loss of %s %s would %s: %s.", o.Kind, o.Name, o.Effect(), l.Remedy(o))
}

// delayWarning continues the promise if a loss would leave the cluster waiting for a slow node.
func (l *Layout) delayWarning(outcomes []Outcome) string {
	for _, o := range outcomes {
		var causes []string
		for _, n := range l.delaying(o.Loss) {
			causes = append(causes, n.slowness())
		}
		if len(causes) == 0 {
			continue
		}
		effect := "delay them"
		if l.needsRedelivery() {
			effect += ", perhaps beyond BroadWorks' redelivery time"
		}
		return fmt.Sprintf(", but the loss of %s %s would %s, because %s", o.Kind, o.Name, effect, list(causes, "and"))
	}
	return ""
}

// needsRedelivery reports whether a switch keeps the missing events itself, and so only for a time.
func (l *Layout) needsRedelivery() bool {
	return slices.ContainsFunc(l.Switches, func(sw Switch) bool { return sw.Recovery == FromSwitch })
}

// slowness says why a node is not prompt.
func (n Node) slowness() string {
	if n.SlowDisk {
		return n.ID + " has a slow disk"
	}
	return n.ID + " is behind with the Raft log"
}

// Effect completes "the loss would ...". It is empty if the loss is survived.
func (o Outcome) Effect() string {
	switch clients := o.StrandedNames(); {
	case !o.Quorum:
		return "leave no quorum"
	case len(o.Gaps) > 0:
		return o.gapEffect()
	case len(o.WithoutLogin) > 0:
		return "let " + list(o.WithoutLogin, "or") + " lead without a working password"
	case len(o.CutOffEdges) > 0:
		return "leave the clients of " + list(o.CutOffEdges, "and") + " without events"
	case len(clients) > 3:
		return fmt.Sprintf("leave %d clients without a listener", len(clients))
	case len(clients) > 1:
		return "leave clients " + list(clients, "and") + " without a listener"
	case len(clients) == 1:
		return "leave client " + clients[0] + " without a listener"
	}
	return ""
}

func (o Outcome) gapEffect() string {
	text := "lose events"
	switch n := o.Devices(); {
	case n == 1:
		text += " of 1 device"
	case n > 1:
		text += fmt.Sprintf(" of %d devices", n)
	}
	if len(o.Gaps) == 1 {
		text += " on switch " + o.Gaps[0].Switch
	} else {
		text += fmt.Sprintf(" on %d switches", len(o.Gaps))
	}
	if len(o.Assumed) > 0 {
		text += " if that site has link " + list(o.Assumed, "and")
	}
	return text
}

// Remedy says what an operator can do about an outcome. It is empty if the loss is survived.
func (l *Layout) Remedy(o Outcome) string {
	switch {
	case !o.Quorum:
		return l.quorumRemedy(o.Loss)
	case len(o.Gaps) > 0:
		i := slices.IndexFunc(l.Switches, func(sw Switch) bool { return sw.Name == o.Gaps[0].Switch })
		return l.gapRemedy(&l.Switches[i], o.Loss)
	case len(o.WithoutLogin) > 0:
		node := o.WithoutLogin[0]
		return passwordRemedy(l.Node(node).NoLogin[0], node)
	case len(o.CutOffEdges) > 0:
		return edgeRemedy(o.CutOffEdges)
	case len(o.Stranded) > 0:
		return l.listenerRemedy(o.Stranded[0], o.Loss)
	}
	return ""
}

func passwordRemedy(sw string, nodes ...string) string {
	return fmt.Sprintf("run linkd edit --set-password %s on %s", sw, list(nodes, "and"))
}

func (l *Layout) quorumRemedy(loss Loss) string {
	var voters, remaining int
	var down, stuck []string
	for _, n := range l.Nodes {
		if !n.Voter {
			continue
		}
		voters++
		if slices.Contains(loss.Nodes, n.ID) {
			continue
		}
		remaining++
		if !n.Up {
			down = append(down, n.ID)
		} else if !n.works() {
			stuck = append(stuck, n.ID)
		}
	}
	switch possible := 2*remaining > voters; {
	case !possible && voters < 3:
		return "run three voting nodes"
	case !possible:
		return "spread the voters over three sites, one of which may be a witness"
	case len(down) > 0 && !slices.ContainsFunc(down, func(id string) bool { return !l.Node(id).Excluded }):
		return "bring back " + list(down, "and") + ", which the cluster has excluded"
	case len(down) > 0:
		return "bring back " + list(down, "and")
	case len(stuck) > 0:
		return l.stuckRemedy(stuck)
	}
	return "restore the network between the nodes"
}

// stuckRemedy is for nodes that are up, and do not work.
func (l *Layout) stuckRemedy(ids []string) string {
	if full := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !l.Node(id).FullDisk }); len(full) > 0 {
		return "make room on the data disk of " + list(full, "and")
	}
	return "find out why the Raft log does not advance on " + list(ids, "and")
}

func (l *Layout) gapRemedy(sw *Switch, loss Loss) string {
	var followers []string // that may lead after the loss
	for _, n := range l.Nodes {
		if n.MayLead() && n.ID != l.Leader && !slices.Contains(loss.Nodes, n.ID) {
			followers = append(followers, n.ID)
		}
	}
	stuck := slices.DeleteFunc(slices.Clone(followers), func(id string) bool { return l.Node(id).works() })
	noLogin := slices.DeleteFunc(slices.Clone(followers), func(id string) bool { return !slices.Contains(l.Node(id).NoLogin, sw.Name) })
	var links []string
	for _, link := range sw.linksAfter(loss) {
		links = append(links, link.Name)
	}
	incomplete := slices.IndexFunc(sw.Standbys, func(c Connection) bool { return c.Uncovered > 0 && loss.spares(c) })
	switch {
	case len(links) == 0 && sw.SeparateServers && loss.Kind == LinkLoss:
		return "enable or add the link of another server"
	case len(links) == 0 && loss.Kind == SiteLoss:
		return "add a link at another site"
	case len(links) == 0:
		return "add a second link, if the switch has one"
	case sw.losesAllServers(loss):
		return "bring back server " + list(links, "or")
	case slices.Contains(loss.Nodes, sw.Island):
		return "remove the setting island, unless its site must keep working in a partition"
	case sw.Recovery == NoRecovery:
		return `set standby = "hot", if the switch allows it`
	case len(followers) == 0 && slices.Contains(loss.Nodes, l.Leader):
		return "undrain another node"
	case len(stuck) > 0:
		return l.stuckRemedy(stuck)
	case len(noLogin) > 0:
		return passwordRemedy(sw.Name, noLogin...)
	case incomplete >= 0:
		c := sw.Standbys[incomplete]
		return fmt.Sprintf("wait for the standby of %s on link %s, or check the switch's limit on monitors", c.Node, c.Link)
	case len(loss.Assumed) > 0:
		return "set site in each link block"
	}
	return fmt.Sprintf("check link %s in linkctl links", list(links, "or"))
}

// list joins words as in "a, b or c".
func list(words []string, conjunction string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " " + conjunction + " " + words[last]
}
