package diagnose

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/daemon/diagnose/footprint"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/internal/finding"
)

func TestMemoryShortageNamesTheLowestLimit(t *testing.T) {
	type limits = process.MemoryLimits
	heap := footprint.Heap{Node: 80 << 20, Feed: 30 << 20, Events: 400 << 20, Records: 600 << 20}
	for have, want := range map[limits]string{
		{}:                                    "",
		{Physical: 3 << 30}:                   "",
		{Physical: 2 << 30, Go: 1638 << 20}:   "",
		{Physical: 2 << 30}:                   "physical memory is 2048 MiB: add memory; or restart linkd with GOMEMLIMIT=1638MiB; or reduce",
		{Physical: 2 << 30, Go: 4 << 30}:      "needs about 2500 MiB",
		{Physical: 1 << 30}:                   "add memory; or reduce limits.call_records (54 % of the need) or the switches",
		{Physical: 8 << 30, Cgroup: 2 << 30}:  "cgroup limit is 2048 MiB: raise the memory limit",
		{Physical: 2 << 30, Cgroup: 16 << 30}: "physical memory is 2048 MiB",
		{Physical: 8 << 30, Go: 1 << 30}:      "GOMEMLIMIT is 1024 MiB: raise GOMEMLIMIT",
		{Go: 1 << 30}:                         "needs about 1400 MiB",
	} {
		var got string
		for _, f := range memoryShortage("n1", heap, have) {
			got = f.Text + ": " + f.Todo
			if f.Health != finding.OK {
				t.Errorf("%+v: health %s, want a note", have, f.Health)
			}
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%+v: %q, want %q", have, got, want)
		}
	}
}
