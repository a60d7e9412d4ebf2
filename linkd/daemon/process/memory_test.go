package process

import "testing"

func TestGCPercent(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		live, allocated uint64
		want            int
	}{
		{0, 0, 1600},
		{16 * mb, 0, 200}, // an idle node grows by 32 MB
		{16 * mb, 8 * mb, 400},
		{16 * mb, 100 * mb, 1600}, // a busy one by 256 MB
		{64 * mb, 100 * mb, 400},
		{64 * mb, 0, 100},
		{8 << 30, 100 * mb, 100},
	} {
		if got := gcPercent(usage{live: c.live, pointers: c.live, allocated: c.allocated}); got != c.want {
			t.Errorf("%d bytes in use, %d allocated: GOGC %d, want %d", c.live, c.allocated, got, c.want)
		}
	}
}

func TestBacklogDoesNotDoubleTheHeap(t *testing.T) {
	const mb = 1 << 20
	for name, c := range map[string]struct {
		usage
		growth uint64
	}{
		"idle":                       {usage{live: 640 * mb, backlog: 600 * mb, pointers: 200 * mb}, 40 * mb},
		"busy":                       {usage{live: 640 * mb, backlog: 600 * mb, pointers: 200 * mb, allocated: 100 * mb}, 256 * mb},
		"beside a large state":       {usage{live: 1000 * mb, backlog: 600 * mb, pointers: 300 * mb}, 400 * mb},
		"beside other encoded bytes": {usage{live: 1000 * mb, backlog: 600 * mb, pointers: 50 * mb}, 100 * mb},
		"grown since the collection": {usage{live: 640 * mb, backlog: 700 * mb, pointers: 200 * mb}, 32 * mb},
	} {
		if got := c.live / 100 * uint64(gcPercent(c.usage)); got > c.growth || got < c.growth*9/10 {
			t.Errorf("%s: the heap may grow by %d MB, want %d", name, got/mb, c.growth/mb)
		}
	}
}
