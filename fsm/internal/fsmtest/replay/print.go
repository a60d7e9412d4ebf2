package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
)

// classNames are the names under which callmodel documents its classes.
var classNames = map[callmodel.Class]string{
	0: "applied", // only a call event has a class

	callmodel.Invalid: "Invalid", callmodel.Merger: "Merger", callmodel.DataOnly: "DataOnly",
	callmodel.Copy: "Copy", callmodel.Late: "Late", callmodel.ReusedID: "ReusedID", callmodel.InProgress: "InProgress",
	callmodel.Unmatched: "Unmatched", callmodel.Ambiguous: "Ambiguous", callmodel.NewCall: "NewCall",
	callmodel.CallCleared: "CallCleared", callmodel.Informational: "Informational", callmodel.Forwarded: "Forwarded",
	callmodel.Impossible: "Impossible", callmodel.Redundant: "Redundant", callmodel.Overtaken: "Overtaken", callmodel.Transition: "Transition",
}

func describe(v callmodel.Verdict) string {
	name := cmp.Or(classNames[v.Class], fmt.Sprint("class ", v.Class))
	if v.Deferred {
		return name + ", snapshots requested"
	}
	return name
}

// place gives a step's entry, and its log time from the first entry on.
func (h *history) place(s *step) string {
	return fmt.Sprintf("entry %d at %.3f s", s.index, float64(s.timeMS-h.steps[0].timeMS)/1000)
}

// printCalls prints each call's first event.
func (h *history) printCalls(out io.Writer) {
	listed := make(map[uint64]bool)
	for _, s := range h.steps {
		for _, r := range s.records {
			c := cmp.Or(r.GetCall(), r.GetUnmonitored())
			if c == nil || listed[c.Call] {
				continue
			}
			listed[c.Call] = true
			fmt.Fprintf(out, "call %d (applications: %d), %s: %s at %s, calling {%v}\n", c.Call, h.layers.Txn.PublicCallID(c.Call), h.place(s), c.Type, c.Device, c.Calling)
		}
	}
}

// printCall prints a call's steps, and the link claims and losses between them. It ends with the
// call's record, if the switch has a journal.
func (h *history) printCall(out io.Writer, call uint64) {
	var context []*step // since the call's last step
	begun := false
	for _, s := range h.steps {
		interrupts := s.command.GetClaimLink() != nil || s.command.GetFact().GetLost() != nil
		switch {
		case slices.Contains(s.calls, call):
			for _, each := range append(context, s) {
				h.printStep(out, each, call)
			}
			context, begun = nil, true
		case begun && interrupts:
			context = append(context, s)
		}
	}
	view := (*fsm.State)(h.machine.View())
	for sw := range view.Switches() {
		if record, ok := view.CallRecord(sw.Name, call); ok {
			fmt.Fprintf(out, "# call record\n%v\n", record)
		}
	}
}

// printStep prints a command in protobuf's text format, and its effects on a call below a rule.
func (h *history) printStep(out io.Writer, s *step, call uint64) {
	fmt.Fprintf(out, "# %s\n%v\n----\nverdict: %s\n", h.place(s), s.command, s.verdict)
	for _, r := range s.records {
		if slices.Contains(h.callsIn(r, ""), call) {
			fmt.Fprintf(out, "record: %v\n", &fsm.Record{Kind: r.Kind, ModelOnly: r.ModelOnly})
		}
	}
	fmt.Fprintln(out)
}
