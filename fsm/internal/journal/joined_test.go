package journal_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The ordinary flows run from recordings, in linkd/drivers/asterisk.

// nearLeg and farLeg are the ends of a wire from the server one to the server two.
func nearLeg(dialog uint64) *fsmpb.SipDialog {
	return &fsmpb.SipDialog{Call: "one/x", Party: "tie", Id: dialog, Channel: 2 * dialog, Outgoing: true, Connected: true}
}

func farLeg(dialog uint64) *fsmpb.SipDialog {
	return &fsmpb.SipDialog{Call: "two/x", Party: "55", Id: dialog, Channel: 2*dialog + 1, Connected: true}
}

func (r twoServers) legs(legs ...*fsmpb.SipDialog) {
	for _, leg := range legs {
		r.Fact(&fsmpb.Fact{Server: leg.Call[:3], Body: &fsmpb.Fact_Dialog{Dialog: leg}})
	}
}

// talkAcross has the call 1 from 55 talk to A, in the call 2 of the other server.
func (r twoServers) talkAcross() twoServers {
	r.answer("one", "tie", "")
	r.answer("two", "A", "A: ")
	r.legs(nearLeg(7), farLeg(7))
	return r
}

// onCall is on for a server's call with another name than x.
func (r twoServers) onCall(call, line string, change func(*fsmpb.CallEvent), parties ...string) {
	e := r.followed(line, parties...)
	e.Subject.Call, e.Linkage = call, call
	change(e)
	r.Fact(&fsmpb.Fact{Server: call[:3], Body: &fsmpb.Fact_Call{Call: e}})
}

func withLegs(legs ...*fsmpb.SipDialog) func(*fsmpb.CallEvent) {
	return func(e *fsmpb.CallEvent) { e.Course.Legs = legs }
}

func (r twoServers) liveRecords() []*fsmpb.CallRecord {
	return slices.Collect(r.M.View().CallRecords())
}

// counted returns the only record that has not ended into another, and checks that nothing is left.
func (r twoServers) counted() (only *fsmpb.CallRecord) {
	r.Helper()
	for _, c := range r.endedRecords() {
		if c.Into == 0 && only != nil {
			r.Fatalf("%v and %v both count", only, c)
		} else if c.Into == 0 {
			only = c
		}
	}
	if s := fsmtest.DataOf(r.M.View()); only == nil || s.CallRecords.Len()+s.JoinedCalls.Len() > 0 {
		r.Fatalf("the record is %v, and %v are live", only, r.liveRecords())
	}
	return only
}

func TestLossOfEitherServerLeavesOneRecord(t *testing.T) {
	for lost, rest := range map[string][3]string{"one": {"two", "A", "A: "}, "two": {"one", "tie", ""}} {
		r := newTwoServers(t).talkAcross()
		r.report(lost, fsmpb.ServerReport_LOST)
		r.hangUp(rest[0], rest[1], rest[2])
		r.Pass(links.DefaultLinger)
		if c := r.counted(); c.Id != 1 || c.AnsweredBy != "A" || c.Outcome != fsmpb.CallRecord_ANSWERED || !c.Gap {
			t.Errorf("without %s, the record is %v", lost, c)
		}
	}
}

func TestAnswerOnALostServerStillCounts(t *testing.T) {
	r, ringing := newTwoServers(t), nearLeg(7)
	ringing.Connected = false
	r.onCall("one/x", "Delivered x/tie", withLegs(ringing), "55:connected", "tie:alerting")
	r.onCall("two/x", "A: Delivered x/A", withLegs(farLeg(7)), "55:connected", "A:alerting")
	r.report("two", fsmpb.ServerReport_LOST)
	r.onCall("one/x", "Established x/tie", withLegs(nearLeg(7)), "55:connected", "tie:connected")
	r.Pass(links.DefaultLinger)
	r.hangUp("one", "tie", "")
	if c := r.counted(); c.Outcome != fsmpb.CallRecord_ANSWERED || c.TalkMs < links.DefaultLinger || !c.Gap {
		t.Errorf("the record is %v", c)
	}
}

func TestJoinedCallContinuesAfterAnOutageOfAllServers(t *testing.T) {
	for _, first := range []int{0, 1} {
		r := newTwoServers(t).talkAcross()
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "one", Epoch: r.Epoch, Closed: true}}})
		r.Pass(2 * links.DefaultLinger)
		if live := r.liveRecords(); len(live) != 1 || !live[0].Suspended {
			t.Fatalf("during the outage, the records are %v", live)
		}
		r.claimServers()
		finds := []func(){
			func() { r.onCall("one/x", "Established x/tie", withLegs(nearLeg(7)), "55:connected", "tie:connected") },
			func() { r.answer("two", "A", "A: ") },
		}
		finds[first]()
		finds[1-first]()
		r.hangUp("one", "tie", "")
		r.hangUp("two", "A", "A: ")
		if c := r.counted(); c.AnsweredBy != "A" || c.Outcome != fsmpb.CallRecord_ANSWERED || !c.Gap || len(c.Parties) != 2 {
			t.Errorf("found %d first: the record is %v, of %v", first, c, r.endedRecords())
		}
	}
}

func TestCallIsJoinedWhenTheLevelRisesDuringIt(t *testing.T) {
	fsmtest.SingleRun(t, "it starts below the level")
	r := newTwoServersAt(t, state.LevelTrunkJoins-1).talkAcross()
	if live := r.liveRecords(); len(live) != 2 {
		t.Errorf("below the level, the records are %v", live)
	}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: state.LevelTrunkJoins}}})
	r.legs(nearLeg(7), farLeg(7))
	r.hangUp("one", "tie", "")
	r.hangUp("two", "A", "A: ")
	if c := r.counted(); c.Id != 1 || c.AnsweredBy != "A" || len(c.Dialogs)+len(c.Legs) > 0 {
		t.Errorf("the record is %v", c)
	}
}

