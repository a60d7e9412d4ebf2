package freeswitch

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/esl"
)

// withPauses returns the events of a server that stops before each hang-up, bridge and exit from a queue. It
// does not stop while the timer runs after which an application counts as a party.
func withPauses(events []esl.Event, pause time.Duration) (slow []esl.Event) {
	p, delay := modelOf(newCluster(), "acme.test"), time.Duration(0)
	isAnswerTimer := func(key string) bool { return strings.Contains(key, "/answer/") }
	for _, e := range events {
		decides := e.Name() == "CHANNEL_HANGUP" || e.Name() == "CHANNEL_BRIDGE" || e["CC-Action"] == "member-queue-end"
		if decides && !slices.ContainsFunc(slices.Collect(maps.Keys(p.Notes())), isAnswerTimer) {
			delay += pause
		}
		p.Take(e)
		late := maps.Clone(e)
		late["Event-Date-Timestamp"] = strconv.FormatInt(e.Time().Add(delay).UnixMicro(), 10)
		slow = append(slow, late)
	}
	return slow
}

// callEventsOf describes the call events for CSTA clients. It omits Retrieved, which a late hang-up on hold adds.
func callEventsOf(events []esl.Event) string {
	var all []string
	p := modelOf(newCluster(), "acme.test")
	p.Emit = func(f *fsmpb.Fact) {
		if e := f.GetCall(); e.GetVia() != "" && e.Type != fsmpb.EventType_RETRIEVED {
			all = append(all, strings.ToLower(e.Type.String())+" "+e.Subject.Device)
		}
	}
	for _, e := range events {
		p.Take(e)
	}
	return strings.Join(all, ", ")
}

func TestPausesOfTheServerChangeNoCall(t *testing.T) {
	names := slices.Collect(maps.Keys(flows))
	for name := range recordFlows {
		names = append(names, "records/"+name)
	}
	result := func(events []esl.Event) string { return recordsOf(t, events) + "\n" + callEventsOf(events) }
	for _, name := range short.First(names) {
		events := parseEvents(load(t, name))
		want := result(events)
		for _, pause := range []time.Duration{300 * time.Millisecond, 5 * time.Second} {
			if got := result(withPauses(events, pause)); got != want {
				t.Errorf("%s, with pauses of %v:\n got %s\nwant %s", name, pause, got, want)
			}
		}
	}
}

func TestAnswerAfterTheCallersHangupConnectsNoParty(t *testing.T) {
	events := parseEvents(load(t, "inbound-hold"))
	index := func(name, direction string) int {
		return slices.IndexFunc(events, func(e esl.Event) bool { return e.Name() == name && e["Call-Direction"] == direction })
	}
	answer := index("CHANNEL_ANSWER", "outbound")
	late := []esl.Event{events[index("CHANNEL_HANGUP", "inbound")], events[answer], events[index("CHANNEL_HANGUP", "outbound")]}
	const want = "delivered 101, connection_cleared 5559001, connection_cleared 101"
	if got := callEventsOf(slices.Concat(events[:answer], late)); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}
