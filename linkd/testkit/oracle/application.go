package oracle

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// switchStream has an application's reports that the switch is down or up again.
const switchStream = "switch"

// agentStream starts the name of the stream of an application's events about one agent.
const agentStream = "agent at "

// AddApplicationEvent notes the body of an event of /v1/events. A cursor permits no duplicate, so all
// events count as those of one connection.
func (t *Transcript) AddApplicationEvent(body string) {
	var event map[string]any
	if err := json.Unmarshal([]byte(body), &event); err != nil {
		t.Add(1, Message{Text: body})
		return
	}
	if event["type"] == "reset" {
		if event["reason"] != "start" {
			t.NoteGap()
		}
		return
	}
	m := Message{Stream: Stream{Name: switchStream}, Kind: fmt.Sprint(event["type"]), Check: promise.SameSwitchStates}
	delete(event, "id")
	if agent, ok := event["agent"].(map[string]any); ok {
		m.Stream.Name, m.Check = fmt.Sprint(agentStream, agent["dn"]), ""
		delete(agent, "since") // it may be when each cluster started; the client checks it against the events' times
	}
	m.takeTimes(event, "time")
	if call, ok := event["call"].(map[string]any); ok {
		m.Stream, m.Check = Stream{Name: "call", Call: fmt.Sprint(call["id"])}, ""
		if t.endsUnobserved(call) {
			m.Check = promise.SameUnobservedEnds
		}
		dropSequenceJumps(event)
		dropSequenceJumps(call)
		m.takeTimes(call, "began", "answered", "ended", "wait_ms", "talk_ms", "hold_ms")
		visits, _ := call["visits"].([]any)
		for _, v := range visits {
			visit, _ := v.(map[string]any)
			m.takeTimes(visit, "entered", "wait_ms", "talk_ms")
		}
		if ids, ok := call["switch_call_ids"].([]any); ok && t.IDsPerLink { // two calls may share an ID on one link only
			call["switch_call_ids"] = len(ids) > 0
		}
		for _, field := range []string{"id", "into", "continues", "consulted_from"} {
			if id, ok := call[field].(string); ok {
				m.Calls, call[field] = append(m.Calls, id), "#"
			}
		}
	}
	text, _ := json.Marshal(event) // it came from JSON
	m.Text = string(text)
	t.Add(1, m)
}

// dropSequenceJumps undoes the jumps that a long quorum loss causes in a live call's sequence. The control node has
// no such loss.
func dropSequenceJumps(object map[string]any) {
	const jump = 1_000_000
	if sequence, ok := object["sequence"].(float64); ok {
		object["sequence"] = int(sequence) % jump
	}
}

// passingState is how soon the next state follows if an agent is in one only in passing.
const passingState = 250 * time.Millisecond

// isPassing reports whether the first of an application's messages about an agent is such a state.
func isPassing(messages []receipt) bool {
	return len(messages) > 1 && len(messages[0].times) > 0 && messages[1].times[0]-messages[0].times[0] < passingState
}

// onlyPassesIn reports whether one side starts with a passing state that the other lacks. An equal state of
// the other side may be the one in which the first side settles.
func onlyPassesIn(side, other []receipt) bool {
	if !isPassing(side) {
		return false
	}
	if side[0].text != other[0].text {
		return true
	}
	for isPassing(side) {
		side = side[1:]
	}
	return !isPassing(other) && side[0].text == other[0].text
}

// precedesWrapUp reports whether one side starts with ready and a wrap-up, and the other with only the wrap-up.
func precedesWrapUp(side, other []receipt) bool {
	return len(side) > 1 && side[0].hasState("ready") && side[1].hasState("wrap_up") && other[0].hasState("wrap_up")
}

func (r receipt) hasState(state string) bool { return strings.Contains(r.text, `"state":"`+state+`"`) }

// skippedReady counts the messages at the start of want that got lacks if its agent has stayed busy after a call:
// ready, and the busy of a following call. before has the earlier messages.
func skippedReady(before, got, want []receipt) int {
	afterCall := !startsWith(got, "busy") // which would be no change
	if len(before) > 0 {
		afterCall = before[len(before)-1].hasState("busy")
	}
	var skipped []string
	switch {
	case afterCall && startsWith(want, "ready", "busy"):
		skipped = []string{"ready", "busy"}
	case afterCall && startsWith(want, "ready") && len(want) > 1:
		skipped = []string{"ready"}
	}
	if len(want) <= len(got) || startsWith(got, skipped...) {
		return 0
	}
	return len(skipped)
}

// briefReady counts the messages at the start of got by which its agent was ready after a call, for less than
// the wait for a wrap-up, while want's has stayed busy.
func briefReady(before, got, want []receipt) int {
	if !isPassing(got) {
		return 0
	}
	return skippedReady(before, want, got)
}

func startsWith(messages []receipt, states ...string) bool {
	return len(messages) >= len(states) && slices.EqualFunc(messages[:len(states)], states, receipt.hasState)
}

// withoutExcusedStates drops the states that only one side of an agent's stream has, as far as the terms allow.
func withoutExcusedStates(got, want []receipt, terms *promise.Terms) (keptGot, keptWant []receipt) {
	for {
		if n := skippedReady(keptWant, got, want); n > 0 && terms.Waives(promise.ReadyAfterCall) {
			want = want[n:]
			continue
		}
		if n := briefReady(keptGot, got, want); n > 0 && terms.Waives(promise.BusyUntilWrapUp) {
			got = got[n:]
			continue
		}
		if len(got) == 0 || len(want) == 0 {
			break
		}
		switch {
		case precedesWrapUp(got, want) && terms.Waives(promise.BusyUntilWrapUp):
			got = got[1:]
		case onlyPassesIn(got, want) && terms.Waives(promise.SamePassingStates):
			got = got[1:]
		case onlyPassesIn(want, got) && terms.Waives(promise.SamePassingStates):
			want = want[1:]
		default:
			keptGot, got = append(keptGot, got[0]), got[1:]
			keptWant, want = append(keptWant, want[0]), want[1:]
		}
	}
	return append(keptGot, got...), append(keptWant, want...)
}

// endsUnobserved follows a call, and reports whether it has ended after all DNs had left it.
func (t *Transcript) endsUnobserved(call map[string]any) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	id := fmt.Sprint(call["id"])
	if call["ended"] != nil {
		return t.unobserved[id]
	}
	if t.unobserved == nil {
		t.unobserved = map[string]bool{}
	}
	parties, _ := call["parties"].([]any)
	t.unobserved[id] = !slices.ContainsFunc(parties, func(p any) bool {
		party, _ := p.(map[string]any)
		return party["dn"] == true && party["state"] != "left"
	})
	return false
}

// takeTimes moves an object's times and durations in milliseconds to m.Times.
func (m *Message) takeTimes(object map[string]any, fields ...string) {
	for _, field := range fields {
		switch value := object[field].(type) {
		case float64:
			m.Times, object[field] = append(m.Times, time.Duration(value)*time.Millisecond), "#"
		case string:
			if at, err := time.Parse(time.RFC3339, value); err == nil {
				m.Times, object[field] = append(m.Times, at.Sub(time.Unix(0, 0))), "#"
			}
		}
	}
}
