package journal

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A journal keeps keptEvents for streams to resume from. Each limit on events or calls also bounds the
// bytes, at bytesPerItem on average.
const (
	keptEvents   = 50_000
	bytesPerItem = 512
)

// maxUncounted bounds the bytes of an item that uncountedOf exempts from its limit.
const maxUncounted = 512

// uncountedOf is the size of a record's visits and references. They do not count, so that a journal
// keeps as many items as it did without them. c may be nil.
func uncountedOf(c *fsmpb.CallRecord) uint32 {
	added := fsmpb.CallRecord{
		Visits: c.GetVisits(), SwitchCallIds: c.GetSwitchCallIds(), LinkageIds: c.GetLinkageIds(),
		ConsultedFrom: c.GetConsultedFrom(), DirectionFinal: c.GetDirectionFinal(),
	}
	return uint32(min(added.SizeVT(), maxUncounted))
}

// trimBatch bounds the entries that one new entry displaces.
const trimBatch = 16

func exceeds(s *fsmpb.Span, items uint64) bool {
	return s.Last-s.Floor > items || s.Bytes > items*bytesPerItem
}

// append adds an event to a switch's journal. before is the state that the event replaces, or nil.
func (t *Journals) append(sw string, e *fsmpb.JournalEvent, before *fsmpb.Before) {
	e.TimeMs = cmp.Or(e.TimeMs, t.Now().WallMS)
	j := t.Journals.At(sw)
	t.encoded = state.AppendEncoded(t.encoded[:0], e)
	x := &fsmpb.JournalEntry{Switch: j.Switch, Number: j.Events.Last + 1, Epoch: j.Epoch, Event: t.encoded, Uncounted: uncountedOf(e.Call), StoredMs: t.storedMS()}
	if before != nil && state.KeepsGap(j) {
		x.Before = state.AppendEncoded(nil, before)
	}
	s := &fsmpb.Span{Floor: j.Events.Floor, Last: x.Number, Bytes: j.Events.Bytes + sizeOf(x)}
	t.tables.Entries.Put(x)
	for n := 0; n < trimBatch && exceeds(s, keptEvents) && !t.oldestNeeded(sw, s); n++ {
		t.dropOldestEntry(sw, s)
	}
	j = copyJournal(j)
	j.Events = s
	t.tables.Journals.Put(j)
}

// dropOldestEntry deletes the first entry of a span that the caller owns.
func (t *Journals) dropOldestEntry(sw string, s *fsmpb.Span) {
	s.Floor++
	x := t.JournalEntries.At(sw, s.Floor)
	if t.Level >= state.LevelOwnBacklogs {
		t.handOver(x)
	}
	s.Bytes -= sizeOf(x)
	t.tables.Entries.Delete(sw, s.Floor)
}

func sizeOf(x *fsmpb.JournalEntry) uint64 {
	return uint64(len(x.GetEvent())+len(x.GetBefore())) - uint64(x.GetUncounted())
}

func sizeOfCall(c *fsmpb.EndedCall) uint64 { return uint64(len(c.Record)) - uint64(c.Uncounted) }

// copyJournal avoids the deep copy of an Edit, because each event calls it. The spans are shared.
func copyJournal(j *fsmpb.Journal) *fsmpb.Journal {
	return &fsmpb.Journal{
		Switch: j.Switch, Epoch: j.Epoch, Events: j.Events, Ended: j.Ended, Down: j.Down, LastGap: j.LastGap, Awaited: j.Awaited,
		CoveredMs: j.CoveredMs, Erased: j.Erased, EndedBeforeIsland: j.EndedBeforeIsland,
		Outages: j.Outages, UnsureFromMs: j.UnsureFromMs, LinkChangedMs: j.LinkChangedMs, SeenUntilMs: j.SeenUntilMs, EndedEpoch: j.EndedEpoch,
		HasTrunk: j.HasTrunk, EarlierEpochs: j.EarlierEpochs,
	}
}

// keep stores the record of an ended call.
func (t *Journals) keep(c *fsmpb.CallRecord) {
	j := copyJournal(t.Journals.At(c.Switch))
	t.encoded = state.AppendEncoded(t.encoded[:0], c)
	x := &fsmpb.EndedCall{Switch: j.Switch, Number: j.Ended.Last + 1, Call: c.Id, Record: t.encoded, Uncounted: uncountedOf(c), StoredMs: t.storedMS()}
	j.Ended = &fsmpb.Span{Floor: j.Ended.Floor, Last: x.Number, Bytes: j.Ended.Bytes + sizeOfCall(x)}
	t.tables.EndedCalls.Put(x)
	if j.CoveredMs > t.Now().WallMS+state.Minute { // a clock that was ahead has set it
		j.CoveredMs = c.BeganMs
	}
	for n := 0; exceeds(j.Ended, t.callLimit(j)); n++ {
		if n == state.BatchLimit && t.Level >= state.LevelRecordLimit {
			break // the limit has fallen: later calls drop the rest
		}
		t.dropOldestCall(j)
	}
	t.tables.Journals.Put(j)
}

// dropOldestCall deletes the first ended call of a journal that the caller owns, with its span.
func (t *Journals) dropOldestCall(j *fsmpb.Journal) {
	j.Ended.Floor++
	c, ok := t.EndedCalls.Get(j.Switch, j.Ended.Floor)
	if !ok {
		return // it was erased
	}
	if t.Level >= state.LevelVisits {
		j.CoveredMs = max(j.CoveredMs, min(RecordOf(c).ChangedMs, t.Now().WallMS)+1)
	}
	j.Ended.Bytes -= sizeOfCall(c)
	t.tables.EndedCalls.Delete(j.Switch, j.Ended.Floor)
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
