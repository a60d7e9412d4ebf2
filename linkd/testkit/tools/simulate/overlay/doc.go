// Package overlay edits the Go runtime so that a testing/synctest bubble repeats exactly. The result is
// an overlay for go build, generated from the installed GOROOT.
//
// One goroutine of the bubble runs at a time. It keeps its turn through preemptions, system calls and
// collections, until it blocks. A seed draws the next goroutine, and all other random numbers.
//
// The program must run with GOMAXPROCS=1 and one bubble at a time. It reads these variables:
//
//	BUBBLE_SEED   the seed
//	BUBBLE_YIELD  one Mutex.Lock in so many also ends the turn; further log lines then change the run
//
// At the end of a bubble it prints a line that starts with [DigestPrefix] to standard error.
//
// The package never changes GOROOT, and only the simulator's test program is built with it.
package overlay
