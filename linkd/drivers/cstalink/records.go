package cstalink

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// A switch may send a call record again if it got no acknowledgement. Each report that goes to a client
// therefore leaves a note with its hash. A report is sent only live, so its commit proves its delivery
// only while the client keeps that connection. The client's acknowledgement proves it for good.

const (
	recordNotes  = 1024 // the newest reports that are remembered
	recordPrefix = "cdr/"
)

// recordNote is the note of one report.
type recordNote struct {
	Number     uint64
	Attachment uint64 // of the connection that was sent the report; 0 once the client has acknowledged it
	Hash       [16]byte
}

func (n recordNote) key() string { return fmt.Sprint(recordPrefix, n.Number%recordNotes) }

func (n recordNote) stored() []*fsmpb.Note {
	value, _ := binary.Append(nil, binary.BigEndian, n) // fails only for a type of variable size
	return []*fsmpb.Note{{Key: n.key(), Value: value}}
}

// records is a connection's view of those notes. It is for the holder of the event lock.
type records struct {
	claim   uint64                // in which the notes were read
	earlier []recordNote          // reports that the switch may resend: of earlier claims, or without a response
	open    map[uint16]recordNote // reports that await the client's response, by invoke ID
	last    uint64                // number of the newest report
}

// readRecords reads the notes once per claim.
func (c *Conn) readRecords() {
	r := &c.records
	if claim, _ := c.o.State.Epoch(); r.open == nil || r.claim != claim {
		r.claim, r.earlier, r.open = claim, nil, make(map[uint16]recordNote)
		for key, value := range c.o.State.StoredValues() {
			var n recordNote
			if !strings.HasPrefix(key, recordPrefix) {
				continue
			}
			if _, err := binary.Decode([]byte(value), binary.BigEndian, &n); err == nil {
				r.last, r.earlier = max(r.last, n.Number), append(r.earlier, n)
			}
		}
	}
}

// noteRecord reports whether a session's client already has the report being dispatched. If not, it
// returns the note to commit with it.
func (c *Conn) noteRecord(invoke uint16, session uint64) (notes []*fsmpb.Note, repeated bool) {
	c.readRecords()
	r := &c.records
	m, _ := (&relay.Cutter{Handle: relay.RecordsRef}).Cut(c.frame, relay.CutSecrets) // it has been cut before
	sum := sha256.Sum256(fmt.Appendf(m.Text, "%d %q", session, m.Calls))
	n := recordNote{Number: r.last + 1, Attachment: c.o.State.Attachment(session), Hash: [16]byte(sum[:])}
	delivered := func(o recordNote) bool {
		return o.Hash == n.Hash && (o.Attachment == 0 || o.Attachment == n.Attachment)
	}
	if i := slices.IndexFunc(r.earlier, delivered); i >= 0 {
		r.earlier = slices.Delete(r.earlier, i, i+1)
		return nil, true
	}
	if n.Attachment == 0 { // no client receives it
		return nil, false
	}
	r.last, r.open[invoke] = n.Number, n
	return n.stored(), false
}

// recordResponded updates a report's note with the client's response. A client that rejects a report
// must receive it again.
func (c *Conn) recordResponded(invoke uint16, response string) {
	n, ok := c.records.open[invoke]
	delete(c.records.open, invoke)
	switch {
	case !ok || c.records.last-n.Number >= recordNotes: // a newer report has its key
	case relay.IsNegative(response):
		c.Emit(&fsmpb.Fact{Notes: []*fsmpb.Note{{Key: n.key()}}})
	default:
		n.Attachment = 0
		c.Emit(&fsmpb.Fact{Notes: n.stored()})
	}
}

// expire ends the wait for the client's response to a report, which the switch may then resend.
func (r *records) expire(invoke uint16) {
	if n, ok := r.open[invoke]; ok {
		r.earlier = append(r.earlier[max(0, len(r.earlier)+1-recordNotes):], n)
	}
	delete(r.open, invoke)
}

// stopsTransmission ends a report's transmission if another link has become the active one, and reports
// whether it did. The client's connection starts the transmission again there.
func (c *Conn) stopsTransmission(report *relay.Message) bool {
	if _, others := c.o.State.Epoch(); !others {
		return false
	}
	c.handles.release(report.Handles)
	c.ask(&request{class: driver.PriorityUrgent, answered: func(csta.Message, error) {}, build: just(&whole{
		Root:     relay.StopRecords,
		template: (&relay.Writer{BER: c.ber}).Notice(relay.StopRecords, relay.RecordsRef),
		values:   relay.Values{Registration: relay.HandleOf(report.Handles, relay.RecordsRef)},
	})})
	return true
}
