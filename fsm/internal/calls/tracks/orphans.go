package tracks

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/identity"
	"github.com/holdline/holdline/fsm/internal/state"
)

// orphan is a call that has a valid ID neither in the model nor in the streams. One of the two may lack it.
type orphan struct {
	identity.Orphan
	model  *fsmpb.Call
	stream *fsmpb.RelayedCall
}

// candidates finds the orphans that share a device, a party, a linkage ID or the switch's ID with a track.
func (p *pass) candidates(k *track) (found []*identity.Orphan) {
	sw := p.src.Switch
	for _, device := range k.devices {
		found = append(found, p.orphansAt(device)...)
	}
	names := withName(nil, k.Calling)
	for _, party := range k.Parties {
		names = withName(names, party.Name)
	}
	numbers := append(p.CallsWithTrait(state.LinkageTrait(sw, k.Linkage)), p.CallFor(p.src.Link.Name, k.ID))
	for _, name := range names {
		d, known := p.DeviceByID(sw, name)
		if !slices.Contains(k.devices, name) {
			numbers = append(numbers, d.GetCalls()...)
		}
		if party := state.DeviceParty(name); !known || name == k.Calling {
			numbers = append(numbers, p.CallsWithTrait(state.PartyTrait(sw, state.AsCaller, party))...)
			numbers = append(numbers, p.CallsWithTrait(state.PartyTrait(sw, state.AsTransferrer, party))...)
		}
	}
	for _, number := range numbers {
		if o := p.orphanOf(p.Calls.At(number), nil); o != nil {
			found = append(found, &o.Orphan)
		}
	}
	slices.SortStableFunc(found, func(a, b *identity.Orphan) int { return cmp.Compare(a.Call, b.Call) })
	return slices.CompactFunc(found, func(a, b *identity.Orphan) bool { return a.Call == b.Call })
}

// orphansAt lists a device's orphans. A monitor without a gap has them as its stream has carried them.
func (p *pass) orphansAt(device string) []*identity.Orphan {
	found, listed := p.atDevice[device]
	if listed {
		return found
	}
	add := func(o *orphan) {
		switch {
		case o == nil || slices.ContainsFunc(found, func(f *identity.Orphan) bool { return f.Call == o.Call }):
		case o.stream != nil && p.src.IsContinuous(device):
			found = append(found, p.asCarried(o, state.PartIn(o.stream, device)))
		case o.model != nil || o.stream.GetModel() == 0: // otherwise the model has seen its end
			found = append(found, &o.Orphan)
		}
	}
	for c := range p.Stream(p.src.Switch, device) {
		add(p.orphanOf(p.Calls.At(c.Model), c))
	}
	for _, c := range p.relay.Overdue(p.src, device) {
		add(p.orphanOf(p.Calls.At(c.Model), c))
	}
	d, _ := p.DeviceByID(p.src.Switch, device)
	for _, number := range d.GetCalls() {
		add(p.orphanOf(p.Calls.At(number), nil))
	}
	if len(p.tracks) > 1 {
		if p.atDevice == nil {
			p.atDevice = make(map[string][]*identity.Orphan)
		}
		p.atDevice[device] = found
	}
	return found
}

// orphanOf returns the orphan of a live call of the model or of a relayed call; nil if it has a valid ID.
func (p *pass) orphanOf(model *fsmpb.Call, stream *fsmpb.RelayedCall) *orphan {
	number := cmp.Or(model.GetId(), stream.GetId())
	if number == 0 || model != nil && p.src.HasCurrentID(model) {
		return nil
	}
	if stream == nil {
		stream = p.relay.Carrying(model)
	}
	if stream.GetName().GetEpoch() == p.src.NameEpoch() {
		return nil
	}
	if o := p.orphans[number]; o != nil {
		o.stream = cmp.Or(o.stream, stream)
		return o
	}
	o := &orphan{model: model, stream: stream}
	if o.Call = number; model != nil {
		p.describeModel(o, model)
	} else {
		p.describeStream(o, stream)
	}
	o.External = p.External(p.src.Switch, o.Calling)
	if p.orphans == nil {
		p.orphans = make(map[uint64]*orphan)
	}
	p.orphans[number] = o
	return o
}

// describeID takes an orphan's last ID on the present link, or else on another. A gap has set its epoch to 0.
func (p *pass) describeID(o *orphan, names ...*fsmpb.CallName) {
	for _, n := range names {
		if onLink := n.GetLink() == p.src.Link.Name; o.ID == "" || onLink && !o.SameLink {
			o.ID, o.SameLink = n.GetCall(), onLink
		}
		o.Continuous = o.Continuous || n.GetEpoch() != 0
	}
	o.Continuous = o.Continuous && slices.ContainsFunc(o.Parties, func(party identity.Party) bool { return p.src.IsContinuous(party.Name) })
}

