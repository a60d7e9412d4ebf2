package fsmtest

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/machine"
)

// envFirst makes scenarios start at the first feature level instead of the highest.
const envFirst = "HOLDLINE_TEST_FIRST_LEVEL"

// newMachine is the machine of a scenario. A scenario about one level sets that itself.
func newMachine() *fsm.Machine {
	m := fsm.New()
	if AtHighest() {
		Data(m).Level = fsm.MaxLevel
	}
	return m
}

func AtHighest() bool { return os.Getenv(envFirst) == "" }

// SingleRun makes a scenario start at the first level, and leaves it out of the second run. It must
// precede the scenario's rig.
func SingleRun(t *testing.T, why string) {
	if !AtHighest() {
		t.Skip(why)
	}
	t.Setenv(envFirst, "1")
}

// SinceLevel returns records that a scenario expects only from a feature level on.
func (r *Rig) SinceLevel(level uint32, records string) string {
	if Data(r.M).Level < level {
		return ""
	}
	return records + "\n"
}

// skipComparison answers the monitors that wait for their device's snapshot, as their
// deadline would. They do not wait at the first level, for which most scenarios are written.
func (r *Stand) skipComparison() {
	if !AtHighest() || Data(r.M).Level != fsm.MaxLevel {
		return
	}
	r.In(func(t *machine.Layers) {
		for _, d := range slices.Collect(t.Txn.DevicesOf("pbx")) {
			t.Monitors.AnswerPending(d, true)
		}
	})
}

// RunAtFirstLevel runs the package's tests again at the first feature level. Scenarios must
// hold at the first level, whose logs still replay, and at the highest, which clusters run.
func RunAtFirstLevel(t *testing.T) {
	if !AtHighest() {
		t.Skip("this is the second run")
	}
	if testing.Short() {
		t.Skip("make test-long runs it")
	}
	again := exec.Command(os.Args[0], "-test.skip=^Fuzz|^Example|Golden|RandomHistories|EqualLogs")
	again.Env = append(os.Environ(), envFirst+"=1")
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("with %s=1: %v\n%s", envFirst, err, out)
	}
}
