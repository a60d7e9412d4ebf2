package journal_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// subscribed is a switch with a journal, the stations A, B and C, the queue Q and the IVR port V.
func subscribed(t *testing.T, items ...*fsmpb.Subscription) *fsmtest.Rig {
	t.Helper()
	r := fsmtest.NewRig(t, "A", "B", "C", "Q", "V")
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Change("Q", func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_ACD })
	r.Change("V", func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_OTHER })
	for _, res := range r.Apply(fsmtest.Subscribe("n1", append(items, &fsmpb.Subscription{Switch: "pbx"})...)...) {
		if res.Err != nil {
			t.Fatal(res.Err)
		}
	}
	return r
}

// say applies one event per line, each a second after the one before.
func say(r *fsmtest.Rig, lines string) {
	for line := range strings.Lines(lines) {
		r.Now += 1000
		r.Say(line)
	}
}

func events(r *fsmtest.Rig) string {
	var all []string
	for x := range r.M.View().JournalAfter("pbx", 0) {
		e := fsm.EventOf(x)
		all = append(all, strings.ToLower(fmt.Sprint(e.Call.GetId(), ":", e.Type)))
	}
	return strings.Join(all, " ")
}

func brief(c *fsmpb.CallRecord) string {
	return fmt.Sprintf("%v %s>%s %v queue=%s by=%s hangup=%s wait=%d talk=%d", c.Direction, c.Calling, c.Called, c.Outcome, c.Queue, c.AnsweredBy, c.HungUpBy, c.WaitMs/1000, c.TalkMs/1000)
}

const answeredByA = `A: Delivered x/A calling=55 called=A
	A: Established x/A calling=55 called=A
`

func TestOutcomes(t *testing.T) {
	for name, c := range map[string]struct{ events, want string }{
		"answered": {answeredByA + `A: ConnectionCleared x/A`, "INBOUND 55>A ANSWERED queue= by=A hangup=A wait=1 talk=1"},
		"caller gives up": {`A: Delivered x/A calling=55 called=A
			A: ConnectionCleared x/55
			A: ConnectionCleared x/A`, "INBOUND 55>A ABANDONED queue= by= hangup=55 wait=1 talk=0"},
		"ring time-out": {`A: Delivered x/A calling=55 called=A
			A: ConnectionCleared x/A cause=callNotAnswered`, "INBOUND 55>A NO_ANSWER queue= by= hangup= wait=1 talk=0"},
		"busy": {`A: Originated x/A calling=A called=55
			A: Failed x/55 calling=A called=55 cause=busy
			A: ConnectionCleared x/A cause=normalClearing`, "OUTBOUND A>55 BUSY queue= by= hangup= wait=0 talk=0"},
		"outbound call rings in vain": {`A: Originated x/A calling=A called=55
			A: Delivered x/55 calling=A called=55
			A: ConnectionCleared x/A`, "OUTBOUND A>55 NO_ANSWER queue= by= hangup=A wait=1 talk=0"},
		"IVR port, then queue": {`V: Delivered x/V calling=55 called=V
			V: Established x/V calling=55 called=V
			V: Transferred x/V other=Q list=x/55<x/55:connected,x/Q:queued
			Q: ConnectionCleared x/55
			Q: ConnectionCleared x/Q`, "INBOUND 55>V ABANDONED queue=Q by= hangup=55 wait=2 talk=0"},
		"dialplan menu, then queue": {`A: Originated x/A calling=A called=80
			A: Established x/80 calling=A called=80
			A: Diverted x/80 to=Q
			Q: Queued x/Q calling=A called=80
			A: ConnectionCleared x/A
			Q: ConnectionCleared x/Q`, "INTERNAL A>80 ABANDONED queue=Q by= hangup=A wait=1 talk=0"},
		"agent, then queue": {answeredByA + `A: Transferred x/A other=Q list=x/55<x/55:connected,x/Q:queued
			Q: ConnectionCleared x/55
			Q: ConnectionCleared x/Q`, "INBOUND 55>A ABANDONED queue=Q by=A hangup=55 wait=2 talk=1"},
		"queue distributes after Diverted": {`Q: Queued x/Q calling=55 called=Q
			Q: Diverted x/Q to=A
			A: Delivered x/A calling=55 called=Q last=Q
			A: ConnectionCleared x/A`, "INBOUND 55>Q ABANDONED queue=Q by= hangup=55 wait=3 talk=0"},
		"voicemail port": {`A: Delivered x/A calling=55 called=A
			A: Diverted x/A to=V cause=callForwardNoAnswer
			V: Delivered x/V calling=55 called=A
			V: Established x/V calling=55 called=A
			V: ConnectionCleared x/55
			V: ConnectionCleared x/V`, "INBOUND 55>A VOICEMAIL queue= by= hangup=55 wait=3 talk=0"},
		"transfer to an external party": {answeredByA + `A: Transferred x/A other=66 list=x/55<x/55:connected,x/66:alerting`,
			"INBOUND 55>A TRANSFERRED queue= by=A hangup= wait=1 talk=1"},
	} {
		t.Run(name, func(t *testing.T) {
			r := subscribed(t)
			say(r, c.events)
			v := r.M.View()
			got, ok := v.EndedCall("pbx", 1)
			if !ok || brief(got) != c.want {
				t.Fatalf("got %v, want %s", got, c.want)
			}
			if all := events(r); strings.Count(all, "started") != 1 || strings.Count(all, "ended") != 1 {
				t.Errorf("events: %s", all)
			}

			// Without a journal, the feed gives the same record.
			fsmtest.Data(r.M).Level = state.LevelLastingJournals - 1
			r.Apply(fsmtest.Subscribe("n1")...)
			history := fsm.NewCallHistory(r.M.View())
			_ = v.Feed().After(fsm.Position{}, func(x *fsm.Record) bool { history.Add(x); return true })
			if got := brief(history.Ended(1)); got != c.want {
				t.Errorf("from the feed: %s", got)
			}
		})
	}
}

