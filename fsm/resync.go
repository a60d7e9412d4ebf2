package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// How the differences of a resync are worked out. A snapshot of a device is a
// fact that spans from the ordinal after which it was asked for to its own. What
// had a fact of its own inside that span is neither created nor cleared nor
// changed by it: the switch may have answered before or after. Then the device
// is asked again, and after a few tries clients are told that events may be
// lost.

// resync is the application of one device's snapshot.
type resync struct {
	*source
	device   string
	began    uint64
	conflict bool            // something can't be settled by this snapshot
	detailed map[uint64]bool // calls of which every party was told; only looked up
	unsure   map[uint64]bool // calls that may be one or another of the snapshot's; only looked up
}

func (src *source) deviceSnapshot(s *fsmpb.DeviceSnapshot) {
	d, ok := src.Device(src.sw, s.Device)
	if !ok || !src.devices.watched(src.sw, d.Id) {
		return // nobody watches it any more
	}
	src.audit = d.Audit
	defer func() { src.audit = false }()
	r := &resync{source: src, device: d.Id, began: s.Began, detailed: make(map[uint64]bool), unsure: make(map[uint64]bool)}
	later := src.level >= levelMended && !s.CallsKnown && !s.UnknownDevice && s.Error == "" // than what was told of the calls
	switch {
	case later:
	case s.UnknownDevice:
		r.compare(nil)
	case !s.CallsKnown || s.Error != "":
		r.conflict = true
	case d.DeferredEpoch == src.epoch && d.DeferredOrdinal > s.Began:
		// An event inside the span couldn't be applied: the snapshot may be from
		// before it.
		r.conflict = true
	default:
		r.compare(s.Calls)
	}
	if !later && src.relay.on(src.sw) {
		r.repair(s)
	}
	if s.AgentsKnown {
		r.agents(s.Agents)
	}
	if s.DndKnown {
		r.dnd(s.Dnd)
	}
	if s.ForwardingKnown {
		r.forwarding(s.Forwarding)
	}
	if !r.conflict {
		r.intents.featureTold(r.self(), func(q *fsmpb.Request) bool {
			return s.AgentsKnown && q.Service == fsmpb.Service_SET_AGENT_STATE ||
				s.DndKnown && q.Service == fsmpb.Service_SET_DO_NOT_DISTURB ||
				s.ForwardingKnown && q.Service == fsmpb.Service_SET_FORWARDING
		})
	}
	switch {
	case !later:
		r.conclude()
	case r.conflict:
		src.await(d.Id)
	}
}

// self is the device, which stays at least as long as it is watched.
func (r *resync) self() *Device { return r.devices.at(deviceKey(r.sw, r.device)) }

// compare makes the device's part in every call what the snapshot says.
func (r *resync) compare(list []*fsmpb.SnapshotCall) {
	if !r.join(list) {
		r.conflict = true
		return
	}
	told := r.read(list)
	for _, c := range r.match(told) {
		if !r.unsure[c.Id] {
			r.drop(c)
		}
	}
	for _, s := range told {
		if s.call == nil || s.skip {
			continue
		}
		if c, ok := r.calls.get(s.call.Id); ok {
			d := r.change(c)
			d.rename(s.Call)
			r.reconcile(d, s)
		}
	}
	for _, s := range told {
		if s.call == nil && !s.skip {
			r.found(s)
		}
	}
}

// drop takes the device out of a call that the switch no longer has there.
func (r *resync) drop(c *Call) {
	x := connOf(c, r.device)
	if touchedSince(r.source, x, r.began) {
		r.conflict = true
		return
	}
	r.doubt(c)
	d := r.change(c)
	d.clearStuck(r.device)
	if len(d.c.Connections) > 0 && !r.calls.observed(d.c) && mayMove(r.source, c) && r.unsettled(r.device) {
		// It may have gone on to a device that wasn't compared yet.
		d.put()
		r.calls.dueIn(c.Id, r.settings.TombstoneMs)
		return
	}
	d.settle(causeTerminated)
}

// doubt asks again about the other parties of a call that the switch no longer
// has here: it tells only of the device that it was asked about.
func (r *resync) doubt(c *Call) {
	if r.level < levelHeard {
		return
	}
	for _, x := range c.Connections {
		if d, ok := r.devices.find(c.Switch, x.Device); ok && x.Device != r.device && r.verified(d) {
			r.devices.edit(d, func(d *Device) { d.VerifiedEpoch, d.Tries = 0, 0 })
		}
	}
}

