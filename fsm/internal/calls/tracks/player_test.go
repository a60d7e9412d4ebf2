package tracks_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// player is the link between the reference switch and a state machine.
type player struct {
	*fsmtest.Rig
	wire
	judge
	world    world
	isCut    bool
	monitors [partyLimit]monitor
	pending  []laggingCopy               // by time
	request  func(*fsmpb.Request) uint64 // nil before a client's first request
	trace    *strings.Builder            // may be nil
}

// monitor is the link's state of one device.
type monitor struct {
	phase  phase
	lagMS  int64
	began  uint64 // from requested on: the ordinal of the snapshot's request
	listed []call // when detailing: the response to SnapshotDevice
}

type phase int

const (
	running phase = iota
	stopped
	requested
	detailing
)

type laggingCopy struct {
	event
	dueMS int64
}

// play plays a history at a feature level, lets the link finish its work, and returns the findings.
func play(t *testing.T, level uint32, k kind, h history, trace *strings.Builder) findings {
	p := &player{Rig: fsmtest.NewRig(t, "100", "200", "300", "400"), kind: k, trace: trace}
	p.judge = newJudge()
	p.Raise(level)
	p.SetRelay(!k.is("modelled")).Apply(fsmtest.Subscribe("n1", &fsmpb.Subscription{Switch: "pbx"})...)
	for _, device := range monitored {
		p.Change(device.String(), func(d *fsmpb.Device) { d.Compared = true })
	}
	p.Change(queue.String(), func(d *fsmpb.Device) { d.Kind = fsmpb.DeviceKind_ACD })
	for _, s := range h {
		p.log(s)
		p.step(s)
	}
	p.log("the link settles")
	p.reconnect()
	for _, ms := range []int64{10, 10, 10, 1100, 5100, 10, 10100, 10, 10} {
		p.wait(ms)
		for _, device := range monitored {
			p.resync(device)
		}
	}
	p.judgeEnd()
	return p.findings
}

func (p *player) data() *state.Data { return fsmtest.Data(p.M) }

func (p *player) log(words ...any) {
	if p.trace != nil {
		fmt.Fprintln(p.trace, words...)
	}
}

func (p *player) step(s step) {
	switch s.verb {
	case waits:
		p.wait(s.ms)
	case lags:
		p.monitors[s.who].lagMS = s.ms
	case cut:
		p.cut()
	case reconnects:
		p.reconnect()
	case monitors:
		p.monitor(s.who)
	case advances:
		p.advance(s.who)
	case resyncs:
		p.resync(s.who)
	case queries:
		p.query(s.who)
	default:
		p.move(s)
	}
}

func (p *player) move(s step) {
	clear(p.world.resting[:])
	for _, x := range p.pending {
		for _, c := range x.calls() {
			p.world.resting[c.slot] = true
		}
	}
	events, possible := p.world.apply(s)
	if !possible {
		return
	}
	p.noteMove(s)
	if s.verb == dialsByRequest {
		c := *p.world.find(s.call)
		q := &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: s.who.String(), Destination: s.whom.String(), Relay: &fsmpb.Relay{Name: "MakeCall"}}
		p.respond(q, &fsmpb.Outcome{Connection: p.connection(c, s.who)}, c)
	}
	for _, x := range events {
		if m := p.monitors[x.via]; m.phase != stopped {
			p.pending = append(p.pending, laggingCopy{x, p.Now + m.lagMS})
		}
	}
	slices.SortStableFunc(p.pending, func(a, b laggingCopy) int { return cmp.Compare(a.dueMS, b.dueMS) })
	p.wait(0)
}

// calls are the calls whose IDs an event has.
func (x event) calls() []call {
	if x.old != nil {
		return x.old
	}
	return []call{x.call}
}

// wait delivers the copies that are due within a time. Before the first gap, the link also takes the
// snapshots that the state requests, and these overtake lagging events.
func (p *player) wait(ms int64) {
	end := p.Now + ms
	for len(p.pending) > 0 && p.pending[0].dueMS <= end {
		x := p.pending[0]
		p.pending = p.pending[1:]
		p.Pass(x.dueMS - p.Now)
		p.noteEvent(x.event)
		p.send(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: p.event(x.event)}}, x.calls()...)
	}
	p.Pass(end - p.Now)
	p.judgeRecords()
	if p.gaps == 0 {
		for _, device := range monitored {
			p.resync(device)
		}
	}
}

