package process

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestFeedWatchdog(t *testing.T) {
	for name, test := range map[string]struct {
		timeout, socket    string
		messages, failures int
	}{
		"minute":    {"60000000", "s", 3, 0},
		"short":     {"2000000", "s", 5, 0},
		"off":       {"", "s", 0, 0},
		"malformed": {"soon", "s", 0, 1},
		"no socket": {"60000000", "missing", 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			systemd, err := net.ListenPacket("unixgram", filepath.Join(dir, "s"))
			if err != nil {
				t.Fatal(err)
			}
			defer systemd.Close()
			t.Setenv("NOTIFY_SOCKET", filepath.Join(dir, test.socket))
			t.Setenv("WATCHDOG_USEC", test.timeout)
			t.Setenv("WATCHDOG_PID", "")
			failures := 0
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2200*time.Millisecond)
				defer cancel()
				FeedWatchdog(ctx, func(error) { failures++ })
			})
			if _, err := systemd.WriteTo([]byte("end"), systemd.LocalAddr()); err != nil {
				t.Fatal(err)
			}
			got, message := "", make([]byte, 64)
			for !strings.HasSuffix(got, "end") {
				n, _, err := systemd.ReadFrom(message)
				if err != nil {
					t.Fatal(err)
				}
				got += string(message[:n])
			}
			if want := strings.Repeat("WATCHDOG=1", test.messages) + "end"; got != want || failures != test.failures {
				t.Errorf("systemd received %q, with %d failures; want %q and %d", got, failures, want, test.failures)
			}
		})
	}
}