func (p *pass) describeModel(o *orphan, c *fsmpb.Call) {
	o.Calling, o.Called, o.Merged, o.Progress = callerName(p.src, c.Calling), nameOf(p.src, c.Called), c.Merged, identity.Announced
	if c.Linkage != "" {
		o.Linkages = append([]string{c.Linkage}, c.Joined...)
	}
	if c.Withheld || len(c.WithheldParties) > 0 || c.Merged {
		o.OtherCallers = []string{identity.Withheld}
	}
	for _, x := range slices.Concat(c.Connections, c.Gone) {
		if o.Progress = max(o.Progress, identity.Dialling); x.Device != o.Calling && !x.Offered {
			o.Progress = identity.Delivered
		}
		if c.Merged || o.Calling == identity.Withheld && p.mayBeCaller(c, x) {
			o.OtherCallers = append(o.OtherCallers, x.Device)
		}
		party := identity.Party{Name: x.Device, Alias: x.SwitchDevice, State: x.State, DN: !p.External(c.Switch, x.Device)}
		if x.Offered { // it is connected to the network, and may alert next
			party.State = unknownState
		}
		switch {
		case x.State != fsmpb.ConnectionState_NULL:
			o.Parties = append(o.Parties, party)
		case x.Stuck && x.Epoch == p.src.Epoch, x.Device == o.Calling:
			o.Absent = append(o.Absent, x.Device)
		}
	}
	if c.Merged {
		o.OtherCallers = append(o.OtherCallers, nameOf(p.src, c.LastRedirection))
		o.EarlierParties = c.EarlierParties
	}
	p.describeID(o, c.Names...)
}

// mayBeCaller reports whether a connection can be that of a DN which has called another and withheld its number.
func (p *pass) mayBeCaller(c *fsmpb.Call, x *fsmpb.Connection) bool {
	isOtherDN := func(y *fsmpb.Connection) bool { return y != x && !p.External(c.Switch, y.Device) }
	talks := x.State == fsmpb.ConnectionState_CONNECTED || x.State == fsmpb.ConnectionState_HOLD
	return talks && !p.External(c.Switch, x.Device) && !state.IsParty(c.Called, x.Device) && slices.ContainsFunc(c.Connections, isOtherDN)
}

// describeStream is describeModel for a call that only the streams have.
func (p *pass) describeStream(o *orphan, c *fsmpb.RelayedCall) {
	if o.Calling = c.Calling; c.Linkage != "" {
		o.Linkages = []string{c.Linkage}
	}
	for _, part := range c.Parts {
		if state.Present(part) {
			p.describePart(&o.Orphan, part)
		}
	}
	if !state.Ongoing(c) { // only a lagging monitor has it, for which nobody has left yet
		var names []string
		for _, part := range c.Parts {
			names = withName(names, part.Device)
		}
		for _, h := range c.Awaited {
			names = withName(names, h.Device)
		}
		for _, name := range names {
			o.Parties = append(o.Parties, identity.Party{Name: name, State: unknownState, DN: true})
		}
	}
	p.describeID(o, c.Name)
}

// describePart adds the parties that one stream has carried.
func (p *pass) describePart(o *identity.Orphan, part *fsmpb.RelayedPart) {
	if !o.Has(part.Device) {
		o.Parties = append(o.Parties, identity.Party{Name: part.Device, Alias: part.Written, State: part.State, DN: true})
	}
	for _, h := range part.Others {
		if !o.Has(h.Device) {
			o.Parties = append(o.Parties, identity.Party{Name: h.Device, State: unknownState, DN: !p.External(p.src.Switch, h.Device)})
		}
	}
	if o.Progress = max(o.Progress, identity.Dialling); len(part.Others) > 0 || part.Device != cmp.Or(o.Calling, part.Device) {
		o.Progress = identity.Delivered
	}
}

// asCarried is an orphan as a stream without a gap has it. The model can be ahead of a lagging monitor,
// whose part is nil if it has yet to carry the start.
func (p *pass) asCarried(o *orphan, part *fsmpb.RelayedPart) *identity.Orphan {
	view := o.Orphan
	view.Parties, view.Absent, view.Progress, view.Continuous = nil, nil, identity.Announced, o.stream.Name.GetEpoch() != 0
	if state.Present(part) {
		p.describePart(&view, part)
	}
	for _, party := range append(slices.Clip(o.Parties), identity.Party{Name: o.stream.Calling}) {
		if party.State = unknownState; party.Name != "" && !view.Has(party.Name) {
			view.Parties = append(view.Parties, party)
		}
	}
	return &view
}
