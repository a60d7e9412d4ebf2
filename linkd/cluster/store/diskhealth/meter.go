package diskhealth

import "time"

// State is the condition of a disk. The states are ordered from best to worst.
type State int

// The states.
const (
	// Healthy disks have had no significant delay recently.
	Healthy State = iota
	// Suspect disks have had delays, or are recovering. Leadership should not move to them.
	Suspect
	// Slow disks have delayed their calls for seconds, and still do.
	Slow
	// Stalled disks have not completed a call within stalledAfter.
	Stalled
)

func (s State) String() string { return [...]string{"healthy", "suspect", "slow", "stalled"}[s] }

const (
	sampleEvery = 100 * time.Millisecond
	// overdueAfter is the age from which a pending call counts against the disk.
	overdueAfter = 100 * time.Millisecond
	stalledAfter = 3 * time.Second

	// A sample with an overdue call adds penalty to the score, and any other subtracts 1. The score
	// therefore grows while calls are overdue for more than a quarter of the time.
	penalty      = 3
	suspectScore = 5 * penalty  // 0.5 s of overdue calls
	slowScore    = 50 * penalty // 5 s
	// maxScore keeps a disk Slow between two slow calls, and makes it Healthy 16 s after the last one.
	maxScore = slowScore + 10
)

// meter is the recent history of a disk. It counts samples instead of time, so that a pause of the
// whole process is not taken for a delay of the disk. The zero value is a healthy disk.
type meter struct {
	state State
	// score is between 0 and maxScore. A disk becomes Healthy again only at 0.
	score int
	// pending is the age of the oldest call. It grows by two sample intervals per sample at most.
	pending time.Duration
}

// next returns the meter after a sample. pending is the age of the oldest call, or 0 without one.
func (m meter) next(pending time.Duration) meter {
	m.pending = min(pending, m.pending+2*sampleEvery)
	if m.pending >= overdueAfter {
		m.score = min(m.score+penalty, maxScore)
	} else {
		m.score = max(m.score-1, 0)
	}
	switch {
	case m.pending >= stalledAfter:
		m.state = Stalled
	case m.score >= slowScore:
		m.state = Slow
	case m.score >= suspectScore:
		m.state = Suspect
	case m.score == 0:
		m.state = Healthy
	}
	return m
}