func TestStandingLineOverTheTrunkDoesNotJoinItsCallers(t *testing.T) {
	r := newTwoServers(t).talkAcross()
	r.hangUp("one", "tie", "")
	r.onCall("one/y", "Established x/tie", withLegs(nearLeg(7)), "55:connected", "tie:connected")
	r.onCall("two/x", "A: Held x/A", withLegs(farLeg(7)), "55:connected", "A:hold")
	if live := r.liveRecords(); len(live) != 2 {
		t.Errorf("the records are %v", live)
	}
}

func TestQueueThatRingsOverTheTrunkForLongKeepsFewSegments(t *testing.T) {
	r := newTwoServers(t)
	r.on("one", "Originated x/55", "55:connected")
	for dialog := uint64(1); dialog <= 200; dialog++ {
		near, call := nearLeg(dialog), fmt.Sprint("two/", dialog)
		near.Connected = false
		r.onCall("one/x", "Delivered x/tie", withLegs(near), "55:connected", "tie:alerting")
		r.onCall(call, "Originated x/55", withLegs(farLeg(dialog)), "55:connected")
		r.onCall(call, "CallCleared x/", withLegs())
	}
	if j := fsmtest.DataOf(r.M.View()).JoinedCalls.At(1); len(j.Segments) > 10 || len(j.Segments[0].Legs) > 2*state.MaxParties {
		t.Errorf("%d segments and %d legs", len(j.Segments), len(j.Segments[0].Legs))
	}
	r.hangUp("one", "tie", "")
	if c := r.counted(); c.Outcome != fsmpb.CallRecord_ABANDONED || len(c.Parties) != 1 {
		t.Errorf("the record is %v", c)
	}
}

func TestShortCallEndsLaterOnlyOnASwitchWithATrunk(t *testing.T) {
	var records []string
	for _, hasTrunk := range []bool{false, true} {
		r := newTwoServers(t)
		r.answer("one", "tie", "")
		r.answer("two", "A", "A: ")
		if hasTrunk {
			r.legs(nearLeg(7), farLeg(7))
		}
		r.onCall("two/y", "A: Delivered x/A", withLegs(farLeg(8)), "55:connected", "A:alerting")
		r.onCall("two/y", "A: ConnectionCleared x/55", withLegs(), "55:null", "A:alerting")
		r.onCall("two/y", "A: ConnectionCleared x/A", withLegs(), "A:null")
		r.onCall("two/y", "CallCleared x/", withLegs())
		if waits := r.endedRecords()[3] == nil; waits != hasTrunk {
			t.Errorf("with a trunk: %v; the end waits: %v", hasTrunk, waits)
		}
		r.Pass(2000)
		c := r.endedRecords()[3]
		c.SeenGap, c.FirstEvent = 0, 0
		records = append(records, c.String())
	}
	if records[0] != records[1] {
		t.Errorf("the records differ: %q", records)
	}
}

func TestNumberThatEitherServerWithholdsIsWithheldOnBoth(t *testing.T) {
	for _, x := range []struct {
		server         string
		presumed, want bool
	}{{"one", false, true}, {"two", false, true}, {"two", true, false}} {
		r, far := newTwoServers(t), farLeg(7)
		far.Presumed = x.presumed
		start := func(server, line, device string, legs ...*fsmpb.SipDialog) {
			r.onCall(server+"/x", line+device, func(e *fsmpb.CallEvent) {
				e.Course.Legs = legs
				if server == x.server {
					e.Withheld = []string{"55"}
				}
			}, "55:connected", device+":alerting")
		}
		start("one", "Delivered x/", "tie", farLeg(3), nearLeg(7))
		start("two", "A: Delivered x/", "A", far)
		call, _ := r.M.View().Call(2)
		if c := r.liveRecords()[0]; slices.Contains(c.Withheld, "55") != x.want {
			t.Errorf("%+v: the record is %v", x, c)
		}
		ended, _ := r.M.View().CallRecord("pbx", 2)
		if !slices.Contains(call.WithheldParties, "55") || !ended.CallingWithheld {
			t.Errorf("%+v: the far call is %v, and its record %v", x, call, ended)
		}
	}
}

func TestAttachedDataIsSharedInBothDirections(t *testing.T) {
	r := newTwoServers(t).talkAcross()
	for _, x := range []struct {
		call, name, value string
		want              int
	}{{"one/x", "a", "1", 1}, {"two/x", "b", "2", 2}, {"two/x", "a", "", 1}, {"one/x", "b", "", 0}} {
		device := map[string]string{"one/x": "tie", "two/x": "A"}[x.call]
		r.onCall(x.call, "CallInformation x/55", func(e *fsmpb.CallEvent) {
			e.Attach = &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: x.name, Value: []byte(x.value)}}}}
		}, "55:connected", device+":connected")
		s := fsmtest.DataOf(r.M.View())
		for _, data := range []*fsmpb.CallData{s.Calls.At(1).Data, s.Calls.At(2).Data, r.liveRecords()[0].Data} {
			if len(data.GetNamed().GetVariables()) != x.want {
				t.Errorf("after %+v, the data is %v", x, data)
			}
		}
	}
}

func TestDialogOfAnotherTenantIsNotFound(t *testing.T) {
	s := fsmtest.DataOf(newTwoServers(t).talkAcross().M.View())
	own, other := slices.Collect(s.CallsWithDialog("pbx", 7)), slices.Collect(s.CallsWithDialog("pbx2", 7))
	if len(own) != 2 || len(other) > 0 {
		t.Errorf("the switch finds %v, and another %v", own, other)
	}
}
