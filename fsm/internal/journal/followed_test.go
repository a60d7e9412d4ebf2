package journal_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// softswitch is an Asterisk with a journal and the station A, set up through the log alone.
type softswitch struct{ *fsmtest.Rig }

func newSoftswitch(t *testing.T) softswitch { return newSoftswitchAt(t, fsm.MaxLevel) }

func newSoftswitchAt(t *testing.T, level uint32) softswitch {
	r := softswitch{fsmtest.NewRig(t)}
	commands := []*fsmpb.Command{
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: "asterisk"}}}},
		{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "A"}}}}},
		{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "pbx"}}}}},
	}
	for _, c := range commands {
		if err := r.Apply(c)[0].Err; err != nil {
			t.Fatal(err)
		}
	}
	r.claim()
	return r
}

func (r softswitch) claim() {
	r.Claim("one")
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "A", Up: true}}})
	r.Snapshot("A", r.Ordinal)
	r.Seen()
}

// followed makes an event of the call x from 55. A line without a monitor is only for applications, and
// parties are device:state.
func (r softswitch) followed(line string, parties ...string) *fsmpb.CallEvent {
	if !strings.Contains(line, ": ") {
		line = ": " + line
	}
	e := r.Parse(line + " calling=55 called=900 linkage=x")
	e.Course = new(fsmpb.Course)
	for _, p := range parties {
		device, is, _ := strings.Cut(p, ":")
		e.Course.Parties = append(e.Course.Parties, &fsmpb.Hearer{Device: device, State: fsmpb.ConnectionState(fsmpb.ConnectionState_value[strings.ToUpper(is)])})
	}
	return e
}

func (r softswitch) event(line string, parties ...string) {
	r.Now += 1000
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: r.followed(line, parties...)}})
}

func (r softswitch) list(calls ...*fsmpb.CallEvent) {
	list := new(fsmpb.FollowedCalls)
	for _, e := range calls {
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
		list.Calls = append(list.Calls, e.Subject.Call)
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Followed{Followed: list}})
}

// wantForClients checks the types of the call records since the last check, and the calls that clients see.
func (r softswitch) wantForClients(want string, calls int) {
	r.Helper()
	var got []string
	for _, x := range r.Seen() {
		if c := x.GetCall(); c != nil {
			got = append(got, fmt.Sprintf("%d:%s", c.Call, fsmtest.Words(c.Type.String())))
		}
	}
	n := 0
	for range r.M.View().Calls() {
		n++
	}
	if strings.Join(got, " ") != want || n != calls {
		r.Errorf("clients have %d calls after %q, want %d after %q", n, got, calls, want)
	}
}

func TestFollowedCallHasOneRecordThroughItsTimeAtNoDN(t *testing.T) {
	r := newSoftswitch(t)
	r.event("Originated x/55", "55:connected")
	r.wantForClients("", 0)
	r.event("A: Delivered x/A", "55:connected", "A:alerting")
	r.event("A: ConnectionCleared x/A", "55:connected", "A:null", "66:alerting")
	r.wantForClients("1:delivered 1:connectioncleared 1:connectioncleared 1:callcleared", 0)
	r.Pass(state.Hour)
	r.event("A: Established x/66", "55:connected", "66:connected")
	r.event("A: ConnectionCleared x/66", "55:connected", "66:null")
	r.wantForClients("", 0)
	r.event("A: Delivered x/A", "55:connected", "A:alerting")
	r.wantForClients("1:delivered", 1)
	r.event("A: ConnectionCleared x/55", "55:null", "A:alerting")
	r.event("A: ConnectionCleared x/A", "A:null")
	if got := records(r.Rig); got != "1 from 55" {
		t.Errorf("before the driver's end: %s", got)
	}
	r.event("CallCleared x/")
	if c, _ := r.M.View().EndedCall("pbx", 1); records(r.Rig) != "1 ANSWERED" || c.AnsweredBy != "66" || c.Gap || r.M.View().CallCount() != 0 {
		t.Errorf("records %s: %v", records(r.Rig), c)
	}
}

