package tracks_test

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// The judge compares the clients' call numbers, the attached data and the call records with the truth.

type fault string

const (
	split         fault = "a call has a new number after a gap"
	renumbered    fault = "a call has a new number without a gap"
	cleared       fault = "a live call is cleared"
	foreign       fault = "two callers' calls have one number"
	refutable     fault = "two calls have one number, which the messages refute"
	foreignData   fault = "a call has another customer's data"
	lostData      fault = "a call lacks its customer's data after a gap"
	wrongHeld     fault = "a record names a call that its caller did not hold"
	wrongLink     fault = "a record ends into a call that it did not go into"
	reconstructed fault = "an event is reconstructed without a gap"
	dropped       fault = "a message is dropped without a gap"
	wrongModel    fault = "the model differs from the switch"
	wrongStreams  fault = "the streams differ from the switch or the model"
	noRecord      fault = "the journal lacks a call"
	stillWaiting  fault = "facts still wait"
)

// findings are the result of one history. The counts are of the calls that are live at its end.
type findings struct {
	faults           []fault
	continuing, kept int // calls from before the first gap, and those that have kept their numbers
	lookAlikes       int // calls with the number of another that no message tells from them
	mergers, linked  int // calls that went into another one, and those whose records show it
}

// message is an event or a response of the switch.
type message struct {
	calls []call
	typ   fsmpb.EventType
	gaps  int // before it
}

// life is what the judge knows of one call of the switch.
type life struct {
	call              // its last state
	visited    uint16 // a bit for each party that it has had
	began      int    // the gaps before its start
	startSeen  bool   // a monitor has reported its start
	returned   bool   // it has had no monitored party at some time, or has come to a party twice
	merged     bool   // by a transfer or conference, after which switches disagree on its caller and callee
	naming     naming // of its caller
	takenFor   label  // the look-alike whose number it has had, or 0
	number     uint64 // the last that clients have received
	numberedAt int    // the gaps before that
	original   uint64 // its number when the first gap began
	atGap      call   // its state then
}

// naming is what the messages have shown of a call's caller.
type naming int

const (
	unreported naming = iota // no message has had the call
	unnamed                  // messages have had it, but none names its caller
	named
	// unnamable: the call was still unnamed at its transfer, after which switches disagree on the caller, or at
	// the next gap, which forces the decision.
	unnamable
)

// then returns the naming after a further message. The first result is final.
func (n naming) then(next naming) naming {
	if n >= named {
		return n
	}
	return next
}

type judge struct {
	findings
	gaps      int
	lives     [maxLabel + 1]life
	owners    map[uint64]label   // of the clients' call numbers
	unrelayed map[string]message // by their texts
}

func newJudge() judge { return judge{owners: map[uint64]label{}, unrelayed: map[string]message{}} }

func (p *player) fail(f fault) {
	if !slices.Contains(p.faults, f) {
		p.faults = append(p.faults, f)
		p.log("\t\tFAULT:", f)
	}
}

func (p *player) noteMove(s step) {
	c, l := p.world.find(s.call), &p.lives[s.call]
	if c == nil {
		return
	}
	if s.verb.startsCall() {
		l.began = p.gaps
	}
	l.merged = l.merged || s.verb == transfers || s.verb == conferences || s.verb == passes && l.legs[s.who] == connected
	for _, q := range c.parties() {
		l.returned = l.returned || l.legs[q] == null && l.visited&(1<<q) != 0
		l.visited |= 1 << q
	}
	reports := func(q party) bool { return q.isDN() && p.monitors[q].phase != stopped }
	unobserved := !p.isCut && !slices.ContainsFunc(c.parties(), reports)
	l.call, l.returned = *c, l.returned || unobserved
}

func (p *player) noteEvent(x event) {
	if x.cause == "newCall" && !p.is("lagging") {
		p.lives[x.call.label].startSeen = true
	}
	l := &p.lives[x.call.label]
	switch {
	case p.event(x).Calling != nil:
		l.naming = l.naming.then(named)
	case x.typ == fsmpb.EventType_TRANSFERRED:
		l.naming = l.naming.then(unnamable)
	default:
		l.naming = l.naming.then(unnamed)
	}
}

// noteListing takes a call whose details are in a snapshot.
func (p *player) noteListing(c call) { p.lives[c.label].naming = p.lives[c.label].naming.then(named) }

// noteMessage returns the text by which the judge recognises a relayed message.
func (p *player) noteMessage(m message) []byte {
	text := fmt.Sprint(p.Index)
	p.unrelayed[text] = m
	return []byte(text)
}

