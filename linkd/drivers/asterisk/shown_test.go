package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// recordFlows has the records of the calls in testdata/records, which Asterisk 22 reported with channelvars.
var recordFlows = map[string]string{
	"caller-leaves-during-announcement": `inbound 5555100>5559500 abandoned (7500 abandoned) "Pat Caller" [7500 1501] hangup=5555100`,
	"client-clears-agent":               `inbound 5553100>5559300 answered by 1301 (7300 answered) "Pat Caller" [7300 1301] hangup=1301`,
	"client-clears-callee":              `internal 1401>1402 answered by 1402 [1401 1402] hangup=1402`,
	"feature-code":                      `internal 1101>*45 unknown [1101] hangup=`,
	"mailbox-behind-local":              `inbound 5554100>5559400 voicemail "Pat Caller" [1402] hangup=5554100`,
	"mailbox-by-prefix":                 `internal 1301>*1302 voicemail [1301 1302] hangup=1301`,
	"missing-mailbox":                   `inbound 5555100>5559500 no_answer "Pat Caller" [] hangup=`,
	"nameless-caller-is-transferred":    `inbound 5551100>5559100 answered by 1101; internal 1101>1102 transferred by 1102 into #1 [1101 1102 1103] hangup=5551100`,
	"rings-out-to-announcement":         `inbound 5556100>5559600 no_answer "Pat Caller"; internal 1602>1601 no_answer [1602 1601] hangup=`,
	"route-answers-first":               `inbound >5559100 answered by 1101 withheld [1101] hangup=5551100`,
	"route-resets-presentation":         `inbound >5559200 answered by 1201 withheld [1201] hangup=5552100`,
	"straight-to-mailbox":               `inbound 5552100>5559200 voicemail "Pat Caller" [1201] hangup=5552100`,
	"transferred-caller-is-cut-off":     `inbound 5552100>5559200 answered by 1201 "Pat Caller" [1201] hangup=`,
	"withheld":                          `inbound >5559500 answered by 1501 withheld [1501] hangup=5555100`,

	// These have no channelvars.
	"call-back":                        `outbound 1101>95551100 answered by 95551100 (7100 answered) [7100 1101] hangup=1101`,
	"call-back-rings-three":            `outbound 1202>95552100 answered by 95552100 (7200 answered) [7200 1202 1201 1203] hangup=95552100`,
	"call-back-in-vain":                `outbound 1301>95553100 no_answer (7300 answered) [7300 1301] hangup=1301`,
	"call-back-finds-no-agent":         `outbound > no_answer (7400 abandoned) [7400 1401] hangup=`,
	"call-back-rings-no-agent":         `outbound > no_answer (7100 timed_out) [7100] hangup=`,
	"call-back-reaches-customer-first": `outbound 95555100>7500 answered by 1501 (7500 answered) [7500 1501] hangup=1501`,
	"call-back-rings-both":             `outbound 95556100>7600 answered by 1601 (7600 answered) [7600 1601] hangup=1601`,
	"phone-replaces-another":           `inbound 5556100>5559600 answered by 1601 "Pat Caller" [1601 1602] hangup=5556100`,
	"queue-times-out-to-menu":          `inbound 5552100>5559200 abandoned (7201 timed_out) "Pat Caller" [7201] hangup=5552100`,
	"redirected-from-queue-to-menu":    `inbound 5555100>5559500 abandoned (7501 diverted) "Pat Caller" [7501] hangup=5555100`,
	"rings-out-to-congestion":          `inbound 5551100>5559100 failed "Pat Caller" [1101] hangup=`,
	"rings-out-to-menu":                `inbound 5553100>5559300 abandoned "Pat Caller" [1301] hangup=5553100`,

	// These visits have the results of Asterisk's queue_log.
	"hangup-overtakes-timeout":         `inbound 5551100>5559100 abandoned (7101 timed_out) "Pat Caller" [7101] hangup=5551100`,
	"hangup-overtakes-ringing-timeout": `inbound 5552100>5559200 abandoned (7201 timed_out) "Pat Caller" [7201 1201 1202 1203] hangup=5552100`,
	"hangup-overtakes-key":             `inbound 5554100>5559400 abandoned (7401 exited) "Pat Caller" [7401] hangup=5554100`,
	"hangup-overtakes-answer":          `inbound 5556100>5559600 abandoned (7601 answered) "Pat Caller" [7601 1603 1601 1602] hangup=5556100`,
}

