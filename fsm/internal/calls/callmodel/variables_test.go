package callmodel_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func on(call uint64, device string, data *fsmpb.CallData) *fsmpb.SetCallData {
	return &fsmpb.SetCallData{Connection: &fsmpb.Conn{Call: call, Device: device}, Data: data}
}

// variables reads "a=1 b=": those of a call, or with "name:element" those of a set.
func variables(s string) (all []*fsmpb.Variable) {
	for f := range strings.FieldsSeq(s) {
		name, value, _ := strings.Cut(f, "=")
		v := &fsmpb.Variable{Value: []byte(value)}
		if _, err := fmt.Sscanf(strings.Replace(name, ":", " ", 1), "%s %d", &v.Name, &v.Element); err != nil {
			v.Name = name
		}
		all = append(all, v)
	}
	return all
}

func named(s string) *fsmpb.CallData {
	return &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: variables(s)}}
}

// carried writes what records say of the data of calls.
func carried(records []*fsmpb.Record) string {
	var all []string
	for _, x := range records {
		if c := x.GetCall(); c.GetData() != nil {
			all = append(all, fmt.Sprintf("%d %s: %s", max(c.Call, c.ResultCall), fsmtest.Words(c.Type.String()), ridesOn(c.Data)))
		}
	}
	return strings.Join(all, "\n")
}

func ridesOn(d *fsmpb.CallData) string {
	s := string(d.GetUserData())
	for _, v := range d.GetVariables() {
		s += fmt.Sprintf(" %s=%s", v.Name, v.Value)
	}
	if d.GetNamed() != nil {
		s += " |"
	}
	for _, v := range d.GetNamed().GetVariables() {
		s += fmt.Sprintf(" %s=%s", v.Name, v.Value)
		if v.Element != 0 {
			s += fmt.Sprintf("(%d)", v.Element)
		}
	}
	return s
}

// Each command changes what it gives, and whoever hears of the call is told just that.
func TestCallDataIsSet(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(state.LevelCisco)
	set := r.Asks()
	r.Say(`B: Delivered x/B calling=A called=B`).Seen()
	for _, step := range []struct {
		what       string
		data       *fsmpb.CallData
		told, then string
	}{
		{"variables", &fsmpb.CallData{Variables: variables("v2=b v1=a")}, " v1=a v2=b", " v1=a v2=b"},
		{"one of them", &fsmpb.CallData{Variables: variables("v2=c v1=a")}, " v2=c", " v1=a v2=c"},
		{"the same again", &fsmpb.CallData{Variables: variables("v2=c")}, "", " v1=a v2=c"},
		{"user data", &fsmpb.CallData{UserData: []byte("u")}, "u", "u v1=a v2=c"},
		{"named ones", named("n:2=y n:1=x m=1"), " | m=1 n=x(1) n=y(2)", "u v1=a v2=c | m=1 n=x(1) n=y(2)"},
		{"others named", named("k=2"), " | k=2", "u v1=a v2=c | k=2"},
		{"one taken away", &fsmpb.CallData{Variables: variables("v1=")}, " v1=", "u v2=c | k=2"},
		{"none named", named(""), " |", "u v2=c"},
	} {
		if got := set(on(1, "B", step.data)); got != "" {
			t.Errorf("%s: refused with %s", step.what, got)
		}
		told := ""
		if step.told != "" {
			told = "1 callinformation: " + step.told
		}
		if got := carried(r.Seen()); got != told {
			t.Errorf("%s: told %q, want %q", step.what, got, told)
		}
		if c, _ := r.M.View().Call(1); ridesOn(c.Data) != step.then {
			t.Errorf("%s: the call has %q, want %q", step.what, ridesOn(c.Data), step.then)
		}
		fsmtest.CheckRestored(t, r.M)
	}
}

func TestCallDataIsRefused(t *testing.T) {
	fsmtest.SingleRun(t, "it sets its feature levels itself")
	r := fsmtest.NewRig(t, "A", "B", "C")
	set, some := r.Asks(), &fsmpb.CallData{Variables: variables("v=1")}
	r.Say(`B: Delivered x/B calling=A called=B`)
	if got := set(on(1, "B", some)); got != "serviceNotSupported" {
		t.Errorf("below its feature level: %q", got)
	}
	r.Raise(state.LevelCisco)
	long := &fsmpb.CallData{Variables: []*fsmpb.Variable{{Name: "v", Value: make([]byte, fsmtest.Data(r.M).Settings.CallDataBytes)}}}
	r.Seen()
	for want, q := range map[string]*fsmpb.SetCallData{
		"invalidCallID":         on(7, "", some),
		"invalidConnectionID":   on(1, "C", some),
		"valueOutOfRange":       on(1, "", long),
		"invalidParameterValue": on(1, "", named("=1")),
	} {
		if got := set(q); got != want {
			t.Errorf("%v: %q, want %s", q, got, want)
		}
	}
	if got := set(nil); got != "invalidCallID" {
		t.Errorf("an empty one: %q", got)
	}
	if c, _ := r.M.View().Call(1); carried(r.Seen()) != "" || ridesOn(c.Data) != "" {
		t.Errorf("what was refused changed the call: %v", c.Data)
	}
}

