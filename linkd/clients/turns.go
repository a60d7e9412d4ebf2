package clients

import "runtime"

// Go has no goroutine priorities: a heartbeat waits in the run queue behind every runnable
// connection, and after a failover hundreds of them have a backlog to encode. So connections take
// turns at reading the feed. Those that wait for a turn are not runnable.

// recordsPerTurn is how many records a connection reads before the next one has its turn.
const recordsPerTurn = 256

// Turns limits how many of a node's connections read the feed at once. A nil Turns has no limit.
type Turns chan struct{}

// NewTurns allows one connection per processor, and at least two.
func NewTurns() Turns { return make(Turns, max(2, runtime.GOMAXPROCS(0))) }

// turn is one connection's use of Turns. Its holder must not block.
type turn struct {
	of   Turns
	left int // records; 0: it holds no turn
}

// next is called before each record, and waits for a turn if necessary.
func (t *turn) next() {
	switch {
	case t.of == nil:
	case t.left > 1:
		t.left--
	default:
		t.end()
		t.of <- struct{}{}
		t.left = recordsPerTurn
	}
}

func (t *turn) end() {
	if t.left > 0 {
		t.left = 0
		<-t.of
	}
}
