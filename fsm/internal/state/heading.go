package state

import (
	"bytes"

	"google.golang.org/protobuf/encoding/protowire"
)

// RecordKind distinguishes the frequent kinds of feed record.
type RecordKind uint8

// The kinds are named as in Record.kind.
const (
	OtherRecord RecordKind = iota
	CallRecord
	UnmonitoredRecord
	AgentRecord
	RelayedRecord
	ReplyRecord
)

// Heading has the fields by which a reader of the whole feed decides whether to decode a record.
type Heading struct {
	Kind   RecordKind
	WallMS int64
	// These are set for a CallRecord and an UnmonitoredRecord.
	Calls [3]uint64 // call, secondary_call and result_call
	Named bool      // it has the switch's call ID
}

// The field numbers that a heading needs, beside those of an outline.
const (
	recordTime        = 2
	recordWallOffset  = 5
	recordReply       = 15
	recordUnmonitored = 66

	callID        = 2
	callSecondary = 13
	callResult    = 25
	callNamed     = 33
)

// Heading reads the record's heading, at a small fraction of the cost of Record.
func (i FeedItem) Heading() (h Heading) {
	var o outliner
	o.eachField(i.k.encoded, func(f wireField) {
		switch f.number {
		case recordTime:
			h.WallMS += int64(f.value)
		case recordWallOffset:
			h.WallMS += protowire.DecodeZigZag(f.value)
		case recordCall:
			h.Kind = CallRecord
			o.eachField(f.bytes, h.noteChange)
		case recordUnmonitored:
			h.Kind = UnmonitoredRecord
			o.eachField(f.bytes, h.noteChange)
		case recordAgent:
			h.Kind = AgentRecord
		case recordRelayed:
			h.Kind = RelayedRecord
		case recordReply:
			h.Kind = ReplyRecord
		}
	})
	return h
}

// noteChange takes a field of a CallChange.
func (h *Heading) noteChange(f wireField) {
	switch f.number {
	case callID:
		h.Calls[0] = f.value
	case callSecondary:
		h.Calls[1] = f.value
	case callResult:
		h.Calls[2] = f.value
	case callNamed:
		h.Named = true
	}
}

// MayHave is false only if none of the record's values contains a text.
func (i FeedItem) MayHave(text []byte) bool { return bytes.Contains(i.k.encoded, text) }
