package tracks_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// kind is what a switch reveals, and how the gap ends. It is a list of these words:
//
//	linkage    events other than exits, and snapshots, have linkage IDs
//	bare       snapshots name no parties
//	withheld   +1 withholds its number
//	other-link the gap ends on another link, whose IDs are swapped
//	late       snapshots come after the time for which events wait
//	lagging    the monitor of 200 loses its last events before the gap, and follows the other snapshots
//	second-gap another gap comes after the first snapshot
//	modelled   the relay is off
type kind string

func (k kind) is(word string) bool { return strings.Contains(string(k), word) }

// player plays one history on the state machine.
type player struct {
	*fsmtest.Rig
	kind
	swapped bool
	trace   *strings.Builder
}

func (p *player) id(slot int) string {
	if p.swapped {
		slot = slots - 1 - slot
	}
	return fmt.Sprint(slot + 1)
}

func (p *player) name(q party) *fsmpb.Party {
	if q == externalX && p.is("withheld") {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return state.DeviceParty(q.String())
}

// connection is the device in a connection ID. The switch picks a trunk for a withheld party.
func (p *player) connection(q party, linkage string) string {
	if !state.IsDevice(p.name(q)) {
		return "trunk " + linkage
	}
	return q.String()
}

// linkageOf is the linkage ID of the call in a slot after a move of a path. It names the call's start.
func linkageOf(part string, moves []*move, slot int) string {
	for i, m := range slices.Backward(moves) {
		if e := m.events; len(e) > 0 && e[0].slot == slot && strings.Contains(m.name, " calls ") {
			return fmt.Sprint(part, i)
		}
	}
	return ""
}

func (p *player) send(f *fsmpb.Fact) {
	p.Ordinal++
	f.Link, f.Epoch, f.Ordinal = p.Link, p.Epoch, p.Ordinal
	if res := p.Send(f); res.Err != nil {
		p.Fatal(res.Err)
	}
	p.log(f)
}

func (p *player) log(step any) {
	if p.trace == nil {
		return
	}
	fmt.Fprintln(p.trace, step)
	for _, rec := range p.Seen() {
		if e := rec.GetRelayed(); e != nil {
			fmt.Fprintf(p.trace, "\tstream %s: %v %v %d\n", e.Device, e.Type, e.Verbatim.GetIds(), e.Rebuilt.GetCall())
		} else {
			fmt.Fprintln(p.trace, "\tmodel:", fsmtest.Brief(rec))
		}
	}
}

func (p *player) event(x event, linkage string) {
	e := &fsmpb.CallEvent{
		Type: x.typ, Via: x.via.String(), Subject: &fsmpb.SwitchConn{Call: p.id(x.slot), Device: p.connection(x.subject, linkage)},
		Local: x.call.legs[x.via], HasLocal: true, Cause: "normal",
	}
	switch x.typ {
	case fsmpb.EventType_DIVERTED:
		e.NewDestination = p.name(x.other)
	case fsmpb.EventType_ORIGINATED, fsmpb.EventType_DELIVERED, fsmpb.EventType_QUEUED:
		if e.Cause = "newCall"; x.other != 0 {
			e.Cause, e.LastRedirection = "redirected", p.name(x.other)
		}
		fallthrough
	case fsmpb.EventType_ESTABLISHED:
		e.Calling, e.Called = p.name(x.call.calling), state.DeviceParty(x.call.called.String())
	}
	if x.typ != fsmpb.EventType_CONNECTION_CLEARED {
		if e.Device = p.name(x.subject); p.is("linkage") {
			e.Linkage = linkage
		}
	}
	f := &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
	if !p.is("modelled") {
		f.Verbatim = &fsmpb.Verbatim{Calls: []string{e.Subject.Call}}
	}
	p.send(f)
}

// snapshot compares a device, if the link would request that.
func (p *player) snapshot(w world, linkages [slots]string, device party) {
	data := fsmtest.Data(p.M)
	if d, _ := data.Device("pbx", device.String()); data.Verified(d) || data.SnapshotWaits("pbx", d.Id) {
		return
	}
	s := &fsmpb.DeviceSnapshot{Device: device.String(), Began: p.Ordinal, CallsKnown: true}
	for slot, c := range w {
		if c.legs[device] == null {
			continue
		}
		listed := &fsmpb.SnapshotCall{Call: p.id(slot), State: c.legs[device]}
		if s.Calls = append(s.Calls, listed); p.is("linkage") {
			listed.Linkage = linkages[slot]
		}
		if p.is("bare") {
			continue
		}
		listed.Detailed, listed.Calling, listed.Called = true, p.name(c.calling), state.DeviceParty(c.called.String())
		for _, q := range c.parties() {
			name := p.connection(q, linkages[slot])
			listed.Parties = append(listed.Parties, &fsmpb.SnapshotParty{Device: name, Connection: name, State: c.legs[q]})
		}
	}
	p.send(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
}

func (p *player) gap(link string, order []party) {
	p.Down().Pass(3 * state.Second).Claim(link)
	p.swapped = link == "two"
	for _, device := range order {
		p.Change(device.String(), func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
	}
	for _, device := range order {
		p.send(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: device.String(), Up: true}}})
	}
}