func (p *player) noteGap() {
	for i := range p.lives {
		if p.lives[i].naming == unnamed {
			p.lives[i].naming = unnamable
		}
	}
	for _, c := range p.world.liveCalls() {
		if l := &p.lives[c.label]; p.gaps == 0 && l.number != 0 { // a lagging monitor may have had all its events
			l.original, l.atGap = p.modelOf(c).GetId(), c
		}
	}
	p.gaps++
}

// modelOf returns the model's live call with the ID of a true one, or nil.
func (p *player) modelOf(c call) *fsmpb.Call {
	return p.data().Calls.At(p.data().CallFor(p.Link, p.id(c)))
}

// judgeRecords judges what relayed clients have received since its last call.
func (p *player) judgeRecords() {
	for _, rec := range p.Seen() {
		e := rec.GetRelayed()
		v := cmp.Or(e.GetVerbatim(), rec.GetReply().GetDone().GetVerbatim())
		switch {
		case e.GetRebuilt() != nil:
			p.log("\t\tstream", e.Device, e.Type, e.Rebuilt.Call, "reconstructed")
			p.judgeReconstructed(e)
		case v != nil:
			p.log("\t\tstream", e.GetDevice(), e.GetType(), v.Ids)
			m := p.unrelayed[string(v.Text)]
			delete(p.unrelayed, string(v.Text))
			for i, c := range m.calls {
				p.judgeNumber(c, v.Ids[i], m)
			}
		case p.trace != nil && rec.GetCall() != nil:
			p.log("\t\tmodel", fsmtest.Brief(rec))
		}
	}
}

func (p *player) judgeReconstructed(e *fsmpb.RelayedEvent) {
	if p.gaps == 0 {
		p.fail(reconstructed)
	}
	if e.Type != fsmpb.EventType_CONNECTION_CLEARED || e.Rebuilt.Device != e.Device {
		return
	}
	for _, c := range p.world.callsAt(partyNamed(e.Device)) {
		if l := p.lives[c.label]; l.number == e.Rebuilt.Call && l.numberedAt == p.gaps && !l.returned {
			p.fail(cleared)
		}
	}
}

// judgeModelID judges the number that a message has had without the relay. After a gap, the model may not
// have applied it, so only the end of the history is judged.
func (p *player) judgeModelID(m message) {
	if !p.is("modelled") || len(m.calls) != 1 || p.gaps > 0 {
		return
	}
	if number := p.data().CallFor(p.Link, p.id(m.calls[0])); number != 0 {
		p.judgeNumber(m.calls[0], number, m)
	}
}

// judgeNumber judges the number that a message has given to a call.
func (p *player) judgeNumber(c call, number uint64, m message) {
	if m.gaps > 0 && callmodel.Clears(m.typ) { // an exit suits any call
		return
	}
	l, owner := &p.lives[c.label], &p.lives[cmp.Or(p.owners[number], c.label)]
	switch {
	case owner == l, m.gaps > 0 && c.contains.has(owner.label):
	case owner.naming == unnamable && owner.takenFor == c.label: // the number returns to its own call
	case p.looksAlike(owner, l, m):
		l.returned, l.takenFor = true, owner.label
		p.lookAlikes++
	case owner.calling != c.calling:
		p.fail(foreign)
	default:
		p.fail(refutable)
	}
	if l.number != 0 && l.number != number && l.numberedAt == m.gaps && !l.returned {
		p.fail(renumbered)
	}
	p.owners[number], l.number, l.numberedAt = c.label, number, m.gaps
}

// looksAlike reports whether a history with the same messages lets a later call continue an earlier one.
func (p *player) looksAlike(earlier, later *life, m message) bool {
	retired := callmodel.IsMerger(m.typ) && p.world.find(later.label) == nil // the event has only the result's linkage ID
	switch {
	case p.is("linkage") && (!retired || m.gaps == 0):
		return false
	case earlier.merged && earlier.visited&(1<<later.calling) != 0 && !later.startSeen:
		return true
	case m.gaps > 0 && later.naming == unnamable && later.hasEndsOf(earlier.call):
		return true
	case earlier.calling != later.calling:
		return false
	case m.gaps == 0: // the earlier call may have returned from an unmonitored device
		return later.returned || later.last != 0 || earlier.returned
	case later.startSeen && later.began == m.gaps:
		return false
	}
	callee := earlier.called
	ringsAgain := callee.isExternal() && earlier.atGap.legs[callee] == connected && later.legs[callee] == alerting
	return callee == later.called && !ringsAgain
}

// hasEndsOf reports whether a call has had another one's customer or, if there is none, its caller and callee.
func (l *life) hasEndsOf(c call) bool {
	ends := uint16(1)<<c.calling | 1<<c.called
	if customer := c.customer(); customer != 0 {
		ends = 1 << customer
	}
	return l.visited&ends == ends
}