func TestCallerWhoHasLeftDoesNotReturnWithTheCall(t *testing.T) {
	r := newSoftswitch(t)
	r.event("Originated x/55", "55:connected")
	r.event("ConnectionCleared x/55", "55:null", "66:connected")
	r.event("A: Delivered x/A", "66:connected", "A:alerting")
	r.WantCalls("1 A=alerting")
}

func TestDriversListDecidesTheCallsAtNoDN(t *testing.T) {
	for name, c := range map[string]struct {
		outage int64
		listed bool
		want   string
		gap    bool
	}{
		"failover":                 {0, true, "1 from 55", false},
		"ended in a gap":           {0, false, "1 UNKNOWN", true},
		"outlives linger":          {state.Minute, true, "1 into 2, 2 from 55", true},
		"ended after linger began": {state.Minute, false, "1 UNKNOWN", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSoftswitch(t)
			if r.event("Originated x/55", "55:connected"); c.outage > 0 {
				r.Down().Pass(c.outage)
			}
			r.wantForClients("", 0)
			if r.claim(); c.listed {
				r.list(r.followed("EventUnknown x/", "55:connected"))
			} else {
				r.list()
			}
			r.Pass(state.Second)
			if first, _ := r.M.View().CallRecord("pbx", 1); records(r.Rig) != c.want || first.Gap != c.gap {
				t.Errorf("records %s, want %s; the first is %v", records(r.Rig), c.want, first)
			}
			r.wantForClients("", 0)
		})
	}
}

func TestDataOfAnUnmonitoredCallReachesOnlyItsRecord(t *testing.T) {
	r := newSoftswitch(t)
	r.event("Originated x/55", "55:connected")
	e := r.followed("CallInformation x/55", "55:connected")
	e.Attach = &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: "TICKET", Value: []byte("42")}}}}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	r.wantForClients("", 0)
	if c, _ := r.M.View().CallRecord("pbx", 1); events(r.Rig) != "1:started 1:updated" || len(c.Data.GetNamed().GetVariables()) != 1 {
		t.Errorf("events %s, record %v", events(r.Rig), c)
	}
}

func TestCallerFoundInAQueueThatIsNoDNHasAVisit(t *testing.T) {
	r := newSoftswitch(t)
	r.list(r.followed("EventUnknown x/", "55:connected", "sales:queued_state"))
	r.event("ConnectionCleared x/55", "55:null", "sales:queued_state")
	r.event("ConnectionCleared x/sales", "sales:null")
	r.event("CallCleared x/")
	if c, _ := r.M.View().EndedCall("pbx", 1); c.GetOutcome() != fsmpb.CallRecord_ABANDONED || len(c.Visits) != 1 || c.Visits[0].Result != fsmpb.Visit_ABANDONED {
		t.Errorf("record %v", c)
	}
}

func TestCallerWhoHangsUpAfterRingingOutHasAbandoned(t *testing.T) {
	for want, hangUps := range map[string][]string{"1 ABANDONED": {"55"}, "1 NO_ANSWER": nil} {
		r := newSoftswitch(t)
		r.event("Originated x/55", "55:connected")
		r.event("A: Delivered x/A", "55:connected", "A:alerting")
		r.event("A: Diverted x/A", "55:connected", "A:null")
		r.event("A: ConnectionCleared x/55", "55:null")
		end := r.followed("CallCleared x/")
		end.Course.HangUps = &fsmpb.HangUps{Devices: hangUps}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: end}})
		if got := records(r.Rig); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCallThatEndsInAGapOnItsWayToAnotherDNEndsWithTheList(t *testing.T) {
	r := newSoftswitch(t)
	r.event("A: Delivered x/A", "55:connected", "A:alerting")
	r.event("A: Diverted x/A", "55:connected", "A:null")
	r.claim()
	r.list()
	if c, _ := r.M.View().CallRecord("pbx", 1); !c.Ended || !c.Gap || r.M.View().CallCount() > 0 {
		t.Errorf("the record is %v", c)
	}
}

func TestQueueThatAwaitsItsExitRevealsNoCall(t *testing.T) {
	r := newSoftswitch(t)
	r.event("Originated x/55", "55:connected")
	e := r.followed("A: ConnectionCleared x/55", "55:null", "A:queued_state")
	e.HasLocal, e.Local = true, fsmpb.ConnectionState_NULL
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
	r.wantForClients("", 0)
}
