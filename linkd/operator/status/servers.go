package status

import (
	"cmp"
	"slices"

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

// Servers lists a switch's separate servers by descending priority; nil if it has none.
func Servers(v *fsm.State, sw *fsm.Switch) (all []*apipb.ServerStatus) {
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

// LinksUp names the servers that the leader reads.
func LinksUp(servers []*apipb.ServerStatus) (links []string) {
	for _, s := range servers {
		if s.State == serverStateUp {
			links = append(links, s.Link)
		}
	}
	return links
}

// coveredBy counts the devices that a standby's node would continue without a gap. With separate
// servers, it needs a standby on each one that is up.
func coveredBy(standby *apipb.LinkInfo, sw *apipb.SwitchStatus, all []*apipb.LinkInfo) uint64 {
	covered, needed := min(standby.Covered, sw.Monitored), LinksUp(sw.Servers)
	for _, l := range all {
		if l.Node == standby.Node && slices.Contains(needed, l.Name) {
			covered = min(covered, l.Covered)
		}
	}
	return covered
}
