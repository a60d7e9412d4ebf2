package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// twoServers is a softswitch whose links one and two are separate servers.
type twoServers struct{ softswitch }

func newTwoServers(t *testing.T) twoServers { return newTwoServersAt(t, fsm.MaxLevel) }

func newTwoServersAt(t *testing.T, level uint32) twoServers {
	r := twoServers{newSoftswitchAt(t, level)}
	r.claimServers()
	return r
}

func (r twoServers) claimServers() {
	claim := &fsmpb.ClaimLink{Switch: "pbx", Link: "one", Node: "n1", Term: 1, Servers: true}
	r.Epoch, r.Ordinal = r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}})[0].ID, 0
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A", Up: true}}})
	r.report("one", fsmpb.ServerReport_JOINED)
	r.report("two", fsmpb.ServerReport_JOINED)
	r.Snapshot("A", r.Ordinal)
}

func (r twoServers) report(server string, kind fsmpb.ServerReport_Kind) {
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: kind}}})
}

// on is event for a server's call x.
func (r twoServers) on(server, line string, parties ...string) {
	e := r.followed(line, parties...)
	e.Subject.Call, e.Linkage = server+"/x", server+"/x"
	r.Now += 1000
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Call{Call: e}})
}

func (r twoServers) answer(server, device, via string) {
	r.on(server, "Originated x/55", "55:connected")
	r.on(server, via+"Delivered x/"+device, "55:connected", device+":alerting")
	r.on(server, via+"Established x/"+device, "55:connected", device+":connected")
}

func (r twoServers) hangUp(server, device, via string) {
	r.on(server, via+"ConnectionCleared x/55", "55:null", device+":connected")
	r.on(server, via+"ConnectionCleared x/"+device, device+":null")
	r.on(server, "CallCleared x/")
}

func (r twoServers) agent(server, event string, paused bool) {
	queues := &fsmpb.Memberships{Items: []*fsmpb.Membership{{Queue: "both", Paused: paused}, {Queue: server, Paused: paused}}}
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmtest.EventType(r, event), Device: "A", AgentId: "A", Queues: queues}}})
}

func (r twoServers) station() *fsm.Device {
	d, _ := r.M.View().Device("pbx", "A")
	return d
}

func (r twoServers) endedRecords() map[uint64]*fsmpb.CallRecord {
	all := make(map[uint64]*fsmpb.CallRecord)
	for x := range r.M.View().JournalAfter("pbx", 0) {
		if e := fsm.EventOf(x); e.Type == fsmpb.JournalEvent_ENDED {
			all[e.Call.Id] = e.Call
		}
	}
	return all
}

func TestAgentHasTheHighestStateOfItsServers(t *testing.T) {
	ranked := []string{"AgentNotReady", "AgentReady", "AgentWorkingAfterCall", "AgentBusy"}
	r := newTwoServers(t)
	for i, one := range ranked {
		for j, two := range ranked {
			r.agent("one", one, i == 0)
			r.agent("two", two, j == 0)
			d := r.station()
			if len(d.JournalAgents) != 1 || fsmtest.Words(d.JournalAgents[0].State.String()) != fsmtest.Words(ranked[max(i, j)]) {
				t.Errorf("%s and %s give %v", one, two, d.JournalAgents)
			}
			differs := (i == 0) != (j == 0)
			if len(d.Queues) != 3 || d.Queues[0].Paused != (i+j == 0) || (d.PauseDiffersMs != 0) != differs {
				t.Errorf("%s and %s give the queues %v, which differ since %d", one, two, d.Queues, d.PauseDiffersMs)
			}
		}
	}
}

func TestDeviceIsInServiceOnAnyReachableServer(t *testing.T) {
	r := newTwoServers(t)
	for server, typ := range map[string]fsmpb.EventType{"one": fsmpb.EventType_BACK_IN_SERVICE, "two": fsmpb.EventType_OUT_OF_SERVICE} {
		r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: typ, Device: "A"}}})
	}
	before := r.station().Service
	r.report("one", fsmpb.ServerReport_LOST)
	if after := r.station().Service; before != fsmpb.ServiceState_IN_SERVICE || after != fsmpb.ServiceState_SERVICE_OUT {
		t.Errorf("the service is %v, and then %v", before, after)
	}
}

