package drill

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Every node restarts during consultations, one at a time and then all at once. The calls keep their
// IDs, parties and states, and each consultation then ends as its client requests.
func TestRealAsteriskRollingRestart(t *testing.T) {
	c := newCentre(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// consultation has an agent, a customer and a colleague. The customer's call is first.
	type consultation struct {
		agent, customer, colleague string
		outbound, alternates       bool
		first, second              string
	}
	all := []*consultation{
		{agent: "1004", customer: "carrier", colleague: "1005", outbound: true},
		{agent: "1006", customer: "trunk", colleague: "1007", alternates: true},
		{agent: "1008", customer: "1010", colleague: "1011"},
	}
	monitors := []string{"1004", "1005", "1006", "1007", "1008", "1010", "1011"}
	d := newDesk(t, "127.0.0.1", c.nodes[0], monitors...)
	both := func(x *consultation, active, held string) string {
		return connection("heldCall", held, x.agent) + connection("activeCall", active, x.agent)
	}
	for _, x := range all {
		agent, customer, colleague := c.pbx.Phones[x.agent], c.pbx.Phones[x.customer], c.pbx.Phones[x.colleague]
		agent.Talk(agentTone)
		customer.Talk(callerTone)
		colleague.Talk(thirdTone)
		answers := x.agent
		if x.outbound {
			answers = customer.Number
			agent.Call(customer.Number)
			customer.Rings().Take()
		} else {
			customer.Call(x.agent)
			agent.Rings().Take()
		}
		x.first = first(d.next("<EstablishedEvent", "<answeringDevice>"+answers), "callID")
		x.second = first(d.do("ConsultationCall", connection("existingCall", x.first, x.agent)+"<consultedDevice>"+x.colleague+"</consultedDevice>"), "callID")
		colleague.Rings().Take()
		d.next("<EstablishedEvent", connection("establishedConnection", x.second, x.colleague))
		if x.alternates {
			d.do("AlternateCall", both(x, x.second, x.first))
		}
	}

	// calls waits until the leader has verified all calls, and describes them.
	calls := func() (list []string) {
		for limit := time.Now().Add(30 * time.Second); ; time.Sleep(100 * time.Millisecond) {
			leader, err := c.cluster.Leader(c.ctx)
			check(err)
			live, err := AllCalls(c.ctx, c.cluster.Operators()[leader.ID])
			verified := err == nil
			list = nil
			for _, call := range live {
				verified = verified && call.Verified
				for _, p := range call.Parties {
					list = append(list, fmt.Sprint(call.Id, " ", p.Device, " ", p.State))
				}
			}
			if slices.Sort(list); verified {
				return list
			}
			if time.Now().After(limit) {
				t.Fatalf("calls are not verified: %q, %v", list, err)
			}
		}
	}
	want := calls()
	restart := func(nodes ...*Process) {
		var epoch uint64 // that the restart ends, if any
		c.await(t, "the link is claimed", func(sw *apipb.SwitchStatus) bool {
			if slices.ContainsFunc(nodes, func(n *Process) bool { return n.ID == sw.Node }) {
				epoch = sw.Epoch
			}
			return sw.Status == "normal"
		})
		for _, n := range nodes {
			n.Kill()
		}
		for _, n := range nodes {
			check(n.Start())
		}
		for _, n := range nodes {
			check(n.WaitReady(c.ctx))
		}
		c.await(t, "the link is claimed again", func(sw *apipb.SwitchStatus) bool { return sw.Epoch > epoch && sw.Status == "normal" })
		if got := calls(); len(want) != 12 || !slices.Equal(got, want) {
			t.Fatalf("after the restart of %d nodes from %s on, the calls are\n%q, want\n%q", len(nodes), nodes[0].ID, got, want)
		}
	}
	for _, n := range c.cluster.Nodes {
		restart(n)
	}
	leader, err := c.cluster.Leader(c.ctx)
	check(err)
	restart(leader)

	ends := func(x *consultation, request, active, held string, tones map[float64]bool, who *asterisktest.Phone) {
		d.do(request, both(x, active, held))
		hears(t, "after "+request+" at "+x.agent+", "+who.Number, who, tones)
	}
	d = newDesk(t, "127.0.0.1", c.nodes[1], monitors...)
	x := all[0]
	ends(x, "ReconnectCall", x.second, x.first, map[float64]bool{agentTone: true, asterisktest.MusicTone: false}, c.pbx.Phones[x.customer])
	d.next("<ConnectionClearedEvent", connection("droppedConnection", x.second, x.colleague))
	second := x.second
	x.second = first(d.do("ConsultationCall", connection("existingCall", x.first, x.agent)+"<consultedDevice>"+x.colleague+"</consultedDevice>"), "callID")
	c.pbx.Phones[x.colleague].Rings().Take()
	if d.next("<EstablishedEvent", connection("establishedConnection", x.second, x.colleague)); x.second == second {
		t.Errorf("the next consultation has call ID %s again", second)
	}

	want = calls()
	restart(c.cluster.Nodes...)
	d = newDesk(t, "127.0.0.1", c.nodes[2], monitors...)
	ends(x, "TransferCall", x.second, x.first, map[float64]bool{thirdTone: true, agentTone: false}, c.pbx.Phones[x.customer])
	x = all[1]
	ends(x, "ReconnectCall", x.first, x.second, map[float64]bool{thirdTone: true, callerTone: false}, c.pbx.Phones[x.agent])
	x = all[2]
	ends(x, "ConferenceCall", x.second, x.first, map[float64]bool{thirdTone: true, agentTone: true}, c.pbx.Phones[x.customer])
	(&switchboard{t: t, cluster: c.cluster}).nothingRepaired()
}
