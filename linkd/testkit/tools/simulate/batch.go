package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/holdline/holdline/linkd/testkit/support/tally"
)

const (
	// maxFailures ends a batch whose seeds keep failing.
	maxFailures = 50
	// maxUnpromised ends a batch in which so many seeds in a row had no fault under the promise.
	maxUnpromised = 200
	// shownLines is how much of a failed seed's output is printed.
	shownLines = 4
)

// runner runs seeds. It is a *program, except in tests.
type runner interface {
	runSeed(seed uint64, env ...string) outcome
	keep(seed uint64, output string) (file string, err error)
	replayCommand(seed uint64) string
}

// batch is a range of consecutive seeds. It ends at the first limit that is set and reached.
type batch struct {
	first         uint64
	faults, seeds int
	twice         bool
	workers       int
	out           io.Writer
}

// progress is the state of a running batch.
type progress struct {
	batch
	mu         sync.Mutex
	started    int
	unpromised int // seeds since the last one with a fault under the promise
	total      tally.Tally
	failed     []uint64
}

func (b batch) run(r runner) error {
	p := &progress{batch: b}
	var workers sync.WaitGroup
	for range b.workers {
		workers.Go(func() {
			for seed, ok := p.next(); ok; seed, ok = p.next() {
				p.finish(r, seed, b.runSeed(r, seed))
			}
		})
	}
	workers.Wait()
	fmt.Fprintf(b.out, "\n%v\nseeds %d to %d: %d passed, %d failed\n", p.total, b.first, b.first+uint64(p.started)-1, p.started-len(p.failed), len(p.failed))
	switch {
	case len(p.failed) > 0:
		slices.Sort(p.failed)
		return fmt.Errorf("these seeds have failed: %v", p.failed)
	case b.seeds == 0 && p.total.Promised < b.faults:
		return fmt.Errorf("%d seeds had no fault under the promise: set SEEDS instead of FAULTS", maxUnpromised)
	}
	return nil
}

// runSeed runs a seed once or twice. The second run collects garbage at other times.
func (b batch) runSeed(r runner, seed uint64) outcome {
	o := r.runSeed(seed)
	if !b.twice {
		return o
	}
	if again := r.runSeed(seed, "GOGC=170"); again.Digest != o.Digest {
		o.err = fmt.Errorf("two runs differ:\n  %s\n  %s", o.Digest, again.Digest)
	}
	return o
}

// next returns the next seed, or false if the batch has reached a limit.
func (p *progress) next() (seed uint64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case len(p.failed) >= maxFailures:
		return 0, false
	case p.seeds > 0 && p.started >= p.seeds:
		return 0, false
	case p.faults > 0 && (p.total.Promised >= p.faults || p.unpromised >= maxUnpromised):
		return 0, false
	}
	p.started++
	return p.first + uint64(p.started) - 1, true
}

func (p *progress) finish(r runner, seed uint64, o outcome) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.total.Add(o.Tally)
	p.unpromised++
	if o.Promised > 0 {
		p.unpromised = 0
	}
	switch {
	case o.err != nil:
		p.failed = append(p.failed, seed)
		p.printFailure(r, seed, o)
	case p.twice:
		fmt.Fprintf(p.out, "seed %d repeats: %s\n", seed, o.Digest)
	}
}

func (p *progress) printFailure(r runner, seed uint64, o outcome) {
	fmt.Fprintf(p.out, "seed %d has failed: %v\n", seed, o.err)
	lines := slices.Collect(strings.Lines(o.output))
	for _, line := range lines[:min(len(lines), shownLines)] {
		fmt.Fprintf(p.out, "  %.400s\n", strings.TrimSpace(line))
	}
	file, err := r.keep(seed, o.output)
	if err != nil {
		file = err.Error()
	}
	fmt.Fprintf(p.out, "  output: %s\n  replay: %s\n", file, r.replayCommand(seed))
}