// Whoever joins a call is told its variables with the event that brings him; a consultation call
// takes them along, and so does the call that comes out of a transfer.
func TestVariablesGoWithTheCall(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B", "C")
	r.Raise(state.LevelCisco)
	set := r.Asks()
	r.Say(`B: Delivered x/B calling=555 called=B
		B: Established x/B`).Seen()
	set(on(1, "", &fsmpb.CallData{Variables: variables("v=1"), Named: &fsmpb.VariableSet{Variables: variables("n=1")}}))
	r.Seen()
	r.Say(`B: Held x/B
		B: ServiceInitiated y/B cause=consultation
		B: Originated y/B cause=consultation
		C: Delivered y/C calling=B called=C`)
	if got, want := carried(r.Seen()), "2 serviceinitiated:  v=1 | n=1\n2 delivered:  v=1 | n=1"; got != want {
		t.Errorf("the consultation call is told with\n%s\nwant\n%s", got, want)
	}
	set(on(2, "C", &fsmpb.CallData{Variables: variables("v=2 w=2")}))
	r.Seen()
	r.Say(`C: Transferred x/B second=y/B other=C list=z/555<x/555,z/C<y/C`)
	if got, want := carried(r.Seen()), "3 transferred:  v=1 w=2 | n=1"; got != want {
		t.Errorf("the transfer is told with %q, want %q", got, want)
	}
	// The call that a client knew leads to the one that it became.
	if got := set(on(1, "C", &fsmpb.CallData{Variables: variables("w=3")})); got != "" {
		t.Errorf("refused with %s", got)
	}
	if c, _ := r.M.View().Call(3); ridesOn(c.GetData()) != " v=1 w=3 | n=1" {
		t.Errorf("the call has %v", c.GetData())
	}
}

// A call without variables costs nothing more than before, in the log's feed or in the state.
func TestNoVariablesCostNothing(t *testing.T) {
	sizes := make(map[uint32]uint64)
	for _, level := range []uint32{state.LevelSites, state.LevelCisco} {
		r := fsmtest.NewRig(t, "A", "B")
		r.Raise(level)
		r.Say(`B: Delivered x/B calling=A called=B data=c
			B: Established x/B
			B: ConnectionCleared x/B`)
		for _, record := range r.Seen() {
			sizes[level] += uint64(record.SizeVT())
		}
	}
	if sizes[state.LevelSites] != sizes[state.LevelCisco] {
		t.Errorf("octets of the feed by feature level: %v", sizes)
	}
}

// Applications that set named variables of their own leave each other's alone; clients are told all.
func TestNamedVariablesOfSeveral(t *testing.T) {
	r := fsmtest.NewRig(t, "A", "B")
	r.Raise(fsm.MaxLevel)
	set := r.Asks()
	r.Say(`B: Delivered x/B calling=A called=B`).Seen()
	for _, step := range []struct{ set, then string }{
		{"x=1 n:1=a", " | n=a(1) x=1"}, {"y=2", " | n=a(1) x=1 y=2"}, {"n:2=b x=", " | n=a(1) n=b(2) y=2"}, {"n:1= n:2= y=", " |"},
	} {
		if got := set(on(1, "B", named(step.set))); got != "" {
			t.Errorf("%s: refused with %s", step.set, got)
		}
		if got := carried(r.Seen()); got != "1 callinformation: "+step.then {
			t.Errorf("%s: told %q, want %q", step.set, got, step.then)
		}
		fsmtest.CheckRestored(t, r.M)
	}
}

// The call that a request makes has the variables that came with it.
func TestVariablesOfRequest(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Monitored("1000")
	c := r.Connect("app", "n")
	data := &fsmpb.CallData{Variables: variables("v1=gold"), Named: &fsmpb.VariableSet{Variables: variables("x=1")}}
	id := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "5", Data: data})
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "N", Device: "1000"}}}})
	for call := range r.M.View().Calls() {
		if got := ridesOn(call.Data); got != " v1=gold | x=1" {
			t.Errorf("the call has %q", got)
		}
		return
	}
	t.Error("there is no call")
}

// MAKE_CALL with v1=gold; the call's first event comes, an application sets v1=platinum, and then the
// switch answers (or never does, and the effect settles the request).
func TestLateAnswerKeepsVariables(t *testing.T) {
	for _, answers := range []bool{true, false} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = fsm.MaxLevel
		r.Monitored("1000")
		r.Verify("1000")
		c := r.Connect("app", "n")
		id := c.Request(&fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "1000", Destination: "5", Data: &fsmpb.CallData{Variables: variables("v1=gold")}})
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: fsmpb.EventType_ORIGINATED, Via: "1000",
			Subject: &fsmpb.SwitchConn{Call: "N", Device: "1000"}, Device: state.DeviceParty("1000"), Cause: "normal", Calling: state.DeviceParty("1000"), Called: state.DeviceParty("5")}}})
		var call uint64
		for k := range r.M.View().Calls() {
			call = k.Id
		}
		cmd := c.Command()
		cmd.Body = &fsmpb.ClientCommand_SetCallData{SetCallData: &fsmpb.SetCallData{Connection: &fsmpb.Conn{Call: call, Device: "1000"}, Data: &fsmpb.CallData{Variables: variables("v1=platinum")}}}
		c.Do(cmd)
		if answers {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: id, Result: fsmpb.OutcomeResult_DONE, Connection: &fsmpb.SwitchConn{Call: "N", Device: "1000"}}}})
		} else {
			for range 3 {
				r.Wait(1000)
				r.Expire()
			}
		}
		k, _ := r.M.View().Call(call)
		if got := ridesOn(k.Data); got != " v1=platinum |" && got != " v1=platinum" {
			t.Errorf("answers %v: the call has %q", answers, got)
		}
	}
}
