package appevent

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
)

// Cursor is a place in a journal, and means the same on every node.
type Cursor struct {
	Origin uint64 // identifies the cluster, the switch and the journal's epoch
	Number uint64 // of the last entry that was read
	// Started means that the reader has the call.started that precedes the next entry, at which one
	// of its DNs joins a call.
	Started bool
}

// Origin is the Origin of the cursors of one epoch of a switch's journal.
func Origin(v *fsm.State, sw string, epoch uint64) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, v.ClusterID(), "/", sw, "/", epoch)
	return h.Sum64()
}

func (c Cursor) String() string {
	text := strconv.FormatUint(c.Origin, 36) + "-" + strconv.FormatUint(c.Number, 10)
	if c.Started {
		text += "s"
	}
	return text
}

// ParseCursor reads what String wrote.
func ParseCursor(text string) (c Cursor, ok bool) {
	text, c.Started = strings.CutSuffix(text, "s")
	origin, number, _ := strings.Cut(text, "-")
	var errOrigin, errNumber error
	c.Origin, errOrigin = strconv.ParseUint(origin, 36, 64)
	c.Number, errNumber = strconv.ParseUint(number, 10, 63)
	return c, errOrigin == nil && errNumber == nil
}
