package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
)

// DefaultCallRecords applies while Settings.CallRecords is 0.
const DefaultCallRecords = state.DefaultCallRecords

// Restored reports whether a call's number is that of a restored record, for which only its public ID
// has a meaning.
func Restored(call uint64) bool { return call != 0 && call == state.RestoredCall(call) }

// Queued yields the kept entries above n that the filter of a queue, which may be nil, selects. Their
// field Switch has no meaning.
//
//go:noinline
func (s *State) Queued(w *fsmpb.Webhook, n uint64) iter.Seq[*fsmpb.JournalEntry] {
	return journal.Queued(dataOf(s), w, n)
}

// QueueFloor is the number up to which a queue's undelivered entries may have been dropped.
//
//go:noinline
func (s *State) QueueFloor(w *fsmpb.Webhook) uint64 { return journal.Lost(dataOf(s), w) }

// ArchiveQueue returns a client's queue for a switch. Its field Archive is nil before the first ArchiveProgress.
//
//go:noinline
func (s *State) ArchiveQueue(client, sw string) *fsmpb.Webhook {
	return journal.ArchiveQueue(dataOf(s), client, sw)
}

// Archives yields the archives' queues by name.
func (s *State) Archives() iter.Seq[*fsmpb.Webhook] { return s.queues(true) }

// Archived is the number up to which an archive has a journal's ended calls, or can no longer get them.
func Archived(a *fsmpb.ArchiveProgress, j *fsmpb.Journal) uint64 { return journal.Archived(a, j) }

//go:noinline
func (s *State) queues(ofArchives bool) iter.Seq[*fsmpb.Webhook] {
	return func(yield func(*fsmpb.Webhook) bool) {
		for w := range dataOf(s).Webhooks.Values() {
			if (w.Archive != nil) == ofArchives && !yield(w) {
				return
			}
		}
	}
}
