package cstalink

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/relay"
	"github.com/holdline/holdline/linkd/links/driver"
)

// A switch may send a call record again on the next association if its acknowledgement was lost. Each
// report that goes to a client therefore leaves a note with its hash, for the links that follow.

const (
	recordNotes  = 1024 // the newest reports that are remembered
	recordPrefix = "cdr/"
	numberBytes  = 8 // a note is the report's number and its hash
)

// records is a connection's view of those notes. It is for whoever has the turn.
type records struct {
	claim   uint64         // in which earlier was read
	earlier map[string]int // reports of earlier claims that have not come again, by hash
	last    uint64         // number of the newest report
}

// readRecords reads the notes once per claim. It reports false if the feature level has none.
func (c *Conn) readRecords() bool {
	book, ok := c.o.State.(driver.Notebook)
	if !ok || !book.KeepsNotes() {
		return false
	}
	r := &c.records
	if claim, _ := c.o.State.Led(); r.earlier == nil || r.claim != claim {
		r.claim, r.earlier = claim, make(map[string]int)
		for key, note := range book.Notes() {
			if strings.HasPrefix(key, recordPrefix) && len(note) > numberBytes {
				r.last = max(r.last, binary.BigEndian.Uint64([]byte(note)))
				r.earlier[note[numberBytes:]]++
			}
		}
	}
	return true
}

// noteRecord reports whether a session has received the report being dispatched on an earlier
// association. If not, it returns the note to commit with it.
func (c *Conn) noteRecord(session uint64) (notes []*fsmpb.Note, repeated bool) {
	if !c.readRecords() {
		return nil, false
	}
	r := &c.records
	m, _ := (&relay.Cutter{Handle: relay.RecordsRef}).Cut(c.frame, relay.CutSecrets) // it has been cut before
	sum := sha256.Sum256(fmt.Appendf(m.Text, "%d %q", session, m.Calls))
	hash := string(sum[:16])
	if r.earlier[hash] > 0 {
		r.earlier[hash]--
		return nil, true
	}
	if s, ok := c.o.State.(driver.Sessions); ok && !s.Attached(session) { // no client receives it
		return nil, false
	}
	r.last++
	value := append(binary.BigEndian.AppendUint64(nil, r.last), hash...)
	return []*fsmpb.Note{{Key: fmt.Sprint(recordPrefix, r.last%recordNotes), Value: value}}, false
}
