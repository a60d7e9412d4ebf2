// Simulate runs a seeded test of the cluster simulator for make simulate. It builds the test so that a seed
// repeats exactly, runs each seed in a process of its own, and adds up the results.
//
//	simulate [-test NAME] [-seed N] -faults N   runs seeds until so many faults were under the promise
//	simulate [-test NAME] [-seed N] -seeds N    runs so many seeds
//	simulate [-test NAME] [-seed N] -replay     runs one seed, and prints its whole output
//
// With -twice, each seed runs twice and must give the same history. Run it from the module's root.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"runtime"
)

func main() {
	b := batch{workers: runtime.GOMAXPROCS(0), out: os.Stdout}
	test := flag.String("test", defaultTest, "the test to run")
	dir := flag.String("dir", "bin/simulate", "for the test program and the output of failed seeds")
	replay := flag.Bool("replay", false, "run one seed, and print its whole output")
	flag.Uint64Var(&b.first, "seed", 1, "the first seed")
	flag.IntVar(&b.faults, "faults", 0, "stop after so many faults under the promise")
	flag.IntVar(&b.seeds, "seeds", 0, "stop after so many seeds")
	flag.BoolVar(&b.twice, "twice", false, "run each seed twice, and compare the histories")
	flag.Parse()
	if err := simulate(b, *test, *dir, *replay); err != nil {
		fmt.Fprintln(os.Stderr, "simulate:", err)
		os.Exit(1)
	}
}

func simulate(b batch, test, dir string, replay bool) error {
	if !replay && b.faults <= 0 && b.seeds <= 0 {
		return errors.New("set -faults, -seeds or -replay")
	}
	p, err := build(test, dir)
	if err != nil {
		return err
	}
	if p.unseeded != nil {
		if b.twice {
			return fmt.Errorf("cannot compare two runs: %w", p.unseeded)
		}
		fmt.Printf("A seed will repeat its faults, but not the order of goroutines: %v\n", p.unseeded)
	}
	if replay {
		return p.replay(b.first)
	}
	return b.run(p)
}
