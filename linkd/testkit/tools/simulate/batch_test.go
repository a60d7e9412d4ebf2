package main

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

// scripted is a program whose seeds are not run.
type scripted struct {
	*program
	result func(seed uint64, env []string) outcome
}

func (s scripted) runSeed(seed uint64, env ...string) outcome { return s.result(seed, env) }

func runScripted(t *testing.T, b batch, result func(seed uint64, env []string) outcome) (string, error) {
	t.Helper()
	var out strings.Builder
	b.workers, b.out = 1, &out
	err := b.run(scripted{&program{path: t.TempDir() + "/sim.test", test: "TestEveryCut"}, result})
	return out.String(), err
}

func TestBatchCountsOnlyFaultsUnderThePromise(t *testing.T) {
	out, err := runScripted(t, batch{first: 5, faults: 10}, func(uint64, []string) outcome {
		return outcome{Promised: 4, Unpromised: 100}
	})
	if err != nil || !strings.Contains(out, "seeds 5 to 7: 3 passed, 0 failed") {
		t.Errorf("error %v, want three seeds:\n%s", err, out)
	}
}

func TestBatchWithoutPromisedFaultsEnds(t *testing.T) {
	if _, err := runScripted(t, batch{faults: 1}, func(uint64, []string) outcome { return outcome{} }); err == nil {
		t.Error("the batch has passed")
	}
}

func TestFailedSeedPrintsItsReplay(t *testing.T) {
	t.Setenv("SIM_SETTINGS", `standby = 'a b'`)
	out, err := runScripted(t, batch{first: 1, seeds: 3}, func(seed uint64, _ []string) outcome {
		if seed == 2 {
			return outcome{output: "events were lost\n", err: errors.New("exit status 1")}
		}
		return outcome{}
	})
	for _, want := range []string{"events were lost", `SIM_SETTINGS='standby = '\''a b'\''' `, "make replay SEED=2 SIMULATION=TestEveryCut", "2 passed, 1 failed"} {
		if err == nil || !strings.Contains(out, want) {
			t.Errorf("error %v, want a failure with %q:\n%s", err, want, out)
		}
	}
}

func TestSeedThatDoesNotRepeatFails(t *testing.T) {
	_, err := runScripted(t, batch{first: 1, seeds: 2, twice: true}, func(seed uint64, env []string) outcome {
		if seed == 2 {
			return outcome{Digest: fmt.Sprint(env)}
		}
		return outcome{}
	})
	if err == nil || !strings.HasSuffix(err.Error(), "[2]") {
		t.Errorf("error %v, want seed 2 to fail", err)
	}
}
