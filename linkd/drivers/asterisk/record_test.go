package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// records plays events to a switch with a journal, and describes each ended call.
func records(t *testing.T, events []*ami.Message) (all []string) {
	t.Helper()
	s := newScene(t)
	s.put(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "pbx"}}}}})
	for _, m := range events {
		s.p.Take(m)
	}
	for x := range s.state.View().JournalAfter("pbx", 0) {
		if c := fsm.EventOf(x).Call; c.GetEnded() {
			all = append(all, strings.ToLower(fmt.Sprintf("%v %s>%s %v queue=%s by=%s hangup=%s", c.Direction, c.Calling, c.Called, c.Outcome, c.Queue, c.AnsweredBy, c.HungUpBy)))
		}
	}
	return all
}

func TestRecordedCallsHaveTheirOutcomes(t *testing.T) {
	for name, want := range map[string][]string{
		"call-forwarded-by-phone": {"internal 1003>1002 answered queue= by=1001 hangup=1003"},
		"call-no-answer-busy-cancel": {
			"internal 1003>1002 busy queue= by= hangup=", "internal 1003>1002 abandoned queue= by= hangup=1003", "internal 1003>1004 failed queue= by= hangup=",
		},
		"call-to-outside":      {"outbound 1001>95550199 answered queue= by=95550199 hangup=1001"},
		"queue-abandon":        {"inbound 5550100>7001 abandoned queue=7001 by= hangup=5550100"},
		"queue-answer":         {"inbound 5550100>7001 answered queue=7001 by=1001 hangup=5550100"},
		"queue-local-busy":     {"inbound 5550100>7001 answered queue=7001 by=1014 hangup=1014"},
		"queue-ring-no-answer": {"inbound 5550100>7001 answered queue=7001 by=1002 hangup=5550100"},
		"queue-timeout":        {"inbound 5550100>7100 no_answer queue=7003 by= hangup="},
		"ring-group-pickup":    {"outbound 1012>*81010 unknown queue= by= hangup=1012", "inbound 5550100>2001 answered queue= by=1012 hangup=1012"},
		"transfer-attended-phone-from-queue": {
			"internal 1001>1003 transferred queue= by=1003 hangup=", "inbound 5550100>7001 answered queue=7001 by=1001 hangup=5550100",
		},
		"transfer-blind-phone": {"inbound 5550100>1001 answered queue= by=1001 hangup=5550100"},
	} {
		events, _, _ := recorded(t, name)
		if got := records(t, events); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestDialTimeOutIsNoAnswerAlthoughTheCallerIsClearedFirst(t *testing.T) {
	events, _, _ := recorded(t, "call-no-answer-busy-cancel")
	cancel := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Get("DialStatus") == "CANCEL" })
	timeOut, err := ami.Parse("Event: DialEnd\r\nDialStatus: NOANSWER\r\nUniqueid: " + events[cancel].Get("Uniqueid") + "\r\nDestUniqueid: " + events[cancel].Get("DestUniqueid") +
		"\r\nChannel: " + events[cancel].Get("Channel") + "\r\nDestChannel: " + events[cancel].Get("DestChannel"))
	if err != nil {
		t.Fatal(err)
	}
	rings := slices.IndexFunc(events, func(m *ami.Message) bool {
		return m.Get("Uniqueid") == timeOut.Get("DestUniqueid") && m.Get("ChannelStateDesc") == "Ringing"
	})
	if got := records(t, slices.Insert(events, rings+1, timeOut))[1]; got != "internal 1003>1002 no_answer queue= by= hangup=" {
		t.Errorf("got %q", got)
	}
}

func TestMailboxAfterQueueTimeoutIsVoicemail(t *testing.T) {
	events, _, _ := recorded(t, "queue-timeout")
	left := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "QueueCallerLeave" })
	status, err := ami.Parse("Event: VarSet\r\nVariable: VMSTATUS\r\nValue: SUCCESS\r\nUniqueid: " + events[left].Get("Uniqueid"))
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"inbound 5550100>7100 voicemail queue=7003 by= hangup=5550100"}
	if got := records(t, slices.Insert(events, left+1, status)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
