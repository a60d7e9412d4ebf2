package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A journal keeps keptEvents for streams to resume from, and older ones while a webhook needs them,
// up to its backlog. Each limit also bounds the bytes, at bytesPerItem on average.
const (
	keptEvents   = 50_000
	keptCalls    = 50_000
	bytesPerItem = 512
)

// trimBatch bounds the entries that one new entry displaces.
const trimBatch = 16

func exceeds(s *fsmpb.Span, items uint64) bool {
	return s.Last-s.Floor > items || s.Bytes > items*bytesPerItem
}

// append adds an event to a switch's journal. before is the state that the event replaces, or nil.
func (t *Journals) append(sw string, e *fsmpb.JournalEvent, before *fsmpb.Before) {
	e.TimeMs = t.Now().WallMS
	j := t.Journals.At(sw)
	x := &fsmpb.JournalEntry{Switch: j.Switch, Number: j.Events.Last + 1, Epoch: j.Epoch, Event: state.AppendEncoded(nil, e)}
	if before != nil && state.KeepsGap(j) {
		x.Before = state.AppendEncoded(nil, before)
	}
	s := &fsmpb.Span{Floor: j.Events.Floor, Last: x.Number, Bytes: j.Events.Bytes + sizeOf(x)}
	t.tables.Entries.Put(x)
	for n := 0; n < trimBatch && exceeds(s, keptEvents) && !t.oldestNeeded(sw, s); n++ {
		s.Floor++
		key := state.JournalKey(sw, s.Floor)
		s.Bytes -= sizeOf(t.JournalEntries.At(key))
		t.tables.Entries.Delete(key)
	}
	t.putSpans(j, s, j.Ended)
}

func sizeOf(x *fsmpb.JournalEntry) uint64 { return uint64(len(x.GetEvent()) + len(x.GetBefore())) }

// putSpans stores a journal with new spans. It avoids the deep copy of an Edit, because each event calls it.
func (t *Journals) putSpans(j *fsmpb.Journal, events, ended *fsmpb.Span) {
	t.tables.Journals.Put(&fsmpb.Journal{Switch: j.Switch, Epoch: j.Epoch, Events: events, Ended: ended, Down: j.Down, LastGap: j.LastGap, Awaited: j.Awaited})
}

// oldestNeeded reports whether a journal's oldest event is within the backlog of a webhook that has
// not delivered it.
func (t *Journals) oldestNeeded(sw string, s *fsmpb.Span) bool {
	return state.Any(t.Webhooks.Values(), func(w *fsmpb.Webhook) bool {
		return w.Switch == sw && Delivered(w) <= s.Floor && !exceeds(s, uint64(w.Backlog))
	})
}

// keep stores the record of an ended call.
func (t *Journals) keep(c *fsmpb.CallRecord) {
	j, encoded := t.Journals.At(c.Switch), state.AppendEncoded(nil, c)
	s := &fsmpb.Span{Floor: j.Ended.Floor, Last: j.Ended.Last + 1, Bytes: j.Ended.Bytes + uint64(len(encoded))}
	t.tables.EndedCalls.Put(&fsmpb.EndedCall{Switch: j.Switch, Number: s.Last, Call: c.Id, Record: encoded})
	for exceeds(s, keptCalls) {
		s.Floor++
		key := state.JournalKey(j.Switch, s.Floor)
		s.Bytes -= uint64(len(t.EndedCalls.At(key).GetRecord()))
		t.tables.EndedCalls.Delete(key)
	}
	t.putSpans(j, j.Events, s)
}

// Ended returns the record of an ended call, or nil if it is not kept.
func Ended(s *state.Data, sw string, id uint64) *fsmpb.CallRecord {
	if c := s.EndedCall(sw, id); c != nil {
		return RecordOf(c)
	}
	return nil
}

// RecordOf decodes an ended call.
func RecordOf(c *fsmpb.EndedCall) *fsmpb.CallRecord {
	r := new(fsmpb.CallRecord)
	_ = proto.Unmarshal(c.Record, r) // keep encoded it
	return r
}

// EventOf decodes an entry.
func EventOf(x *fsmpb.JournalEntry) *fsmpb.JournalEvent {
	e := new(fsmpb.JournalEvent)
	_ = proto.Unmarshal(x.Event, e) // append encoded it
	return e
}

// BeforeOf decodes the state that an entry has replaced, or returns nil if it is not kept.
func BeforeOf(x *fsmpb.JournalEntry) *fsmpb.Before {
	if len(x.Before) == 0 {
		return nil
	}
	b := new(fsmpb.Before)
	_ = proto.Unmarshal(x.Before, b) // append encoded it
	return b
}
