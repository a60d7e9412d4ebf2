package streams_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// lagRun connects a busySwitch to a relay through monitors that lag. Responses and snapshots do not lag.
type lagRun struct {
	gapRig
	sw      *busySwitch
	relayed bool // otherwise clients have the model's IDs
	lag     map[string]int64
	pending []laggingCopy // by time
	request func(*fsmpb.Request) uint64

	callOf   map[uint64]*trueCall // by the clients' ID
	idOf     map[*trueCall]uint64
	modelled map[uint64]string // the switch's ID of each call of the model
	history  []string
	problem  string
	suspect  string // the switch's ID of the call that has the problem
}

func (r *lagRun) fail(problem string, c *trueCall) {
	if r.problem == "" {
		r.problem, r.suspect = problem, c.id
	}
}

type laggingCopy struct {
	due   int64
	line  string
	calls []*trueCall
}

func (r *lagRun) send(via, line string, calls ...*trueCall) {
	c := laggingCopy{r.Now + r.lag[via], via + ": " + line, calls}
	i, _ := slices.BinarySearchFunc(r.pending, c.due+1, func(c laggingCopy, due int64) int { return cmp.Compare(c.due, due) })
	r.pending = slices.Insert(r.pending, i, c)
}

// judge compares the clients' IDs in the records of a message with its true calls.
func (r *lagRun) judge(message string, calls ...*trueCall) {
	var ids, model []uint64
	for _, rec := range r.Seen() {
		if e := rec.GetRelayed().GetRebuilt(); e != nil {
			r.fail("an event was reconstructed", cmp.Or(r.callOf[e.Call], new(trueCall)))
		}
		ids = slices.Concat(ids, rec.GetRelayed().GetVerbatim().GetIds(), rec.GetReply().GetDone().GetVerbatim().GetIds())
	}
	for _, c := range calls {
		model = append(model, fsmtest.Data(r.M).CallFor(r.Link, c.id))
		r.modelled[model[len(model)-1]] = c.id
	}
	r.history = append(r.history, fmt.Sprintf("%d %s => %v, in the model %v", r.Now%1e6, message, ids, model))
	if !r.relayed {
		if len(calls) != 1 { // a merger retires an ID
			return
		}
		ids = model
	}
	if len(ids) != len(calls) {
		r.fail("a message was dropped", calls[0])
		return
	}
	for i, c := range calls {
		switch earlier := cmp.Or(r.callOf[ids[i]], c); {
		case earlier != c && !r.sw.looksLikeReturn(earlier, c):
			r.fail("two calls have one ID", c)
		case earlier != c:
			c.returned = true
		case cmp.Or(r.idOf[c], ids[i]) != ids[i] && (!c.returned || r.callOf[ids[i]] == c):
			r.fail("a call has two IDs", c)
		}
		r.callOf[ids[i]], r.idOf[c] = c, ids[i]
	}
}

// pass delivers the copies that are due within a time, and answers the link's snapshot requests.
func (r *lagRun) pass(ms int64) {
	end := r.Now + ms
	for len(r.pending) > 0 && r.pending[0].due <= end && r.problem == "" {
		c := r.pending[0]
		r.pending = r.pending[1:]
		r.Pass(c.due - r.Now).Copies(c.line)
		r.judge(c.line, c.calls...)
	}
	r.Pass(end - r.Now)
	r.sw.now = r.Now
	for _, device := range stations {
		if d, _ := fsmtest.Data(r.M).Device("pbx", device); !fsmtest.Data(r.M).Verified(d) && r.problem == "" {
			calls := r.sw.snapshot(device)
			r.Snapshot(device, r.Ordinal, calls...)
			r.judge(fmt.Sprint(device, ": snapshot ", calls))
		}
	}
}

// respond answers a client's request about a device with the IDs of some calls.
func (r *lagRun) respond(q *fsmpb.Request, o *fsmpb.Outcome, calls ...*trueCall) {
	v := new(fsmpb.Verbatim)
	for _, c := range calls {
		v.Calls = append(v.Calls, c.id)
	}
	o.Intent, o.Result = r.request(q), fsmpb.OutcomeResult_DONE
	r.Fact(&fsmpb.Fact{Verbatim: v, Body: &fsmpb.Fact_Outcome{Outcome: o}})
	r.judge(fmt.Sprint(q.Device, ": ", q.Service, " ", v.Calls), calls...)
}

