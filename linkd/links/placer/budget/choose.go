package budget

import (
	"cmp"
	"slices"
	"time"
)

// Condition is the state of a link that a node would keep open without a trial.
type Condition int

const (
	// InUse is selected, active or draining.
	InUse Condition = iota
	// Working is any other link on which the switch reports a normal status.
	Working
	// Pending has neither failed nor begun to work.
	Pending
	// Failing is retried with a backoff.
	Failing
)

// failureMemory is how long a failed link does not replace a working one, although it is planned.
const failureMemory = time.Minute

// Link is a candidate for one of a node's associations.
type Link struct {
	Name      string
	Condition Condition
	Priority  int32
	// Planned is true if the leader wants this follower to stand by on it.
	Planned bool
	// Failed is the time of its last failure; zero: there was none.
	Failed time.Time
}

// Choose returns the links that may use a share. Failing links take turns at what the working ones leave,
// so the result can be longer than share. Closing them instead would reset their backoff.
func Choose(links []Link, share int, now time.Time) (names []string) {
	rank := func(l Link) int {
		if l.Condition != InUse && l.Planned && now.Sub(l.Failed) > failureMemory {
			return 1
		}
		return 2 * int(l.Condition)
	}
	slices.SortFunc(links, func(a, b Link) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Priority, a.Priority), cmp.Compare(a.Name, b.Name))
	})
	working := 0
	for _, l := range links {
		if len(names) < share || l.Condition == Failing && working < share {
			names = append(names, l.Name)
			if l.Condition <= Working {
				working++
			}
		}
	}
	return names
}
