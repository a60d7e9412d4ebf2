package links_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// servers is a switch with the station A, whose links one and two are separate servers.
type servers struct{ *fsmtest.Rig }

// oneServer is that switch before it has the setting separate_servers.
func oneServer(t *testing.T) servers {
	r := servers{fsmtest.NewRig(t, "A")}
	r.Raise(fsm.MaxLevel)
	r.Snapshot("A", r.Ordinal)
	return r
}

func twoServers(t *testing.T) servers {
	r := oneServer(t)
	r.claim(true)
	r.report("one", joined(false))
	r.report("two", joined(false))
	r.Snapshot("A", r.Ordinal)
	return r
}

func (r servers) claim(separate bool) {
	claim := &fsmpb.ClaimLink{Switch: "pbx", Link: "one", Node: "n1", Term: 1, Servers: separate}
	r.Epoch, r.Ordinal = r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}})[0].ID, 0
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A", Up: true}}})
}

func joined(gap bool) *fsmpb.ServerReport {
	return &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED, Gap: gap}
}

func reportOf(kind fsmpb.ServerReport_Kind) *fsmpb.ServerReport {
	return &fsmpb.ServerReport{Kind: kind}
}

func (r servers) report(server string, reports ...*fsmpb.ServerReport) {
	for _, report := range reports {
		r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_ServerReport{ServerReport: report}})
	}
}

// ring lets a new call of a server ring at A.
func (r servers) ring(server, id string) {
	e := r.Parse("A: Delivered x/A calling=55" + id + " called=A")
	e.Subject.Call = state.Qualify(server, id)
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Call{Call: e}})
}

func (r servers) agent(server string, typ fsmpb.EventType) {
	r.Fact(&fsmpb.Fact{Server: server, Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Device: "A", AgentId: "A"}}})
}

func (r servers) server(link string) *fsmpb.Server {
	return state.ServerNamed(fsmtest.Data(r.M).Switches.At("pbx"), link)
}

// wantCalls checks the live calls, each as its number and the switch's call ID.
func (r servers) wantCalls(want string) {
	r.Helper()
	var got []string
	for c := range fsmtest.Live(r.M).Calls() {
		got = append(got, fmt.Sprint(c.Id, "=", c.Names[0].Call))
	}
	if strings.Join(got, " ") != want {
		r.Errorf("calls %q, want %q", got, want)
	}
}

// wantAgent checks the state of A's agent, and the servers that have a view of A.
func (r servers) wantAgent(want fsmpb.AgentState, views ...string) {
	r.Helper()
	d, _ := fsmtest.Live(r.M).Device("pbx", "A")
	var got []string
	for _, v := range d.Views {
		got = append(got, v.Server)
	}
	if len(d.Agents) != 1 || d.Agents[0].State != want || !slices.Equal(got, views) {
		r.Errorf("agents %v with views of %q, want %v with views of %q", d.Agents, got, want, views)
	}
}

// gapReports counts the messagesLost since its last call.
func (r servers) gapReports() (n int) {
	for _, rec := range r.Seen() {
		if rec.GetStatus().GetStatus() == state.StatusMessagesLost {
			n++
		}
	}
	return n
}

func TestServerKeepsItsViewsUnlessItReturnsWithAGap(t *testing.T) {
	const ready, busy = fsmpb.AgentState_AGENT_READY, fsmpb.AgentState_AGENT_BUSY
	lost := reportOf(fsmpb.ServerReport_LOST)
	for name, c := range map[string]struct {
		reports []*fsmpb.ServerReport
		want    fsmpb.AgentState
		views   []string
	}{
		"lost":                  {[]*fsmpb.ServerReport{lost}, ready, []string{"one", "two"}},
		"returns without a gap": {[]*fsmpb.ServerReport{lost, joined(false)}, busy, []string{"one", "two"}},
		"returns with a gap":    {[]*fsmpb.ServerReport{lost, joined(true)}, ready, []string{"two"}},
		"a gap without a loss":  {[]*fsmpb.ServerReport{joined(true)}, busy, []string{"one", "two"}},
		"removed":               {[]*fsmpb.ServerReport{reportOf(fsmpb.ServerReport_REMOVED)}, ready, []string{"two"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := twoServers(t)
			r.agent("one", fsmpb.EventType_AGENT_BUSY_EVENT)
			r.agent("two", fsmpb.EventType_AGENT_READY_EVENT)
			r.report("one", c.reports...)
			r.wantAgent(c.want, c.views...)
		})
	}
}

func TestServersGapIsReportedOnceAfterItsResync(t *testing.T) {
	r := twoServers(t)
	r.Seen()
	r.report("one", reportOf(fsmpb.ServerReport_LOST), joined(true), joined(false), reportOf(fsmpb.ServerReport_MISSED_REQUEST))
	if s, n := r.server("one"), r.gapReports(); !s.Gap || !s.Behind || s.LostMs == 0 || n != 0 {
		t.Errorf("before the resync: %v and %d reports, want a returning server and no report", s, n)
	}
	r.report("one", reportOf(fsmpb.ServerReport_RESYNCED), reportOf(fsmpb.ServerReport_RESYNCED))
	if s, n := r.server("one"), r.gapReports(); s.Gap || s.Behind || s.LostMs != 0 || n != 1 {
		t.Errorf("after the resync: %v and %d reports, want a steady server and one report", s, n)
	}
}

