package status

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Sites are the sites that the state speaks of, by name. calls has their numbers of calls, or is nil.
func Sites(v *fsm.State, calls map[string]uint32) (list []*apipb.SiteInfo) {
	all := make(map[string]*apipb.SiteInfo)
	at := func(name string) *apipb.SiteInfo {
		if all[name] == nil {
			all[name] = &apipb.SiteInfo{Name: name}
		}
		return all[name]
	}
	for n := range v.Nodes() {
		i := at(v.SiteOfNode(n.Id))
		i.Nodes = append(i.Nodes, n.Id)
	}
	for _, i := range all {
		i.CutOff = v.CutOff(i.Name)
	}
	for sw := range v.Switches() {
		if sw.Site != "" {
			i := at(sw.Site)
			i.Switches = append(i.Switches, sw.Name)
		}
	}
	for d := range v.Devices("") {
		if !v.Sited() {
			break
		}
		if site := v.SiteOf(d); site != "" {
			i := at(site)
			if i.Dns++; ServiceOf(v, d) == fsmpb.ServiceState_SERVICE_OUT {
				i.OutOfService++
			}
		}
	}
	for site, n := range calls {
		at(site).Calls = n
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, all[name])
	}
	return list
}

// IsBeyondPartition reports whether a partition separates this node from the island that serves a device's switch.
func IsBeyondPartition(v *fsm.State, d *fsm.Device) bool {
	sw, _ := v.Switch(d.Switch)
	island, _ := v.Node(sw.GetIsland())
	return island.GetCutOff() && d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH
}

// ServiceOf is a device's service state. The last report of a switch beyond a partition does not count.
func ServiceOf(v *fsm.State, d *fsm.Device) fsmpb.ServiceState {
	if IsBeyondPartition(v, d) {
		return fsmpb.ServiceState_SERVICE_OUT
	}
	return d.Service
}
