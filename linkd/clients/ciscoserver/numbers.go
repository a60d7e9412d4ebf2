package ciscoserver

import "iter"

// long marks the number of a call or a monitor whose ID has more than 31 bits. An island issues such IDs,
// and so does a cluster whose IDs have jumped in many outages or recoveries.
const long = 1 << 31

// number is what clients call the call or the monitor with an ID.
func number(id uint64) uint32 {
	if id < long {
		return uint32(id)
	}
	return long | uint32(id)&(long-1)
}

// idOf finds the ID with a number among some; 0 if a long one is none of them.
func idOf(n uint32, ids iter.Seq[uint64]) uint64 {
	if n < long {
		return uint64(n)
	}
	for id := range ids {
		if number(id) == n {
			return id
		}
	}
	return 0
}
