package process

import (
	"runtime"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

const (
	heapMost = 1 << 30 // virtual; larger heaps are rare, and go on in small pages
	heapStep = 4 << 20
)

// HugePages asks Linux for huge pages under the heap, up to heapMost. A killed process's
// memory is freed before its sockets are closed, and until then nobody can know that
// it is dead: with small pages that takes some tenths of a millisecond a MB, with huge
// ones a tenth of that. Go has no setting for it, so the heap's addresses are had through
// allocations that are given back untouched. What is in use already stays as it is.
//
// The runtime zeroes a whole allocation if any of its pages was used before, so they are
// made in small steps.
func HugePages() error {
	// FreeOSMemory also collects: the next collection would wait for a heap twice as large.
	defer debug.FreeOSMemory()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var steps [heapMost / heapStep][]byte
	defer clear(steps[:])
	for i := range steps {
		steps[i] = make([]byte, heapStep)
		if err := unix.Madvise(steps[i], unix.MADV_HUGEPAGE); err != nil {
			return err
		}
	}
	runtime.KeepAlive(&steps)
	return nil
}
