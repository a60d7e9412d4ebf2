package fsm

import "github.com/holdline/holdline/fsm/fsmpb"

var DecodeEntry = readEntry

// DecodeCallFact decodes a command on the fast path, and reports whether it had to leave that path.
func DecodeCallFact(command []byte) (c *fsmpb.Command, odd bool) {
	var r reader
	_, _, fact, _ := r.field(command)
	c = r.eventFact(fact)
	return c, r.odd
}
