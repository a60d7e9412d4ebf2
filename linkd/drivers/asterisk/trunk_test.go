package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// trunkFlows has the record of each flow, and the phones that answer in it.
var trunkFlows = map[string]struct{ record, answers string }{
	"attended-from-far":          {"inbound 5554100>5559400 answered by=1402 hangup=5554100 [1401 1402 5554100]", "1402"},
	"attended-to-far":            {"inbound 5556100>5559600 answered by=1601 hangup=1602 [1601 1602 5556100 7600] (7600 answered by=1601)", "1601"},
	"colleague-is-sent-back":     {"internal 1301>1302 answered by=1302 hangup=1303 [1301 1302 1303]", "1302 1303"},
	"far-busy":                   {"inbound 5555100>5559500 busy by= hangup= [1502 5555100]", ""},
	"far-mailbox":                {"inbound 5556100>5559600 voicemail by= hangup=5556100 [1602 5556100]", ""},
	"far-pickup":                 {"inbound 5552100>5559200 answered by=1202 hangup=5552100 [1201 1202 5552100]", "1202"},
	"far-queue-abandoned":        {"inbound 5555100>5559500 abandoned by= hangup=5555100 [5555100 7500] (7500 abandoned by=)", ""},
	"far-queue-rings-back":       {"inbound 5552100>5559200 answered by=1201 hangup=5552100 [1201 5552100 7200] (7200 answered by=1201)", "1201"},
	"far-unpark":                 {"inbound 5553100>5559300 answered by=1301 hangup=1302 [1301 1302 5553100]", "1301 1302"},
	"queue-rings-two-far-phones": {"inbound 5551100>5559100 answered by=1102 hangup=1102 [1101 1102 1103 5551100 7100] (7100 answered by=1102)", "1102"},
	"transfer-back":              {"inbound 5554100>5559400 answered by=1402 hangup=5554100 [1401 1402 5554100 7400] (7400 answered by=1402)", "1402 1401"},
	"withheld":                   {"inbound >5559500 answered by=1502 hangup=5555100 [1502 5555100]", "1502"},
}

var onTime = lagging("", 0)

func TestTrunkCallHasOneRecordInAnyOrderOfTheServersEvents(t *testing.T) {
	const slackMS = 1000
	for name, want := range trunkFlows {
		for _, source := range []callIDSource{fromDialplan, fromQueries} {
			facts := trunkFacts(t, name, source)
			timely := commitTrunkFacts(t, facts, onTime).counted()
			schedules := map[string]schedule{"on time": onTime}
			for _, server := range trunkServers {
				schedules[server+" 50 ms late"] = lagging(server, 50)
				schedules[server+" 700 ms late"] = lagging(server, 700)
				schedules[server+" last in a backlog of 3 s"] = backlog(server, facts[0].ReceivedMs+3000)
			}
			for order, at := range schedules {
				t.Run(fmt.Sprint(name, "/", source, "/", order), func(t *testing.T) {
					c := commitTrunkFacts(t, facts, at).counted()
					if got := describeRecord(c); got != want.record {
						t.Errorf("\n got %s\nwant %s", got, want.record)
					}
					if max(c.WaitMs-timely.WaitMs, timely.WaitMs-c.WaitMs, c.TalkMs-timely.TalkMs, timely.TalkMs-c.TalkMs) > slackMS {
						t.Errorf("waited %d ms and talked %d ms, want %d and %d", c.WaitMs, c.TalkMs, timely.WaitMs, timely.TalkMs)
					}
				})
			}
		}
	}
}

func TestTrunkCallThatIsWhollyInABacklogHasOneRecord(t *testing.T) {
	for name, want := range trunkFlows {
		facts := trunkFacts(t, name, fromDialplan)
		for _, server := range trunkServers {
			t.Run(name+"/"+server, func(t *testing.T) {
				c := commitTrunkFacts(t, facts, backlog(server, facts[0].ReceivedMs+30_000)).counted()
				if got := describeRecord(c); got != want.record {
					t.Errorf("\n got %s\nwant %s", got, want.record)
				}
			})
		}
	}
}

func TestTrunkCallAnnouncesEachAnswerOnce(t *testing.T) {
	for name, want := range trunkFlows {
		r := commitTrunkFacts(t, trunkFacts(t, name, fromDialplan), onTime)
		var got []string
		id := r.counted().Id
		for _, e := range r.events() {
			if e.Call.Id == id && e.Type == fsmpb.JournalEvent_ANSWERED {
				got = append(got, e.Device)
			}
		}
		if strings.Join(got, " ") != want.answers {
			t.Errorf("%s: answers of %q, want %s", name, got, want.answers)
		}
	}
}