func TestTransferEndsBothCallsAndKeepsTheCaller(t *testing.T) {
	for result, want := range map[string]uint64{"x": 1, "y": 2, "z": 3} {
		r := subscribed(t)
		say(r, answeredByA+fmt.Sprintf(`A: Held x/A
			A: Originated y/A calling=A called=B cause=consultation
			B: Delivered y/B calling=A called=B
			B: Established y/B calling=A called=B
			A: Transferred x/A second=y/A other=B list=%[1]s/55<x/55:connected,%[1]s/B<y/B:connected
			B: ConnectionCleared %[1]s/B`, result))
		for id := uint64(1); id <= max(want, 2); id++ {
			c, _ := r.M.View().CallRecord("pbx", id)
			switch all := events(r); {
			case strings.Count(all, fmt.Sprint(id, ":started")) != 1 || strings.Count(all, fmt.Sprint(id, ":ended")) != 1:
				t.Errorf("result %s: events %s", result, all)
			case id != want && (c.Into != want || c.Outcome != fsmpb.CallRecord_TRANSFERRED):
				t.Errorf("result %s: retired call %v", result, c)
			case id == want && (c.Calling != "55" || c.Direction != fsmpb.CallRecord_INBOUND || c.Outcome != fsmpb.CallRecord_ANSWERED || c.HungUpBy != "B"):
				t.Errorf("result %s: %v", result, c)
			}
		}
	}
}

