package streams_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// reusingSwitch gives each call the lowest free ID. Every call has a number of its own, by which
// the test tells the calls apart.
type reusingSwitch struct {
	gapRig
	rnd       *rand.Rand
	calls     []*switchCall // by ID; nil if the ID is free
	numbers   int
	monitored map[string]bool
	snapshots map[string]*pendingSnapshot
	known     map[uint64]knownCall   // by the clients' call ID
	started   map[uint64]*switchCall // the call of an ID's last real event that shows which it is
	hungUp    map[string]bool        // by the clients' call ID and device
	byNumber  map[string]*switchCall
	exits     map[string]bool // by external number and device
	trace     []string

	gapKind
	gaps int               // so far
	ids  map[string]uint64 // the clients' call ID, by number and the gaps before the event
}

// gapKind selects what a run includes.
type gapKind struct {
	linkage  bool   // events other than exits, and snapshots, have linkage IDs
	internal bool   // monitored devices also call each other
	status   string // by which the switch reports a gap on a link that stays; empty for a new claim
}

// switchCall is between a device and a far party: the call's number, or a monitored caller.
type switchCall struct {
	id, number, device string
	far                string
	calling, called    string
	state              string // of the device
}

// knownCall is the call that one of the clients' IDs stands for.
type knownCall struct {
	number  string
	named   bool // an event has shown the number
	guessed bool // the ID has passed to another call for lack of evidence
}

// pendingSnapshot is a snapshot between its request and its last response.
type pendingSnapshot struct {
	began uint64
	calls []*switchCall // as SnapshotDevice has listed them; nil before that
}

const queue = "300"

var reusingDevices = []string{"100", "200", queue}

// send delivers an event about a party to the call's monitored devices. local is the device's state.
func (s *reusingSwitch) send(c *switchCall, typ, party, local, more string) {
	c.state = local
	s.exits[c.number+c.device] = local == "null"
	s.sendTo(c.device, c, typ, party, local, more)
	switch {
	case c.far == c.number:
	case typ == "ConnectionCleared" && party == c.far:
		s.sendTo(c.far, c, typ, party, "null", more)
		c.far = c.number
	default:
		s.sendTo(c.far, c, typ, party, "connected", more)
	}
}

// sendTo delivers an event on a device's monitor, if it has one.
func (s *reusingSwitch) sendTo(device string, c *switchCall, typ, party, local, more string) {
	switch typ {
	case "Originated", "Delivered", "Queued", "Established", "Failed":
		more += fmt.Sprintf(" calling=%s called=%s", c.calling, c.called)
	}
	if s.linkage && typ != "ConnectionCleared" {
		more += " linkage=" + c.number
	}
	line := fmt.Sprintf("%s: %s %s/%s local=%s %s", device, typ, c.id, party, local, more)
	if !s.monitored[device] {
		s.trace = append(s.trace, "(lost) "+line)
		return
	}
	s.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: s.Parse(line)}, Verbatim: &fsmpb.Verbatim{Text: []byte(s.tag(c)), Calls: []string{c.id}}})
	s.trace = append(s.trace, fmt.Sprintf("%s (%s); the model has %q", line, c.number, s.Calls()))
	s.check()
}

// tag names a call in the time between two gaps.
func (s *reusingSwitch) tag(c *switchCall) string { return fmt.Sprint(c.number, "#", s.gaps) }

func (s *reusingSwitch) callsAt(device string) (calls []*switchCall) {
	for _, c := range s.calls {
		if c != nil && (c.device == device || c.far == device) {
			copied := *c
			calls = append(calls, &copied)
		}
	}
	return calls
}

func (s *reusingSwitch) start(id int) {
	s.numbers++
	c := &switchCall{id: strconv.Itoa(id), number: fmt.Sprint("+", s.numbers), device: reusingDevices[s.rnd.IntN(3)]}
	s.byNumber[c.number] = c
	c.far, c.calling, c.called = c.number, c.number, c.device
	busy := len(s.callsAt(c.device)) > 0
	if caller := reusingDevices[id%2]; s.internal && caller != c.device && len(s.callsAt(caller)) == 0 && !busy {
		c.far, c.calling = caller, caller
		s.sendTo(caller, c, "Originated", caller, "connected", "")
	}
	s.calls[id] = c
	switch {
	case c.device == queue:
		s.send(c, "Queued", queue, "queued", "")
	case busy:
		s.send(c, "Failed", c.device, "fail", "cause=busy")
	case s.rnd.IntN(2) == 0 || c.far != c.number:
		s.send(c, "Delivered", c.device, "alerting", "")
	default:
		c.calling, c.called = c.device, c.number
		s.send(c, "ServiceInitiated", c.device, "initiated", "")
		s.send(c, "Originated", c.device, "connected", "")
		s.send(c, "Delivered", c.number, "connected", "")
		s.send(c, "Established", c.number, "connected", "")
	}
}

