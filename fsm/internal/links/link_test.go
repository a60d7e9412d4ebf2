package links_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestFactOrdinals(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	at := func(epoch, ordinal uint64) *fsmpb.Fact {
		return &fsmpb.Fact{Link: "one", Epoch: epoch, Ordinal: ordinal, Body: &fsmpb.Fact_Call{Call: r.Parse("A: ServiceInitiated x/A")}}
	}
	e := r.Epoch
	if res := r.Send(at(e, 2)); res.Err == nil || res.Err.Category != fsm.FactGap || res.ID != 0 {
		t.Errorf("gap: %+v", res)
	}
	if res := r.Send(at(e, 1)); res.Err != nil || res.ID != 1 {
		t.Errorf("next: %+v", res)
	}
	if res := r.Send(at(e, 1)); res.Err != nil || res.ID != 1 {
		t.Errorf("again: %+v", res)
	}
	if res := r.Send(at(e+1, 2)); res.Err == nil || res.Err.Category != state.FactStale {
		t.Errorf("other epoch: %+v", res)
	}
	if res := r.Send(&fsmpb.Fact{Link: "three", Epoch: e, Ordinal: 2}); res.Err == nil || res.Err.Category != state.FactStale {
		t.Errorf("no link: %+v", res)
	}
	r.Want(`1 serviceinitiated A | A=initiated`)
	if c := fsmtest.Data(r.M).Counters; c.Facts != 1 || c.GapFacts != 1 || c.StaleFacts != 3 {
		t.Errorf("counters %v", c)
	}
}

func TestClaim(t *testing.T) {
	r := fsmtest.Connected(t)
	old := r.Epoch
	r.Claim("two")
	r.Want("link two up true\nstatus initializing")
	s := fsmtest.Live(r.M)
	sw, _ := s.Switch("pbx")
	one, _ := s.Link("one")
	two, _ := s.Link("two")
	if sw.Epoch != old+1 || sw.Link != "two" || !sw.LinkUp || sw.Ready || one.Up || !two.Up || two.Epoch != sw.Epoch {
		t.Fatalf("switch %v, links %v %v", sw, one, two)
	}
	if n := s.UnverifiedCount(); n != 2 {
		t.Errorf("%d devices wait for a snapshot", n)
	}
	if res := r.Send(&fsmpb.Fact{Link: "one", Epoch: old, Ordinal: one.LastOrdinal + 1}); res.Err == nil {
		t.Error("a fact of the old epoch was taken")
	}
	claim := func(term uint64, link string) fsm.Result {
		return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: link, Term: term}}})[0]
	}
	if res := claim(0, "two"); res.Err == nil {
		t.Error("a claim of an earlier term was taken")
	}
	if res := claim(3, "none"); res.Err == nil {
		t.Error("a claim of no link was taken")
	}
}

func TestStatus(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	status := func(s string) {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: s}}})
	}
	ready := func(epoch uint64) fsm.Result {
		return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: epoch}}})[0]
	}
	report := func(rep *fsmpb.LinkReport) fsm.Result {
		return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: rep}})[0]
	}
	status("overloadReached")
	if res := ready(r.Epoch - 1); res.Err == nil {
		t.Error("another epoch's switchReady was taken")
	}
	r.Want("")
	ready(r.Epoch)
	ready(r.Epoch)
	r.Want("status overloadReached")
	status("normal")
	status("normal")
	status("enabled")
	r.Want("status normal")
	if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); d.MonitoredEpoch != 0 {
		t.Error("enabled after a restart: the monitors are gone")
	}
	r.Change("A", func(d *fsmpb.Device) { d.MonitoredEpoch, d.VerifiedEpoch = r.Epoch, r.Epoch })
	status("messagesLost")
	r.Want("").WantVerified("A", false)
	status("nonsense")
	r.Want("")
	if res := report(&fsmpb.LinkReport{Link: "one", Epoch: r.Epoch + 1}); res.Err == nil {
		t.Error("another epoch's report was taken")
	}
	report(&fsmpb.LinkReport{Link: "one", Epoch: r.Epoch, Up: true})
	r.Want("")
	report(&fsmpb.LinkReport{Link: "one", Epoch: r.Epoch, Reason: "cut"})
	report(&fsmpb.LinkReport{Link: "one", Epoch: r.Epoch, Reason: "cut"})
	r.Want("link one up false\nstatus partiallyDisabled")
	sw, _ := fsmtest.Live(r.M).Switch("pbx")
	if sw.Ready || sw.LinkUp || sw.DownReason != "cut" {
		t.Errorf("switch %v", sw)
	}
	if res := r.Send(&fsmpb.Fact{Link: "one", Epoch: r.Epoch, Ordinal: r.Ordinal + 1}); res.Err == nil {
		t.Error("a fact of a link that is down was taken")
	}
	if res := ready(r.Epoch); res.Err == nil {
		t.Error("ready while the link is down")
	}
}

// An overload is the switch's state until the switch says that it is over, and
// what says so is told as it was said.
func TestOverload(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	status := func(said, stays, told string) {
		t.Helper()
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: said}}})
		r.Want(told)
		if sw, _ := fsmtest.Live(r.M).Switch("pbx"); sw.Status != stays {
			t.Errorf("after %s the switch is %s, want %s", said, sw.Status, stays)
		}
	}
	ready := func(told string) {
		t.Helper()
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
		r.Want(told)
	}
	ready("status normal")
	status("overloadImminent", "overloadImminent", "status overloadImminent")
	status("overloadReached", "overloadReached", "status overloadReached")
	status("overloadReached", "overloadReached", "") // a heartbeat
	status("messagesLost", "overloadReached", "")
	// Another leader, whose link the switch told the same.
	r.Claim("two")
	r.Want("link two up true\nstatus initializing")
	status("overloadReached", "initializing", "")
	ready("status overloadReached")
	status("overloadRelieved", "normal", "status overloadRelieved")
	status("overloadRelieved", "normal", "")
	status("normal", "normal", "status normal")
	status("normal", "normal", "")
	status("overloadReached", "overloadReached", "status overloadReached")
	status("normal", "normal", "status normal")
	// It was relieved while another leader took over.
	r.Claim("one")
	r.Want("link one up true\nstatus initializing")
	status("overloadRelieved", "initializing", "")
	ready("status normal")
}

func TestOldLinkClosed(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	for id := range uint64(3) {
		fsmtest.LayersOf(r.M).Store.Writers().Intents.Put(&fsmpb.Intent{Id: id + 1, Switch: "pbx", Epoch: r.Epoch + id, DueMs: 1 << 60, Request: &fsmpb.Request{Service: fsmpb.Service_ANSWER_CALL, First: &fsmpb.Conn{Call: 9, Device: "A"}}})
	}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "one", OldEpoch: r.Epoch + 1}}})
	for i := range fsmtest.Live(r.M).Intents() {
		if i.OldLinkClosed != (i.Id == 2) {
			t.Errorf("intent %v", i)
		}
	}
}

func TestRequestResync(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	ask := func(sw, dev string) fsm.Result {
		return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: sw, Device: dev}}})[0]
	}
	ask("pbx", "A")
	r.WantVerified("A", false).WantVerified("B", true)
	ask("pbx", "")
	r.WantVerified("B", false)
	if d, _ := fsmtest.Live(r.M).Device("pbx", "A"); d.Resync != 2 {
		t.Errorf("resync %d", d.Resync)
	}
	if ask("pbx", "Z").Err == nil || ask("none", "").Err == nil {
		t.Error("what doesn't exist was resynchronised")
	}
}