func TestCallLostInAGapEndsUnknown(t *testing.T) {
	r := subscribed(t)
	say(r, `A: Delivered x/A calling=55 called=A`)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{}}})
	for _, device := range []string{"B", "C", "Q", "V", "A"} {
		r.Snapshot(device, r.Ordinal)
	}
	due := fsmtest.Data(r.M).Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_JOURNAL_GAP, "pbx"))
	r.Now = due.DueMs
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: due.Kind, Key: due.Key, DueMs: due.DueMs}}})
	if c, _ := r.M.View().EndedCall("pbx", 1); !c.GetGap() || c.Outcome != fsmpb.CallRecord_UNKNOWN || c.HungUpBy != "" {
		t.Errorf("record: %v", c)
	}
	if got := events(r); got != "1:started 1:ringing 1:ended 0:gap" {
		t.Errorf("events: %s", got)
	}
}

func TestJournalStartsWithTheLiveCallsAndSurvivesASnapshot(t *testing.T) {
	r := fsmtest.Connected(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 1000})...)
	say(r, "B: ConnectionCleared x/B\nA: ConnectionCleared x/A")
	var snapshot bytes.Buffer
	restored := fsm.New()
	if err := r.M.Snapshot().WriteSnapshot(&snapshot); err != nil || restored.Restore(&snapshot) != nil {
		t.Fatal("no snapshot:", err)
	}
	c, _ := restored.View().CallRecord("pbx", 1)
	if was, _ := r.M.View().CallRecord("pbx", 1); !proto.Equal(c, was) || !c.GetGap() || c.AnsweredBy != "B" || events(r) != "1:started 1:ended" {
		t.Errorf("record %v, events %s", c, events(r))
	}
}

func TestLevel13KeepsAJournalOnlyWhileAMemberSubscribes(t *testing.T) {
	hook := &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 1000}
	r := subscribed(t, hook, &fsmpb.Subscription{Switch: "pbx", Device: "X"})
	fsmtest.Data(r.M).Level = state.LevelLastingJournals - 1
	r.Apply(fsmtest.Subscribe("n2", hook)...)
	if d, _ := r.M.View().Device("pbx", "X"); d.GetMonitors() != 1 {
		t.Errorf("subscribed device: %v", d)
	}
	r.Apply(fsmtest.Subscribe("n1")...)
	_, queue := r.M.View().Webhook("crm")
	if d, _ := r.M.View().Device("pbx", "X"); !queue || d.GetMonitors() != 0 {
		t.Errorf("queue kept: %v; released device: %v", queue, d)
	}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n2"}}})
	_, queue = r.M.View().Webhook("crm")
	if _, journal := r.M.View().Journal("pbx"); queue || journal {
		t.Errorf("left without a subscriber: queue %v, journal %v", queue, journal)
	}
}

func TestWebhookHoldsEventsUpToItsBacklog(t *testing.T) {
	r := subscribed(t, &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 51_000})
	fill := func(n int) *fsmpb.Span {
		for t := r.Txn(); n > 0; n-- {
			t.Journals.ReportGap("pbx")
		}
		v := r.Pass(0).M.View()
		w, _ := v.Webhook("crm")
		kept := slices.Collect(v.Queued(w, 0))
		return &fsmpb.Span{Floor: kept[0].Number - 1, Last: kept[len(kept)-1].Number}
	}
	if s := fill(51_000); s.Floor != 0 {
		t.Errorf("within the backlog: %v", s)
	}
	if s := fill(10); s.Floor != 10 {
		t.Errorf("beyond the backlog: %v", s)
	}
	progress := &fsmpb.Webhook{Name: "crm", Switch: "pbx", Position: 51_000, Pending: []uint64{500}, Term: 1}
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_WebhookProgress{WebhookProgress: progress}})
	if s := fill(100); s.Floor != 499 {
		t.Errorf("with event 500 pending: %v", s)
	}
}

func TestRejectedMonitorMakesNoDN(t *testing.T) {
	r := subscribed(t, &fsmpb.Subscription{Switch: "pbx", Device: "55"})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "55", Category: "operation", Value: "invalidMonitorObject"}}})
	say(r, answeredByA)
	if c, _ := r.M.View().CallRecord("pbx", 1); c.Direction != fsmpb.CallRecord_INBOUND {
		t.Errorf("record: %v", c)
	}
}

