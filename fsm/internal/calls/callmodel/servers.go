package callmodel

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// On a switch with separate servers, a call belongs to the server that qualifies its ID. A server's snapshot
// judges only its own calls. A snapshot without a server follows those of all, and verifies the device.

// serverState returns the fact's server, or nil.
func (src *Source) serverState() *fsmpb.Server {
	return state.ServerNamed(src.Switches.At(src.Switch), src.Server)
}

// EmitGap emits messagesLost for a device, or with "" for all. It concerns only the calls of the fact's server.
func (src *Source) EmitGap(reason, device string) {
	src.calls.notify.Gaps.LossReported(src.Switch, device)
	s := src.Switches.At(src.Switch)
	src.Emit(&fsmpb.Record{Switch: s.Name, Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{
		Status: state.StatusMessagesLost, Reason: reason, Link: s.Link, Epoch: s.Epoch, Device: device, Server: src.Server,
	}}})
}

// ofServer applies one server's snapshot.
func (r *resync) ofServer(s *fsmpb.DeviceSnapshot) {
	if s.CallsKnown {
		r.compare(s.Calls)
	}
	for _, id := range r.current().Calls {
		if c, ok := r.Calls.Get(id); ok && r.detailed[id] && c.Epoch != r.Epoch {
			r.calls.Edit(c, func(c *fsmpb.Call) { c.Epoch = r.Epoch })
		}
	}
	if s.AgentsKnown {
		r.viewSnapshot(r.current(), s)
	}
}

// OfServer lists the live calls of a server.
func (t *Calls) OfServer(sw, server string) []*fsmpb.Call {
	return slices.DeleteFunc(state.OfSwitch(t.Calls.Values(), sw), func(c *fsmpb.Call) bool { return t.ServerOf(c) != server })
}

// EndWithServer ends a call whose server is lost, with record 37205 for each party.
func (t *Calls) EndWithServer(c *fsmpb.Call) {
	d := t.internal(c.Switch).edit(c)
	for _, x := range c.Connections {
		d.emitUnsynced(x.Device, x.State, fsmpb.ConnectionState_NULL, true)
	}
	t.EndLingering(c)
}

// endedWithServer returns the call that had an ID until the fact's server was lost, or 0.
func (src *Source) endedWithServer(name string) uint64 {
	if src.Server == "" {
		return 0
	}
	b := src.Tombstones.At(src.CallFor(src.Link.Name, name))
	if !b.GetLingered() {
		return 0
	}
	return b.Call
}

// move is a change of the server that qualifies a call's IDs. Either server may be empty.
type move struct{ from, to string }

func (m move) id(id string) string {
	return state.Qualify(m.to, strings.TrimPrefix(id, m.from+state.ServerSeparator))
}

func (m move) names(names []*fsmpb.CallName) (moved []*fsmpb.CallName) {
	for _, n := range names {
		moved = append(moved, &fsmpb.CallName{Link: n.Link, Call: m.id(n.Call), Epoch: n.Epoch})
	}
	return moved
}

func (m move) call(c *fsmpb.Call) {
	c.Names, c.Linkage, c.Joined = m.names(c.Names), m.id(c.Linkage), slices.Clone(c.Joined)
	for i, id := range c.Joined {
		c.Joined[i] = m.id(id)
	}
}

// MoveCalls gives all calls of one server to another.
func (t *Calls) MoveCalls(sw, from, to string) {
	for _, c := range t.OfServer(sw, from) {
		t.Edit(c, move{from, to}.call)
	}
}

// CallRecovered gives a call to the fact's server. If it has already ended, a resync finds it again.
func (src *Source) CallRecovered(e *fsmpb.CallRecovered) {
	if src.Server == "" {
		src.Counters.Illegal++
		return
	}
	m := move{e.GetFromServer(), src.Server}
	id := src.CallFor(src.Link.Name, state.Qualify(m.from, e.GetCall()))
	var parties []*fsmpb.Connection
	if c, ok := src.Calls.Get(id); ok {
		parties = c.Connections
		src.calls.Edit(c, m.call)
	} else if b, ok := src.Tombstones.Get(id); ok {
		parties = b.Gone
		b = proto.CloneOf(b)
		b.Names, b.Linkage = m.names(b.Names), m.id(b.Linkage)
		src.calls.AddTombstone(b)
	}
	for _, x := range parties {
		src.RequestSnapshots(x.Device)
	}
}