// outcome is the call number of each slot before and after a history; 0 if the slot is free.
type outcome struct {
	was, is [slots]uint64
	into    [slots]uint64 // where the records of the old calls have continued
	problem string
}

func playHistory(t *testing.T, k kind, h history, order []party, trace *strings.Builder) (o outcome) {
	p := &player{Rig: fsmtest.NewRig(t, "100", "200", "300"), kind: k, trace: trace}
	p.Raise(state.MaxLevel)
	p.SetRelay(!k.is("modelled")).Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	for _, device := range monitored {
		p.Change(device.String(), func(d *fsmpb.Device) { d.Compared = true })
	}
	p.Change(queue.String(), func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_ACD })
	lags := func(e event) bool { return k.is("lagging") && e.via == stationB }
	for i, m := range h.before.moves {
		for _, e := range m.events {
			if !lags(e) || i < len(h.before.moves)-1 || e.subject == e.via && len(m.events) < 3 {
				p.event(e, linkageOf("before", h.before.moves[:i+1], e.slot))
			}
		}
		p.Pass(2 * state.Second)
	}
	for slot := range slots {
		c, _ := fsmtest.Live(p.M).CallByName(p.Link, p.id(slot))
		if h.before.world[slot].live() {
			o.was[slot] = c.GetId()
		}
	}
	linkage := func(c call, after int, slot int) string {
		if c.was != 0 {
			return linkageOf("before", h.before.moves, int(c.was-1))
		}
		return linkageOf("later", slices.Concat(h.gap.moves, h.after.moves[:after]), slot)
	}
	link := map[bool]string{false: "one", true: "two"}[k.is("other-link")]
	p.gap(link, order)
	deliver := func(lagging bool) {
		for i, m := range h.after.moves {
			for _, e := range m.events {
				if lags(e) == lagging {
					p.event(e, linkage(e.call, i+1, e.slot))
				}
			}
		}
	}
	if deliver(false); k.is("late") {
		p.Pass(6 * state.Second)
		p.log("6 s pass")
	}
	end := h.after.world
	linkages := [slots]string{linkage(end[0], len(h.after.moves), 0), linkage(end[1], len(h.after.moves), 1)}
	for _, device := range order {
		if device != stationB || !k.is("lagging") {
			p.snapshot(end, linkages, device)
		}
		if device == order[0] && k.is("second-gap") {
			p.gap(link, order)
		}
	}
	deliver(true)
	for _, wait := range []int64{10, 10, 1100, 5100, 10, 10100, 10} {
		for _, device := range order {
			p.snapshot(end, linkages, device)
		}
		p.Pass(wait)
	}
	p.log("end")
	p.inspect(end, &o)
	return o
}

// inspect reads the calls' numbers, and notes where the model, the streams or the journal differ from the
// switch or from each other.
func (p *player) inspect(w world, o *outcome) {
	data := fsmtest.Data(p.M)
	var want, model, streams []string
	for slot, c := range w {
		if m, _ := fsmtest.Live(p.M).CallByName(p.Link, p.id(slot)); c.live() {
			o.is[slot] = m.GetId()
		}
		for _, device := range monitored {
			if c.legs[device] != null {
				want = append(want, fmt.Sprint(device, o.is[slot], c.legs[device]))
			}
		}
		if c.live() && data.CallRecords.At(o.is[slot]) == nil {
			o.problem = "the journal lacks a call"
		}
		if r, _ := fsmtest.Live(p.M).CallRecord("pbx", o.was[slot]); r != nil {
			o.into[slot] = r.Into
		}
	}
	for _, device := range monitored {
		d, _ := data.Device("pbx", device.String())
		for _, id := range d.Calls {
			model = append(model, fmt.Sprint(device, id, state.ConnOf(data.Calls.At(id), d.Id).State))
		}
		for c, part := range data.Stream("pbx", d.Id) {
			streams = append(streams, fmt.Sprint(device, c.Id, part.State))
		}
	}
	slices.Sort(want)
	slices.Sort(model)
	slices.Sort(streams)
	switch {
	case !slices.Equal(model, want):
		o.problem = "the model differs from the switch"
	case !p.is("modelled") && !slices.Equal(streams, want):
		o.problem = "the streams differ from the model"
	case o.is[0] != 0 && o.is[0] == o.is[1]:
		o.problem = "two calls have one number"
	case data.WaitingFacts.Len() > 0:
		o.problem = "facts still wait"
	}
}
