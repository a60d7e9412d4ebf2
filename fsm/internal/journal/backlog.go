package journal

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// A journal keeps only its newest events. When it drops one, each queue that wants the event and has not
// delivered it takes it over into its backlog. So a backlog counts only its own events, and a queue that
// keeps up costs nothing.

// Queued yields the kept entries above a number that a queue's filter selects.
func Queued(s *state.Data, w *fsmpb.Webhook, after uint64) iter.Seq[*fsmpb.JournalEntry] {
	return func(yield func(*fsmpb.JournalEntry) bool) {
		for x := range entriesAfter(s, w.GetKept().GetKey(), after) {
			if !yield(x) {
				return
			}
		}
		floor := s.Journals.At(w.GetSwitch()).GetEvents().GetFloor()
		for x := range entriesAfter(s, w.GetSwitch(), max(after, floor)) {
			if selects(s, w, x) && !yield(x) {
				return
			}
		}
	}
}

// entriesAfter yields the entries above a number, of a switch or of a backlog's key.
func entriesAfter(s *state.Data, key string, after uint64) iter.Seq[*fsmpb.JournalEntry] {
	return s.JournalEntries.From(key, after+1)
}

// Lost is the number up to which a queue's undelivered entries may have been dropped.
func Lost(s *state.Data, w *fsmpb.Webhook) uint64 {
	if w.GetKept() != nil {
		return w.Kept.Lost
	}
	return s.Journals.At(w.GetSwitch()).GetEvents().GetFloor()
}

// typeOf reads an entry's type without decoding it. It is the first field, and GAP is omitted as zero.
func typeOf(x *fsmpb.JournalEntry) fsmpb.JournalEvent_Type {
	const tag = 1 << 3
	if len(x.Event) > 1 && x.Event[0] == tag {
		return fsmpb.JournalEvent_Type(x.Event[1])
	}
	return fsmpb.JournalEvent_GAP
}

// selects reports whether an entry may give a queue's receiver an event. Its sender decides exactly.
func selects(s *state.Data, w *fsmpb.Webhook, x *fsmpb.JournalEntry) bool {
	types, dns := w.Filter.GetTypes(), w.Filter.GetDns()
	hasType := len(types) == 0 || slices.Contains(types, typeOf(x))
	switch {
	case hasType && len(dns) == 0:
		return true
	case !hasType && !slices.Contains(types, fsmpb.JournalEvent_STARTED):
		return false
	}
	listed := func(device string) bool {
		return slices.ContainsFunc(dns, func(numbers string) bool {
			return hasNumber(numbers, device) || s.DeviceID(w.Switch, numbers) == device
		})
	}
	e := EventOf(x)
	if e.Call == nil {
		return hasType && (e.Agent == nil || listed(e.Device))
	}
	// For a receiver, a call also starts when one of its DNs joins it, or when an island hands it over.
	return e.MissedFrom != 0 || slices.ContainsFunc(e.Call.Parties, func(p *fsmpb.CallParty) bool {
		return listed(p.Device) && (hasType || p.Joined == e.Call.Sequence)
	})
}

// hasNumber reports whether a number, a range or a prefix may cover a device.
func hasNumber(numbers, device string) bool {
	if prefix, ok := strings.CutSuffix(numbers, "*"); ok {
		return strings.HasPrefix(device, prefix)
	}
	from, to, isRange := strings.Cut(numbers, "-")
	inRange := isRange && len(from) == len(device) && from <= device && device <= to
	return inRange || numbers == device
}

// copyQueue avoids the deep copy of an Edit. Only Kept is not shared.
func copyQueue(w *fsmpb.Webhook) *fsmpb.Webhook {
	return &fsmpb.Webhook{
		Name: w.Name, Switch: w.Switch, Backlog: w.Backlog, Position: w.Position, Pending: w.Pending, Held: w.Held, HeldFrom: w.HeldFrom,
		HeldEvents: w.HeldEvents, Filter: w.Filter, Kept: proto.CloneOf(w.Kept), Archive: w.Archive,
	}
}

// handOver offers an entry that its journal is about to drop to the switch's queues.
func (t *Journals) handOver(x *fsmpb.JournalEntry) {
	var behind []*fsmpb.Webhook
	for w := range t.Webhooks.Values() {
		if w.Switch == x.GetSwitch() && Delivered(w) < x.Number {
			behind = append(behind, w)
		}
	}
	for _, w := range behind {
		wanted := selects(t.Data, w, x)
		if !wanted && w.Kept != nil {
			continue
		}
		w = copyQueue(w)
		if w.Kept == nil { // the index keeps the key apart from that of a deleted queue, whose entries may remain
			w.Kept = &fsmpb.Backlog{Key: "backlog " + state.Decimal(t.Index) + " " + w.Name, Lost: x.Number - 1}
		}
		if wanted {
			own := &fsmpb.JournalEntry{Switch: w.Kept.Key, Number: x.Number, Epoch: x.Epoch, Event: x.Event, Uncounted: x.Uncounted, StoredMs: x.StoredMs}
			t.tables.Entries.Put(own)
			w.Kept.Events++
			w.Kept.Bytes += sizeOf(own)
		}
		t.trimBacklog(w)
	}
}

// overflows reports whether a backlog is beyond its limit. Without a filter, all of the journal's events
// are the queue's too, and count.
func overflows(w *fsmpb.Webhook) bool {
	limit := uint64(w.Backlog)
	if w.Filter == nil {
		limit -= min(limit, keptEvents)
	}
	return w.Kept.Events > limit || w.Kept.Bytes > limit*bytesPerItem
}

// trimBacklog drops the entries that are delivered, too many or too old, and stores the queue, which the
// caller owns. A deadline continues after a batch.
func (t *Journals) trimBacklog(w *fsmpb.Webhook) {
	var dropped []uint64
	for x := range entriesAfter(t.Data, w.Kept.GetKey(), 0) {
		delivered := x.Number <= Delivered(w)
		if len(dropped) == state.BatchLimit || !delivered && !overflows(w) && !t.tooOld(x) {
			break
		}
		if !delivered {
			w.Kept.Lost = max(w.Kept.Lost, x.Number)
		}
		w.Kept.Events--
		w.Kept.Bytes -= sizeOf(x)
		dropped = append(dropped, x.Number)
	}
	for _, number := range dropped {
		t.tables.Entries.Delete(w.Kept.Key, number)
	}
	if len(dropped) == state.BatchLimit {
		t.SetDeadline(fsmpb.DeadlineKind_JOURNAL_SWEEP, w.Kept.Key, t.TimeMS)
	}
	t.tables.Webhooks.Put(w)
}

// tooOld reports whether an entry has reached the age of Settings.CallRetentionMs.
func (t *Journals) tooOld(x *fsmpb.JournalEntry) bool {
	age := t.Settings.CallRetentionMs
	return age > 0 && cmp.Or(x.StoredMs, EventOf(x).TimeMs) <= t.TimeMS-age
}

// backlogs returns copies of the queues that have a backlog.
func (t *Journals) backlogs() (all []*fsmpb.Webhook) {
	for w := range t.Webhooks.Values() {
		if w.Kept != nil {
			all = append(all, copyQueue(w))
		}
	}
	return all
}

// eraseFromBacklogs empties the backlogs' copies of some of a switch's entries.
func (t *Journals) eraseFromBacklogs(sw string, numbers []uint64) {
	for _, w := range state.OfSwitch(slices.Values(t.backlogs()), sw) {
		for _, number := range numbers {
			w.Kept.Bytes -= t.eraseEntry(w.Kept.Key, number)
		}
		t.tables.Webhooks.Put(w)
	}
}
