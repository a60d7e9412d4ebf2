// Repeat runs each test on virtual time again and again, for make test-repeat. Virtual time does not
// fix the order of goroutines, so one pass proves little.
//
//	repeat [-count 200] [-time 1m] [-run REGEXP] PACKAGES
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// hangAfter is how long a batch may exceed its expected time before it prints its goroutines and fails.
const hangAfter = 5 * time.Minute

// limits end the repetition of one test, whichever is reached first.
type limits struct {
	count int
	time  time.Duration
}

func main() {
	var l limits
	flag.IntVar(&l.count, "count", 200, "runs of each test")
	flag.DurationVar(&l.time, "time", time.Minute, "time for each test; it runs at least once")
	only := flag.String("run", "", "a regular expression for the tests' names")
	flag.Parse()
	if err := repeatAll(flag.Args(), *only, l); err != nil {
		fmt.Fprintln(os.Stderr, "repeat:", err)
		os.Exit(1)
	}
}

func repeatAll(patterns []string, only string, l limits) error {
	wanted, err := regexp.Compile(only)
	if err != nil {
		return err
	}
	list := exec.Command("go", slices.Concat([]string{"list", "-f", "{{.Dir}}"}, patterns)...)
	list.Stderr = os.Stderr
	dirs, err := list.Output()
	if err != nil {
		return fmt.Errorf("list the packages: %w", err)
	}
	work, err := os.MkdirTemp("", "repeat")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	var failures []error
	total := 0
	for dir := range strings.Lines(string(dirs)) {
		dir = strings.TrimSuffix(dir, "\n")
		tests, err := virtualTests(dir)
		if tests = slices.DeleteFunc(tests, func(name string) bool { return !wanted.MatchString(name) }); len(tests) > 0 {
			err = repeatPackage(dir, filepath.Join(work, "package.test"), tests, l)
		}
		failures, total = append(failures, err), total+len(tests)
	}
	if total == 0 {
		failures = append(failures, errors.New("no test on virtual time matches"))
	}
	return errors.Join(failures...)
}

// repeatPackage compiles a package's tests into program, and repeats some of them.
func repeatPackage(dir, program string, tests []string, l limits) error {
	if out, err := exec.Command("go", "test", "-c", "-vet=off", "-o", program, dir).CombinedOutput(); err != nil {
		return fmt.Errorf("compile the tests of %s: %w\n%s", dir, err, out)
	}
	var workers errgroup.Group
	workers.SetLimit(runtime.GOMAXPROCS(0))
	var runs, failed atomic.Int64
	for _, test := range tests {
		workers.Go(func() error {
			n, err := l.repeat(func(count int, expected time.Duration) error { return runBatch(dir, program, test, count, expected) })
			if runs.Add(int64(n)); err != nil {
				failed.Add(1)
				fmt.Printf("FAIL %s %s after %d passes: %v\n", dir, test, n, err)
			}
			return err
		})
	}
	if workers.Wait() != nil {
		return fmt.Errorf("%d of %d tests failed in %s", failed.Load(), len(tests), dir)
	}
	fmt.Printf("ok   %s: %d tests, %d runs\n", dir, len(tests), runs.Load())
	return nil
}

// repeat runs batches until a limit is reached or one fails, and returns the number of passes. The
// batches grow, so that starting a process costs little and a slow test overruns the time little.
func (l limits) repeat(run func(count int, expected time.Duration) error) (passes int, err error) {
	began, each := time.Now(), time.Duration(0)
	for batch := 1; batch > 0; {
		if err := run(batch, time.Duration(batch)*each); err != nil {
			return passes, err
		}
		passes += batch
		spent := time.Since(began)
		each = max(spent/time.Duration(passes), 1)
		batch = min(l.count-passes, 4*passes, int((l.time-spent+each-1)/each))
	}
	return passes, nil
}

func runBatch(dir, program, test string, count int, expected time.Duration) error {
	timeout := expected + hangAfter
	ctx, cancel := context.WithTimeout(context.Background(), timeout+time.Minute) // if the program ignores its own
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "-test.run=^"+test+"$", "-test.count="+strconv.Itoa(count), "-test.failfast", "-test.timeout="+timeout.String())
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w\n%s", err, out)
	}
	return nil
}