func TestDeclaredTrunkCallHasTheEventsOfOneCall(t *testing.T) {
	for _, late := range trunkServers {
		r := commitTrunkFacts(t, trunkFacts(t, "queue-rings-two-far-phones", fromDialplan), lagging(late, 700))
		c := r.counted()
		for _, e := range r.events() {
			if e.Call.Id != c.Id || e.Type == fsmpb.JournalEvent_ANSWERED && e.TimeMs != c.AnsweredMs {
				t.Errorf("%s late: %v is an event of %v", late, e, c)
			}
		}
	}
}

func TestBusyPhoneBeyondTheTrunkFailsOnce(t *testing.T) {
	for _, lagMS := range []int64{0, 700} {
		var got []string
		for _, e := range commitTrunkFacts(t, trunkFacts(t, "far-busy", fromDialplan), lagging("east", lagMS)).events() {
			if e.Type == fsmpb.JournalEvent_FAILED {
				got = append(got, e.Device)
			}
		}
		if !slices.Equal(got, []string{"1502"}) {
			t.Errorf("%d ms late: failures of %q", lagMS, got)
		}
	}
}

func TestTrunkCallSurvivesARestartAfterEachFact(t *testing.T) {
	for name := range trunkFlows {
		facts, at := trunkFacts(t, name, fromDialplan), lagging("east", 50)
		got, want := commitTrunkFacts(t, facts, at, (*trunkRig).restart).events(), commitTrunkFacts(t, facts, at).events()
		if !slices.EqualFunc(got, want, func(a, b *fsmpb.JournalEvent) bool { return proto.Equal(a, b) }) {
			t.Errorf("%s:\n got %v\nwant %v", name, got, want)
		}
	}
}

func TestVisitsTalkEndsWhenItsAgentTransfersOnTheOtherServer(t *testing.T) {
	c := commitTrunkFacts(t, trunkFacts(t, "transfer-back", fromDialplan), onTime).counted()
	if visit := c.Visits[0].TalkMs; visit/1000 != 1 || c.TalkMs < 5000 {
		t.Errorf("the agent talked for 1.5 s of 6; the visit has %d ms of %d", visit, c.TalkMs)
	}
}

func TestScreenPopBeyondTheTrunkHasTheQueueAndTheData(t *testing.T) {
	const whole, bare = "5551100>5559100 7100 4711", "5551100>1102  "
	for _, x := range []struct {
		source callIDSource
		lagMS  int64
		want   []string
	}{
		{fromDialplan, 0, []string{whole}},
		{fromDialplan, 900, []string{whole}},
		{fromDialplan, 1800, []string{bare, whole}},
		{fromQueries, 900, []string{bare, whole}},
	} {
		var got []string
		for _, e := range commitTrunkFacts(t, trunkFacts(t, "queue-rings-two-far-phones", x.source), lagging("east", x.lagMS)).events() {
			if c := e.Call; e.Type == fsmpb.JournalEvent_RINGING && e.Device == "1102" {
				got = append(got, fmt.Sprintf("%s>%s %s %s", c.Calling, c.Called, c.Queue, ticketIn(c.Data)))
			}
		}
		if !slices.Equal(got, x.want) {
			t.Errorf("%s, %d ms late: the pops are %q, want %q", x.source, x.lagMS, got, x.want)
		}
	}
}

func ticketIn(data *fsmpb.CallData) (value []byte) {
	for _, v := range data.GetNamed().GetVariables() {
		value = v.Value
	}
	return value
}

func TestCSTACallBeyondTheTrunkPresentsItsOrigin(t *testing.T) {
	for _, x := range [][3]string{
		{"queue-rings-two-far-phones", "1102", "DEVICE 5551100>5559100 7100 4711"},
		{"colleague-is-sent-back", "1303", "DEVICE 1301>1302  "},
		{"withheld", "1502", "RESTRICTED >5559500  "},
	} {
		got, feed := "", commitTrunkFacts(t, trunkFacts(t, x[0], fromDialplan), onTime).machine.View().Feed()
		_ = feed.After(feed.Floor(), func(r *fsm.Record) bool {
			if c := r.GetCall(); c.GetType() == fsmpb.EventType_DELIVERED && c.Device == x[1] {
				got = fmt.Sprintf("%v %s>%s %s %s", c.Calling.Kind, c.Calling.Id, c.Called.Id, c.LastRedirection.GetId(), ticketIn(c.Data))
			}
			return true
		})
		if got != x[2] {
			t.Errorf("%s: Delivered has %q, want %q", x[0], got, x[2])
		}
	}
}

// standbyState has none of a standby's events.
type standbyState struct{ serverState }

func (standbyState) Applied(string) (some, all bool) { return false, false }

func TestStandbyKeepsTheDialogOfACallThatEndsDuringAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsoleOf(t, standbyState{})
		k.conn.SetSink(nil)
		k.play(k.answerQueries(trunkEvents(t, "far-busy", "east"))...)
		k.conn.SetSink(k)
		synctest.Wait()
		if !slices.ContainsFunc(k.facts, func(f *fsmpb.Fact) bool { return f.GetDialog().GetId() != 0 }) {
			t.Errorf("the backlog has no dialog: %v", k.facts)
		}
	})
}