// announce lets a client have made some of the stations' calls.
func (r *lagRun) announce(c *trueCall) {
	if slices.Contains(stations, c.calling) && r.sw.rnd.IntN(3) == 0 {
		q := &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: c.calling, Destination: c.called, Relay: &fsmpb.Relay{Name: "MakeCall"}}
		if !r.relayed {
			q.Relay = nil
		}
		r.respond(q, &fsmpb.Outcome{Connection: &fsmpb.SwitchConn{Call: c.id, Device: c.calling}}, c)
	}
}

func (r *lagRun) query(device string) {
	calls, reported := r.sw.callsAt(device), &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true}
	for _, c := range calls {
		e := r.Parse(fmt.Sprintf("%s: Held %s/%[1]s local=%[3]s", device, c.id, c.state[device]))
		listed := &fsmpb.SnapshotCall{Call: c.id, State: e.Local}
		if i := slices.IndexFunc(c.parties, func(p string) bool { return p != device }); i >= 0 {
			listed.Far = fsmtest.Party(c.parties[i])
		}
		reported.Calls = append(reported.Calls, listed)
	}
	q := &fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: device, Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}}
	r.respond(q, &fsmpb.Outcome{Reported: reported}, calls...)
}

// compare checks the streams and the model against the switch, once nothing is under way.
func (r *lagRun) compare() {
	modelFollows := r.sw.rest <= 100 // the lag that the guarantees assume for applications
	for range 15 {
		r.pass(state.Second)
	}
	for _, device := range stations {
		d, _ := fsmtest.Data(r.M).Device("pbx", device)
		calls := r.sw.callsAt(device)
		for _, c := range calls {
			if r.relayed && !state.Present(state.PartIn(fsmtest.Data(r.M).RelayedCalls.At(r.idOf[c]), device)) {
				r.fail("a stream lacks a call", c)
			} else if modelFollows && !slices.Contains(d.Calls, r.idOf[c]) && !c.returned {
				r.fail("the model has another ID than the streams", c)
			}
		}
		for c := range fsmtest.Data(r.M).Stream("pbx", device) {
			if !slices.Contains(calls, r.callOf[c.Id]) {
				r.fail("a call is stuck in a stream", r.callOf[c.Id])
			}
		}
		for _, id := range d.Calls {
			if modelFollows && !slices.ContainsFunc(calls, func(c *trueCall) bool { return fsmtest.Data(r.M).CallFor(r.Link, c.id) == id }) {
				r.fail("a call is stuck in the model", &trueCall{id: r.modelled[id]})
			}
		}
	}
}

func playWithLag(t *testing.T, seed uint64, lag int64, relayed bool) *lagRun {
	r := &lagRun{gapRig: newGapRig(t, ""), relayed: relayed, callOf: map[uint64]*trueCall{}, idOf: map[*trueCall]uint64{}, modelled: map[uint64]string{}}
	r.Raise(state.MaxLevel)
	r.request, r.lag = r.SetRelay(relayed).Client(), map[string]int64{"200": lag, "300": lag * int64(seed%3) / 2}
	r.sw = &busySwitch{rnd: rand.New(rand.NewPCG(seed, 1)), free: map[string]int64{}, rest: lag, linkage: seed%4 == 0, send: r.send}
	for _, device := range stations {
		r.Change(device, func(d *fsmpb.Device) { d.Compared = true })
	}
	for n := 0; n < 60 && r.problem == ""; n++ {
		r.pass(1 + r.sw.rnd.Int64N(pick(r.sw.rnd, []int64{50, 300, 1500})))
		r.sw.move(r.announce)
		if r.pass(0); r.sw.rnd.IntN(6) == 0 && relayed {
			r.query(pick(r.sw.rnd, stations))
		}
	}
	r.compare()
	return r
}

func TestRouteRequestUnderAReusedCallID(t *testing.T) {
	for name, c := range map[string]struct {
		exit, caller string
		same         bool
	}{
		"another caller":       {"Diverted x/100 to=900", "+2", false},
		"a redial":             {"ConnectionCleared x/100", "+1", false},
		"a call that was sent": {"Diverted x/100 to=900", "+1", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newGapRig(t, "")
			r.Raise(state.MaxLevel)
			r.Copies("100: Delivered x/100 calling=+1 called=100 local=alerting\n100: " + c.exit + " local=null")
			r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
				SwitchRoute: "r", Device: "9000", Call: fsmtest.Conn("x/" + c.caller), Calling: fsmtest.Party(c.caller),
			}}})
			routed := fsmtest.LayersOf(r.M).Txn.BindingFor(r.Link, "x").GetId()
			if (routed == 1) != c.same {
				t.Errorf("the router receives call %d", routed)
			}
			r.Seen()
			r.Copies("200: Delivered x/200 called=100 last=9000 local=alerting calling=" + c.caller)
			r.want(fmt.Sprintf("200: delivered %d/200", routed))
		})
	}
}