// judgeEnd compares the state with the switch, once nothing is under way.
func (p *player) judgeEnd() {
	if p.data().WaitingFacts.Len() > 0 {
		p.fail(stillWaiting)
	}
	if p.gaps == 0 && len(p.unrelayed) > 0 {
		p.fail(dropped)
	}
	for _, device := range monitored {
		p.judgeDevice(device)
	}
	for _, c := range p.world.liveCalls() {
		if m := p.modelOf(c); m != nil && c.isMonitored() {
			if p.gaps > 0 {
				p.judgeNumber(c, m.Id, message{gaps: p.gaps})
			}
			p.judgeInheritance(c, m)
			p.judgeContinuity(c, m.Id)
		}
	}
}

func (p *player) judgeDevice(device party) {
	d, _ := p.data().Device("pbx", device.String())
	calls, carried := p.world.callsAt(device), 0
	for range p.data().Stream("pbx", d.Id) {
		carried++
	}
	differsInModel := func(c call) bool { return state.ConnOf(p.modelOf(c), d.Id).GetState() != c.legs[device] }
	differsInStream := func(c call) bool {
		relayed, m := fsmtest.LayersOf(p.M).Txn.BindingFor(p.Link, p.id(c)), p.modelOf(c)
		otherNumber := m != nil && m.Id != relayed.GetId() && !p.lives[c.label].returned
		return otherNumber || state.PartIn(relayed, d.Id).GetState() != c.legs[device]
	}
	if len(d.Calls) != len(calls) || slices.ContainsFunc(calls, differsInModel) {
		p.fail(wrongModel)
	}
	if !p.is("modelled") && (carried != len(calls) || slices.ContainsFunc(calls, differsInStream)) {
		p.fail(wrongStreams)
	}
}

// judgeInheritance judges the data and the reference that a call has from others.
func (p *player) judgeInheritance(c call, m *fsmpb.Call) {
	hasCustomer := func(l life) bool { return c.data.has(l.label) && l.customer() != 0 }
	if p.lives[c.label].takenFor != 0 && !slices.ContainsFunc(p.lives[:], hasCustomer) {
		return // two colleagues' next call has passed for their consultation
	}
	for _, v := range m.Data.GetVariables() {
		from := slices.IndexFunc(p.lives[:], func(l life) bool { return l.live() && ticket(l.label) == v.Name })
		if !p.isAmong(label(from), c.data) {
			p.fail(foreignData)
		}
	}
	for _, l := range p.lives {
		has := func(v *fsmpb.Variable) bool { return v.Name == ticket(l.label) }
		if l.original != 0 && l.customer() != 0 && c.data.has(l.label) && !slices.ContainsFunc(m.Data.GetVariables(), has) {
			p.fail(lostData)
		}
	}
	record := p.data().CallRecords.At(m.Id)
	if record == nil {
		p.fail(noRecord)
	}
	if from := p.owners[record.GetConsultedFrom()]; from != 0 && !p.isAmong(from, c.heldBeside) && !p.lives[c.label].returned {
		p.fail(wrongHeld)
	}
}

// isAmong reports whether a call is in a set, or has the same customer or the same two ends as one that is.
func (p *player) isAmong(l label, set labels) bool {
	c := p.lives[l]
	return slices.ContainsFunc(p.lives[:], func(o life) bool {
		sameCustomer := c.customer() != 0 && c.customer() == o.customer()
		return set.has(o.label) && (sameCustomer || c.calling == o.calling && c.called == o.called)
	})
}

// customer is the external party with which a call began, or 0.
func (c call) customer() party {
	for _, p := range []party{c.calling, c.called} {
		if p.isExternal() {
			return p
		}
	}
	return 0
}

// judgeContinuity compares a call's number and record with those of the calls before the first gap.
func (p *player) judgeContinuity(c call, number uint64) {
	var origins, kept, linked int
	for _, old := range p.lives {
		if old.original == 0 {
			continue
		}
		record, _ := fsmtest.Live(p.M).CallRecord("pbx", old.original)
		endsInto := record.GetInto() == number
		if !c.contains.has(old.label) {
			if endsInto && old.visited&p.lives[c.label].visited == 0 {
				p.fail(wrongLink)
			}
			continue
		}
		origins++
		switch {
		case old.original == number:
			kept++
		case old.label != c.label:
			p.mergers++
			if endsInto {
				linked++
			}
		}
	}
	p.linked += linked
	p.continuing += min(origins, 1)
	switch {
	case kept > 0:
		p.kept++
	case p.lives[c.label].original != 0:
		p.fail(split)
	case linked > 0: // the switch has kept the ID of a consultation that began later
		p.kept++
	}
}
