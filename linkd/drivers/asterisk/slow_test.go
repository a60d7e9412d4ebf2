package asterisk

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/ami"
)

// wholeCalls returns the events of every recording of whole calls, by name.
func wholeCalls(t *testing.T) map[string][]*ami.Message {
	all := make(map[string][]*ami.Message)
	for _, name := range everyRecording() {
		all[name] = eventsOf(t, name)
	}
	for name := range recordFlows {
		all["records/"+name] = recordFlow(t, name)
	}
	return all
}

// stamped returns a copy of an event with another time.
func stamped(m *ami.Message, at time.Time) *ami.Message {
	headers := slices.Clone(m.Headers)
	for i, h := range headers {
		if h.Key == "Timestamp" {
			headers[i].Value = fmt.Sprintf("%d.%06d", at.Unix(), at.Nanosecond()/1000)
		}
	}
	return &ami.Message{Headers: headers}
}

// decides reports whether an event explains earlier ones.
func decides(m *ami.Message) bool {
	return slices.Contains([]string{"AttendedTransfer", "BlindTransfer", "Pickup", "AgentComplete"}, m.Event()) || m.Get("Variable") == queueStatusVariable
}

// awaitsApplication reports whether the timer runs after which an application counts as a party.
func (s *scene) awaitsApplication() bool {
	if due, _ := s.p.NextDue(); due.IsZero() {
		return false
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.p.Notes())), func(key string) bool { return strings.Contains(key, "/answer/") })
}

// result describes the events for CSTA clients, the records, and the number of calls that are left.
func (s *scene) result() []string {
	return append(s.forClients(), s.endedWithParties(), fmt.Sprint(s.state.View().CallCount()))
}

func TestPausesOfTheServerChangeNoCall(t *testing.T) {
	for name, events := range short.FirstNamed(wholeCalls(t)) {
		want := followingScene(t, scope{}).play(events).result()
		for _, pause := range []struct{ deciding, other time.Duration }{{300 * time.Millisecond, 300 * time.Millisecond}, {5 * time.Second, 0}} {
			s, delay := followingScene(t, scope{}), time.Duration(0)
			for _, m := range events {
				if decides(m) {
					delay += pause.deciding
					s.continueFromNotes()
				} else if !s.awaitsApplication() {
					delay += pause.other
				}
				s.play([]*ami.Message{stamped(m, m.Time().Add(delay))})
			}
			if got := s.result(); !slices.Equal(got, want) {
				t.Errorf("%s, with pauses of %v:\n%s", name, pause.deciding, differing(got, want))
			}
		}
	}
}

// withLateTransfer moves the AttendedTransfer at one index behind the event at another, together with the
// transferer's Hangup events.
func withLateTransfer(events []*ami.Message, from, to int) []*ami.Message {
	transferer := []string{events[from].Get("OrigTransfererUniqueid"), events[from].Get("SecondTransfererUniqueid")}
	var prompt, late []*ami.Message
	for _, m := range events[from : to+1] {
		if m == events[from] || m.Event() == "Hangup" && slices.Contains(transferer, m.Get("Uniqueid")) {
			late = append(late, stamped(m, events[to].Time().Add(time.Microsecond)))
		} else {
			prompt = append(prompt, m)
		}
	}
	return slices.Concat(events[:from], prompt, late, events[to+1:])
}

// sortedWords disregards the order in which a record's parties have joined.
func sortedWords(text string) []string {
	return slices.Sorted(strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(" []", r) }))
}

func TestOtherChannelsMayOvertakeATransfersEvent(t *testing.T) {
	for name, events := range wholeCalls(t) {
		from := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "AttendedTransfer" })
		if from < 0 || strings.Contains(name, "recall") { // the thread that reports the transfer makes the recall
			continue
		}
		want := followingScene(t, scope{}).play(events).endedWithParties()
		for to := from + 1; to < len(events) && events[to].Time().Sub(events[from].Time()) <= 5*time.Second; to++ {
			if !slices.Contains([]string{"BridgeEnter", "DialBegin", "DialEnd", "HangupRequest", "Hangup"}, events[to].Event()) {
				continue
			}
			if name == "transfer-before-bridge" && events[to].Event() == "Hangup" {
				break // only the transfer's event shows that the target has reached the caller
			}
			s := followingScene(t, scope{}).play(withLateTransfer(events, from, to))
			if got := s.endedWithParties(); !slices.Equal(sortedWords(got), sortedWords(want)) || s.state.View().CallCount() > 0 {
				t.Errorf("%s, behind %s of %s:\n got %s\nwant %s", name, events[to].Event(), events[to].Get("Channel"), got, want)
				break
			}
		}
	}
}

