package process

import (
	"context"
	"net"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestNotifyReady(t *testing.T) {
	const limit, never = 5 * time.Second, time.Hour
	for name, tc := range map[string]struct {
		ready, stop, returns time.Duration
		want                 string
	}{
		"when the node is ready":          {time.Second, never, time.Second, "READY=1"},
		"at the limit without peers":      {never, never, limit, "READY=1"},
		"not if the node stops before it": {never, time.Second, time.Second, "nothing"},
	} {
		t.Run(name[:8], func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "s")
			systemd, err := net.ListenPacket("unixgram", path)
			if err != nil {
				t.Fatal(err)
			}
			defer systemd.Close()
			t.Setenv("NOTIFY_SOCKET", path)
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tc.stop)
				defer cancel()
				start := time.Now()
				err := NotifyReady(ctx, limit, func() bool { return time.Since(start) >= tc.ready }, func() {})
				if took := time.Since(start); err != nil || took != tc.returns {
					t.Errorf("%s: returned %v after %s, want %s", name, err, took, tc.returns)
				}
			})
			if _, err := systemd.WriteTo([]byte("nothing"), systemd.LocalAddr()); err != nil {
				t.Fatal(err)
			}
			first := make([]byte, 64)
			if n, _, err := systemd.ReadFrom(first); err != nil || string(first[:n]) != tc.want {
				t.Errorf("%s: systemd received %q, %v; want %q", name, first[:n], err, tc.want)
			}
		})
	}
}
