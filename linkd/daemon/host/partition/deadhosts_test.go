package partition

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAListedAddressIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "dead")
		if err := os.WriteFile(file, []byte("n1:7400\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		dial := WithDeadHosts(func(context.Context, string) (net.Conn, error) { return nil, nil }, file)
		for address, want := range map[string]error{"n1:7400": context.DeadlineExceeded, "n1:740": nil} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if _, err := dial(ctx, address); !errors.Is(err, want) {
				t.Errorf("dial %s: %v, want %v", address, err, want)
			}
		}
	})
}