func recordFlow(t *testing.T, name string) (events []*ami.Message) {
	for block := range strings.SplitSeq(strings.TrimSpace(unzip(t, "testdata/records/"+name+".txt.gz")), "\r\n\r\n") {
		m, err := ami.Parse(block)
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, m)
	}
	return events
}

// endedWithParties is ended, followed by the last record's DNs and the party that hung up.
func (s *scene) endedWithParties() string {
	var last *fsmpb.CallRecord
	for x := range s.state.View().JournalAfter("pbx", 0) {
		if c := fsm.EventOf(x).Call; c.GetEnded() {
			last = c
		}
	}
	var dns []string
	for _, p := range last.GetParties() {
		if p.Dn {
			dns = append(dns, p.Device)
		}
	}
	return fmt.Sprintf("%s %v hangup=%s", strings.Join(s.ended(), "; "), dns, last.GetHungUpBy())
}

func TestRecordStatesOnlyWhatAsteriskHasShown(t *testing.T) {
	for name, want := range recordFlows {
		for _, restores := range []bool{false, true} {
			s := followingScene(t, scope{})
			for _, m := range recordFlow(t, name) {
				s.play([]*ami.Message{m})
				if restores {
					s.continueFromNotes()
				}
			}
			if got := s.endedWithParties(); got != want {
				t.Errorf("%s, from checkpoints %t:\n got %s\nwant %s", name, restores, got, want)
			}
		}
	}
}

// continueFromNotes leaves the model only those details of its calls that a restarted node would have.
func (s *scene) continueFromNotes() {
	known, _ := callgraph.Restore(s.p.Notes(), s.p.Directory)
	known.TakeUnreplicated(s.p.Graph)
	s.p.TakeCheckpoint(known, true)
}

// showsCaller reports whether any fact has the calling party without withholding it.
func (k *console) showsCaller() bool {
	return slices.ContainsFunc(k.facts, func(f *fsmpb.Fact) bool {
		e := f.GetCall()
		return e.GetCalling() != nil && len(e.Withheld) == 0
	})
}

func TestPresentationInEventsReplacesTheQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, events := newConsoleOf(t, followingState{}), recordFlow(t, "straight-to-mailbox")
		k.values[events[0].Get("Uniqueid")+" "+presentationVariable] = "prohib"
		k.play(events...)
		for _, f := range k.facts {
			if len(f.GetCall().GetWithheld()) > 0 {
				t.Fatalf("the response has withheld the caller: %v", f)
			}
		}
		if !k.showsCaller() {
			t.Error("no fact has the caller")
		}
	})
}

func TestQueryAfterTheRoutesResetShowsNoWithheldNumber(t *testing.T) {
	for _, name := range []string{"route-resets-presentation", "route-answers-first"} {
		synctest.Test(t, func(t *testing.T) {
			k, events := newConsoleOf(t, followingState{}), recordFlow(t, name)
			caller := events[0].Get("Uniqueid")
			k.values[caller+" "+presentationVariable], k.values[caller+" "+savedPresentationVariable] = "allowed_not_screened", "prohib_passed_screen"
			for _, m := range events[:indexOf(t, events, "HangupRequest", "")] {
				m.Headers = slices.DeleteFunc(m.Headers, func(h ami.Header) bool { return h.Key == "ChanVariable" })
				k.play(m)
			}
			if len(k.facts) < 3 || k.showsCaller() {
				t.Errorf("%s: %v", name, k.facts)
			}
		})
	}
}

