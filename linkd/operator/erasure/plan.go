package erasure

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/phone"
	"google.golang.org/protobuf/proto"
)

// commandBytes is the size at which a command takes no further feed record. It suits the least entry_bytes.
const commandBytes = 2 << 10

// inText matches what may be a number within other text. A shorter one could be an order's.
var inText = regexp.MustCompile(`\+?\d{9,}`)

// Plan is the erasure of a number on one switch.
type Plan struct {
	Calls     int      // ended ones
	Events    int      // their journal entries
	Spellings []string // of the number, sorted
	Active    []uint64 // calls that have the number and are left, by ID
	Commands  []*fsmpb.Erase
}

// Ambiguous reports whether a number that lacks its country code has matched different numbers.
func Ambiguous(number string, spellings []string) bool {
	differs := func(a string) bool {
		return slices.ContainsFunc(spellings, func(b string) bool { return !phone.Same(a, b) })
	}
	return !strings.Contains(number, "+") && slices.ContainsFunc(spellings, differs)
}

// finder collects the calls that have a number.
type finder struct {
	ctx        context.Context // its end stops each search
	v          *fsm.State
	sw, number string
	tail       []byte // that every spelling has
	spellings  map[string]bool
	calls      map[uint64]bool
}

// Find returns the plan for a number, which may have any dialling prefix. It fails only if ctx ends.
func Find(ctx context.Context, v *fsm.State, sw, number string) (Plan, error) {
	f := &finder{ctx: ctx, v: v, sw: sw, number: number, tail: []byte(phone.Tail(number)), spellings: make(map[string]bool), calls: make(map[uint64]bool)}
	f.findCalls()
	f.findConsultations()
	var p Plan
	for _, id := range slices.Sorted(maps.Keys(f.calls)) {
		if f.active(id) {
			p.Active = append(p.Active, id)
			delete(f.calls, id)
		}
	}
	p.Calls, p.Spellings = len(f.calls), slices.Sorted(maps.Keys(f.spellings))
	var entries []uint64
	for _, mark := range f.callMarks() {
		for x := range f.entries(mark) {
			if f.calls[fsm.EventOf(x).Call.GetId()] {
				entries = append(entries, x.Number)
			}
		}
	}
	slices.Sort(entries)
	entries = slices.Compact(entries)
	p.Events = len(entries)
	// Later commands hold what finds the calls again, in case the erasure is interrupted.
	for some := range slices.Chunk(entries, fsm.MaxErased) {
		p.Commands = append(p.Commands, &fsmpb.Erase{Switch: sw, Entries: some})
	}
	p.Commands = append(p.Commands, f.feedCommands()...)
	for some := range slices.Chunk(slices.Sorted(maps.Keys(f.calls)), fsm.MaxErased) {
		p.Commands = append(p.Commands, &fsmpb.Erase{Switch: sw, Calls: some})
	}
	if err := ctx.Err(); err != nil { // a partial plan would delete what finds the rest
		return Plan{}, err
	}
	return p, nil
}

func (f *finder) findCalls() {
	note := func(c *fsmpb.CallRecord) {
		if c.GetSwitch() == f.sw && f.hasNumber(c) {
			f.calls[c.Id] = true
		}
	}
	for c := range f.v.CallRecords() {
		note(c)
	}
	for c := range f.endedCalls(f.tail) {
		note(fsm.RecordOf(c))
	}
	for x := range f.entries(f.tail) {
		note(fsm.EventOf(x).Call)
	}
	f.eachFeedRecord([][]byte{f.tail}, func(x *fsm.Record) {
		if (x.GetCall() != nil || x.GetUnmonitored() != nil) && f.hasNumber(x) {
			for _, id := range callsOf(x) {
				f.calls[id] = true
			}
		}
	})
}

// findConsultations adds the calls that may have inherited attached data from those that were found.
func (f *finder) findConsultations() {
	if len(f.calls) == 0 {
		return
	}
	var consultations []*fsmpb.CallRecord
	note := func(c *fsmpb.CallRecord) {
		if c.GetConsultedFrom() != 0 && c.Data != nil && c.Switch == f.sw {
			consultations = append(consultations, c)
		}
	}
	for c := range f.v.CallRecords() {
		note(c)
	}
	for c := range f.endedCalls(consultationMark) {
		note(fsm.RecordOf(c))
	}
	for x := range f.entries(f.tail) {
		note(fsm.EventOf(x).Call)
	}
	slices.SortFunc(consultations, func(a, b *fsmpb.CallRecord) int { return cmp.Compare(a.Id, b.Id) }) // one can follow another
	for _, c := range consultations {
		if f.calls[c.ConsultedFrom] {
			f.calls[c.Id] = true
		}
	}
}

func (f *finder) active(id uint64) bool {
	_, inModel := f.v.Call(id)
	c, ok := f.v.CallRecord(f.sw, f.v.RecordID(id))
	return inModel || f.v.IsUnmonitored(id) || ok && !c.Ended
}

// hasNumber reports whether the number is in one of a message's values, and notes its spellings.
func (f *finder) hasNumber(m interface {
	proto.Message
	MarshalVT() ([]byte, error)
}) (found bool) {
	if encoded, _ := m.MarshalVT(); !bytes.Contains(encoded, f.tail) {
		return false
	}
	rewrite(m.ProtoReflect(), func(text string) string {
		for _, candidate := range append(inText.FindAllString(text, -1), strings.TrimSpace(text)) {
			if phone.Same(candidate, f.number) {
				f.spellings[strings.TrimPrefix(candidate, "tel:")], found = true, true
			}
		}
		return text
	})
	return found
}

// feedCommands replace the records of the calls, and the requests and routing dialogues that have the number.
func (f *finder) feedCommands() (all []*fsmpb.Erase) {
	f.eachFeedRecord(append(f.callMarks(), f.tail), func(x *fsm.Record) {
		ids := callsOf(x)
		ofCall := slices.ContainsFunc(ids, func(id uint64) bool { return f.calls[id] })
		isDialogue := x.GetReply() != nil || x.GetRoute() != nil || x.GetRouteOver() != nil
		if !ofCall && (!isDialogue || slices.ContainsFunc(ids, f.active) || !f.hasNumber(x)) {
			return
		}
		x = f.scrub(x)
		if n := len(all); n == 0 || len(all[n-1].Records) == fsm.MaxErased || all[n-1].SizeVT()+x.SizeVT() > commandBytes {
			all = append(all, &fsmpb.Erase{Switch: f.sw})
		}
		last := all[len(all)-1]
		last.Records = append(last.Records, x)
	})
	return all
}

// callsOf returns the calls that a feed record is about.
func callsOf(x *fsm.Record) []uint64 {
	ch, relayed := cmp.Or(x.GetCall(), x.GetUnmonitored()), x.GetRelayed()
	ids := []uint64{
		ch.GetCall(), ch.GetSecondaryCall(), ch.GetResultCall(), relayed.GetRebuilt().GetCall(), x.GetUnsynced().GetCall(),
		x.GetRoute().GetRoute().GetCall(), x.GetReply().GetDone().GetConnection().GetCall(), x.GetReply().GetDone().GetRequest().GetFirst().GetCall(),
	}
	ids = slices.Concat(ids, relayed.GetVerbatim().GetIds(), x.GetFromSwitch().GetVerbatim().GetIds())
	return slices.DeleteFunc(ids, func(id uint64) bool { return id == 0 })
}
