package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// A standby's backlog precedes the resync, so the new link has not named the calls yet.
func TestSoftswitchCallKeepsItsIDOnAnotherLink(t *testing.T) {
	consultation := func(t *testing.T) *fsmtest.Rig {
		r := fsmtest.NewRig(t, "A", "B")
		r.Raise(fsm.MaxLevel)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "asterisk"}}}})
		r.Say(`A: Delivered x/A calling=555 called=A linkage=x
			A: Established x/A calling=555 called=A linkage=x
			A: Held x/A linkage=x
			A: Originated y/A calling=A called=B linkage=y
			B: Delivered y/B calling=A called=B linkage=y
			B: Established y/B calling=A called=B linkage=y`)
		r.Claim("two")
		return r
	}
	t.Run("transfer", func(t *testing.T) {
		r := consultation(t)
		r.Deliver("e", 1, "A: Transferred x/A second=y/A other=B list=x/555<x/555,x/B<y/B linkage=x")
		r.WantCalls("1 555=connected B=connected")
	})
	t.Run("attached data", func(t *testing.T) {
		r := consultation(t)
		e := r.Parse("A: CallInformation x/A linkage=x")
		e.Attach = &fsmpb.CallData{Correlator: []byte("gold")}
		r.Fact(&fsmpb.Fact{Event: "e", Part: 1, Body: &fsmpb.Fact_Call{Call: e}})
		if c, _ := r.M.View().Call(1); string(c.GetData().GetCorrelator()) != "gold" {
			t.Errorf("the call has the data %v, want the correlator gold", c.GetData())
		}
	})
}

func TestLaggingMonitorOfANewLinkDoesNotRewindACall(t *testing.T) {
	const (
		delivered   = ": Delivered x/B calling=A called=B\n"
		established = ": Established x/B calling=A called=B\n"
	)
	for _, tc := range []struct{ name, oldLink, repeated, state string }{
		{"answered", "A" + established, "B" + delivered, "connected"},
		{"held", "A" + established + "B" + established + "A: Held x/B", "B" + established, "hold"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(fsm.MaxLevel)
			r.Say("A: Originated x/A calling=A called=B\nA" + delivered + "B" + delivered + tc.oldLink)
			r.Claim("two")
			r.Snapshot("A", r.Ordinal, "x:connected parties=A:connected,B:"+tc.state)
			r.Snapshot("B", r.Ordinal, "x:"+tc.state).Seen()
			r.Say(tc.repeated).Want("")
			r.WantCalls("1 A=connected B=" + tc.state)
		})
	}
}
