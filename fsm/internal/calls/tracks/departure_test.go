package tracks_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	dialled     = "A: Delivered x/A calling=+1 called=A cause=newCall local=alerting data=account\n"
	forwarding  = "A: Diverted x/A to=7001 cause=callForwardNoAnswer local=null"
	forwarded   = dialled + forwarding
	withLinkage = "A: Delivered x/A calling=+1 called=A linkage=g1 local=alerting data=account\n" + forwarding
	fromQueue   = "B: Delivered x/B calling=+1 called=7001 last=7001 local=alerting"
)

// leave applies the events with which a call leaves, and lets time pass so that each deadline fires when due.
func (r rig) leave(events string, minutes int) rig {
	r.Copies(events)
	for range minutes {
		r.Pass(state.Minute)
	}
	r.Pass(10 * state.Second) // an event at the very end of a call is taken for a late copy
	return r
}

// wantReturn checks that a call continues the ended call 1 and has its data, or that it does neither.
func (r rig) wantReturn(call uint64, returned bool) {
	r.Helper()
	continues, data := uint64(0), ""
	if returned {
		continues, data = 1, "account"
	}
	r.wantData(call, data)
	if record := r.record(call); record == nil || record.Continues != continues {
		r.Errorf("the record of call %d is %v, want one that continues %d", call, record, continues)
	}
	if !r.record(1).Ended {
		r.Error("the first record is still open")
	}
}

func TestCallFromAnUnknownQueueContinuesItsRecord(t *testing.T) {
	for name, c := range map[string]struct{ exit, back string }{
		"redirection device":   {forwarded, fromQueue},
		"dialled elsewhere":    {forwarded, "B: Delivered x/B calling=+1 called=A cause=newCall local=alerting"},
		"recall":               {forwarded, "A: Delivered x/A calling=+1 called=A cause=recall local=alerting"},
		"pickup":               {forwarded, "B: Established x/B calling=+1 called=A last=7001 local=connected"},
		"linkage ID":           {withLinkage, "B: Delivered y/B calling=? called=B linkage=g1 local=alerting"},
		"single-step transfer": {dialled + "A: Established x/A local=connected\nA: Transferred x/A other=7001 list=x/+1<x/+1 local=null", fromQueue},
	} {
		for _, minutes := range []int{1, 2, 15} {
			withAndWithoutRelay(t, name, func(r rig) {
				r.leave(c.exit, minutes).WantCalls("")
				r.Copies(c.back)
				r.wantReturn(2, true)
			})
		}
	}
}

func TestNewCallInheritsNothingFromADepartedOne(t *testing.T) {
	for name, c := range map[string]struct{ exit, next string }{
		"redial":                    {forwarded, "A: Delivered x/A calling=+1 called=A cause=newCall local=alerting"},
		"redial to another phone":   {forwarded, "B: Delivered x/B calling=+1 called=B cause=newCall local=alerting"},
		"redial that is forwarded":  {forwarded, "B: Delivered x/B calling=+1 called=A last=A local=alerting"},
		"redial to the queue":       {forwarded, "B: Delivered y/B calling=+1 called=7001 last=7001 local=alerting"},
		"redial to an unseen pilot": {offered + forwarding, "B: Delivered x/B calling=+1 called=7000 local=alerting"},
		"another caller":            {forwarded, "B: Delivered x/B calling=+2 called=7001 last=7001 local=alerting"},
		"an unknown caller":         {forwarded, "B: Delivered x/B calling=? called=7001 last=7001 local=alerting"},
		"another linkage ID":        {withLinkage, fromQueue + " linkage=g2"},
	} {
		for _, minutes := range []int{1, 3} {
			withAndWithoutRelay(t, name, func(r rig) {
				r.leave(c.exit, minutes).Copies(c.next)
				r.wantReturn(2, false)
			})
		}
	}
}

func TestImmediateRedialIsANewCall(t *testing.T) {
	withAndWithoutRelay(t, "same ID", func(r rig) {
		r.Copies(forwarded).Pass(20 * state.Second).Seen()
		r.Copies("A: Delivered x/A calling=+1 called=A cause=newCall local=alerting").WantCalls("2 +1=connected A=alerting")
		r.wantRelayed("A: delivered 2")
		r.wantReturn(2, false)
	})
}

func TestPromptReturnKeepsItsCall(t *testing.T) {
	withAndWithoutRelay(t, "same phone", func(r rig) {
		r.Copies(forwarded).Pass(20 * state.Second)
		r.Copies("A: Delivered x/A calling=+1 called=A last=7001 cause=newCall local=alerting").WantCalls("1 +1=connected A=alerting")
	})
}

func TestReusedIDEndsTheWaitForADepartedCall(t *testing.T) {
	withAndWithoutRelay(t, "outbound call", func(r rig) {
		r.leave(forwarded, 3)
		r.Copies("B: ServiceInitiated x/B local=initiated\nB: ConnectionCleared x/B local=null").Pass(2 * state.Minute)
		r.Copies(fromQueue)
		r.wantReturn(3, false)
	})
}

func TestDepartureOutlastsAGap(t *testing.T) {
	withAndWithoutRelay(t, "event", func(r rig) {
		r.leave(forwarded, 3).Failover(devices...)
		r.snapshot("A").snapshot("B").snapshot("Q")
		r.Copies("B: Delivered y/B calling=+1 called=7001 last=7001 local=alerting")
		r.wantReturn(2, true)
	})
	withAndWithoutRelay(t, "snapshot", func(r rig) {
		r.leave(withLinkage, 3).Failover(devices...)
		r.snapshot("A").snapshot("B", "y:alerting far=+1 linkage=g1").snapshot("Q")
		r.wantReturn(2, true)
	})
}

func TestDepartureExpires(t *testing.T) {
	r := newRig(t, state.MaxLevel, "").leave(forwarded, 17)
	if n := fsmtest.Data(r.M).Tombstones.Len(); n != 0 {
		t.Errorf("%d tombstones remain", n)
	}
	r.Copies(fromQueue)
	r.wantReturn(2, false)
}
