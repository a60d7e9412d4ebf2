package drill

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/testbed"
)

// The programs under test.
var linkd, linkctl string

func TestMain(m *testing.M) {
	dir, remove, err := testbed.Programs()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer remove()
	linkd, linkctl = filepath.Join(dir, "linkd"), filepath.Join(dir, "linkctl")
	m.Run()
}

// soak reports whether make soak runs the tests: at full length, and all on real processes.
func soak() bool { return os.Getenv("HOLDLINE_SOAK") != "" }

// onlyInSoak marks a test whose faults the simulation injects too. It adds something only on real processes.
func onlyInSoak(t *testing.T) {
	if !soak() {
		t.Skip("make soak runs it")
	}
}

// times chooses between the soak's value and that of make test.
func times[T any](long, short T) T {
	if soak() {
		return long
	}
	return short
}

// stage is a running scene with what the tests do to it.
type stage struct {
	*Scene
	t   *testing.T
	ctx context.Context
	rnd *rand.Rand
}

// onVirtualTime runs a test that needs no real process. The soak gives it real ones all the same,
// and so does a release to start from.
func onVirtualTime(t *testing.T, o SceneOptions, test func(*testing.T, *stage)) {
	t.Helper()
	if soak() || o.Release != "" {
		test(t, newStage(t, o))
		return
	}
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		o.Platform, o.Dir = bed, bed.Dir
		test(t, newStage(t, o))
	})
}

// newStage starts a scene, by default on real processes.
func newStage(t *testing.T, o SceneOptions) *stage {
	t.Helper()
	if o.Platform == nil { // TestDevDrill is the one failover of real processes
		short.Skip(t)
	}
	ctx, cancel := context.WithTimeout(t.Context(), times(2*time.Hour, 8*time.Minute))
	t.Cleanup(cancel)
	o.Linkd, o.TServers, o.Agents = linkd, 2, cmp.Or(o.Agents, times(200, 50))
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	o.TServerLogger = hclog.New(&hclog.LoggerOptions{Name: "tserver", Output: t.Output(), Level: hclog.Info})
	scene, err := NewScene(o)
	if err != nil {
		t.Fatal(err)
	}
	s := &stage{Scene: scene, t: t, ctx: ctx, rnd: rand.New(rand.NewPCG(o.Seed, 7))}
	t.Cleanup(func() {
		scene.Close()
		if t.Failed() {
			s.showLogs(o.Dir)
		}
	})
	starting, cancelStart := context.WithTimeout(ctx, startLimit)
	defer cancelStart()
	if err := scene.Start(starting); err != nil {
		t.Fatal(err)
	}
	return s
}

// showLogs prints the nodes' warnings, or with ALL set their last lines.
func (s *stage) showLogs(dir string) {
	logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, name := range logs {
		data, _ := os.ReadFile(name)
		lines := strings.Split(string(data), "\n")
		lines = slices.DeleteFunc(lines, func(l string) bool {
			return os.Getenv("ALL") == "" && !strings.Contains(l, "[WARN]") && !strings.Contains(l, "[ERROR]") && !strings.Contains(l, "panic") && !strings.Contains(l, "leading")
		})
		s.t.Logf("%s:\n%s", filepath.Base(name), strings.Join(lines[max(0, len(lines)-130):], "\n"))
	}
}