func TestQueueExitThatNoEventExplainsIsReportedAtOnce(t *testing.T) {
	for want, events := range map[string][]*ami.Message{
		"(7501 diverted)": recordFlow(t, "redirected-from-queue-to-menu"),
		"(7101 exited)":   eventsOf(t, "flows/queue-left-by-a-key-for-a-callback"),
	} {
		got := followingScene(t, scope{}).play(events[:indexOf(t, events, "QueueCallerLeave", "")+1]).ended()
		if !strings.Contains(got[0], want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// moved returns events with the one at an index at another.
func moved(events []*ami.Message, from, to int) []*ami.Message {
	return slices.Insert(slices.Delete(slices.Clone(events), from, from+1), to, events[from])
}

func TestRacingEventsChangeNoRecord(t *testing.T) {
	for _, x := range []struct{ name, event, channel, overtakes string }{
		{"queue-times-out-to-menu", "HangupRequest", "PJSIP/trunk", "VarSet"},
		{"call-back", "QueueCallerJoin", "", "DialBegin"},
	} {
		events := recordFlow(t, x.name)
		events = moved(events, indexOf(t, events, x.event, x.channel), indexOf(t, events, x.overtakes, ""))
		if got := followingScene(t, scope{}).play(events).endedWithParties(); got != recordFlows[x.name] {
			t.Errorf("%s:\n got %s\nwant %s", x.name, got, recordFlows[x.name])
		}
	}
}

func TestCallerWhoHangsUpAfterTheDialplanHasNotAbandoned(t *testing.T) {
	events := recordFlow(t, "rings-out-to-menu")
	events = moved(events, indexOf(t, events, "SoftHangupRequest", ""), indexOf(t, events, "HangupRequest", ""))
	followingScene(t, scope{}).play(events).expectRecords("dialplan first", `inbound 5553100>5559300 no_answer "Pat Caller"`)
}

func TestAnswerAfterTheCallersHangupConnectsNoParty(t *testing.T) {
	events := recordFlow(t, "withheld")
	answer := indexOf(t, events, "DialEnd", "")
	events = moved(events, indexOf(t, events, "HangupRequest", "PJSIP/trunk"), answer)
	events = moved(events, indexOf(t, events, "Hangup", "PJSIP/trunk"), answer+1)
	s := followingScene(t, scope{}).play(events)
	s.expectRecords("late answer", "inbound >5559500 abandoned withheld")
	got := slices.DeleteFunc(s.told, func(line string) bool { return !strings.HasSuffix(line, "/1501") })
	if want := []string{"delivered a/1501", "connection_cleared a/1501"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMemberMayDeclineBeforeTheQueueReportsItsDial(t *testing.T) {
	events := eventsOf(t, "queue-local-busy")
	events = moved(events, indexOf(t, events, "DialBegin", "PJSIP/trunk"), indexOf(t, events, "DialEnd", "Local/1013"))
	followingScene(t, scope{}).play(events).expectRecords("late dial", "inbound 5550100>7001 answered by 1014 (7001 answered)")
}

func TestCallBackIsUnansweredUntilTheCustomerAnswers(t *testing.T) {
	events := recordFlow(t, "call-back-rings-both")
	answer := slices.IndexFunc(events, func(m *ami.Message) bool {
		return strings.HasPrefix(m.Get("Channel"), "PJSIP/trunk") && m.Get("ChannelStateDesc") == "Up"
	})
	events = slices.Concat(events[:answer], events[indexOf(t, events, "HangupRequest", "PJSIP/1601"):])
	followingScene(t, scope{}).play(events).expectRecords("agent alone", "outbound 95556100>7600 no_answer (7600 answered)")
}

func TestClickToCallMayDialBeforeItsAnswerIsReported(t *testing.T) {
	s := followingScene(t, scope{}).play(recordFlow(t, "dial-overtakes-the-answer"))
	originated, delivered := slices.Index(s.told, "originated a/1201"), slices.Index(s.told, "delivered a/95552309")
	if originated < 0 || delivered < originated {
		t.Errorf("the call must be originated and then delivered: %q", s.told)
	}
}

func TestCalleeThatACommandHangsUpIsNotDiverted(t *testing.T) {
	events := slices.DeleteFunc(recordFlow(t, "client-clears-callee"), func(m *ami.Message) bool {
		return m.Get("Variable") == clearedVariable // it is set only for a switch with a journal
	})
	events = moved(events, indexOf(t, events, "Hangup", "PJSIP/1402"), indexOf(t, events, "BridgeLeave", "PJSIP/1402")+1)
	s := followingScene(t, scope{}).play(events)
	if !slices.Contains(s.told, "connection_cleared a/1402") {
		t.Errorf("the connection of 1402 must be cleared: %q", s.told)
	}
}
