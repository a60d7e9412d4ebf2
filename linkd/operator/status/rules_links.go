package status

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// IsOpen reports whether a node's connection on a link works.
func IsOpen(l *apipb.LinkInfo) bool {
	return slices.Contains([]string{"active", "spare", "standby", "draining"}, l.State)
}

// broken reports whether a node needs a connection on a link, and has none.
func broken(l *apipb.LinkInfo) bool {
	return !IsOpen(l) && !slices.Contains([]string{"idle", "disabled", "unreachable node"}, l.State)
}

// inFirstAttempt reports whether a node is opening a link that has not failed before.
func inFirstAttempt(l *apipb.LinkInfo) bool { return l.State == "connecting" && l.LastError == "" }

// linksOf returns every node's report of a switch's links.
func (s *snapshot) linksOf(sw string) (links []*apipb.LinkInfo) {
	for _, l := range s.links {
		if l.Switch == sw {
			links = append(links, l)
		}
	}
	return links
}

// judgedLinks returns the reports in which a fault is a finding about the link.
func (s *snapshot) judgedLinks() (links []*apipb.LinkInfo) {
	for _, l := range s.links {
		switch {
		case inFirstAttempt(l):
		case s.member(l.Node).GetState() == "drained": // a witness needs no path to the switch
		case s.isLostServer(l.Name): // troubledServers reports it
		default:
			links = append(links, l)
		}
	}
	return links
}

func silentLinks(s *snapshot) (found findings) {
	for _, l := range s.judgedLinks() {
		if l.SilentMs > 0 {
			silence := (time.Duration(l.SilentMs) * time.Millisecond).Truncate(100 * time.Millisecond)
			f := finding.LinkSilent.New(finding.Degraded, l.Name, "linkctl links", "link %s of switch %s on %s is silent: no response for %s", l.Name, l.Switch, l.Node, silence)
			f.Node = l.Node
			found = append(found, f)
		}
	}
	return found
}

// linkFault is equal for the nodes that have lost a link in the same way.
type linkFault struct{ link, sw, state, cause string }

func lostLinks(s *snapshot) (found findings) {
	var faults []linkFault
	nodes := make(map[linkFault][]string)
	for _, l := range s.judgedLinks() {
		if !broken(l) {
			continue
		}
		fault := linkFault{l.Name, l.Switch, cmp.Or(l.State, "in an unknown state"), l.LastError}
		if nodes[fault] == nil {
			faults = append(faults, fault)
		}
		nodes[fault] = append(nodes[fault], l.Node)
	}
	for _, fault := range faults {
		found = append(found, fault.finding(nodes[fault]))
	}
	return found
}

func (l linkFault) finding(nodes []string) *apipb.Finding {
	var retries []string
	for _, node := range nodes {
		retries = append(retries, "linkctl links restart --node "+node+" "+l.link)
	}
	f := finding.LinkLost.New(finding.Degraded, l.link, "correct the cause, then retry at once: "+strings.Join(retries, "; "),
		"link %s of switch %s on %s is %s%s", l.link, l.sw, enumerate(nodes), l.state, because(l.cause))
	if len(nodes) == 1 {
		f.Node = nodes[0]
	}
	return f
}

// failingLogins reports each node that could not log in to a switch, unless that already keeps a link down.
func failingLogins(s *snapshot) (found findings) {
	failing := slices.DeleteFunc(s.judgedLinks(), func(l *apipb.LinkInfo) bool { return l.LoginError == "" })
	object := func(l *apipb.LinkInfo) string { return l.Switch + "@" + l.Node }
	reported := make(map[string]bool)
	for _, l := range failing {
		if broken(l) {
			reported[object(l)] = true
		}
	}
	for _, l := range failing {
		if reported[object(l)] {
			continue
		}
		reported[object(l)] = true
		todo := "run linkd edit --set-password " + l.Switch + " on its host; if you have changed the switch's password since, linkd reload there tests it again"
		found = append(found, ofNode(l.Node, finding.LoginFailing.New(finding.Degraded, object(l), todo,
			"has no working password for switch %s, so its next login will fail: %s", l.Switch, l.LoginError)))
	}
	return found
}

// missingSpares reports the switches with several enabled links, of which at most one may work. A link
// is lost if it is broken on some node, and open on none. A node without a leader cannot know that.
func missingSpares(s *snapshot) (found findings) {
	if s.leader == "" {
		return nil
	}
	for _, sw := range s.switches {
		if len(sw.Servers) > 0 { // no server is another's spare
			continue
		}
		enabled := make(map[string][]*apipb.LinkInfo)
		for _, l := range s.linksOf(sw.Name) {
			if l.State != "disabled" {
				enabled[l.Name] = append(enabled[l.Name], l)
			}
		}
		left := 0
		for _, reports := range enabled {
			if slices.ContainsFunc(reports, IsOpen) || !slices.ContainsFunc(reports, broken) {
				left++
			}
		}
		if len(enabled) > 1 && left < 2 {
			found = append(found, finding.NoSpareLink.New(finding.Degraded, sw.Name, "linkctl links", "%d of %d links of switch %s are working: no spare is left", left, len(enabled), sw.Name))
		}
	}
	return found
}
