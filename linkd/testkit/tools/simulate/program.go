package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdline/holdline/linkd/testkit/support/tally"
	"github.com/holdline/holdline/linkd/testkit/tools/simulate/overlay"
)

const (
	simPackage  = "./linkd/testkit/sim"
	defaultTest = "TestRandomFaults"
)

// program is the simulator's test program.
type program struct {
	path, test string
	// unseeded says why the program was built without the overlay. It is nil if a seed repeats exactly.
	unseeded error
}

// build compiles the program into dir, with the overlay if that fits the installed Go.
func build(test, dir string) (*program, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	p := &program{path: filepath.Join(dir, "sim.test"), test: test}
	args := []string{"test", "-c", "-vet=off", "-o", p.path}
	file, err := writeOverlay(filepath.Join(dir, "overlay"))
	if err == nil {
		args = append(args, "-overlay", file)
	}
	p.unseeded = err
	compile := exec.Command("go", append(args, simPackage)...)
	compile.Stderr = os.Stderr
	if err := compile.Run(); err != nil {
		return nil, fmt.Errorf("build %s: %w", simPackage, err)
	}
	return p, nil
}

func writeOverlay(dir string) (string, error) {
	out, err := exec.Command("go", "env", "-json", "GOROOT", "GOMODCACHE").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	var env struct{ GOROOT, GOMODCACHE string }
	if err := json.Unmarshal(out, &env); err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	if strings.HasPrefix(env.GOROOT, env.GOMODCACHE+string(filepath.Separator)) {
		return "", errors.New("an overlay cannot apply to a toolchain in the module cache; install that release of Go")
	}
	return overlay.Write(env.GOROOT, dir)
}

// command runs one seed. BUBBLE_SEED may give its faults another order of goroutines.
func (p *program) command(seed uint64, env ...string) *exec.Cmd {
	c := exec.Command(p.path, "-test.run", "^"+p.test+"$", "-test.timeout", "15m")
	order := cmp.Or(os.Getenv("BUBBLE_SEED"), fmt.Sprint(seed))
	c.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400", fmt.Sprint("SIM_SEED=", seed), "SIM_SEEDS=1", "BUBBLE_SEED="+order)
	c.Env = append(c.Env, env...)
	return c
}

func (p *program) replay(seed uint64) error {
	c := p.command(seed)
	c.Args = append(c.Args, "-test.v")
	c.Stdout, c.Stderr = os.Stdout, os.Stderr
	return c.Run()
}

// outcome is the result of one seed.
type outcome struct {
	tally.Tally
	output string
	err    error // nil if the seed has passed
}

// runSeed runs a seed with further environment variables.
func (p *program) runSeed(seed uint64, env ...string) outcome {
	report := fmt.Sprintf("%s.%d.%d.json", p.path, os.Getpid(), seed)
	defer os.Remove(report)
	output, err := p.command(seed, append(env, "SIM_REPORT="+report)...).CombinedOutput()
	o := outcome{output: string(output)}
	counts, unread := os.ReadFile(report)
	if unread == nil {
		unread = json.Unmarshal(counts, &o.Tally)
	}
	if unread != nil {
		unread = fmt.Errorf("%s has reported no result: %w", p.test, unread)
	}
	o.err = cmp.Or(err, unread)
	for line := range strings.Lines(o.output) {
		if turns, ok := strings.CutPrefix(line, overlay.DigestPrefix); ok {
			o.Digest += "; " + strings.TrimSpace(turns)
		}
	}
	return o
}

// keep stores the output of a failed seed, and returns the file's name.
func (p *program) keep(seed uint64, output string) (string, error) {
	name := filepath.Join(filepath.Dir(p.path), fmt.Sprintf("%s-%d.log", p.test, seed))
	return name, os.WriteFile(name, []byte(output), 0o644)
}

// replayCommand returns the shell command that repeats a seed, with the variables that chose the run.
func (p *program) replayCommand(seed uint64) string {
	words := append(tally.Variables(), fmt.Sprint("make replay SEED=", seed))
	if p.test != defaultTest {
		words = append(words, "SIMULATION="+p.test)
	}
	return strings.Join(words, " ")
}
