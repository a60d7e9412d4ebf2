package status

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Switches describes the switches in the state.
func Switches(v *fsm.State) []*apipb.SwitchStatus {
	var out []*apipb.SwitchStatus
	for sw := range v.Switches() {
		st := &apipb.SwitchStatus{Name: sw.Name, Protocol: sw.Protocol, Status: sw.Status, Link: sw.Link, Epoch: sw.Epoch, Reason: stored.Text(sw.DownReason), SinceMs: v.WallMS(sw.SinceMs), PeripheralId: sw.PeripheralId}
		if l, ok := v.Link(sw.Link); ok {
			st.Node = l.Node
		}
		st.Trial = sw.Trial != nil
		st.Servers = Servers(v, sw)
		if up := LinksUp(st.Servers); len(up) > 0 { // the server of the claimed link may be down
			st.Link = up[0]
		}
		n := v.Census(sw.Name)
		st.Calls, st.Devices, st.Monitored, st.Unverified = uint64(n.Calls), uint64(n.Devices), uint64(n.Monitored), uint64(n.Unverified)
		st.Unheard = Unheard(v, sw.Name, func(string) bool { return true })
		out = append(out, st)
	}
	return out
}

// maxUnheard bounds the devices that are named.
const maxUnheard = 10

// Unheard names devices that clients monitor and the switch doesn't: it refuses to, or
// doesn't answer. Nobody knows whether their calls are over. A client that monitors everything
// doesn't count: a dn_range may have numbers without a phone.
func Unheard(v *fsm.State, sw string, about func(device string) bool) (devices []string) {
	add := func(d *fsm.Device) {
		if len(devices) < maxUnheard && about(d.Id) {
			devices = append(devices, d.Id)
		}
	}
	for d := range v.Refused(sw) {
		if d.Monitors > 0 {
			add(d)
		}
	}
	for d := range v.Unwatched(sw) {
		if v.Wanted(d) && d.Silent > 1 {
			add(d)
		}
	}
	return devices
}

// addCover gives each switch the best standby among the nodes that could take it over.
func addCover(r *apipb.StatusResponse) {
	for _, sw := range r.Switches {
		sw.Standby = "cold"
		for _, l := range r.Links {
			if m := MemberOf(r, l.Node); l.Switch != sw.Name || l.Standby == "" || l.Node == sw.Node || !m.Voter || m.State != "follower" {
				continue
			}
			sw.Covered = max(sw.Covered, coveredBy(l, sw, r.Links))
			if sw.Standby != "hot" {
				sw.Standby = l.Standby
			}
		}
	}
}
