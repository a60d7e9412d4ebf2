package status

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
)

// pausePatience is how long servers may disagree about a pause, as they do while a request reaches each.
const pausePatience = 30 * time.Second

// isLostServer reports whether a link's server is down while its switch serves through another. If all
// are down, the findings are those of any switch without a link.
func (s *snapshot) isLostServer(link string) bool {
	for _, sw := range s.switches {
		for _, server := range sw.Servers {
			if server.Link == link {
				return server.State == serverStateDown && len(LinksUp(sw.Servers)) > 0
			}
		}
	}
	return false
}

// troubledServers reports the separate servers that are lost or configured twice.
func troubledServers(s *snapshot) (found findings) {
	for _, sw := range s.switches {
		for _, server := range sw.Servers {
			switch {
			case s.isLostServer(server.Link):
				todo := "start the server or restore the network to it; during maintenance, run linkctl links disable " + server.Link
				found = append(found, finding.ServerLost.New(finding.Degraded, server.Link, todo,
					"server %s of switch %s is down, and its calls are not reported%s", server.Link, sw.Name, because(s.linkError(server.Link, sw.Node))))
			case server.State == serverStateDuplicate:
				todo := "correct the address with linkctl links move, or run linkctl links disable " + server.Link
				found = append(found, finding.ServerDuplicate.New(finding.Degraded, server.Link, todo,
					"links %s and %s of switch %s lead to the same server: only %[1]s is read", server.SameAs, server.Link, sw.Name))
			}
		}
	}
	return found
}

// linkError returns the last error of a node's connection on a link.
func (s *snapshot) linkError(link, node string) string {
	for _, l := range s.links {
		if l.Name == link && l.Node == node {
			return l.LastError
		}
	}
	return ""
}

// differingPauses reports the agents about whose pause the servers have long disagreed.
func differingPauses(s *snapshot) (found findings) {
	for _, sw := range s.switches {
		up := LinksUp(sw.Servers)
		if len(up) < 2 {
			continue
		}
		var agents []string
		for d := range s.state.Devices(sw.Name) {
			if d.PauseDiffersMs != 0 && s.nowMS-d.PauseDiffersMs >= pausePatience.Milliseconds() {
				agents = append(agents, fmt.Sprintf("%s (paused on %s)", d.Id, enumerate(pausedOn(d, up))))
			}
		}
		if len(agents) > 0 {
			found = append(found, finding.PauseDiffers.New(finding.Degraded, sw.Name, "set each agent ready or not ready from a CTI client, whose request goes to every server",
				"the servers of switch %s disagree about a pause, so calls are still offered to %s", sw.Name, EnumerateFew(agents)))
		}
	}
	return found
}

// pausedOn names those of the given servers that have a device paused in a queue in which another has not.
func pausedOn(d *fsm.Device, servers []string) (paused []string) {
	unpaused := make(map[string]bool) // by queue
	for _, view := range d.Views {
		for _, m := range view.Queues {
			if !m.Paused && slices.Contains(servers, view.Server) {
				unpaused[m.Queue] = true
			}
		}
	}
	for _, view := range d.Views {
		for _, m := range view.Queues {
			if m.Paused && unpaused[m.Queue] && slices.Contains(servers, view.Server) {
				paused = append(paused, view.Server)
			}
		}
	}
	return slices.Compact(paused)
}
