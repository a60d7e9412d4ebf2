package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Limits of a node's subscriptions, and of a webhook's pending events and held lanes.
const (
	MaxSubscriptions = journal.MaxSubscriptions
	MaxPending       = journal.MaxPending
	MaxHeldLanes     = journal.MaxHeldLanes
)

// MaxErased bounds each list of an Erase command.
const MaxErased = journal.MaxErased

// Subscriptions returns what a node has subscribed to, or nil.
func (s *State) Subscriptions(node string) *fsmpb.Subscriptions {
	return dataOf(s).Subscriptions.At(node)
}

// Journal finds a switch's journal.
func (s *State) Journal(sw string) (*fsmpb.Journal, bool) { return dataOf(s).Journals.Get(sw) }

// JournalAfter yields the entries of a switch's journal that have numbers above n.
//
//go:noinline
func (s *State) JournalAfter(sw string, n uint64) iter.Seq[*fsmpb.JournalEntry] {
	return dataOf(s).JournalEntries.From(sw, n+1)
}

// JournalContaining yields the entries of a switch's journal whose encodings contain a text.
//
//go:noinline
func (s *State) JournalContaining(sw string, text []byte) iter.Seq[*fsmpb.JournalEntry] {
	return dataOf(s).JournalEntries.Containing(sw, text)
}

// EventOf decodes a journal entry.
func EventOf(e *fsmpb.JournalEntry) *fsmpb.JournalEvent { return journal.EventOf(e) }

// BeforeOf decodes the state that a journal entry has replaced, or returns nil if it is not kept.
func BeforeOf(e *fsmpb.JournalEntry) *fsmpb.Before { return journal.BeforeOf(e) }

// CallRecord finds the record of a live or ended call of a switch that has a journal.
func (s *State) CallRecord(sw string, id uint64) (*fsmpb.CallRecord, bool) {
	c := dataOf(s).LiveRecord(id)
	if c.GetSwitch() != sw {
		c = journal.Ended(dataOf(s), sw, id)
	}
	return c, c != nil
}

// EncodedCallRecord is CallRecord without the decoding. The bytes must not be changed.
//
//go:noinline
func (s *State) EncodedCallRecord(sw string, id uint64) ([]byte, bool) {
	if c := dataOf(s).LiveRecord(id); c != nil && c.Switch == sw {
		return state.AppendEncoded(nil, c), true
	}
	c := dataOf(s).EndedCall(sw, id)
	return c.GetRecord(), c != nil
}

// CallRecords yields the records of the live calls of all switches that have a journal, by ID.
func (s *State) CallRecords() iter.Seq[*fsmpb.CallRecord] { return dataOf(s).LiveRecords() }

// RecordID returns the ID of a live call's record. It differs from the call's if a trunk between two servers
// has joined that to another.
func (s *State) RecordID(call uint64) uint64 { return dataOf(s).RecordID(call) }

// CallsOfRecord lists the monitored live calls that share a record, given the ID of the record or of any of
// them. The caller's is the first.
func (s *State) CallsOfRecord(id uint64) []*Call { return dataOf(s).CallsOfRecord(id) }

// EndedCall decodes the n-th call that has ended in a switch's journal, if it is kept.
func (s *State) EndedCall(sw string, n uint64) (*fsmpb.CallRecord, bool) {
	c, ok := dataOf(s).EndedCalls.Get(sw, n)
	if !ok {
		return nil, false
	}
	return journal.RecordOf(c), true
}

// EncodedEndedCall is EndedCall without the decoding. The bytes must not be changed.
//
//go:noinline
func (s *State) EncodedEndedCall(sw string, n uint64) ([]byte, bool) {
	c, ok := dataOf(s).EndedCalls.Get(sw, n)
	return c.GetRecord(), ok
}

// EndedCallsContaining yields a switch's ended calls whose encodings contain a text.
//
//go:noinline
func (s *State) EndedCallsContaining(sw string, text []byte) iter.Seq[*fsmpb.EndedCall] {
	return dataOf(s).EndedCalls.Containing(sw, text)
}

// RecordOf decodes an ended call.
func RecordOf(c *fsmpb.EndedCall) *fsmpb.CallRecord { return journal.RecordOf(c) }

// HasEndedCall reports whether the n-th call that has ended in a switch's journal is kept.
func (s *State) HasEndedCall(sw string, n uint64) bool {
	return dataOf(s).EndedCalls.At(sw, n) != nil
}

// JournalAgents returns the agents at a device, which may be nil, as applications see them.
func (s *State) JournalAgents(d *Device) []*fsmpb.Agent {
	if s.Level() < state.LevelJournalAgents {
		return d.GetAgents()
	}
	return d.GetJournalAgents()
}

// Webhook finds a webhook's queue.
func (s *State) Webhook(name string) (*fsmpb.Webhook, bool) { return dataOf(s).Webhooks.Get(name) }

// Webhooks yields the webhooks' queues by name.
func (s *State) Webhooks() iter.Seq[*fsmpb.Webhook] { return s.queues(false) }

// Delivered is the journal entry up to which a webhook has delivered every event.
func Delivered(w *fsmpb.Webhook) uint64 { return journal.Delivered(w) }

// KeyedOutcome finds the outcome of a client's request by its idempotency key.
func (s *State) KeyedOutcome(client, key string) (*fsmpb.KeyedOutcome, bool) {
	o := dataOf(s).KeyedOutcome(client, key)
	return o, o != nil
}

// KeyedOutcomeOf finds the outcome that an intent will settle, if it is a keyed request's.
func (s *State) KeyedOutcomeOf(i *Intent) (*fsmpb.KeyedOutcome, bool) {
	return dataOf(s).KeyedOutcomes.Get(i.Keyed)
}

// Retryable reports whether a keyed request certainly did nothing, so that a later attempt runs.
func Retryable(o *fsmpb.KeyedOutcome) bool { return requests.Retryable(o) }

// CallHistory builds the records of calls from a feed, by the journal's rules.
type CallHistory journal.Replay

// NewCallHistory returns an empty CallHistory for the feed of s.
//
//go:noinline
func NewCallHistory(s *State) *CallHistory {
	return (*CallHistory)(journal.NewReplay((*state.View)(s)))
}

// Add applies the next record of the feed.
//
//go:noinline
func (h *CallHistory) Add(r *Record) { (*journal.Replay)(h).Add(r) }

// Ended returns the record of a call that has ended, or nil.
//
//go:noinline
func (h *CallHistory) Ended(id uint64) *fsmpb.CallRecord { return (*journal.Replay)(h).Ended(id) }
