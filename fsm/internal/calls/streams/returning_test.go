package streams_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// clientIDs plays a flow, and returns the clients' ID for x in each message that names it. Besides
// events, a flow has these lines: wait, route CALLER, make DEVICE NUMBER, made DEVICE and query DEVICE.
func clientIDs(t *testing.T, flow string) (ids []uint64) {
	r := newGapRig(t, "")
	r.Raise(state.MaxLevel)
	client := r.Client()
	var intent uint64
	x := &fsmpb.Verbatim{Calls: []string{"x"}}
	for line := range strings.SplitSeq(flow, "\n") {
		f := strings.Fields(line)
		switch f[0] {
		case "wait":
			r.Pass(3 * state.Second)
			continue
		case "route":
			r.Fact(&fsmpb.Fact{Verbatim: x, Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{
				SwitchRoute: "r" + f[1], Device: "9000", Call: fsmtest.Conn("x/9000"), Calling: fsmtest.Party(f[1])}}})
			ids = append(ids, fsmtest.LayersOf(r.M).Txn.BindingFor(r.Link, "x").GetId())
			r.Seen()
			continue
		case "make":
			intent = client(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: f[1], Destination: f[2], Relay: &fsmpb.Relay{Name: "MakeCall"}})
			continue
		case "made":
			r.Fact(&fsmpb.Fact{Verbatim: x, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: intent, Result: fsmpb.OutcomeResult_DONE, Connection: fsmtest.Conn("x/" + f[1])}}})
		case "query":
			i := client(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: f[1], Relay: &fsmpb.Relay{Name: "SnapshotDevice", Query: true}})
			r.Fact(&fsmpb.Fact{Verbatim: x, Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: i, Result: fsmpb.OutcomeResult_DONE,
				Reported: &fsmpb.DeviceSnapshot{Device: f[1], CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_ALERTING}}}}}})
		default:
			r.Copies(strings.TrimSpace(line))
		}
		for _, rec := range r.Seen() {
			got := slices.Concat(rec.GetRelayed().GetVerbatim().GetIds(), rec.GetReply().GetDone().GetVerbatim().GetIds())
			if len(got) > 0 && (len(f) < 3 || strings.HasPrefix(f[2], "x/")) {
				ids = append(ids, got[0])
			}
		}
	}
	return ids
}