func TestNewServerHasNoGap(t *testing.T) {
	r := twoServers(t)
	r.report("three", joined(true))
	if s := r.server("three"); !s.GetReachable() || s.Gap || s.Session != 1 {
		t.Errorf("the new server is %v", s)
	}
}

func TestSnapshotMarksOnlyThePresentSessionAsCompared(t *testing.T) {
	r := twoServers(t)
	r.Fact(&fsmpb.Fact{Server: "two", Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: r.ParseSnapshot("A", r.Ordinal)}})
	r.report("two", joined(false))
	if s := r.server("two"); s.Session != 2 || s.Compared != 1 || r.server("one").Compared != 0 {
		t.Errorf("the servers are %v and %v", r.server("one"), s)
	}
}

func TestLingerEndsOnlyTheCallsOfAServerThatStaysLost(t *testing.T) {
	r := twoServers(t)
	r.ring("one", "1")
	r.ring("two", "2")
	r.report("one", reportOf(fsmpb.ServerReport_LOST))
	r.report("two", reportOf(fsmpb.ServerReport_LOST))
	r.Pass(links.DefaultLinger - 1)
	r.report("one", reportOf(fsmpb.ServerReport_LOST)) // a repetition does not restart the linger
	r.report("two", joined(false))
	r.wantCalls("1=one/1 2=two/2")
	r.Pass(1)
	r.wantCalls("2=two/2")
	if !r.server("one").Gap || r.server("two").Gap {
		t.Errorf("the servers are %v and %v, want a gap only where calls were cleared", r.server("one"), r.server("two"))
	}
}

func TestLostServersCallsCanLingerForever(t *testing.T) {
	r := twoServers(t)
	r.Lingering("forever")
	r.ring("one", "1")
	r.report("one", reportOf(fsmpb.ServerReport_LOST))
	r.Pass(10 * links.DefaultLinger)
	r.wantCalls("1=one/1")
}

func TestRemovedServersCallsEndAtOnce(t *testing.T) {
	r := twoServers(t)
	r.ring("one", "1")
	r.ring("two", "2")
	r.report("two", reportOf(fsmpb.ServerReport_REMOVED))
	r.wantCalls("1=one/1")
	if s := r.server("two"); s != nil {
		t.Errorf("the state still has %v", s)
	}
}

func TestRemovalOfALostServerListsItsAbsence(t *testing.T) {
	for name, c := range map[string]struct {
		report *fsmpb.ServerReport
		want   []string
	}{
		"lost":           {reportOf(fsmpb.ServerReport_LOST), []string{"-60..3600 server_lost"}},
		"reachable":      {joined(false), nil},
		"second address": {&fsmpb.ServerReport{Kind: fsmpb.ServerReport_DUPLICATE, SameAs: "one"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := twoServers(t)
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.Epoch}}})
			start := r.Pass(state.Hour).Now
			r.report("two", c.report)
			r.Pass(state.Hour).Seen()
			r.report("two", reportOf(fsmpb.ServerReport_REMOVED))
			var got []string
			for _, g := range r.M.View().Gaps("pbx")[1:] { // the first is that of the claim
				got = append(got, fmt.Sprintf("%d..%d %s", (g.FromMs-start)/1000, (g.ToMs-start)/1000, g.Cause))
			}
			if n := r.gapReports(); !slices.Equal(got, c.want) || n != len(c.want) {
				t.Errorf("gaps %q with %d messagesLost, want %q", got, n, c.want)
			}
		})
	}
}

func TestSecondAddressOfAServerTakesOverItsCalls(t *testing.T) {
	r := twoServers(t)
	r.ring("one", "1")
	r.report("two", &fsmpb.ServerReport{Kind: fsmpb.ServerReport_DUPLICATE, SameAs: "one"})
	if s := r.server("two"); s.Reachable || s.SameAs != "one" {
		t.Errorf("the second address is %v", s)
	}
	r.report("two", &fsmpb.ServerReport{Kind: fsmpb.ServerReport_JOINED, SameAs: "one"})
	r.Pass(links.DefaultLinger)
	r.wantCalls("1=two/1")
	if s := r.server("one"); s.Reachable || s.SameAs != "two" {
		t.Errorf("the replaced address is %v", s)
	}
	if s := r.server("two"); !s.Reachable || s.SameAs != "" {
		t.Errorf("the replacing address is %v", s)
	}
}

func TestCallsKeepTheirNumbersWhenSeparateServersChanges(t *testing.T) {
	r := oneServer(t)
	r.ring("", "1")
	r.agent("", fsmpb.EventType_AGENT_READY_EVENT)
	r.claim(true)
	r.wantCalls("1=one/1")
	r.wantAgent(fsmpb.AgentState_AGENT_READY, "one")
	r.claim(false)
	r.wantCalls("1=1")
	r.wantAgent(fsmpb.AgentState_AGENT_READY)
	if s := r.server("one"); s != nil {
		t.Errorf("the state still has %v", s)
	}
}

func TestServerReportIsIllegalWithoutSeparateServers(t *testing.T) {
	r := oneServer(t)
	r.report("one", joined(false))
	if n := fsmtest.Data(r.M).Counters.Illegal; n != 1 || r.server("one") != nil {
		t.Errorf("%d illegal facts and the server %v, want one and none", n, r.server("one"))
	}
}
