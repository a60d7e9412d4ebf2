package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/daemon/diagnose/footprint"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func (d *Checks) memoryFindings() []*apipb.Finding {
	return memoryShortage(d.Config.Node.ID, footprint.Estimate(d.Served()), d.Memory())
}

// memoryShortage compares an estimate with a node's lowest memory limit. The finding is a note, because
// a quiet site may never fill its limits.
func memoryShortage(node string, heap footprint.Heap, limits process.MemoryLimits) []*apipb.Finding {
	type bound struct {
		name       string
		has, needs uint64
		remedy     string
	}
	bounds := slices.DeleteFunc([]bound{
		{"GOMEMLIMIT", limits.Go, heap.Least(), "raise GOMEMLIMIT, to at most 80 % of the node's memory"},
		{"physical memory", limits.Physical, heap.Peak(), "add memory" + suggestGoLimit(heap, limits.Physical)},
		{"cgroup limit", limits.Cgroup, heap.Peak(), "raise the memory limit of its service or container" + suggestGoLimit(heap, limits.Cgroup)},
		{"limit on data", limits.Data, heap.Peak(), "raise ulimit -d, or LimitDATA of its service" + suggestGoLimit(heap, limits.Data)},
	}, func(b bound) bool { return b.has == 0 })
	if len(bounds) == 0 {
		return nil
	}
	lowest := slices.MinFunc(bounds, func(a, b bound) int { return cmp.Compare(a.has, b.has) })
	if lowest.needs <= lowest.has {
		return nil
	}
	const stepMiB = 50
	needsMiB := (lowest.needs>>20/stepMiB + 1) * stepMiB
	return []*apipb.Finding{finding.MemoryShort.New(finding.OK, node, lowest.remedy+suggestSettings(heap),
		"needs about %d MiB of memory once the configured limits are reached, but its %s is %d MiB", needsMiB, lowest.name, lowest.has>>20)}
}

// suggestGoLimit continues a remedy if more frequent garbage collection is enough.
func suggestGoLimit(heap footprint.Heap, memory uint64) string {
	limitMiB := memory >> 20 * 8 / 10
	if heap.Least() > limitMiB<<20 {
		return ""
	}
	return fmt.Sprintf("; or restart linkd with GOMEMLIMIT=%dMiB", limitMiB)
}

// suggestSettings continues a remedy with the settings that account for a tenth of the heap or more,
// the largest first.
func suggestSettings(heap footprint.Heap) string {
	type share struct {
		setting string
		bytes   uint64
	}
	shares := []share{
		{"limits.call_records", heap.Records},
		{"limits.feed_records", heap.Feed},
		{"backlog in the webhook blocks", heap.Webhooks},
		{"the archive's LINKCTL_BACKLOG", heap.Archives},
		{"the switches of app_listener and webhook blocks", heap.Events},
	}
	slices.SortStableFunc(shares, func(a, b share) int { return cmp.Compare(b.bytes, a.bytes) })
	var named []string
	for _, s := range shares {
		if percent := s.bytes * 100 / heap.Live(); percent >= 10 {
			named = append(named, fmt.Sprintf("%s (%d %% of the need)", s.setting, percent))
		}
	}
	if len(named) == 0 {
		return ""
	}
	return "; or reduce " + strings.Join(named, " or ")
}
