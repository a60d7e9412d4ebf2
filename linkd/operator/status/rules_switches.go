package status

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// unservedSwitches reports each switch whose ECMA-269 system status is not normal.
func unservedSwitches(s *snapshot) (found findings) {
	impaired := []string{"initializing", "enabled", "messagesLost", "overloadImminent", "overloadReached", "overloadRelieved"}
	for _, sw := range s.switches {
		switch awaited := s.awaitedByNewSwitch(sw); {
		case sw.Status == "normal":
		case slices.Contains(impaired, sw.Status):
			found = append(found, finding.SwitchImpaired.New(finding.Degraded, sw.Name, "linkctl links", "switch %s is %s%s", sw.Name, sw.Status, because(sw.Reason)))
		case awaited != "":
			found = append(found, finding.SwitchPending.New(finding.Degraded, sw.Name, "if it needs a password, run linkd edit --add-switch on every voter's host",
				"new switch %s is not in service yet, and awaits %s", sw.Name, awaited))
		default:
			found = append(found, finding.SwitchOutOfService.New(finding.Unhealthy, sw.Name, s.outageRemedy(sw.Name),
				"switch %s is out of service (system status: %s)%s", sw.Name, cmp.Or(sw.Status, "without a status"), because(sw.Reason)))
		}
	}
	return found
}

// unclaimedSwitches reports each switch that is still normal in the state although no node reads it, as
// after a restart of all nodes. Other rules report a failed link, and a leader that cannot be asked.
func unclaimedSwitches(s *snapshot) (found findings) {
	isRead := func(l *apipb.LinkInfo) bool { return l.State == "active" || l.State == "draining" }
	hasFailed := func(l *apipb.LinkInfo) bool { return l.State == "unreachable node" || broken(l) && !inFirstAttempt(l) }
	for _, sw := range s.switches {
		links := s.linksOf(sw.Name)
		if sw.Status != "normal" || slices.ContainsFunc(links, isRead) {
			continue
		}
		ofLeader := slices.DeleteFunc(links, func(l *apipb.LinkInfo) bool { return l.Node != s.leader })
		if len(ofLeader) > 0 && !slices.ContainsFunc(ofLeader, hasFailed) {
			found = append(found, finding.SwitchImpaired.New(finding.Degraded, sw.Name, "linkctl links", "switch %s has no active link yet", sw.Name))
		}
	}
	return found
}

// awaitedByNewSwitch names the remaining step of adding a switch that has never been in service. It is
// empty if there is none, or if no node can log in, which is a fault.
func (s *snapshot) awaitedByNewSwitch(sw *apipb.SwitchStatus) string {
	if sw.Epoch != 0 {
		return ""
	}
	if plan, _ := s.state.Plan(); plan.GetSteps() > 0 {
		return "the rest of its configuration"
	}
	var lacking []string
	for _, l := range s.linksOf(sw.Name) {
		if l.LoginError != "" && !slices.Contains(lacking, l.Node) {
			lacking = append(lacking, l.Node)
		}
	}
	if len(lacking) == 0 || len(lacking) == len(s.members) {
		return ""
	}
	return "its password on " + enumerate(lacking)
}

// outageRemedy returns the command that helps a switch without an active link.
func (s *snapshot) outageRemedy(sw string) string {
	links := s.linksOf(sw)
	if len(links) == 0 || slices.ContainsFunc(links, func(l *apipb.LinkInfo) bool { return l.State != "disabled" }) {
		return "linkctl links"
	}
	return "linkctl links enable " + links[len(links)-1].Name
}

func differingServers(s *snapshot) (found findings) {
	const todo = "if the servers are one PBX, set separate_servers = true (docs/guides/redundant-pbx.md); otherwise configure each as its own switch"
	for _, sw := range s.switches {
		links := s.linksOf(sw.Name)
		if i := slices.IndexFunc(links, leadsElsewhere); i >= 0 {
			found = append(found, finding.ServersDiffer.New(finding.Degraded, sw.Name, todo, "switch %s has %s; a link change between them clears all calls", sw.Name, links[i].LastError))
		}
	}
	return found
}

func leadsElsewhere(l *apipb.LinkInfo) bool {
	return strings.HasPrefix(l.LastError, driver.DifferentServers)
}

func unreportedDevices(s *snapshot) (found findings) {
	incomplete := func(l *apipb.LinkInfo) bool { return l.State == "active" && l.LastError != "" && !leadsElsewhere(l) }
	for _, sw := range s.switches {
		links := s.linksOf(sw.Name)
		switch i := slices.IndexFunc(links, incomplete); {
		case len(sw.Unheard) > 0:
			found = append(found, finding.DevicesUnheard.New(finding.Degraded, sw.Name, "linkctl dn show "+sw.Unheard[0],
				"switch %s does not report on %s: the state of calls there is unknown", sw.Name, strings.Join(sw.Unheard, ", ")))
		case i >= 0:
			found = append(found, finding.DevicesUnheard.New(finding.Degraded, sw.Name, "linkctl links restart "+links[i].Name,
				"switch %s does not report all events: %s", sw.Name, links[i].LastError))
		}
	}
	return found
}

// brokenAssumptions notes each assumption of the guarantees that a switch breaks, and each advice of its
// driver, once per switch.
func brokenAssumptions(s *snapshot) (found findings) {
	noted := make(map[[2]string]bool)
	for _, l := range s.links {
		for _, b := range l.BrokenAssumptions {
			kind, key := finding.AssumptionBroken, [2]string{l.Switch, b.Name}
			if advice, ok := finding.Lookup(b.Name); ok {
				kind, key[1] = advice, b.Text
			}
			if !noted[key] {
				noted[key] = true
				found = append(found, kind.New(finding.OK, l.Switch, b.Todo, "switch %s %s", l.Switch, b.Text))
			}
		}
	}
	return found
}
