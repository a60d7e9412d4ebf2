package sim

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/cryptotest"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

// simulate runs one cluster in a bubble of its own. With a log level in SIM_LOG, it prints
// the whole history. If the test fails, the Raft log is kept.
func simulate(t *testing.T, o Options) (r Result) {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "holdline-sim")
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	if os.Getenv("BUBBLE_SEED") != "" {
		dir = makeRepeatable(t, o.Seed, dir)
	}
	o.Dir, o.LogLevel = dir, hclog.LevelFromString(os.Getenv("SIM_LOG"))
	o.Trace = o.Trace || os.Getenv("SIM_TRACE") != ""
	synctest.Test(t, func(*testing.T) { r = Run(o) })
	t.Cleanup(func() {
		if t.Failed() {
			keepLog(t, r.Log)
		}
	})
	if o.LogLevel != hclog.NoLevel {
		t.Log(strings.Join(r.History, "\n"))
	}
	return r
}

// makeRepeatable seeds what the overlay does not, and returns a name for dir that is the same in each run.
func makeRepeatable(t *testing.T, seed uint64, dir string) string {
	cryptotest.SetGlobalRandom(t, seed)
	const workingDir = "/proc/self/cwd"
	if _, err := os.Stat(workingDir); err != nil {
		return dir
	}
	t.Chdir(dir)
	return workingDir
}

// mustHold fails the test with all that is needed to study and repeat a violation.
func mustHold(t *testing.T, o Options) Result {
	t.Helper()
	r := simulate(t, o)
	if len(r.Violations) > 0 {
		t.Errorf("seed %d, %s\n%s\nvariables: %s\nschedule: %v\nhistory of the last episode:\n%s",
			o.Seed, describeLayout(o), strings.Join(r.Violations, "\n"), strings.Join(tally.Variables(), " "), o.Episodes,
			strings.Join(r.History[r.LastEpisode:], "\n"))
	}
	return r
}

func describeLayout(o Options) string {
	return fmt.Sprintf("%s, %v, a delay of %s, clients %v and %d further ones", cmp.Or(o.Protocol, XML), layoutOf(o), o.Delay, o.With, len(o.Clients))
}

// layoutOf names the traits of a run, and the options that change its cluster.
func layoutOf(o Options) []Trait {
	all := slices.Clone(o.Traits)
	for name, has := range map[Trait]bool{
		"witness": o.Witness, "island": o.Island, "five-nodes": o.Nodes == 5, "control-node": o.hasControl(), "hurried": o.Hurried, Relayed: o.Relay,
	} {
		if has {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return all
}

func setting(t *testing.T, name string, otherwise int) int {
	t.Helper()
	n, err := strconv.Atoi(cmp.Or(os.Getenv(name), strconv.Itoa(otherwise)))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}
