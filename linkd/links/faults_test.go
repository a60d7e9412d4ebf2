package links_test

import (
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// linkFaults are what happens to links in the field. Each returns how to end it.
var linkFaults = []struct {
	name string
	do   func(r *linktest.Rig, link int, leader string) (end func())
}{
	{"drop", func(r *linktest.Rig, link int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "drop", Link: link})
		return func() {}
	}},
	{"drop, all links", func(r *linktest.Rig, _ int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "drop"})
		return func() {}
	}},
	{"hang", func(r *linktest.Rig, link int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "hang", Link: link, Seconds: 6})
		return func() {}
	}},
	{"half-open", func(r *linktest.Rig, link int, leader string) func() {
		r.Net.Cut("node:"+leader, portOf(link))
		return func() { r.Net.Heal("node:"+leader, portOf(link)) }
	}},
	{"blackhole", func(r *linktest.Rig, link int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "blackhole", Link: link})
		return func() {}
	}},
	{"slow", func(r *linktest.Rig, _ int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "slow", DelayMS: 1500})
		return func() { r.Fault(switchsim.Fault{Kind: "slow"}) }
	}},
	{"flapping", func(r *linktest.Rig, link int, _ string) func() {
		for range 5 {
			r.Fault(switchsim.Fault{Kind: "drop", Link: link})
			time.Sleep(300 * time.Millisecond)
		}
		return func() {}
	}},
	{"refuse", func(r *linktest.Rig, link int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "refuse", Link: link, Seconds: 4})
		r.Fault(switchsim.Fault{Kind: "drop", Link: link})
		return func() {}
	}},
	{"refuse, all links", func(r *linktest.Rig, _ int, _ string) func() {
		r.Fault(switchsim.Fault{Kind: "refuse", Seconds: 5})
		r.Fault(switchsim.Fault{Kind: "drop"})
		return func() {}
	}},
	{"wrong status", func(r *linktest.Rig, _ int, _ string) func() {
		status := []string{"disabled", "initializing", "partiallyDisabled", "overloadReached", "messagesLost", "enabled"}[time.Now().UnixMilli()%6] // virtual time, so the seed decides
		r.Fault(switchsim.Fault{Kind: "status", Status: status})
		return func() { r.Fault(switchsim.Fault{Kind: "status", Status: "normal"}) }
	}},
}

func portOf(link int) string { return "switch:" + string(rune('0'+link)) }

// Links fail in every way, one after the other, under traffic and requests. After
// each the state is the switch's; no call ended that the switch still had, as the
// calls linger; and no request went out on a connection that had been left.
func TestRandomLinkFaults(t *testing.T) {
	short.Skip(t)
	rounds, rate := 20, 5.0
	if os.Getenv("HOLDLINE_SOAK") != "" {
		rounds, rate = 200, 50
	}
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) { o.Agents, o.Rate, o.Speed = 20+int(rate)*4, rate, 4 }, "a", "b")
		defer r.Close()
		r.Configure("edition", "6") // who says the first word after a fault settles it else, and linkage IDs need it
		r.Configure("keepalive", "1s")
		r.Configure("linger", "forever")
		r.Configure("restart_delay", "1s")
		r.Configure("failback_after", "5s")
		r.Begin("a")
		time.Sleep(10 * time.Second)
		random := rand.New(rand.NewPCG(1, uint64(rounds)))
		leader, compared := "a", 0
		for i := range rounds {
			f := linkFaults[random.IntN(len(linkFaults))]
			link := 1 + random.IntN(2)
			before, parts := linkages(r), partiesOf(r)
			end := f.do(r, link, leader)
			for range 4 {
				ask(r)
				time.Sleep(time.Duration(500+random.IntN(1000)) * time.Millisecond)
			}
			end()
			if random.IntN(5) == 0 { // and another node leads
				r.Nodes[leader].Resign()
				leader = map[string]string{"a": "b", "b": "a"}[leader]
				r.Nodes[leader].Lead()
			}
			r.Await(time.Minute, f.name+": all is compared with the switch", linktest.Ready)
			r.Quiesce(rate)
			calls, _ := r.Compare()
			compared += calls
			for linkage, id := range linkages(r) {
				if was, ok := before[linkage]; ok && was != id && !joined(r, id) && stayed(parts[linktest.HexLinkage(linkage)], partiesOf(r)[linktest.HexLinkage(linkage)]) {
					t.Errorf("fault %d, %s: call %d of the switch's ended, and is call %d now: %v, %v\n%s\n\n%s", i, f.name, was, id, parts[linktest.HexLinkage(linkage)], partiesOf(r)[linktest.HexLinkage(linkage)], r.History(was), r.History(id))
				}
			}
			if t.Failed() {
				t.Fatalf("fault %d: %s on link %d", i, f.name, link)
			}
		}
		oneConnectionAtATime(r)
		r.Violations()
		t.Logf("%d faults, %d calls compared", rounds, compared)
		if compared < rounds*5 {
			t.Errorf("%d calls compared after %d faults", compared, rounds)
		}
	})
}

