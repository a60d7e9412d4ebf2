package process

import (
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/metrics"
	"slices"
	"strings"
)

// MemoryLimits bound the process's memory, in bytes. A limit that is absent or unknown is 0.
type MemoryLimits struct {
	Physical uint64 // known on Linux only
	Cgroup   uint64 // the lowest of the process's cgroup and its ancestors
	Data     uint64 // ulimit -d
	Go       uint64 // GOMEMLIMIT
}

// noLimit is the least value that stands for none. Go and cgroup v1 use numbers near the largest.
const noLimit = math.MaxInt64 / 2

// ReadMemoryLimits returns the present limits. They can change while the process runs.
func ReadMemoryLimits() MemoryLimits {
	limits := hostLimits(os.DirFS("/"))
	sample := []metrics.Sample{{Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(sample)
	if limit := sample[0].Value.Uint64(); limit < noLimit {
		limits.Go = limit
	}
	return limits
}

func hostLimits(root fs.FS) MemoryLimits {
	limits := MemoryLimits{Physical: readNumber(root, "proc/meminfo", "MemTotal: %d kB") << 10}
	rlimits, _ := fs.ReadFile(root, "proc/self/limits")
	if _, data, ok := strings.Cut(string(rlimits), "Max data size"); ok {
		_, _ = fmt.Sscan(data, &limits.Data) // it fails for "unlimited"
	}
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // only Linux has it
	for line := range strings.SplitSeq(string(groups), "\n") {
		for _, file := range limitFiles(line) {
			if limit := readNumber(root, file, "%d"); limit > 0 && limit < noLimit {
				limits.Cgroup = min(cmp.Or(limits.Cgroup, limit), limit)
			}
		}
	}
	return limits
}

// limitFiles lists the files that may limit the cgroup on a line of /proc/self/cgroup. They include
// those at the mount point, which is a container's own cgroup.
func limitFiles(line string) (files []string) {
	_, rest, _ := strings.Cut(line, ":")
	controllers, group, _ := strings.Cut(rest, ":")
	var mount string
	var names []string
	switch {
	case strings.HasPrefix(line, "0::"):
		mount, names = "sys/fs/cgroup", []string{"memory.max", "memory.high"}
	case slices.Contains(strings.Split(controllers, ","), "memory"):
		mount, names = "sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}
	default:
		return nil
	}
	for dir := path.Join(mount, group); strings.HasPrefix(dir, mount); dir = path.Dir(dir) {
		for _, name := range names {
			files = append(files, path.Join(dir, name))
		}
	}
	return files
}

// readNumber returns 0 if a file is missing or does not start in the format.
func readNumber(root fs.FS, file, format string) (n uint64) {
	text, err := fs.ReadFile(root, file)
	if err != nil {
		return 0
	}
	if _, err := fmt.Sscanf(string(text), format, &n); err != nil {
		return 0
	}
	return n
}
