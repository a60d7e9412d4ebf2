package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// store keeps the records that a fold changes: the journal's table, or a Replay's map.
type store interface {
	// get returns the record of a call that has not ended, or nil.
	get(id uint64) *fsmpb.CallRecord
	put(record)
	// publish stores a record that an event has changed.
	publish(r record, event fsmpb.JournalEvent_Type, device string)
	// at lists a switch's live calls, or those of one of its devices.
	at(sw, device string) []*fsmpb.CallRecord
}

// fold applies a feed record to the records of its calls, at a time.
func fold(s *state.Data, calls store, x *fsmpb.Record, at state.Instant) {
	open := func(id uint64) record {
		c := calls.get(id)
		if c == nil {
			c = newRecord(id, x.Switch, at.WallMS, at)
		}
		return edit(s, c, at)
	}
	switch k := x.Kind.(type) {
	case *fsmpb.Record_Call, *fsmpb.Record_Unmonitored:
		switch ch := changeOf(x); {
		case ch == nil:
		case ch.Course != nil && ch.Type == fsmpb.EventType_CALL_CLEARED:
			foldEnd(calls, ch, open)
		case ch.Course != nil && ch.Type == fsmpb.EventType_EVENT_UNKNOWN:
			foldListed(calls, ch, open)
		case ch.ResultCall != 0:
			foldMerger(calls, ch, open)
		case len(ch.Heard)+len(ch.Course.GetParties()) > 0 || calls.get(ch.Call) != nil:
			r := open(ch.Call)
			if event, ok := r.apply(ch); ok {
				calls.publish(r, event, ch.Device)
			} else if r.Sequence == 0 && x.GetUnmonitored().GetType() == fsmpb.EventType_ORIGINATED { // a trunk need not give the dialled number
				calls.publish(r, fsmpb.JournalEvent_STARTED, "")
			} else {
				calls.put(r)
			}
		}
	case *fsmpb.Record_Voicemail:
		if calls.get(k.Voicemail.Call) != nil {
			r := open(k.Voicemail.Call)
			r.voicemail()
			r.mailboxAnswered()
			calls.put(r)
		}
	case *fsmpb.Record_UnseenMerger:
		if result := calls.get(k.UnseenMerger.Into); result != nil {
			foldMerger(calls, unseenMerger(k.UnseenMerger, result), open)
		}
	case *fsmpb.Record_Unsynced:
		r := open(k.Unsynced.Call)
		r.Gap = true
		calls.put(r)
	case *fsmpb.Record_Status:
		if k.Status.Status == state.StatusMessagesLost {
			for _, c := range calls.at(x.Switch, k.Status.Device) {
				if isOnOtherServer(s, c, k.Status.Server) {
					continue
				}
				r := edit(s, c, lastChange(c))
				r.Gap = true
				calls.put(r)
			}
		}
	}
}

// unseenMerger is the change that the switch would have reported for a merger in a gap.
func unseenMerger(m *fsmpb.UnseenMerger, result *fsmpb.CallRecord) *fsmpb.CallChange {
	ch := &fsmpb.CallChange{Type: fsmpb.EventType_TRANSFERRED, Call: m.Call, ResultCall: m.Into, Device: m.Device}
	if m.Conference {
		ch.Type = fsmpb.EventType_CONFERENCED
	}
	for _, p := range presentParties(result) {
		ch.Heard = append(ch.Heard, &fsmpb.Hearer{Device: p.Device, State: p.State})
	}
	return ch
}