// act starts a call, or takes one a step further.
func (s *reusingSwitch) act() {
	id, agent := s.rnd.IntN(len(s.calls)), reusingDevices[s.rnd.IntN(2)]
	switch c := s.calls[id]; {
	case c == nil:
		s.start(slices.Index(s.calls, nil))
	case c.state == "fail" || s.rnd.IntN(2) == 0:
		if s.rnd.IntN(3) > 0 || c.far != c.number {
			s.send(c, "ConnectionCleared", c.far, c.state, "")
		}
		s.send(c, "ConnectionCleared", c.device, "null", "")
		s.calls[id] = nil
	case c.state == "queued" && len(s.callsAt(agent)) == 0:
		s.send(c, "Diverted", queue, "null", "to="+agent)
		c.device = agent
		s.send(c, "Delivered", agent, "alerting", "last="+queue)
	case c.state == "alerting":
		s.send(c, "Established", c.device, "connected", "")
	case c.state == "connected":
		s.send(c, "Held", c.device, "hold", "")
	case c.state == "hold":
		s.send(c, "Retrieved", c.device, "connected", "")
	}
}

// resync takes the next step of a device's resync: its monitor starts, or its snapshot is requested,
// lists the calls, or gets the details of whichever calls have those IDs by now.
func (s *reusingSwitch) resync(device string) {
	d, _ := s.M.View().Device("pbx", device)
	switch p := s.snapshots[device]; {
	case !s.monitored[device]:
		s.monitored[device] = true
		s.trace = append(s.trace, "monitor "+device)
		s.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: device, Up: true}}})
	case p == nil && d.VerifiedEpoch != s.Epoch:
		s.snapshots[device] = &pendingSnapshot{began: s.Ordinal}
		s.trace = append(s.trace, "request "+device)
	case p == nil:
	case p.calls == nil:
		p.calls = append([]*switchCall{}, s.callsAt(device)...)
	default:
		var listed []string
		for _, c := range p.calls {
			line := c.id + ":" + c.state
			if c.far == device {
				line = c.id + ":connected"
			}
			if s.linkage {
				line += " linkage=" + c.number
			}
			if id, _ := strconv.Atoi(c.id); s.calls[id] != nil {
				c = s.calls[id]
				line += fmt.Sprintf(" calling=%s called=%s parties=%s:%s,%s:connected", c.calling, c.called, c.device, c.state, c.far)
			}
			listed = append(listed, line)
		}
		delete(s.snapshots, device)
		s.Snapshot(device, p.began, listed...)
		s.trace = append(s.trace, fmt.Sprintf("snapshot %s %q; the model has %q", device, listed, s.Calls()))
	}
	s.check()
}

// gap loses some events. Unless the link stays, it then claims either link.
func (s *reusingSwitch) gap() {
	s.gaps++
	clear(s.monitored)
	clear(s.snapshots)
	for range s.rnd.IntN(8) {
		s.act()
	}
	if s.status != "" {
		s.trace = append(s.trace, s.status)
		for _, device := range reusingDevices {
			s.monitored[device] = s.status == state.StatusMessagesLost
		}
		for _, status := range []string{s.status, state.StatusNormal} {
			s.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: status}}})
		}
		return
	}
	link := []string{"one", "two"}[s.rnd.IntN(2)]
	s.trace = append(s.trace, "claim "+link)
	s.Claim(link)
	for _, device := range reusingDevices {
		s.Change(device, func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
	}
}

func (s *reusingSwitch) pass(ms int64) {
	if ms >= state.Second {
		s.trace = append(s.trace, fmt.Sprint("pass ", ms))
	}
	s.Pass(ms)
	s.check()
}

// check fails if the streams' new events give one ID to two calls, or change a call's ID without a gap.
func (s *reusingSwitch) check() {
	for _, rec := range s.Seen() {
		e := rec.GetRelayed()
		if e == nil {
			continue
		}
		id, number := e.Rebuilt.GetCall(), ""
		for _, p := range []*fsmpb.Party{e.Rebuilt.GetCalling(), e.Rebuilt.GetCalled()} {
			if strings.HasPrefix(p.GetId(), "+") {
				number = p.Id
			}
		}
		if e.Rebuilt == nil {
			id = e.Verbatim.Ids[0]
			number, _, _ = strings.Cut(string(e.Verbatim.Text), "#")
		}
		s.trace = append(s.trace, fmt.Sprintf("\t%s receives %v %d (%s) rebuilt=%v", e.Device, e.Type, id, number, e.Rebuilt != nil))
		s.checkDistinct(e, id, number)
		if s.checkStable(e); s.internal { // two calls between the same devices can look alike
			continue
		}
		names := e.Type != fsmpb.EventType_HELD && e.Type != fsmpb.EventType_RETRIEVED || e.Rebuilt != nil
		switch first := s.known[id]; {
		case number == "", first.guessed, e.Type == fsmpb.EventType_CONNECTION_CLEARED, e.Type == fsmpb.EventType_DIVERTED: // an exit suits either call
		case first.number == "" || first.number == number:
			s.known[id] = knownCall{number: number, named: first.named || names}
		case s.exits[first.number+e.Device] && (!first.named || !names): // only the switch's ID was left to decide
			s.known[id] = knownCall{guessed: true}
		default:
			s.Fatalf("ID %d stands for the calls of %s and %s:\n%s", id, first.number, number, strings.Join(s.trace, "\n"))
		}
	}
}

