package main

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// step is a command, or a fact that has waited, with its effects.
type step struct {
	index   uint64 // of the entry
	timeMS  int64
	command *fsmpb.Command
	verdict string
	records []*fsmpb.Record
	calls   []uint64 // that the command or its records name
	placed  bool     // it is in history.steps
}

// history is the outcome of a replay.
type history struct {
	machine *machine.Machine
	layers  *machine.Layers
	steps   []*step

	current *step             // of the command that is being applied
	waiting map[factKey]*step // the facts that were accepted and not applied
	read    state.Position    // the feed's records up to here belong to a step
}

type factKey struct{ epoch, ordinal uint64 }

func keyOf(f *fsmpb.Fact) factKey { return factKey{f.GetEpoch(), f.GetOrdinal()} }

func replay(log []entry) (*history, error) {
	m := machine.New()
	h := &history{machine: m, layers: m.Layers(), waiting: make(map[factKey]*step)}
	h.layers.FactApplied = h.factApplied
	for _, l := range log {
		if len(l.Data) == 0 {
			continue
		}
		e, err := fsm.ReadEntry(l.Index, l.Data)
		if err != nil {
			return nil, err
		}
		rest := e.Commands
		beginNext := func() {
			if len(rest) > 0 {
				h.current = h.begin(l.Index, e.TimeMs, rest[0])
				rest = rest[1:]
			}
		}
		beginNext()
		err = m.Apply(l.Index, l.Term, e, func(r state.Result) {
			h.commandApplied(r)
			beginNext()
		})
		if err != nil {
			return nil, err
		}
	}
	return h, nil
}

// begin makes a step. It copies the command, because the state machine may change it.
func (h *history) begin(index uint64, timeMS int64, c *fsmpb.Command) *step {
	return &step{index: index, timeMS: timeMS, command: proto.CloneOf(c), calls: h.callsIn(c, c.GetFact().GetLink())}
}

func (h *history) factApplied(f *fsmpb.Fact, v callmodel.Verdict) {
	s := h.current
	if keyOf(f) != keyOf(s.command.GetFact()) {
		s = h.begin(s.index, s.timeMS, &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	}
	s.verdict = describe(v)
	s.calls = append(s.calls, h.callsIn(f, f.Link)...)
	h.takeRecords(s)
	if accepted := h.waiting[keyOf(f)]; accepted != nil {
		accepted.verdict = fmt.Sprintf("waits until entry %d", s.index)
		accepted.calls = append(accepted.calls, s.calls...)
		delete(h.waiting, keyOf(f))
	}
}

func (h *history) commandApplied(r state.Result) {
	s := h.current
	switch f := s.command.GetFact(); {
	case r.Err != nil:
		s.verdict = "refused: " + r.Err.Error()
	case r.Again:
		s.verdict = "duplicate"
	case f == nil:
		s.verdict = "applied"
	case s.verdict == "":
		s.verdict = "not applied"
		h.waiting[keyOf(f)] = s
	}
	h.takeRecords(s)
}

// takeRecords adds the feed's new records to a step. The first call gives the step its place, so
// that steps are in the order of their effects.
func (h *history) takeRecords(s *step) {
	if !s.placed {
		s.placed, h.steps = true, append(h.steps, s)
	}
	feed := &h.layers.Txn.Feed
	_ = feed.After(h.read, func(r *fsmpb.Record) bool { // it fails only after a reset of the feed
		s.records = append(s.records, r)
		s.calls = append(s.calls, h.callsIn(r, "")...)
		return true
	})
	h.read = feed.Last()
}

// callFields hold call IDs: Holdline's as numbers, and the switch's as strings.
var callFields = []protoreflect.Name{"call", "calls", "ids", "into", "renamed_from", "result_call", "secondary_call"}

// callsIn lists the calls that a message names. The switch's IDs are looked up on a link.
func (h *history) callsIn(m proto.Message, link string) (calls []uint64) {
	_ = protorange.Range(m.ProtoReflect(), func(path protopath.Values) error { // it returns only this function's errors
		last := path.Index(-1)
		field := last.Step.FieldDescriptor()
		if last.Step.Kind() == protopath.ListIndexStep {
			field = path.Index(-2).Step.FieldDescriptor()
		}
		if field == nil || !slices.Contains(callFields, field.Name()) {
			return nil
		}
		switch id := last.Value.Interface().(type) {
		case uint64:
			calls = append(calls, id)
		case string:
			calls = append(calls, h.layers.Txn.Data.CallFor(link, id))
		}
		return nil
	})
	return calls
}

// find returns the call with a client's or an application's ID, or 0.
func (h *history) find(id uint64) uint64 {
	for _, call := range []uint64{id, h.layers.Txn.CallOfPublicID(id)} {
		if slices.ContainsFunc(h.steps, func(s *step) bool { return slices.Contains(s.calls, call) }) {
			return call
		}
	}
	return 0
}