func TestLateEventsKeepTheirIntervals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, events := newConsoleOf(t, followingState{}), recordFlow(t, "withheld")
		k.play(events[0])
		time.Sleep(3500 * time.Millisecond)
		k.play(events[1:]...)
		dates := make(map[fsmpb.EventType]time.Duration)
		for _, f := range k.facts {
			dates[f.GetCall().GetType()] = time.Duration(f.Arrived)
		}
		if rang := dates[fsmpb.EventType_ESTABLISHED] - dates[fsmpb.EventType_DELIVERED]; rang.Round(100*time.Millisecond) != time.Second {
			t.Errorf("the phone rang for 1 s, and the facts are %v apart", rang)
		}
	})
}

func TestClearConnectionMarksItsParty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, events := newConsoleOf(t, followingState{}), recordFlow(t, "withheld")
		k.play(events[:indexOf(t, events, "HangupRequest", "")]...)
		dial := events[indexOf(t, events, "DialBegin", "")]
		phone := dial.Get("DestUniqueid")
		k.request(fsmpb.Service_CLEAR_CONNECTION, dial.Get("Uniqueid"), endpointOf(dial.Get("DestChannel")), "")
		k.expect("ClearConnection", "Setvar "+phone+" HOLDLINE_CLEARED 1", "Hangup "+phone+" 16")
	})
}

func TestRefusalMayPrecedeItsDial(t *testing.T) {
	const name = "flows/outbound-wrong-number"
	events := eventsOf(t, name)
	dial, refusal := indexOf(t, events, "DialBegin", ""), indexOf(t, events, "HangupRequest", "")
	events = slices.Concat(events[:dial], events[dial+1:refusal+1], events[dial:dial+1], events[refusal+1:])
	followingScene(t, scope{}).play(events).expectRecords(name, flows[name])
}

func TestReturnToTheSameQueueMayPrecedeItsTransfer(t *testing.T) {
	const name = "flows/blind-transfer-reported-late"
	events := rewritten(t, name, func(_ *ami.Message, h *ami.Header) {
		if h.Value == "7000" {
			h.Value = "7001"
		}
	})
	followingScene(t, scope{}).play(events).expectRecords(name, strings.ReplaceAll(flows[name], "7000", "7001"))
}

func TestDialplanWithholdsACallerThatItRejects(t *testing.T) {
	events := recordFlow(t, "missing-mailbox")
	events = slices.Concat(events[:1], events[indexOf(t, events, "SoftHangupRequest", ""):])
	for _, m := range events[1:] {
		m.Headers = slices.Insert(m.Headers, 1, ami.Header{Key: "ChanVariable", Value: presentationVariable + "=prohib"})
	}
	followingScene(t, scope{}).play(events).expectRecords("never answered", "inbound >5559500 no_answer withheld")
}

func TestCalleesHangupMayOvertakeThatOfAClearedCaller(t *testing.T) {
	const caller, callee = "PJSIP/1401", "PJSIP/1402"
	events := recordFlow(t, "client-clears-callee")
	find := func(typ, channel string) *ami.Message { return events[indexOf(t, events, typ, channel)] }
	mark := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Get("Variable") == clearedVariable })
	s := followingScene(t, scope{}).play(events[:mark])
	var types []fsmpb.EventType
	s.p.Emit = func(f *fsmpb.Fact) { types = append(types, f.GetCall().GetType()) }
	s.play([]*ami.Message{
		eventWith("VarSet", "Timestamp", events[mark].Get("Timestamp"), "Uniqueid", find("Hangup", caller).Get("Uniqueid"), "Variable", clearedVariable, "Value", "1"),
		find("BridgeLeave", caller), find("BridgeLeave", callee), find("Hangup", callee), find("SoftHangupRequest", caller), find("Hangup", caller),
	})
	if slices.Contains(types, fsmpb.EventType_DIVERTED) || !slices.Contains(types, fsmpb.EventType_CALL_CLEARED) {
		t.Errorf("the call ends with %v", types)
	}
}
