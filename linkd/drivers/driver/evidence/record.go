package evidence

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Tally classifies the active link's events by their copies on a standby.
type Tally struct {
	Matched, Differed, Missing uint64
	// Example describes the last event that differed or was missing, and ExampleAt is when that was found.
	Example   string
	ExampleAt time.Time
}

// Record collects a Tally. It is safe for concurrent use, and a nil Record discards everything.
type Record struct {
	matched atomic.Uint64

	mu                sync.Mutex
	differed, missing uint64
	example           string
	exampleAt         time.Time
}

// Match counts an event whose copy has arrived.
func (r *Record) Match() {
	if r != nil {
		r.matched.Add(1)
	}
}

// Mismatch counts an event of the active link in whose place the standby has another, or nil for none.
func (r *Record) Mismatch(active, standby *fsmpb.Fact) {
	if standby == nil {
		r.Miss(describe(active, nil))
	} else {
		r.Differ(describe(active, standby))
	}
}

// Miss counts an event without a copy. Its example must contain no call data.
func (r *Record) Miss(example string) {
	if r != nil {
		r.count(&r.missing, example)
	}
}

// Differ is Miss for an event whose copy differs.
func (r *Record) Differ(example string) {
	if r != nil {
		r.count(&r.differed, example)
	}
}

func (r *Record) count(counter *uint64, example string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*counter++
	r.example, r.exampleAt = example, time.Now()
}

// Compare calls Match or Mismatch.
func (r *Record) Compare(active, standby *fsmpb.Fact) {
	if standby != nil && Same(active, standby) {
		r.Match()
	} else {
		r.Mismatch(active, standby)
	}
}

// Tally returns the counts so far.
func (r *Record) Tally() Tally {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Tally{r.matched.Load(), r.differed, r.missing, r.example, r.exampleAt}
}