// linkages are the IDs of the calls by what the switch never renames.
func linkages(r *linktest.Rig) map[string]uint64 {
	synctest.Wait()
	ids := make(map[string]uint64)
	for c := range r.State().Calls() {
		if c.Linkage != "" {
			ids[c.Linkage] = c.Id
		}
	}
	return ids
}

// partiesOf are the devices of the switch's calls, each with the switch's name of the
// call, by linkage.
func partiesOf(r *linktest.Rig) map[string][]string {
	all := make(map[string][]string)
	for _, c := range r.Sim.Truth().Calls {
		for _, x := range c.Connections {
			all[c.Linkage] = append(all[c.Linkage], x.Device+" in "+c.ID)
		}
	}
	return all
}

// stayed tells whether a watched device had a part in a call all the time. A call that
// moved on to other devices altogether while nobody listened may come back as a new
// one, and one that was joined with another goes on under one of the two IDs.
func stayed(before, after []string) bool {
	return slices.ContainsFunc(before, func(d string) bool { return !strings.HasPrefix(d, "+") && slices.Contains(after, d) })
}

// joined tells whether a call came of a transfer or a conference: it goes on under one
// of the two IDs, or a new one if events of it were lost.
func joined(r *linktest.Rig, call uint64) bool {
	found := false
	v := r.State()
	_ = v.Feed().After(v.Feed().Floor(), func(rec *fsm.Record) bool {
		c := rec.GetCall()
		found = found || c.GetResultCall() == call || c.GetCall() == call &&
			(c.Type == fsmpb.EventType_CONFERENCED || c.Type == fsmpb.EventType_TRANSFERRED)
		return !found
	})
	return found
}

// ask sends a request of a client's. Refusals are fine.
func ask(r *linktest.Rig) {
	_ = r.Client(&fsmpb.ClientCommand{Invoke: 1, Body: &fsmpb.ClientCommand_Request{Request: &fsmpb.Request{
		Service: fsmpb.Service_SET_DO_NOT_DISTURB, Device: "1900", On: r.Seq%2 == 0,
	}}})
}

// oneConnectionAtATime fails if a request went out on a connection after one on a
// later connection.
func oneConnectionAtATime(r *linktest.Rig) {
	r.T.Helper()
	over := make(map[int]bool)
	last, n := 0, 0
	for _, q := range r.Sim.Requests() {
		if q.Service != "SetDoNotDisturb" {
			continue
		}
		n++
		if over[q.Association] {
			r.T.Errorf("request %d came on association %d, after one on a later link epoch", q.Order, q.Association)
		}
		if last != 0 && last != q.Association {
			over[last] = true
		}
		last = q.Association
	}
	if n < 20 {
		r.T.Errorf("%d requests only", n)
	}
}

// A device is out of service for a moment while the link comes back. Once the switch
// monitors it again, what ended there meanwhile ends here, too.
func TestDeviceRefusedForAMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, nil, "a", "b")
		defer r.Close()
		r.Begin("a")
		call := r.Do(switchsim.Move{Action: "inbound", Device: "+19005550001", To: "1903"})
		r.Do(switchsim.Move{Action: "answer", Device: "1903", Call: call})
		epoch := r.Epoch()
		refused := func(v *fsm.State) bool {
			for d := range v.Refused("sw") {
				return d.Id == "1903"
			}
			return false
		}
		r.Fault(switchsim.Fault{Kind: "deny", Services: []string{"MonitorStart"}, Device: "1903", Error: "operation/deviceOutOfService"})
		r.Fault(switchsim.Fault{Kind: "drop"})
		r.Await(10*time.Second, "the device is refused", func(v *fsm.State) bool { return r.Epoch() != epoch && refused(v) })
		time.Sleep(4 * time.Second)
		if !refused(r.State()) {
			t.Error("the device is not refused any more")
		}
		r.Fault(switchsim.Fault{Kind: "deny", Count: -1})
		r.Fault(switchsim.Fault{Kind: "forget", Calls: []string{call}})
		r.Await(10*time.Second, "the device is monitored and compared", func(v *fsm.State) bool { return !refused(v) && linktest.Ready(v) })
		r.Compare()
		if n := r.State().CallCount(); n != 0 {
			t.Errorf("%d calls are left", n)
		}
	})
}
