package state

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// The feed is most of a large Raft snapshot, and a restored feed keeps only its records' encodings. So the
// common kinds of record are not decoded. Their outline has just the fields that store reads.

// The field numbers that an outline needs.
const (
	recordPosition  = 1
	recordSwitch    = 3
	recordModelOnly = 4
	recordCall      = 10
	recordAgent     = 11
	recordRelayed   = 23

	positionIndex  = 1
	positionOffset = 2
	callHeard      = 5
	callFollowers  = 6
	hearerDevice   = 1
	agentDevice    = 2
	relayedDevice  = 1
)

// outliner reads outlines, and reuses its objects for each.
type outliner struct {
	record   fsmpb.Record
	position fsmpb.Position
	call     fsmpb.Record_Call
	agent    fsmpb.Record_Agent
	relayed  fsmpb.Record_Relayed
	hearers  [4]fsmpb.Hearer
	// unusual is set if the present record must be decoded after all.
	unusual bool
}

func newOutliner() *outliner {
	o := new(outliner)
	o.call.Call = new(fsmpb.CallChange)
	o.agent.Agent = new(fsmpb.AgentChange)
	o.relayed.Relayed = new(fsmpb.RelayedEvent)
	return o
}

// read returns a record's outline, which is valid until the next call. It returns nil for a record that is
// malformed or of another kind.
func (o *outliner) read(encoded []byte) *fsmpb.Record {
	o.unusual = false
	o.position = fsmpb.Position{}
	o.record = fsmpb.Record{Position: &o.position}
	r := &o.record
	o.eachField(encoded, func(f wireField) {
		switch f.number {
		case recordPosition:
			o.position.Index = o.find(f.bytes, positionIndex).value
			o.position.Offset = uint32(o.find(f.bytes, positionOffset).value)
		case recordSwitch:
			r.Switch = string(f.bytes)
		case recordModelOnly:
			r.ModelOnly = f.value != 0
		case recordCall:
			o.readCall(f.bytes)
			r.Kind = &o.call
		case recordAgent:
			o.agent.Agent.Device = string(o.find(f.bytes, agentDevice).bytes)
			r.Kind = &o.agent
		case recordRelayed:
			o.relayed.Relayed.Device = string(o.find(f.bytes, relayedDevice).bytes)
			r.Kind = &o.relayed
		}
	})
	if o.unusual || r.Kind == nil {
		return nil
	}
	return r
}

func (o *outliner) readCall(encoded []byte) {
	c := o.call.Call
	c.Heard = c.Heard[:0]
	o.eachField(encoded, func(f wireField) {
		switch {
		case f.number == callHeard && len(c.Heard) < len(o.hearers):
			h := &o.hearers[len(c.Heard)]
			h.Device = string(o.find(f.bytes, hearerDevice).bytes)
			c.Heard = append(c.Heard, h)
		case f.number == callHeard, f.number == callFollowers:
			o.unusual = true
		}
	})
}

// wireField is an encoded field, with either a varint or bytes.
type wireField struct {
	number protowire.Number
	value  uint64
	bytes  []byte
}

// find returns the zero value if a message lacks the field.
func (o *outliner) find(message []byte, number protowire.Number) (found wireField) {
	o.eachField(message, func(f wireField) {
		if f.number == number {
			found = f
		}
	})
	return found
}

func (o *outliner) eachField(message []byte, visit func(wireField)) {
	for len(message) > 0 {
		f, size := firstField(message)
		if size < 0 {
			o.unusual = true
			return
		}
		visit(f)
		message = message[size:]
	}
}

// firstField returns a negative size for a field that is malformed or of another wire type.
func firstField(message []byte) (f wireField, size int) {
	number, kind, tagSize := protowire.ConsumeTag(message)
	switch {
	case tagSize < 0:
		return f, -1
	case kind == protowire.VarintType:
		f.value, size = protowire.ConsumeVarint(message[tagSize:])
	case kind == protowire.BytesType:
		f.bytes, size = protowire.ConsumeBytes(message[tagSize:])
	}
	if size <= 0 {
		return f, -1
	}
	f.number = number
	return f, tagSize + size
}
