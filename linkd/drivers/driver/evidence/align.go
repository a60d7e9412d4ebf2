package evidence

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// lookahead is how many events of both sides are skipped at most to find the next pair of copies.
const lookahead = 32

// Align pairs one device's events on two connections, in order. It returns the index of each active event's
// counterpart, or -1. Between two pairs of copies, events of one kind are counterparts that differ.
func Align(active, standby []*fsmpb.Fact) []int {
	counterparts := make([]int, 0, len(active))
	for next := 0; len(counterparts) < len(active); {
		rest := active[len(counterparts):]
		skipped, skippedOwn, found := nextCopies(rest, standby[next:])
		end := next + skippedOwn
		for _, f := range rest[:skipped] {
			i := slices.IndexFunc(standby[next:end], func(own *fsmpb.Fact) bool { return Kind(own) == Kind(f) })
			if i >= 0 {
				i += next
				next = i + 1
			}
			counterparts = append(counterparts, i)
		}
		if found {
			counterparts = append(counterparts, end)
			next = end + 1
		}
	}
	return counterparts
}

// nextCopies returns the indexes of the nearest pair of copies. Without one, it returns how far it has looked.
func nextCopies(active, standby []*fsmpb.Fact) (i, j int, found bool) {
	for distance := range lookahead + 1 {
		for i := range min(distance+1, len(active)) {
			if j := distance - i; j < len(standby) && Same(active[i], standby[j]) {
				return i, j, true
			}
		}
	}
	return min(len(active), lookahead/2), min(len(standby), lookahead), false
}
