package callmodel_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// hotRun relays the model switch's events through failovers without a gap. Each changes the link and
// with it all call IDs, of which the standby has learnt only some.
type hotRun struct {
	*fsmtest.Rig
	s       *sim
	lag     map[string]int64      // of a device's monitor on the present link
	pending map[string][]dueEvent // by monitor
	local   map[string]fsmpb.ConnectionState
	ids     map[string]uint64 // the clients' call ID, by device and call
	calls   map[string]string // the call, by device and the clients' ID
	sent    int
	trace   []string
}

type dueEvent struct {
	at int64
	e  *fsmpb.CallEvent
}

// act has the switch do something, and queues each monitor's copies.
func (r *hotRun) act() {
	r.s.act()
	for _, ev := range r.s.events {
		for _, device := range ev.to {
			e := proto.CloneOf(ev.e)
			e.Via, e.HasLocal, e.Local = device, true, r.localAfter(e, device)
			r.pending[device] = append(r.pending[device], dueEvent{r.Now, e})
		}
	}
	r.s.events = nil
}

func (r *hotRun) localAfter(e *fsmpb.CallEvent, device string) fsmpb.ConnectionState {
	key := device + e.Subject.Call
	if to, moves := callmodel.TargetState(e, e.Subject.Device); moves && e.Subject.Device == device && !callmodel.IsMerger(e.Type) {
		r.local[key] = to
	}
	if !callmodel.IsMerger(e.Type) {
		return r.local[key]
	}
	st := max(r.local[key], r.local[device+e.SecondaryOld.Call])
	if e.Subject.Device == device {
		st = map[fsmpb.EventType]fsmpb.ConnectionState{fsmpb.EventType_CONFERENCED: online}[e.Type]
	}
	r.local[device+callmodel.ResultCallID(e)] = st
	return st
}

// deliver commits the copies that are due, and answers the snapshots that the state wants.
func (r *hotRun) deliver() {
	for _, device := range r.s.watched {
		for q := r.pending[device]; len(q) > 0 && q[0].at+r.lag[device] <= r.Now; q = r.pending[device] {
			r.pending[device] = q[1:]
			r.commit(q[0].e)
		}
		if d, _ := r.M.View().Device("pbx", device); d.VerifiedEpoch != r.Epoch && r.s.rng.IntN(3) == 0 {
			snapshot := r.s.snapshotOf(device, r.Ordinal)
			for _, c := range snapshot.Calls {
				c.Call = r.ownID(c.Call)
			}
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: snapshot}})
			r.note("snapshot", device, snapshot.Calls)
		}
	}
}

// ownID is the present connection's ID of a call.
func (r *hotRun) ownID(call string) string { return fmt.Sprint(r.Epoch, call) }

func (r *hotRun) commit(e *fsmpb.CallEvent) {
	conns := []*fsmpb.SwitchConn{e.Subject, e.SecondaryOld}
	for _, i := range e.Connections {
		conns = append(conns, i.NewConnection, i.OldConnection)
	}
	v, calls := new(fsmpb.Verbatim), []string(nil)
	for _, c := range slices.DeleteFunc(conns, func(c *fsmpb.SwitchConn) bool { return c == nil }) {
		calls, c.Call = append(calls, c.Call), r.ownID(c.Call)
		v.Calls = append(v.Calls, c.Call)
	}
	v.Text = []byte(strings.Join(calls, " "))
	r.sent++
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}, Verbatim: v})
	r.note(e.Via+":", e.Type, e.Subject.Device, v.Calls)
}

func (r *hotRun) failOver() {
	sw, _ := r.M.View().Switch("pbx")
	var known []*fsmpb.KnownCall
	for c := range r.M.View().Calls() {
		if len(c.Names) > 0 && c.Names[0].Epoch == r.Epoch && r.s.rng.IntN(3) == 0 {
			known = append(known, &fsmpb.KnownCall{Call: c.Id, Name: strings.TrimLeft(c.Names[0].Call, "0123456789")})
		}
	}
	r.Link = map[string]string{"one": "two", "two": "one"}[r.Link]
	r.Epoch, r.Ordinal = r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: r.Link, Node: "n1", Term: 1}}})[0].ID, 0
	for _, k := range known {
		k.Name = r.ownID(k.Name)
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), Calls: known}}})
	r.note("failover", known)
}

