package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// One case for each example in the documentation of Class.
func TestClasses(t *testing.T) {
	const ended = "A: ConnectionCleared x/B\nA: ConnectionCleared x/A"
	for _, c := range []struct {
		name, before string // in call x, A and B are connected
		waitMS       int64
		failover     bool
		event        string
		want         callmodel.Class
		deferred     bool
		records      int
	}{
		{name: "no call ID", event: "A: Held /A", want: callmodel.Invalid},
		{name: "transfer", before: "B: Held x/B\nB: Originated y/B\nB: Delivered y/C\nC: Delivered y/C", event: "B: Transferred x/B second=y/B list=x/A<x/A,x/C<y/C", want: callmodel.Merger, records: 1},
		{name: "variables", event: "A: CallInformation x/A", want: callmodel.DataOnly, records: 1},
		{name: "second copy", before: "A: Held x/A", event: "B: Held x/A", want: callmodel.Copy},
		{name: "copy after the end", before: ended, event: "B: Established x/B", want: callmodel.Late},
		{name: "too old for a copy", before: ended, waitMS: 6000, event: "B: Established x/B", want: callmodel.Late, deferred: true},
		{name: "party has left", before: "A: ConnectionCleared x/B", event: "B: Held x/B", want: callmodel.Late},
		{name: "reused ID", before: "A: Held x/A linkage=1", event: "C: Originated x/C linkage=2", want: callmodel.ReusedID, records: 5},
		{name: "pick-up", event: "A: Established z/A calling=0699", want: callmodel.InProgress, records: 1},
		{name: "unknown call", event: "A: Held z/A", want: callmodel.Unmatched, deferred: true},
		{name: "new ID after a failover", before: "C: Delivered y/C calling=0699", failover: true, event: "C: Delivered z/C", want: callmodel.Ambiguous, deferred: true},
		{name: "start", event: "A: Originated z/A", want: callmodel.NewCall, records: 1},
		{name: "call cleared", event: "A: CallCleared x", want: callmodel.CallCleared, records: 2},
		{name: "digits", event: "A: DigitsGenerated x/A", want: callmodel.Informational, records: 1},
		{name: "forwarding", event: "A: Diverted x/C", want: callmodel.Forwarded, records: 1},
		{name: "no such party", event: "A: ConnectionCleared x/C", want: callmodel.Impossible},
		{name: "twice", before: "A: Held x/A", event: "A: Held x/A", want: callmodel.Redundant},
		{name: "start after the answer", event: "A: ServiceInitiated x/A", want: callmodel.Overtaken},
		{name: "first copy", event: "A: Held x/A", want: callmodel.Transition, records: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := fsmtest.Connected(t, "C")
			if r.Raise(fsm.MaxLevel); c.want == callmodel.Ambiguous {
				r.Raise(state.LevelCallIdentity - 1)
			}
			r.Say(c.before)
			if c.failover {
				r.Claim("two")
			}
			r.Now += c.waitMS
			r.Seen()
			e := r.Parse(c.event)
			if c.want == callmodel.DataOnly {
				e.Attach = &fsmpb.CallData{UserData: []byte("gold")}
			}
			layers := r.Txn()
			src := layers.Calls.Source("pbx", layers.Txn.Links.At(r.Link), r.Epoch, r.Ordinal+1)
			v := src.CallEvent(e)
			if v.Class != c.want || v.Deferred != c.deferred || (v.CopyOf != nil) != (c.want == callmodel.Copy) {
				t.Errorf("verdict %+v, want class %d, deferred %v", v, c.want, c.deferred)
			}
			if got := r.New(); len(got) != c.records {
				t.Errorf("records %q, want %d", got, c.records)
			}
		})
	}
}
