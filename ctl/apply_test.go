package ctl

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// Nothing is changed by a file with mistakes, or without a yes.
func TestApplyIsSure(t *testing.T) {
	f := newFake()
	addr := serve(t, f)
	bad := filepath.Join(t.TempDir(), "bad.hcl")
	if err := os.WriteFile(bad, []byte("swtch {}"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, []string{addr}, "apply", "--yes", bad).want(t, exitFailed, bad+`:1:1: the file has no block "swtch"`)
	run(t, []string{addr}, "apply", "testdata/pbx.hcl").want(t, exitUsage, "pass --yes")
	run(t, []string{addr}, "apply", "none.hcl").want(t, exitFailed, "none.hcl: no such file")
	if f.times("Apply") != 2 {
		t.Errorf("asked %d times", f.times("Apply"))
	}
}

func TestExportToFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pbx.hcl")
	run(t, []string{serve(t, newFake())}, "export", file).want(t, exitOK, "")
	if text, err := os.ReadFile(file); err != nil || len(text) == 0 {
		t.Errorf("%q, %v", text, err)
	}
}

// deadlines records how much time each request is given.
type deadlines struct {
	*fake
	left chan time.Duration
}

func (d deadlines) Apply(ctx context.Context, q *connect.Request[apipb.ApplyRequest]) (*connect.Response[apipb.ApplyResponse], error) {
	due, _ := ctx.Deadline()
	d.left <- time.Until(due)
	return d.fake.Apply(ctx, q)
}

func TestLargeFilesGetMoreTime(t *testing.T) {
	d := deadlines{newFake(), make(chan time.Duration, 1)}
	addr, file := serve(t, d), write(t, strings.Repeat("#\n", 1<<20))
	run(t, []string{addr}, "apply", "--dry-run", file).want(t, exitOK, "")
	if left := <-d.left; left <= 10*time.Second {
		t.Errorf("by default: %s", left)
	}
	run(t, []string{addr}, "--timeout", "10s", "apply", "--dry-run", file).want(t, exitOK, "")
	if left := <-d.left; left > 10*time.Second {
		t.Errorf("with --timeout 10s: %s", left)
	}
}