func TestRenamedPartyLeavesTheOthersInTheCall(t *testing.T) {
	r := subscribed(t)
	say(r, `A: Originated x/A calling=A called=101 local=connected
		A: Delivered x/101 calling=A called=101 local=connected
		B: Delivered x/101 calling=A called=101 local=alerting`)
	c, _ := r.M.View().CallRecord("pbx", 1)
	for _, p := range c.Parties {
		if (p.Left != 0) != (p.Device == "101") {
			t.Errorf("party: %v", p)
		}
	}
}

func TestLongConferenceForgetsExternalPartiesFirst(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA+"B: Established x/B\nA: ConnectionCleared x/A")
	for i := range 2 * state.MaxParties {
		say(r, fmt.Sprintf("B: Established x/9%[1]d\nB: ConnectionCleared x/9%[1]d", i))
	}
	if c, _ := r.M.View().CallRecord("pbx", 1); len(c.Parties) != 2*state.MaxParties || !slices.ContainsFunc(c.Parties, func(p *fsmpb.CallParty) bool { return p.Device == "A" }) {
		t.Errorf("parties: %v", c.Parties)
	}
}

func TestSequenceSkipsWhatLostNodesMayHaveSent(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n1"}}})
	if c, _ := r.M.View().CallRecord("pbx", 1); c.Sequence != 1_000_004 {
		t.Errorf("record: %v", c)
	}
}

func TestCallOnAnIslandStartsAndEndsOnce(t *testing.T) {
	for _, heals := range []bool{true, false} {
		r := fsmtest.NewIslands(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		r.Monitored("1000")
		id := r.Call("s1", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))
		r.Ok(fsmtest.Subscribe("n-east", &fsmpb.Subscription{Switch: "pbx"})[1])
		want := func(when string, ends int) {
			count := make(map[fsmpb.JournalEvent_Type]int)
			for x := range r.M.View().JournalAfter("pbx", 0) {
				count[fsm.EventOf(x).Type]++
			}
			if count[fsmpb.JournalEvent_STARTED] != 1 || count[fsmpb.JournalEvent_ENDED] != ends {
				t.Errorf("heals %v, %s: %v", heals, when, count)
			}
		}
		i := r.CutOff("n-west", false)
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "l1", Epoch: r.Link().Epoch}}})
		r.Wait(links.DefaultLinger)
		r.WantCalls()
		want("after linger", 0)
		if heals {
			r.Heal(i)
			r.WantCalls(id)
			want("after the import", 0)
			r.Wait(links.DefaultLinger)
		}
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l1", Node: "n-west", Term: r.Term}}})
		want("with a link", 0)
		for d := range r.M.View().Devices("pbx") {
			r.Monitored(d.Id)
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: d.Id, CallsKnown: true}}})
		}
		r.Wait(state.Second)
		want("after the resync", 1)
	}
}

func TestClosedJournalIsDeletedInBatches(t *testing.T) {
	r := subscribed(t)
	fsmtest.Data(r.M).Level = state.LevelLastingJournals - 1 // so that it can be closed and opened at once
	for t, n := r.Txn(), 0; n < 3*state.BatchLimit; n++ {
		t.Journals.ReportGap("pbx")
	}
	r.Apply(fsmtest.Subscribe("n1")...)
	s := fsmtest.Data(r.M)
	if n := s.JournalEntries.Len(); n != 2*state.BatchLimit {
		t.Errorf("%d entries after the first batch", n)
	}
	r.Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	say(r, answeredByA)
	for s.HasDeadline(fsmpb.DeadlineKind_JOURNAL_SWEEP, "pbx") {
		due := s.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_JOURNAL_SWEEP, "pbx"))
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: due.Kind, Key: due.Key, DueMs: due.DueMs}}})
	}
	if got := events(r); got != "1:started 1:ringing 1:answered" {
		t.Errorf("the new journal has %.100s", got)
	}
}
