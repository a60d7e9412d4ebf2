package oracle

import (
	"iter"
	"slices"
	"time"
)

// receipt is an event as a client has received it.
type receipt struct {
	*message
	notices    int       // messagesLost before it, on all connections
	connection int       // on which it was last received
	last       time.Time // and when
	leading    bool      // it precedes its connection's first messagesLost, or follows its MonitorStart at once
}

// span is the time from a connection's first event to its last.
type span struct {
	connection  int
	first, last time.Time
}

// replayFloor returns the time of the oldest event that a connection may replay. A connection that
// was lost within the window does not shorten the next one's replay.
func replayFloor(spans []span, connection int, window time.Duration) time.Time {
	for _, s := range slices.Backward(spans) {
		if s.connection < connection && s.last.Sub(s.first) > window {
			return s.last.Add(-window)
		}
	}
	return time.Time{}
}

// withoutReplays yields known followed by the new events among received, in each way in which the
// start of a connection can be read as a replay. Identical events make that ambiguous.
func withoutReplays(known, received []receipt, floor func(connection int) time.Time) iter.Seq[[]receipt] {
	return func(yield func([]receipt) bool) {
		if len(received) == 0 {
			yield(known)
			return
		}
		connection, n := received[0].connection, 0
		for n < len(received) && received[n].connection == connection {
			n++
		}
		from := len(known)
		for oldest := floor(connection); from > 0 && known[from-1].connection != connection && !known[from-1].last.Before(oldest); {
			from--
		}
		for ; from <= len(known); from++ {
			replayed := min(len(known)-from, n)
			unfinished := from+replayed < len(known) && n == len(received)
			if unfinished || !slices.EqualFunc(known[from:from+replayed], received[:replayed], identical) {
				continue
			}
			next := slices.Concat(known, received[replayed:n])
			for i, r := range received[:replayed] {
				next[from+i].connection, next[from+i].last = connection, r.last
			}
			for all := range withoutReplays(next, received[n:], floor) {
				if !yield(all) {
					return
				}
			}
		}
	}
}

func identical(a, b receipt) bool { return a.text == b.text && slices.Equal(a.calls, b.calls) }
