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
		if got := gcPercent(c.live, 0, c.allocated); got != c.want {
			t.Errorf("%d bytes in use, %d allocated: GOGC %d, want %d", c.live, c.allocated, got, c.want)
		}
	}
}

func TestBacklogDoesNotDoubleTheHeap(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct{ live, backlog, allocated, growth uint64 }{
		{640 * mb, 600 * mb, 0, 40 * mb},
		{640 * mb, 600 * mb, 100 * mb, 256 * mb},
		{1000 * mb, 600 * mb, 100 * mb, 400 * mb},
		{640 * mb, 700 * mb, 0, 32 * mb}, // the backlog has grown since the last collection
	} {
		if got := c.live / 100 * uint64(gcPercent(c.live, c.backlog, c.allocated)); got > c.growth || got < c.growth*9/10 {
			t.Errorf("%d MB in use with %d MB of backlog may grow by %d MB, want %d", c.live/mb, c.backlog/mb, got/mb, c.growth/mb)
		}
	}
}