// send commits a fact. For an event or a response, calls are those whose IDs it has.
func (p *player) send(f *fsmpb.Fact, calls ...call) {
	m := message{calls: calls, gaps: p.gaps, typ: f.GetCall().GetType()}
	if !p.is("modelled") && (f.GetCall() != nil || f.GetOutcome() != nil) {
		f.Verbatim = &fsmpb.Verbatim{Text: p.noteMessage(m)}
		for _, c := range calls {
			f.Verbatim.Calls = append(f.Verbatim.Calls, p.id(c))
		}
	}
	if e := f.GetCall(); e != nil {
		p.log("\t"+e.Via+":", e.Type, e.Subject.Call+"/"+e.Subject.Device)
	} else if s := f.GetDeviceSnapshot(); s != nil {
		p.log("\t"+s.Device+": snapshot of", len(s.Calls), "calls")
	}
	p.Ordinal++
	f.Link, f.Epoch, f.Ordinal = p.Link, p.Epoch, p.Ordinal
	result := p.Send(f)
	if result.Err != nil {
		p.Fatal(result.Err)
	}
	p.judgeRecords()
	p.judgeModelID(m)
}

// respond has a client make a request, whose response overtakes lagging events.
func (p *player) respond(q *fsmpb.Request, o *fsmpb.Outcome, calls ...call) {
	if p.isCut {
		return
	}
	if p.request == nil {
		p.request = p.Client()
	}
	if p.is("modelled") {
		q.Relay = nil
	}
	o.Intent, o.Result = p.request(q), fsmpb.OutcomeResult_DONE
	p.send(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: o}}, calls...)
}

// query is a client's SnapshotDevice, which reaches the switch only with the relay.
func (p *player) query(device party) {
	if p.is("modelled") {
		return
	}
	calls, reported := p.world.callsAt(device), &fsmpb.DeviceSnapshot{Device: device.String(), Began: p.Ordinal, CallsKnown: true}
	for _, c := range calls {
		others := slices.DeleteFunc(c.parties(), func(q party) bool { return q == device })
		reported.Calls = append(reported.Calls, &fsmpb.SnapshotCall{Call: p.id(c), State: c.legs[device], Far: p.name(others[0])})
	}
	q := &fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: device.String(), Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}}
	p.respond(q, &fsmpb.Outcome{Reported: reported}, calls...)
}

// status is the SystemStatus by which the switch reports a gap; empty if the link is lost instead.
func (p *player) status() string {
	for _, status := range []string{state.StatusEnabled, state.StatusMessagesLost} {
		if p.is(status) {
			return status
		}
	}
	return ""
}

func (p *player) cut() {
	if p.isCut {
		return
	}
	p.noteGap()
	p.isCut, p.pending = true, nil
	for _, device := range monitored {
		p.monitors[device].phase = stopped
	}
	if p.status() == "" {
		p.Down()
	}
}

func (p *player) reconnect() {
	if !p.isCut {
		return
	}
	p.isCut = false
	if p.status() == "" {
		p.swapped = p.is("other-link") && !p.swapped
		p.Claim(map[bool]string{false: "one", true: "two"}[p.swapped])
		for _, device := range monitored {
			p.Change(device.String(), func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
		}
		return
	}
	for _, status := range []string{p.status(), state.StatusNormal} {
		p.send(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: status}}})
	}
	if p.status() == state.StatusMessagesLost {
		for _, device := range monitored {
			p.monitors[device].phase = running
		}
	}
}

func (p *player) monitor(device party) {
	if m := &p.monitors[device]; m.phase == stopped && !p.isCut {
		m.phase = running
		p.send(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: device.String(), Up: true}}})
	}
}

// advance takes the next step of a device's resync, if the state requests one. The snapshot that repairs a
// gap overtakes no event, as the guarantees assume.
func (p *player) advance(device party) {
	switch m := &p.monitors[device]; m.phase {
	case stopped:
		p.monitor(device)
	case running:
		d, _ := p.data().Device("pbx", device.String())
		overtakes := d.EventsLost && slices.ContainsFunc(p.pending, func(x laggingCopy) bool { return x.via == device })
		if !p.data().Verified(d) && !p.data().SnapshotWaits("pbx", d.Id) && !overtakes {
			m.phase, m.began = requested, p.Ordinal
		}
	case requested:
		m.phase, m.listed = detailing, p.world.callsAt(device)
	case detailing:
		m.phase = running
		s := &fsmpb.DeviceSnapshot{Device: device.String(), Began: m.began, CallsKnown: true}
		for _, c := range m.listed {
			listing := p.listing(device, c, p.world.calls[c.slot])
			if listing.Detailed {
				p.noteListing(p.world.calls[c.slot])
			}
			s.Calls = append(s.Calls, listing)
		}
		p.send(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
	}
}

// resync takes all steps up to a device's next snapshot.
func (p *player) resync(device party) {
	p.monitor(device)
	p.advance(device)
	for p.monitors[device].phase >= requested {
		p.advance(device)
	}
}