// note adds a step to the trace, and checks what the streams have carried since the last one.
func (r *hotRun) note(step ...any) {
	if len(step) > 0 {
		r.trace = append(r.trace, fmt.Sprintf("%d %v; the model has %q", r.Now%100_000, step, r.Calls()))
	}
	for _, rec := range r.Seen() {
		e := rec.GetRelayed()
		if e.GetRebuilt() != nil || rec.GetStatus().GetStatus() == state.StatusMessagesLost {
			r.Fatalf("a repair without a gap: %v\n%s", rec, strings.Join(r.trace, "\n"))
		}
		if e == nil {
			continue
		}
		r.sent--
		r.trace = append(r.trace, fmt.Sprintf("\t%s receives %v %v", e.Device, e.Type, e.Verbatim.Ids))
		for i, call := range strings.Fields(string(e.Verbatim.Text)) {
			id, key := e.Verbatim.Ids[i], fmt.Sprint(e.Device, e.Verbatim.Ids[i])
			if was, ok := r.ids[e.Device+call]; ok && was != id || r.calls[key] != "" && r.calls[key] != call {
				r.Fatalf("%s receives %s as %d, which was %d, and %d was %q\n%s", e.Device, call, id, was, id, r.calls[key], strings.Join(r.trace, "\n"))
			}
			r.ids[e.Device+call], r.calls[key] = id, call
		}
	}
}

func playHotFailovers(t *testing.T, seed uint64, lag int64) {
	devices := []string{"A", "B", "C", "D", "Q"}
	r := &hotRun{
		Rig: fsmtest.NewRelayRig(t, devices...), s: &sim{rng: rand.New(rand.NewPCG(seed, 2)), watched: devices, linked: seed%4 == 3},
		lag: map[string]int64{}, pending: map[string][]dueEvent{}, local: map[string]fsmpb.ConnectionState{}, ids: map[string]uint64{}, calls: map[string]string{},
	}
	r.Raise(state.LevelContinuity)
	for i, device := range devices {
		fsmtest.LayersOf(r.M).Store.Writers().Monitors.Put(&fsmpb.Monitor{Xref: uint64(i + 1), Session: 7, Switch: "pbx", Device: device, Claimed: true})
		r.Change(device, func(d *fsmpb.Device) { d.Compared = true })
	}
	for step := range 400 {
		switch n := r.s.rng.IntN(100); {
		case step >= 250:
		case n < 2:
			r.failOver()
			for _, device := range devices {
				r.lag[device] = lag * int64(r.s.rng.IntN(3)/2)
			}
		case n < 70:
			r.act()
		}
		r.deliver()
		r.Pass(100)
		r.note()
	}
	if r.sent != 0 {
		t.Fatalf("%d events were not relayed\n%s", r.sent, strings.Join(r.trace, "\n"))
	}
}

// The seeds have each found a fault. IDENTITY_SEEDS runs all below a number instead; with a lag, some of
// those meet a limit that guarantees.md states.
func TestRelayedCallsKeepTheirIDsAcrossHotFailovers(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its own level")
	for lag, seeds := range map[int64][]uint64{0: {93, 153, 176, 250}, 300: {64, 72, 94, 150, 169, 179, 263, 268}, 1500: {1, 52, 82, 90}} {
		if n, err := strconv.ParseUint(os.Getenv("IDENTITY_SEEDS"), 10, 64); err == nil {
			seeds = nil
			for seed := range n {
				seeds = append(seeds, seed)
			}
		}
		for _, seed := range seeds {
			t.Run(fmt.Sprintf("lag%d/%d", lag, seed), func(t *testing.T) { playHotFailovers(t, seed, lag) })
		}
	}
}