func TestLostServerFreesItsAgentAndEndsItsCallAfterLinger(t *testing.T) {
	r := newTwoServers(t)
	r.answer("one", "A", "A: ")
	r.agent("one", "AgentBusy", false)
	r.agent("two", "AgentReady", false)
	r.Pass(4000)
	r.report("one", fsmpb.ServerReport_LOST)
	r.Pass(links.DefaultLinger - 1)
	if a := r.station().JournalAgents[0]; a.State != fsmpb.AgentState_AGENT_READY || len(r.endedRecords()) > 0 {
		t.Errorf("during linger, the agent is %v, and %v have ended", a, r.endedRecords())
	}
	r.Pass(1)
	if c := r.endedRecords()[1]; c.GetOutcome() != fsmpb.CallRecord_ANSWERED || !c.Gap {
		t.Errorf("the record is %v", c)
	}
}

func TestLegacyCallBetweenServersHasOneRecordWhicheverEndsFirst(t *testing.T) {
	fsmtest.SingleRun(t, "it stays below the level")
	for _, order := range [][]int{{0, 1}, {1, 0}} {
		for callID, into := range map[uint64]uint64{7: 1, 8: 0} {
			r := newTwoServersAt(t, state.LevelTrunkJoins-1)
			r.answer("one", "tie", "")
			r.answer("two", "A", "A: ")
			r.Fact(&fsmpb.Fact{Server: "one", Body: &fsmpb.Fact_Dialog{Dialog: &fsmpb.SipDialog{Call: "one/x", Party: "tie", Id: 7, Outgoing: true}}})
			r.Fact(&fsmpb.Fact{Server: "two", Body: &fsmpb.Fact_Dialog{Dialog: &fsmpb.SipDialog{Call: "two/x", Party: "55", Id: callID}}})
			ends := []func(){func() { r.hangUp("one", "tie", "") }, func() { r.hangUp("two", "A", "A: ") }}
			for _, i := range order {
				ends[i]()
			}
			origin, leg := r.endedRecords()[1], r.endedRecords()[2]
			if leg.GetInto() != into || origin.GetOutcome() != fsmpb.CallRecord_ANSWERED || (origin.AnsweredBy == "A") != (into != 0) {
				t.Errorf("order %v, Call-ID %d: the origin is %v, and the leg %v", order, callID, origin, leg)
			}
		}
	}
}

func TestServersGapIsAnOutageFromBeforeItsLoss(t *testing.T) {
	r := newTwoServers(t)
	r.Pass(1000)
	lost := r.Now
	r.report("one", fsmpb.ServerReport_LOST)
	r.Pass(5000)
	r.Fact(&fsmpb.Fact{Server: "one", Body: &fsmpb.Fact_ServerReport{ServerReport: &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED, Gap: true}}})
	if got := outages(r.Rig, lost); got != "-1000..0 " { // it has had no event, and its resync is under way
		t.Errorf("outages %q", got)
	}
}

func TestRecoveredCallKeepsItsRecord(t *testing.T) {
	r := newTwoServers(t)
	r.answer("one", "A", "A: ")
	r.report("one", fsmpb.ServerReport_LOST)
	r.Fact(&fsmpb.Fact{Server: "two", Body: &fsmpb.Fact_Recovered{Recovered: &fsmpb.CallRecovered{Call: "x", FromServer: "one"}}})
	r.Pass(2 * links.DefaultLinger)
	r.hangUp("two", "A", "A: ")
	if all := r.endedRecords(); len(all) != 1 || all[1].GetTalkMs() < 2*links.DefaultLinger {
		t.Errorf("the records are %v", all)
	}
}
