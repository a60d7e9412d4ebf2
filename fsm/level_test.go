package fsm

import (
	"flag"
	"os"
	"os/exec"
	"slices"
	"testing"
)

// envHighest makes scenarios start at the highest feature level instead of the first.
const envHighest = "HOLDLINE_TEST_HIGHEST_LEVEL"

// newMachine is the machine of a scenario. A scenario about one level sets that itself.
func newMachine() *Machine {
	m := New()
	if atHighest() {
		m.s.level = MaxLevel
	}
	return m
}

func atHighest() bool { return os.Getenv(envHighest) != "" }

// singleRun marks a scenario that depends on starting at the first level.
func singleRun(t *testing.T, why string) {
	if atHighest() {
		t.Skip(why)
	}
}

// sinceLevel returns records that a scenario expects only from a feature level on.
func (r *rig) sinceLevel(level uint32, records string) string {
	if r.m.s.level < level {
		return ""
	}
	return records + "\n"
}

// skipComparison answers the monitors that wait for their device's snapshot, as their
// deadline would. They do not wait at the first level, for which most scenarios are written.
func (r *stand) skipComparison() {
	if !atHighest() || r.m.s.level != MaxLevel {
		return
	}
	r.in(func(t *txn) {
		for _, d := range slices.Collect(t.Devices("pbx")) {
			t.monitors.answerPending(d, true)
		}
	})
}

// Scenarios must hold at the first level, whose logs still replay, and at the highest,
// which clusters run.
func TestScenariosAtTheHighestLevel(t *testing.T) {
	if atHighest() {
		t.Skip("this is the second run")
	}
	again := exec.Command(os.Args[0], "-test.short="+flag.Lookup("test.short").Value.String(), "-test.skip=^Fuzz|GoldenLog|RandomHistories|EqualLogs")
	again.Env = append(os.Environ(), envHighest+"=1")
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("with %s=1: %v\n%s", envHighest, err, out)
	}
}