// checkDistinct fails if real events show two linkage IDs under one ID, or if a device that has hung up
// dials under the same one.
func (s *reusingSwitch) checkDistinct(e *fsmpb.RelayedEvent, id uint64, number string) {
	if e.Rebuilt != nil {
		return
	}
	first, c := s.started[id], s.byNumber[number]
	if e.Type == fsmpb.EventType_CONNECTION_CLEARED {
		s.hungUp[fmt.Sprint(id, "/", e.Device)] = !state.Present(state.PartIn(fsmtest.Data(s.M).RelayedCalls.At(id), e.Device))
		return
	}
	if first != nil && first != c && (s.linkage || callmodel.Originates(e.Type) && s.hungUp[fmt.Sprint(id, "/", c.calling)]) {
		s.Fatalf("ID %d has had events of the calls of %s and %s:\n%s", id, first.number, number, strings.Join(s.trace, "\n"))
	}
	s.started[id] = c
}

// checkStable fails if a reconstructed event clears a live call that has had an event since the last gap.
func (s *reusingSwitch) checkStable(e *fsmpb.RelayedEvent) {
	if e.Rebuilt == nil {
		s.ids[string(e.Verbatim.Text)+e.Device] = e.Verbatim.Ids[0]
		return
	}
	for _, c := range s.callsAt(e.Device) {
		if e.Type == fsmpb.EventType_CONNECTION_CLEARED && e.Rebuilt.Device == e.Device && s.ids[s.tag(c)+e.Device] == e.Rebuilt.Call {
			s.Fatalf("ID %d is cleared at %s, which is in the call of %s:\n%s", e.Rebuilt.Call, e.Device, c.number, strings.Join(s.trace, "\n"))
		}
	}
}

func TestNoTwoCallsShareAnID(t *testing.T) {
	playGaps(t, gapKind{}, []uint64{22, 40, 46, 68, 85, 116, 126, 147, 163, 188, 204, 236, 264, 266, 296, 629, 693, 703, 757, 1498, 1906, 1993, 2022, 2196, 2266, 2329, 2377, 2397, 2560, 2737, 2974})
}

func TestLiveInternalCallsAreNotCleared(t *testing.T) {
	playGaps(t, gapKind{internal: true}, []uint64{6, 41, 46, 92, 170, 246, 271, 294, 425})
}

func TestLinkageIDsTellCallsApart(t *testing.T) {
	playGaps(t, gapKind{linkage: true, internal: true}, []uint64{25, 46, 126, 153, 173, 255, 567, 598})
}

func TestGapsWithinAnEpoch(t *testing.T) {
	for kind, seeds := range map[gapKind][]uint64{
		{status: state.StatusEnabled}:                      {2, 12, 50, 59, 64, 65, 72, 74},
		{status: state.StatusEnabled, internal: true}:      {223},
		{status: state.StatusMessagesLost}:                 {253, 335},
		{status: state.StatusMessagesLost, internal: true}: {1},
	} {
		t.Run(fmt.Sprint(kind.status, ",", kind.internal), func(t *testing.T) { playGaps(t, kind, seeds) })
	}
}

// playGaps runs seeds that have each found a fault, or all below IDENTITY_SEEDS.
func playGaps(t *testing.T, kind gapKind, seeds []uint64) {
	if n, err := strconv.ParseUint(os.Getenv("IDENTITY_SEEDS"), 10, 64); err == nil {
		seeds = nil
		for seed := range n {
			seeds = append(seeds, seed)
		}
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &reusingSwitch{
				gapRig: newGapRig(t, ""), rnd: rand.New(rand.NewPCG(seed, 0)), calls: make([]*switchCall, 4),
				monitored: map[string]bool{"100": true, "200": true, queue: true}, snapshots: map[string]*pendingSnapshot{}, known: map[uint64]knownCall{}, exits: map[string]bool{},
				gapKind: kind, ids: map[string]uint64{},
				started: map[uint64]*switchCall{}, hungUp: map[string]bool{}, byNumber: map[string]*switchCall{},
			}
			for range 200 {
				switch n := s.rnd.IntN(100); {
				case n < 3:
					s.gap()
				case n < 4, s.internal && n < 12: // held events are released before a snapshot comes
					s.pass(2 * state.Second)
				case n < 40, s.internal && n < 60:
					s.act()
				default:
					s.resync(reusingDevices[n%3])
				}
				s.pass(int64(s.rnd.IntN(20)))
			}
			for i := range 120 {
				s.resync(reusingDevices[i%3])
				s.pass(100)
			}
			for _, device := range reusingDevices {
				got := maps.Collect(fsmtest.Data(s.M).Stream("pbx", device))
				if want := s.callsAt(device); len(got) != len(want) {
					t.Fatalf("the stream of %s has %d calls, and the switch %d:\n%s", device, len(got), len(want), strings.Join(s.trace, "\n"))
				}
			}
		})
	}
}