// The request waits, for example for a failover, while another call has the ID that it then gets.
func TestResponseDoesNotNameACallThatBeganAfterTheRequest(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	intent := r.Client()(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "100", Destination: "200", Relay: &fsmpb.Relay{Name: "MakeCall"}})
	r.Copies("300: Queued x/300 calling=+1 called=300 local=queued\n300: ConnectionCleared x/300 local=null").Seen()
	r.Fact(&fsmpb.Fact{Verbatim: &fsmpb.Verbatim{Calls: []string{"x"}}, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{
		Intent: intent, Result: fsmpb.OutcomeResult_DONE, Connection: fsmtest.Conn("x/100"),
	}}})
	if ids := r.Seen()[0].GetReply().GetDone().GetVerbatim().GetIds(); !slices.Equal(ids, []uint64{2}) {
		t.Errorf("the response names the calls %v", ids)
	}
	r.Copies("100: ServiceInitiated x/100 local=initiated")
	r.want("100: serviceinitiated 2/100")
}

func TestMonitorFollowsATransferredCall(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`100: Originated x/100 calling=100 called=+1 local=connected
		100: Established x/+1 calling=100 called=+1 local=connected
		100: Transferred x/100 other=+2 list=x/+1<x/+1 local=null`).Seen()
	r.Copies("100: Delivered x/+2 calling=100 called=+2 local=null")
	r.want("100: delivered 1/+2")
}

// No other event names the agent who did not answer.
func TestLaggingFirstAgentOfAnAbandonedCall(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`200: Delivered x/200 calling=+1 called=700 last=700 local=alerting
		200: ConnectionCleared x/+1 local=alerting
		200: ConnectionCleared x/200 local=null`).Pass(200).Seen()
	r.Copies("100: Delivered x/100 calling=+1 called=700 last=700 local=alerting")
	r.want("100: delivered 1/100")
}

// The transferrer is no party of the call that it is named in.
func TestCallReturnsWithItsTransferrerAsTheCaller(t *testing.T) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	r.Copies(`100: Delivered x/100 calling=+1 called=100 local=alerting
		100: Established x/100 calling=+1 called=100 local=connected
		100: Transferred x/100 other=+2 list=x/+1<x/+1,x/+2 local=null`).Pass(20 * state.Second).Seen()
	r.Copies("200: Delivered x/200 calling=100 called=200 last=900 local=alerting")
	r.want("200: delivered 1/200")
	r.WantCalls("2 200=alerting")
}

// Without a gap, the clients' IDs and the switch's calls correspond one to one, although the switch reuses
// its IDs and responses overtake events. LAG_HISTORIES sets the number of seeds.
func TestRandomHistoriesOfLaggingMonitors(t *testing.T) {
	seeds, _ := strconv.ParseUint(os.Getenv("LAG_HISTORIES"), 10, 64)
	for _, c := range []struct {
		lag     int64
		relayed bool
	}{{0, true}, {100, true}, {500, true}, {0, false}} {
		t.Run(fmt.Sprintf("%d ms, relay %t", c.lag, c.relayed), func(t *testing.T) {
			counts, shortest := map[string]int{}, map[string][]string{}
			for seed := range cmp.Or(seeds, 24) {
				if r := playWithLag(t, seed, c.lag, c.relayed); r.problem != "" {
					lines := slices.DeleteFunc(r.history, func(line string) bool { return !strings.Contains(line, r.suspect) })
					if counts[r.problem]++; counts[r.problem] == 1 || len(lines) < len(shortest[r.problem]) {
						shortest[r.problem] = lines
					}
				}
			}
			for _, problem := range slices.Sorted(maps.Keys(counts)) {
				t.Errorf("%s, in %d histories; the shortest is:\n%s", problem, counts[problem], strings.Join(shortest[problem], "\n"))
			}
		})
	}
}
