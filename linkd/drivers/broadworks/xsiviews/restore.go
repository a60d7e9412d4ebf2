package xsiviews

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Restore takes the views and positions in the notes of earlier leaders. It must precede the first event.
func (vs *Views) Restore(notes map[string]string) {
	for key, value := range notes {
		var n halfNote
		if device, ok := strings.CutPrefix(key, headKey); ok {
			vs.notesOf(device).head = value
		} else if device, ok := strings.CutPrefix(key, leftKey); ok {
			vs.notesOf(device).left = value
		} else if strings.HasPrefix(key, halfKey) && json.Unmarshal([]byte(value), &n) == nil {
			vs.notesOf(n.Device).halves[n.ID] = n
		}
	}
	for device, notes := range vs.written {
		if !vs.restoreDevice(device, notes) {
			vs.changed[device] = true // which deletes them
		}
	}
}

// restoreDevice reports whether a device's notes are complete and current, and takes them if so.
func (vs *Views) restoreDevice(device string, notes *deviceNotes) bool {
	var head headNote
	var left [][]string
	if json.Unmarshal([]byte(notes.head), &head) != nil || notes.left != "" && json.Unmarshal([]byte(notes.left), &left) != nil {
		return false
	}
	if !vs.o.State.Wanted(device) || head.Halves != len(notes.halves) || !head.Orders[""].isAt(vs.o.State.LastEvent(device)) {
		return false
	}
	v := &view{
		whole: head.Whole, conferenceOver: head.ConferenceOver, mayHaveLeft: head.MayHaveLeft, expected: head.Expected,
		agentKnown: head.AgentKnown, queues: head.Queues,
	}
	if c := head.Conference; c != nil {
		v.conference = &conference{members: c.Members, held: c.Held, supervised: c.Supervised}
	}
	if agent := new(fsmpb.Agent); head.Agent != nil && proto.Unmarshal(head.Agent, agent) == nil {
		v.agent = agent
	}
	for _, n := range slices.SortedFunc(maps.Values(notes.halves), func(a, b halfNote) int { return a.Rank - b.Rank }) {
		n.addTo(v)
	}
	for _, ids := range left {
		if len(ids) > 0 {
			v.left = append(v.left, &half{tracking: ids[0], formerly: ids[1:]})
		}
	}
	vs.byDevice[device] = v
	for tracking, callID := range head.Barged {
		vs.barged[tracking] = barge{device, callID}
	}
	for _, name := range head.Services {
		vs.services[service{device, eventOf(name)}] = true
	}
	for p, position := range head.Orders {
		vs.positions[Stream{device, p}] = position
	}
	return true
}
