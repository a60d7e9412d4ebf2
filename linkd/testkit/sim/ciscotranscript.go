package sim

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/ciscoapp"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// This file turns the messages of GED-188 into the form that the control node's
// comparison uses.

// Values of GED-188.
const (
	ciscoNoCall        = 0xffffffff
	ciscoSnapshotCause = 61
	ciscoTextEvent     = 5 // SystemEventID
	ciscoTagInstrument = 6
	ciscoTagANI        = 8
	ciscoTagDNIS       = 10
	ciscoTagDialled    = 11
	ciscoTagPartyCall  = 39
)

// openingNames lists the fields that repeat the device by which BEGIN_CALL_EVENT has named a call. The
// opening state of a new connection may choose another one. The model application checks them.
var openingNames = map[string][]uint16{
	"CALL_CLEARED_EVENT": {25}, "END_CALL_EVENT": {25}, "CALL_DATA_UPDATE_EVENT": {25, 47},
}

// requested lists the fields that only the requesting cluster knows, by the station that requests the
// call. A response can name a call before the switch's events do, so BEGIN_CALL_EVENT has the
// request's destination as DNIS and dialled number. The values are the start of that destination.
var requested = map[string]string{requester: requestPrefix, deskAgent: deskColleague}

// withoutRequested removes those fields from a message, if they agree with the request.
func withoutRequested(m ciscoapp.Message) ciscoapp.Message {
	i := slices.IndexFunc(m.Floating, func(f ciscoapp.Field) bool { return f.Tag == ciscoTagANI })
	if m.Name != "BEGIN_CALL_EVENT" || i < 0 {
		return m
	}
	if destination, ok := requested[ciscoText(m.Floating[i])]; ok {
		m.Floating = slices.DeleteFunc(slices.Clone(m.Floating), func(f ciscoapp.Field) bool {
			return (f.Tag == ciscoTagDNIS || f.Tag == ciscoTagDialled) && strings.HasPrefix(ciscoText(f), destination)
		})
	}
	return m
}

func ciscoText(f ciscoapp.Field) string { return strings.TrimRight(string(f.Data), "\x00") }

// ciscoTranscriber notes the events of a GED-188 client.
type ciscoTranscriber struct {
	*streams.Transcript
	allEvents bool
	diverted  map[uint32]bool // calls whose last event took them away from a DN
}

func newCiscoTranscriber(t *streams.Transcript, allEvents bool) *ciscoTranscriber {
	return &ciscoTranscriber{t, allEvents, map[uint32]bool{}}
}

// endsUnobserved follows the calls, and reports whether m is part of the end of one that was diverted
// to an unmonitored device. It ends by a timer, or earlier if the switch is seen to reuse its ID.
func (t *ciscoTranscriber) endsUnobserved(m ciscoapp.Message) bool {
	call := m.Numbers["ConnCallID"]
	switch m.Name {
	case "CALL_CONNECTION_CLEARED_EVENT", "CALL_CLEARED_EVENT", "END_CALL_EVENT", "CALL_DATA_UPDATE_EVENT":
		return t.diverted[call]
	case "BEGIN_CALL_EVENT":
	default:
		t.diverted[call] = t.allEvents && m.Name == "CALL_DIVERTED_EVENT"
	}
	return false
}

// checkOf returns the check whose exception would exempt m from the comparison, if there is one.
func (t *ciscoTranscriber) checkOf(m ciscoapp.Message) promise.Check {
	if t.endsUnobserved(m) {
		return promise.SameUnobservedEnds
	}
	return ""
}

// namesIn returns the values of the fields in openingNames and requested. Generated names are left out, because
// they have each cluster's call ID.
func namesIn(m ciscoapp.Message) string {
	var names []string
	for _, f := range m.Floating {
		isDestination := m.Name == "BEGIN_CALL_EVENT" && (f.Tag == ciscoTagDNIS || f.Tag == ciscoTagDialled)
		if (isDestination || slices.Contains(openingNames[m.Name], f.Tag)) && !strings.HasPrefix(ciscoText(f), "call") {
			names = append(names, ciscoText(f))
		}
	}
	return strings.Join(names, " ")
}

// add is the client's Tap.
func (t *ciscoTranscriber) add(opening int, m ciscoapp.Message) {
	if strings.HasSuffix(m.Name, "_CONF") || m.Numbers["EventCause"] == ciscoSnapshotCause {
		return
	}
	if m.Name == "SYSTEM_EVENT" {
		reportsGap := func(f ciscoapp.Field) bool { return strings.Contains(ciscoText(f), "events were lost") }
		if m.Numbers["SystemEventID"] == ciscoTextEvent && slices.ContainsFunc(m.Floating, reportsGap) {
			t.NoteGap()
		}
		return
	}
	out := streams.Message{Kind: m.Name, Check: t.checkOf(m), Detail: streams.Detail{Check: promise.SameCiscoNames, Text: namesIn(m)}}
	m = withoutRequested(m)
	text := []string{m.Name}
	for _, name := range slices.Sorted(maps.Keys(m.Numbers)) {
		switch n := m.Numbers[name]; {
		case strings.HasSuffix(name, "CallID") && n != ciscoNoCall:
			out.Calls, text = append(out.Calls, fmt.Sprint(n)), append(text, name)
			if name == "ConnCallID" || name == "PrimaryCallID" {
				out.Stream = streams.Stream{Name: "call", Call: fmt.Sprint(n)}
			}
		case name != "MonitorID":
			text = append(text, fmt.Sprint(name, "=", n))
		}
	}
	for _, f := range m.Floating {
		value := ciscoText(f)
		if slices.Contains(openingNames[m.Name], f.Tag) {
			value = "as in BEGIN_CALL_EVENT"
		} else if id, generated := strings.CutPrefix(value, "call"); generated {
			out.Calls, value = append(out.Calls, id), "call#"
		} else if f.Tag == ciscoTagPartyCall {
			out.Calls, value = append(out.Calls, fmt.Sprint(binary.BigEndian.Uint32(f.Data))), "#"
		} else if f.Tag == ciscoTagInstrument && m.Name == "AGENT_STATE_EVENT" {
			out.Stream = streams.Stream{Name: "agent at " + value, Restated: true}
		}
		text = append(text, fmt.Sprintf("%d:%q", f.Tag, value))
	}
	if m.Name == "BEGIN_CALL_EVENT" || m.Name == "CALL_DATA_UPDATE_EVENT" {
		out.Stream.Name, out.Stream.Restated = "context of call", true
	}
	out.Text = strings.Join(text, " ")
	t.Add(opening, out)
}
