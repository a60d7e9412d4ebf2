package process

import (
	"math"
	"runtime"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

const (
	heapMost = 4 << 30 // virtual; 48,000 agents need 2.3 GiB, and a larger heap goes on in small pages
	heapStep = 4 << 20
)

// HugePages asks Linux for huge pages under the heap, up to heapMost. A killed process's
// memory is freed before its sockets are closed, and until then nobody can know that
// it is dead: with small pages that takes some tenths of a millisecond a MB, with huge
// ones a tenth of that. They also make Apply about a tenth faster in a large state. Go has no
// setting for it, so the heap's addresses are had through allocations that are given back
// untouched. What is in use already stays as it is.
//
// The runtime zeroes a whole allocation if any of its pages was used before, so they are
// made in small steps. It aborts the process if one fails, so they take at most a quarter
// of what the process may still map. Under strict overcommit, other processes keep the rest.
func HugePages() error {
	// FreeOSMemory also collects: the next collection would wait for a heap twice as large.
	defer debug.FreeOSMemory()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64)) // it would start a collection for each step
	steps := make([][]byte, mappable(4*heapMost)/4/heapStep)
	defer clear(steps)
	for i := range steps {
		steps[i] = make([]byte, heapStep)
		if err := unix.Madvise(steps[i], unix.MADV_HUGEPAGE); err != nil {
			return err
		}
	}
	runtime.KeepAlive(&steps)
	return nil
}

// mappable returns the largest of most, its half, its quarter and so on that the process can map.
// ulimit -d, ulimit -v and strict overcommit all count addresses that are never touched.
func mappable(most int64) int64 {
	for size := most; size >= heapStep; size /= 2 {
		trial, err := unix.Mmap(-1, 0, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_NORESERVE)
		if err == nil && unix.Munmap(trial) == nil {
			return size
		}
	}
	return 0
}