// found announces a call that began unseen.
func (r *resync) found(s *toldCall) {
	if s.State == fsmpb.ConnectionState_STATE_UNKNOWN {
		r.conflict = true
		return
	}
	lingered := r.lingeredOn(s.Call, s.Linkage, r.device)
	d := r.expected(s)
	if d == nil {
		d = r.newCall(s.Call)
	}
	d.c.Epoch = 0 // until all of it is compared
	d.c.LinkedTo = cmp.Or(s.continues, r.endedWith(s.Linkage), lingered)
	r.counters.FoundCalls++
	s.call = d.c
	r.reconcile(d, s)
}

// expected is the call that the device was answered to have made, and of which nothing was heard
// until now; nil if there is none, or no telling which.
func (r *resync) expected(s *toldCall) *draft {
	if r.level < levelAgain || !isParty(s.Calling, r.device) {
		return nil
	}
	var made []*Call
	for _, id := range r.calls.with(partyTrait(r.sw, asCaller, s.Calling)) {
		if c := r.calls.at(id); isDevice(s.Called) && isParty(c.Called, s.Called.Id) && len(c.Connections) == 0 && len(c.Gone) == 0 && !namedIn(c, r.source) {
			made = append(made, c)
		}
	}
	if len(made) != 1 {
		return nil
	}
	d := r.change(made[0])
	d.rename(s.Call)
	return d
}

// endedWith finds the newest call that ended with a linkage ID; 0 if none did.
func (r *resync) endedWith(linkage string) (id uint64) {
	if linkage == "" {
		return 0
	}
	for _, b := range ofSwitch(values(r.tombstones.all()), r.sw) {
		if b.Linkage == linkage && b.Into == 0 {
			id = b.Call
		}
	}
	return id
}

// reconcile makes a call what the snapshot says of it.
func (r *resync) reconcile(d *draft, s *toldCall) {
	c := d.c
	if r.level >= levelAgain && s.Detailed && !c.Merged && bothKnown(s.Calling, c.Calling) && !slices.ContainsFunc(s.Parties, func(p *fsmpb.SnapshotParty) bool { return r.partyOf(c, p) == c.Calling.Id }) {
		c.Calling = s.Calling // the name is another call's by now
		better(&c.Called, s.Called)
	}
	complete(&c.Calling, s.Calling)
	complete(&c.Called, s.Called)
	d.linkAs(s.Linkage)
	d.joinTold(s.Joined)
	c.NoControl = c.NoControl || s.NoControl
	if len(c.Connections) == 0 {
		r.farEnd(d, s)
	}
	parties := r.parties(d, s)
	if s.Detailed {
		r.detailed[c.Id] = true
		for _, x := range slices.Clone(c.Connections) {
			judged := !s.unnamed || r.devices.watched(c.Switch, x.Device)
			if x.Device == r.device || !judged || slices.ContainsFunc(parties, func(p toldParty) bool { return p.device == x.Device }) {
				continue
			}
			if touchedSince(r.source, x, r.began) {
				r.conflict = true
				continue
			}
			d.clearStuck(x.Device)
		}
	}
	for _, p := range parties {
		r.bring(d, p)
	}
	if s.Data != nil {
		was := c.Data
		data, n := cutData(s.Data, int(r.settings.CallDataBytes))
		r.counters.DataCut += uint64(n)
		d.addData(data)
		if !sameData(was, c.Data) && len(c.Connections) > 0 {
			d.tellData(r.device, data)
		}
	}
	if len(c.Connections) > 0 || d.old {
		d.settle(causeTerminated)
	}
}

// farEnd gives a call that is new to us its other end, if the snapshot names it
// and won't list it: nothing else will tell of an outside party.
func (r *resync) farEnd(d *draft, s *toldCall) {
	if s.Detailed || s.far == "" || s.far == r.device || isParty(d.c.Calling, r.device) {
		return
	}
	switch s.State {
	case fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_QUEUED_STATE:
		if !isDevice(d.c.Calling) {
			d.c.Calling = deviceParty(s.far)
		}
		fallthrough
	case fsmpb.ConnectionState_CONNECTED, fsmpb.ConnectionState_HOLD:
		d.set(s.far, "", fsmpb.ConnectionState_CONNECTED)
	}
}

