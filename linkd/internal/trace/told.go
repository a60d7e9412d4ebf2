package trace

import (
	"encoding/binary"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Told is an event that a client was told. The feed has it, so that the trace needs no more
// than this, however many clients hear it.
type Told struct {
	At      fsm.Position
	Monitor uint64                // for which it was told
	State   fsmpb.ConnectionState // of the monitor's device
}

// AppendTold appends an event to others that are kept together by Source.Told.
func AppendTold(to []byte, t Told) []byte {
	to = binary.AppendUvarint(to, t.At.Index)
	to = binary.AppendUvarint(to, uint64(t.At.Offset))
	to = binary.AppendUvarint(to, t.Monitor)
	return append(to, byte(t.State))
}

// Told keeps events that a client was told, in an edition of its protocol.
func (s *Source) Told(edition uint32, events []byte) {
	if s != nil {
		s.ring.add(s, time.Now(), s.flags()|said|told, []byte{byte(edition)}, events)
	}
}

// Told calls fn with each event of a record that has such.
func (r Record) Told(fn func(t Told, edition uint32)) {
	edition, rest := uint32(r.Octets[0]), r.Octets[1:]
	next := func() uint64 {
		n, size := binary.Uvarint(rest)
		rest = rest[size:]
		return n
	}
	for len(rest) > 0 {
		t := Told{At: fsm.Position{Index: next(), Offset: uint32(next())}, Monitor: next()}
		t.State, rest = fsmpb.ConnectionState(rest[0]), rest[1:]
		fn(t, edition)
	}
}