// foldMerger applies a transfer or conference to its result, and points the other calls to it.
func foldMerger(calls store, ch *fsmpb.CallChange, open func(uint64) record) {
	result, isNew := open(ch.ResultCall), calls.get(ch.ResultCall) == nil
	ids := slices.Compact([]uint64{ch.Call, ch.SecondaryCall})
	// A new result continues the customer's call, whichever the switch names first.
	inheritsOnce := isNew && result.s.Level >= state.LevelInheritedDirection
	// A snapshot can find a held call after its consultation has begun, so their order is not proof enough.
	consultedFrom := func(id, held uint64) bool {
		return result.s.Level >= state.LevelVerifiedInheritance && calls.get(id).GetConsultedFrom() == held
	}
	if inheritsOnce && calls.get(ch.Call).GetCalling() == ch.Device && ch.Call > ch.SecondaryCall && !consultedFrom(ch.SecondaryCall, ch.Call) {
		slices.Reverse(ids)
	}
	for _, id := range ids {
		if id == ch.ResultCall || calls.get(id) == nil {
			continue
		}
		old := open(id)
		result.keepWithheld(old.Withheld)
		isLater := result.BeganMs >= old.BeganMs && result.Id > old.Id
		consultation := result.Calling == ch.Device && (isLater || consultedFrom(result.Id, id))
		if isNew || consultation && !inheritsOnce {
			result.inherit(old.CallRecord, ch.Device)
		}
		if result.s.Level >= state.LevelUnseenStarts && result.Calling == ch.Device {
			result.Gap = result.Gap || old.Gap // a held call that was found late can hide the customer
		}
		if isNew && result.AnsweredBy == "" && old.AnsweredBy != "" {
			result.AnsweredBy, result.AnsweredMs, result.Agent, result.Outcome = old.AnsweredBy, result.ChangedMs, old.Agent, fsmpb.CallRecord_ANSWERED
		}
		isNew = false
		result.Distributed = result.Distributed || old.Distributed
		result.takeVisits(old)
		result.takeReferences(old.CallRecord)
		old.Into = ch.ResultCall
		if ch.Type == fsmpb.EventType_TRANSFERRED || old.AnsweredBy == "" {
			old.Outcome = fsmpb.CallRecord_TRANSFERRED
		}
		calls.put(old)
	}
	event, _ := result.apply(ch)
	calls.publish(result, event, ch.Device)
}

// Replay builds call records from a feed, for switches without a journal.
type Replay struct {
	s     *state.View
	calls map[uint64]*fsmpb.CallRecord // never ranged over
	open  []uint64                     // calls that may have parties, in order of their first records
}

// NewReplay returns a Replay that looks devices up in s.
func NewReplay(s *state.View) *Replay {
	return &Replay{s: s, calls: make(map[uint64]*fsmpb.CallRecord)}
}

// Add applies the next record of the feed.
func (p *Replay) Add(x *fsmpb.Record) {
	ch := changeOf(x)
	unseen := ch != nil && p.lacksStart(ch)
	s := state.DataOf(p.s)
	at := state.InstantOf(x)
	if s.Level >= state.LevelGapList {
		at = timeOf(s, p, x)
	}
	fold(s, p, x, at)
	if c := p.calls[cmp.Or(ch.GetResultCall(), ch.GetCall())]; unseen && c != nil {
		c.Gap = true
	}
}

// lacksStart reports whether a change continues a call whose first record the feed has dropped.
func (p *Replay) lacksStart(ch *fsmpb.CallChange) bool {
	mayBeFirst := ch.Named != nil || ch.Course != nil && callmodel.CanStartCall(ch.Type)
	return state.DataOf(p.s).Level >= state.LevelUnseenStarts && p.calls[ch.Call] == nil && !mayBeFirst
}

// Ended returns the record of a call that has ended, or nil.
func (p *Replay) Ended(id uint64) *fsmpb.CallRecord {
	c := p.calls[id]
	if c == nil {
		return nil
	}
	if kept := Ended(state.DataOf(p.s), c.Switch, id); kept != nil {
		return kept
	}
	r := edit(state.DataOf(p.s), c, lastChange(c))
	r.end()
	return r.CallRecord
}

func (p *Replay) get(id uint64) *fsmpb.CallRecord { return p.calls[id] }

func (p *Replay) put(r record) {
	if p.calls[r.Id] == nil {
		p.open = append(p.open, r.Id)
	}
	p.calls[r.Id] = r.CallRecord
}

func (p *Replay) publish(r record, _ fsmpb.JournalEvent_Type, _ string) { p.put(r) }

func (p *Replay) at(sw, device string) (list []*fsmpb.CallRecord) {
	has := func(c *fsmpb.CallRecord, device string) bool {
		return slices.ContainsFunc(c.Parties, func(x *fsmpb.CallParty) bool { return x.Left == 0 && x.Device == cmp.Or(device, x.Device) })
	}
	p.open = slices.DeleteFunc(p.open, func(id uint64) bool { return p.calls[id].Into != 0 || !has(p.calls[id], "") })
	for _, id := range p.open {
		if c := p.calls[id]; c.Switch == sw && has(c, device) {
			list = append(list, c)
		}
	}
	return list
}