// bring brings one party to the state that the snapshot says.
func (r *resync) bring(d *draft, p toldParty) {
	d.writeAs(p.device, p.written)
	x := connOf(d.c, p.device)
	held := x.GetState()
	switch {
	case p.state == fsmpb.ConnectionState_STATE_UNKNOWN || p.state == fsmpb.ConnectionState_NULL || x != nil && held == p.state:
		return
	case touchedSince(r.source, x, r.began), x == nil && touchedSince(r.source, partOf(d.c.Gone, p.device), r.began):
		r.conflict = true
		return
	case x == nil && len(d.c.Connections) >= maxParties:
		r.counters.Illegal++
		return
	}
	caller := isParty(d.c.Calling, p.device)
	if x == nil && (caller && len(d.c.Connections) == 0 && p.device != r.device && !r.devices.watched(d.c.Switch, p.device) || p.state != fsmpb.ConnectionState_ALERTING && r.calls.hiddenCaller(d.c, p.device)) {
		d.set(p.device, p.written, p.state)
		return
	}
	if held != fsmpb.ConnectionState_NULL || !r.firstLook() {
		d.unsynced(p.device, held, p.state, false)
	}
	d.makeUp(held, p, caller)
}

// makeUp tells the events that nobody heard by which a party came to its state.
func (d *draft) makeUp(held fsmpb.ConnectionState, p toldParty, caller bool) {
	for _, e := range missing(held, p.state, caller) {
		d.c.Answered = d.c.Answered || e.typ == fsmpb.EventType_ESTABLISHED
		d.step(d.rebuilt(e.typ, p.device), p.written, e.to, "", false)
	}
}

// firstLook: nobody has listened to the device before, so that what is found there
// was not missed.
func (r *resync) firstLook() bool { return r.level >= levelMended && !r.self().Compared }

type missed struct {
	typ fsmpb.EventType
	to  fsmpb.ConnectionState
}

// missing is the shortest legal sequence of events from one state to another.
func missing(from, to fsmpb.ConnectionState, caller bool) []missed {
	switch to {
	case fsmpb.ConnectionState_INITIATED:
		return []missed{{fsmpb.EventType_SERVICE_INITIATED, to}}
	case fsmpb.ConnectionState_ALERTING:
		return []missed{{fsmpb.EventType_DELIVERED, to}}
	case fsmpb.ConnectionState_QUEUED_STATE:
		return []missed{{fsmpb.EventType_QUEUED, to}}
	case fsmpb.ConnectionState_FAIL:
		return []missed{{fsmpb.EventType_FAILED, to}}
	case fsmpb.ConnectionState_HOLD:
		var list []missed
		if from != fsmpb.ConnectionState_CONNECTED {
			list = missing(from, fsmpb.ConnectionState_CONNECTED, caller)
		}
		return append(list, missed{fsmpb.EventType_HELD, to})
	case fsmpb.ConnectionState_CONNECTED:
		switch {
		case from == fsmpb.ConnectionState_HOLD:
			return []missed{{fsmpb.EventType_RETRIEVED, to}}
		case from == fsmpb.ConnectionState_INITIATED, from == fsmpb.ConnectionState_NULL && caller:
			return []missed{{fsmpb.EventType_ORIGINATED, to}}
		case from == fsmpb.ConnectionState_NULL:
			return append(missing(from, fsmpb.ConnectionState_ALERTING, caller), missed{fsmpb.EventType_ESTABLISHED, to})
		}
		return []missed{{fsmpb.EventType_ESTABLISHED, to}}
	}
	return nil
}

// conclude notes how the snapshot left the device.
func (r *resync) conclude() {
	d := copyDevice(r.self())
	if r.conflict {
		d.Tries++
		if d.Tries < r.settings.SnapshotTries {
			r.devices.put(d)
			return
		}
		// It can't be proven right: say so and go on.
		r.counters.LostReports++
		r.links.tellStatus(r.switches.at(r.sw), StatusMessagesLost, "device "+d.Id+" could not be compared with the switch", d.Id)
	}
	d.Tries, d.Audit = 0, false
	if r.reported(d) {
		d.VerifiedEpoch = r.epoch
		d.Compared = r.level >= levelMended
	}
	r.devices.put(d)
	for _, id := range d.Calls {
		c, ok := r.calls.get(id)
		if ok && c.Epoch != r.epoch && !r.unsure[id] && (r.detailed[id] || r.allVerified(c)) {
			r.calls.edit(c, func(c *Call) { c.Epoch = r.epoch })
		}
	}
	if !r.unsettled("") {
		r.endWaiting()
		r.links.forgetLingered(r.sw)
	}
	r.intents.settleAll(r.sw)
	r.monitors.answerPending(d, false)
}

// allVerified tells whether each watched party of a call was compared with the
// switch in this epoch.
func (r *resync) allVerified(c *Call) bool {
	return !slices.ContainsFunc(c.Connections, func(x *Connection) bool {
		d, ok := r.devices.find(c.Switch, x.Device)
		return ok && r.devices.watched(c.Switch, d.Id) && d.VerifiedEpoch != r.epoch
	})
}
