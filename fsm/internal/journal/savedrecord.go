package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/canonical"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A backup's records stay encoded on their way into a journal, because decoding them would take a quarter of
// a restore's CPU time.

var recordSchema = canonical.For(new(fsmpb.CallRecord))

// The numbers of the fields of a CallRecord that a restore reads or changes.
const (
	recordID            = 1
	recordSwitch        = 2
	recordInto          = 18
	recordChangedMS     = 21
	recordEnded         = 22
	recordConsultedFrom = 43
	recordContinues     = 80

	// uncountedOf measures the fields from the first of these to the last.
	firstUncounted, lastUncounted = 40, 44
)

// CheckRecords returns an error if a part has a malformed record. It gives the others the canonical encoding,
// which Restore needs.
func CheckRecords(part *fsmpb.Restore) error {
	for i, encoded := range part.GetCalls() {
		if recordSchema.Matches(encoded) {
			continue
		}
		c := new(fsmpb.CallRecord)
		if err := proto.Unmarshal(encoded, c); err != nil {
			return err
		}
		part.Calls[i] = state.AppendEncoded(nil, c)
	}
	return nil
}

// savedCall is a backup's record as a journal keeps it.
type savedCall struct {
	publicID  uint64
	endedMS   int64
	uncounted uint32
	record    []byte
}

// readSavedCall converts a backup's record for a switch. The result's record is in room, if that suffices.
func readSavedCall(room, encoded []byte, sw string) (c savedCall) {
	e := recordSchema.Edit(room[:0], encoded)
	c.publicID = e.Take(recordID)
	e.PutVarint(recordID, state.RestoredCall(c.publicID))
	e.Take(recordSwitch)
	e.PutString(recordSwitch, sw)
	e.PutVarint(recordInto, state.RestoredCall(e.Take(recordInto)))
	c.endedMS = int64(e.Take(recordChangedMS))
	e.PutVarint(recordChangedMS, uint64(c.endedMS))
	e.Take(recordEnded)
	e.PutVarint(recordEnded, 1)
	start := e.Seek(firstUncounted)
	e.PutVarint(recordConsultedFrom, state.RestoredCall(e.Take(recordConsultedFrom)))
	c.uncounted = uint32(min(e.Seek(lastUncounted+1)-start, maxUncounted))
	e.PutVarint(recordContinues, state.RestoredCall(e.Take(recordContinues)))
	c.record = e.Finish()
	return c
}
