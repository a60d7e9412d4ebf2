package appevent

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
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

// EndedOrigin is the Origin of the cursors that count the ended calls of a journal, which may be nil.
func EndedOrigin(v *fsm.State, j *fsmpb.Journal) uint64 { return endedOriginOf(v, j, j.GetEpoch()) }

func endedOriginOf(v *fsm.State, j *fsmpb.Journal, epoch uint64) uint64 {
	const spread = 0x9e3779b97f4a7c15 // keeps the sum away from the origins of other switches
	return Origin(v, j.GetSwitch(), epoch) + 1 + j.GetEndedEpoch()*spread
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

// CursorSeparator joins the cursors of several switches.
const CursorSeparator = "."

// Cursors is a place in the journals of one or more switches. That of one switch is written as its Cursor.
type Cursors []Cursor

func (all Cursors) String() string {
	var texts []string
	for _, c := range all {
		texts = append(texts, c.String())
	}
	return strings.Join(texts, CursorSeparator)
}

// ParseCursors reads what String wrote.
func ParseCursors(text string) (all Cursors, ok bool) {
	for part := range strings.SplitSeq(text, CursorSeparator) {
		c, ok := ParseCursor(part)
		if !ok {
			return nil, false
		}
		all = append(all, c)
	}
	return all, true
}

// Of returns the cursor with an origin, or the zero Cursor, which no journal has.
func (all Cursors) Of(origin uint64) Cursor {
	for _, c := range all {
		if c.Origin == origin {
			return c
		}
	}
	return Cursor{}
}

// InEvents returns the reader's place in a journal's events, with the origin of the present epoch. It returns the
// zero Cursor if none is of that journal, or if the reader has events that the journal has lost in a restore.
func (all Cursors) InEvents(v *fsm.State, j *fsmpb.Journal) Cursor {
	origin := func(epoch uint64) uint64 { return Origin(v, j.GetSwitch(), epoch) }
	return all.resolve(j, origin, (*fsmpb.EpochEnd).GetEvents)
}

// InEnded is InEvents for a journal's ended calls.
func (all Cursors) InEnded(v *fsm.State, j *fsmpb.Journal) Cursor {
	origin := func(epoch uint64) uint64 { return endedOriginOf(v, j, epoch) }
	return all.resolve(j, origin, (*fsmpb.EpochEnd).GetEnded)
}

func (all Cursors) resolve(j *fsmpb.Journal, origin func(epoch uint64) uint64, last func(*fsmpb.EpochEnd) uint64) Cursor {
	present := origin(j.GetEpoch())
	for _, end := range j.GetEarlierEpochs() {
		if c := all.Of(origin(end.Epoch)); c != (Cursor{}) && c.reach() <= last(end) {
			c.Origin = present
			return c
		}
	}
	return all.Of(present)
}

// reach is the number of the last entry of which the reader has anything.
func (c Cursor) reach() uint64 {
	if c.Started {
		return c.Number + 1
	}
	return c.Number
}
