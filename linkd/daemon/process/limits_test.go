package process

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/fstest"
)

func TestLowestCgroupLimitApplies(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name, groups string
		files        files
		want         uint64
	}{
		{"no cgroups", "", nil, 0},
		{"unlimited", "0::/a\n", files{"a/memory.max": "max\n"}, 0},
		{"service", "0::/a/b\n", files{"a/b/memory.max": "700\n", "a/memory.max": "max\n"}, 700},
		{"lower slice", "0::/a/b\n", files{"a/b/memory.max": "700\n", "a/memory.max": "600\n"}, 600},
		{"MemoryHigh", "0::/a\n", files{"a/memory.max": "700\n", "a/memory.high": "500\n"}, 500},
		{"container", "0::/\n", files{"memory.max": "700\n"}, 700},
		{"outside its namespace", "0::/../a\n", files{"memory.max": "700\n"}, 0},
		{"v1 container", "5:cpu:/x\n4:memory:/docker/1f\n0::/\n", files{"memory/memory.limit_in_bytes": "700\n"}, 700},
		{"v1 unlimited", "4:memory:/\n", files{"memory/memory.limit_in_bytes": "9223372036854771712\n"}, 0},
	} {
		root := fstest.MapFS{
			"proc/meminfo":     {Data: []byte("MemTotal:        2014252 kB\nMemFree:  5 kB\n")},
			"proc/self/cgroup": {Data: []byte(c.groups)},
		}
		for name, text := range c.files {
			root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text)}
		}
		if got, want := hostLimits(root), (MemoryLimits{Physical: 2014252 << 10, Cgroup: c.want}); got != want {
			t.Errorf("%s: %+v, want %+v", c.name, got, want)
		}
	}
}

func TestLimitsOfThisProcessAreRead(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for set, want := range map[int64]uint64{8 << 30: 8 << 30, math.MaxInt64: 0} {
		debug.SetMemoryLimit(set)
		if got := ReadMemoryLimits().Go; got != want {
			t.Errorf("GOMEMLIMIT %d is read as %d", set, got)
		}
	}
	if runtime.GOOS == "linux" && ReadMemoryLimits().Physical == 0 {
		t.Error("the physical memory is unknown")
	}
}
