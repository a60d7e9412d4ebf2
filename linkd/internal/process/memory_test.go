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
		if got := gcPercent(c.live, c.allocated); got != c.want {
			t.Errorf("%d bytes in use, %d allocated: GOGC %d, want %d", c.live, c.allocated, got, c.want)
		}
	}
}
