package sites

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Below LevelReachableSignOns, a partition concerns only the DNs that its site owns.

// partitioned reports for each site with nodes whether it is partitioned.
func (t *Sites) partitioned() map[string]bool {
	off := make(map[string]bool)
	for n := range t.Nodes.Values() {
		site := t.SiteOfNode(n.Id)
		off[site] = t.CutOff(site)
	}
	return off
}

// scheduleChangedSites schedules updateSite for each site whose reachability differs from before.
func (t *Sites) scheduleChangedSites(before map[string]bool) {
	if t.Level < state.LevelSites {
		return
	}
	now := t.partitioned()
	for site := range before {
		if _, ok := now[site]; !ok {
			now[site] = true // its last node left the cluster
		}
	}
	for _, site := range slices.Sorted(maps.Keys(now)) {
		if was, there := before[site]; now[site] != (was || !there) {
			t.SetDeadline(fsmpb.DeadlineKind_SITE, site+state.Sep, t.TimeMS)
		}
	}
}

// updateSite updates the service state of a batch of a site's DNs, from the one that the key
// names.
func (t *Sites) updateSite(key string) {
	site, after, _ := strings.Cut(key, state.Sep)
	var some []string
	for k := range t.DevicesBySite.From(site + state.Sep + after) {
		if !strings.HasPrefix(k, site+state.Sep) {
			break
		}
		if len(some) == state.BatchLimit {
			t.SetDeadline(fsmpb.DeadlineKind_SITE, k, t.TimeMS)
			break
		}
		some = append(some, k[len(site+state.Sep):])
	}
	for _, k := range some {
		sw, id, _ := strings.Cut(k, state.Sep)
		t.signOns.UpdateService(sw, id)
	}
}
