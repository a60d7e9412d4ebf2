package operator

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

// The states of one of a switch's separate servers.
const (
	serverStateUp         = "up"
	serverStateConnecting = "connecting"
	serverStateDown       = "down"
	serverStateDuplicate  = "duplicate"
	serverStateDisabled   = "disabled"
)

const (
	// pausePatience is how long servers may disagree about a pause, as they do while a request reaches each.
	pausePatience = 30 * time.Second
	// maxPausesNamed bounds the agents that a finding names.
	maxPausesNamed = 5
)

// serversOf lists a switch's separate servers by descending priority; nil if it has none.
func serversOf(v *fsm.State, sw *fsm.Switch) (all []*apipb.ServerStatus) {
	if !fsm.SeparateServers(sw) {
		return nil
	}
	calls := make(map[string]uint64)
	for c := range v.Calls() {
		calls[v.ServerOf(c)]++
	}
	for l := range v.Links() {
		if l.Switch != sw.Name {
			continue
		}
		status := &apipb.ServerStatus{Link: l.Name, Address: l.Address, Priority: l.Priority, Calls: calls[l.Name]}
		switch s := fsm.ServerNamed(sw, l.Name); {
		case l.Disabled:
			status.State = serverStateDisabled
		case s != nil && !s.Reachable && !fsm.ServerNamed(sw, s.SameAs).GetReachable():
			status.State, status.SinceMs = serverStateDown, v.WallMS(s.SinceMs)
		case !sw.LinkUp: // the loss of the last server is reported for the switch
			status.State, status.SinceMs = serverStateDown, v.WallMS(sw.SinceMs)
		case s == nil:
			status.State = serverStateConnecting
		case s.Reachable:
			status.State, status.SinceMs = serverStateUp, v.WallMS(s.SinceMs)
		default:
			status.State, status.SameAs = serverStateDuplicate, s.SameAs
		}
		all = append(all, status)
	}
	slices.SortStableFunc(all, func(a, b *apipb.ServerStatus) int { return cmp.Compare(b.Priority, a.Priority) })
	return all
}

// linksUp names the servers that the leader reads.
func linksUp(servers []*apipb.ServerStatus) (links []string) {
	for _, s := range servers {
		if s.State == serverStateUp {
			links = append(links, s.Link)
		}
	}
	return links
}

// activeLinks names the links through which a switch, which may be nil, is read now.
func activeLinks(v *fsm.State, sw *fsm.Switch) []string {
	switch {
	case !sw.GetLinkUp():
		return nil
	case fsm.SeparateServers(sw):
		return linksUp(serversOf(v, sw))
	}
	return []string{sw.Link}
}

// coveredBy counts the devices that a standby's node would continue without a gap. With separate
// servers, it needs a standby on each one that is up.
func coveredBy(standby *apipb.LinkInfo, sw *apipb.SwitchStatus, all []*apipb.LinkInfo) uint64 {
	covered, needed := min(standby.Covered, sw.Monitored), linksUp(sw.Servers)
	for _, l := range all {
		if l.Node == standby.Node && slices.Contains(needed, l.Name) {
			covered = min(covered, l.Covered)
		}
	}
	return covered
}

// isLostServer reports whether a link's server is down while its switch serves through another. If all
// are down, the findings are those of any switch without a link.
func (j *judgement) isLostServer(link string) bool {
	for _, sw := range j.Switches {
		for _, s := range sw.Servers {
			if s.Link == link {
				return s.State == serverStateDown && len(linksUp(sw.Servers)) > 0
			}
		}
	}
	return false
}

// servers reports the separate servers that are lost or configured twice.
func (j *judgement) servers() {
	for _, sw := range j.Switches {
		for _, s := range sw.Servers {
			switch {
			case j.isLostServer(s.Link):
				todo := "start the server or restore the network to it; during maintenance, run linkctl links disable " + s.Link
				j.say("", serverLost.Finding(Degraded, s.Link, todo,
					"server %s of switch %s is down, and its calls are not reported%s", s.Link, sw.Name, because(j.linkError(s.Link, sw.Node))))
			case s.State == serverStateDuplicate:
				todo := "correct the address with linkctl links move, or run linkctl links disable " + s.Link
				j.say("", serverDuplicate.Finding(Degraded, s.Link, todo,
					"links %s and %s of switch %s lead to the same server: only %[1]s is read", s.SameAs, s.Link, sw.Name))
			}
		}
	}
}

// linkError returns the last error of a node's connection on a link.
func (j *judgement) linkError(link, node string) string {
	for _, l := range j.Links {
		if l.Name == link && l.Node == node {
			return l.LastError
		}
	}
	return ""
}

// pauses reports the agents about whose pause the servers have long disagreed. nowMS is log time.
func (j *judgement) pauses(v *fsm.State, nowMS int64) {
	for _, sw := range j.Switches {
		up := linksUp(sw.Servers)
		if len(up) < 2 {
			continue
		}
		var agents []string
		for d := range v.Devices(sw.Name) {
			if d.PauseDiffersMs != 0 && nowMS-d.PauseDiffersMs >= pausePatience.Milliseconds() {
				agents = append(agents, fmt.Sprintf("%s (paused on %s)", d.Id, enumerate(pausedOn(d, up))))
			}
		}
		if len(agents) > maxPausesNamed {
			agents = append(agents[:maxPausesNamed], fmt.Sprint(len(agents)-maxPausesNamed, " more"))
		}
		if len(agents) > 0 {
			j.say("", pauseDiffers.Finding(Degraded, sw.Name, "set each agent ready or not ready from a CTI client, whose request goes to every server",
				"the servers of switch %s disagree about a pause, so calls are still offered to %s", sw.Name, enumerate(agents)))
		}
	}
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