func TestReturningCallKeepsItsID(t *testing.T) {
	const in = "100: Delivered x/100 calling=+1 called=100 local=alerting\n100: Established x/100 calling=+1 called=100 local=connected\nwait\n"
	const out = "100: Originated x/100 calling=100 called=+1 local=connected\n100: Established x/+1 calling=100 called=+1 local=connected\nwait\n"
	const queued = "100: Queued x/100 calling=+1 called=100 local=queued\nwait\n100: Diverted x/100 to=900 local=null\nwait\n"
	const consult = "200: Delivered y/200 calling=900 called=200 local=alerting\n200: Established y/200 calling=900 called=200 local=connected\n"
	for name, flow := range map[string]string{
		"hunt, known caller":    "100: Delivered x/100 calling=+1 called=700 last=700 local=alerting\nwait\n100: ConnectionCleared x/100 local=null\n200: Delivered x/200 calling=+1 called=700 last=700 cause=distributed local=alerting",
		"hunt, withheld caller": "100: Delivered x/100 calling=? called=700 last=700 local=alerting\nwait\n100: ConnectionCleared x/100 local=null\n200: Delivered x/200 calling=? called=700 last=700 cause=distributed local=alerting",
		"pickup, withheld":      "100: Delivered x/100 calling=? called=100 local=alerting\nwait\n100: ConnectionCleared x/100 cause=callPickup local=null\n200: Established x/200 calling=? called=100 last=100 cause=callPickup local=connected",
		"pickup, no calling":    "100: Delivered x/100 calling=+1 called=100 local=alerting\nwait\n100: ConnectionCleared x/100 cause=callPickup local=null\n200: Established x/200 calling=? last=100 cause=callPickup local=connected",
		"ring all, withheld":    "100: Delivered x/100 calling=? called=700 local=alerting\n100: ConnectionCleared x/100 local=null\n200: Delivered x/200 calling=? called=700 local=alerting",
		"outbound, unparked":    out + "100: Diverted x/100 to=900 cause=park local=null\nwait\n200: Established x/200 calling=100 called=+1 cause=park local=connected",
		"outbound, park recall": out + "100: Diverted x/100 to=900 cause=park local=null\nwait\n100: Delivered x/100 calling=100 called=+1 cause=recall local=alerting",
		"outbound, park clears": out + "100: ConnectionCleared x/100 cause=park local=null\nwait\n200: Established x/200 calling=+1 last=900 cause=park local=connected",
		"outbound, sst":         out + "100: Transferred x/100 other=900 list=x/+1<x/+1,x/900 local=null\nwait\n200: Delivered x/200 calling=100 called=900 cause=distributed local=alerting",
		"inbound, sst":          in + "100: Transferred x/100 other=900 list=x/+1<x/+1,x/900 local=null\nwait\n200: Delivered x/200 calling=100 called=900 cause=distributed local=alerting",
		"sst, route":            in + "100: Transferred x/100 other=9000 list=x/+1<x/+1,x/9000 local=null\nroute 100\n200: Delivered x/200 calling=+1 called=9000 last=9000 local=alerting",
		"outbound sst, route":   out + "100: Transferred x/100 other=9000 list=x/+1<x/+1,x/9000 local=null\nroute +1\n200: Delivered x/200 calling=+1 called=9000 last=9000 local=alerting",
		"no answer, route":      "route +1\n100: Delivered x/100 calling=+1 called=9000 last=9000 local=alerting\nwait\n100: ConnectionCleared x/100 cause=callNotAnswered local=null\nroute +1\n200: Delivered x/200 calling=+1 called=9000 last=9000 local=alerting",
		"predictive, route":     out + "100: Diverted x/100 to=9000 local=null\nroute +1\n200: Delivered x/200 calling=+1 last=9000 local=alerting",
		"predictive, agent":     out + "100: Diverted x/100 to=900 local=null\n200: Delivered x/200 calling=100 called=+1 cause=distributed local=alerting",
		"merger, full list":     queued + consult + "200: Transferred x/900 second=y/900 other=200 list=x/+1<x/+1,x/200<y/200 local=connected",
		"merger, new only":      queued + consult + "200: Transferred x/900 second=y/900 other=200 list=x/+1,x/200 local=connected",
		"merger, trunk":         queued + consult + "200: Transferred x/900 second=y/900 other=200 list=x/T12<x/T12,x/200<y/200 local=connected",
		"merger, withheld":      strings.ReplaceAll(queued, "+1", "?") + consult + "200: Transferred x/900 second=y/900 other=200 list=x/T12<x/T12,x/200<y/200 local=connected",
		"followed, ring all":    strings.ReplaceAll(queued, "+1", "?") + "100: Delivered x/900 calling=? local=null\n100: ConnectionCleared x/900 local=null\n100: Delivered x/901 calling=? last=900 local=null",
		"followed, transfer":    queued + "100: Delivered x/900 calling=+1 local=null\n100: Established x/900 calling=+1 local=null\nwait\n100: Transferred x/900 second=y/900 other=901 list=x/T12<x/T12,x/901<y/901 local=null\n100: Established x/901 calling=+1 local=null",
		"followed, conference":  in + "100: Conferenced x/100 other=900 list=x/+1<x/+1,x/100<x/100,x/900 local=connected\n100: ConnectionCleared x/100 local=null\nwait\n100: Established x/900 calling=100 called=900 local=null",
		"snapshot first":        queued + "query 200\n200: Delivered x/200 calling=+1 called=100 last=900 local=alerting",
		"make, public number":   "make 100 +1\n100: Originated x/100 calling=+49100 called=+1 local=connected\n100: Failed x/+1 calling=+49100 called=+1 local=connected\n100: ConnectionCleared x/100 local=null\nmade 100",
		"make, unmonitored":     "make 900 100\n100: Delivered x/100 calling=+49900 called=100 local=alerting\n100: Diverted x/100 to=901 local=null\nmade 900",
	} {
		t.Run(name, func(t *testing.T) {
			if ids := clientIDs(t, flow); len(slices.Compact(slices.Clone(ids))) != 1 {
				t.Errorf("clients got the IDs %v for one call", ids)
			}
		})
	}
}

func TestNextCallGetsAnotherID(t *testing.T) {
	const answered = "100: Delivered x/100 calling=? called=700 local=alerting\n100: Established x/100 calling=? called=700 local=connected\nwait\n"
	const next = "wait\n200: Delivered x/200 calling=+2 called=700 last=700 cause=distributed local=alerting"
	for name, flow := range map[string]string{
		"after a hang-up":     answered + "100: ConnectionCleared x/100 local=null\n" + next,
		"after CallCleared":   answered + "100: ConnectionCleared x/100 local=null\n100: CallCleared x/100 local=null\n" + next,
		"with another caller": strings.ReplaceAll(answered, "?", "+1") + "100: ConnectionCleared x/100 cause=park local=null\n" + next,
	} {
		t.Run(name, func(t *testing.T) {
			if ids := clientIDs(t, flow); len(slices.Compact(slices.Clone(ids))) != 2 {
				t.Errorf("clients got the IDs %v for two calls", ids)
			}
		})
	}
}
