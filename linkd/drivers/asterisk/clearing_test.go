package asterisk

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/ami"
)

// No request for one call of a consultation hangs up the consulting channel, or a party of the other call.
func TestClearingOneSideOfAConsultation(t *testing.T) {
	const (
		first, second            = "1798356583.39", "37c5df29-6afb-4d50-8f32-7a560081b559"
		agent, colleague         = "1798356583.40", "1798356584.43"
		call, connection         = fsmpb.Service_CLEAR_CALL, fsmpb.Service_CLEAR_CONNECTION
		cancel, swap, dropCaller = "CancelAtxfer " + agent, "PlayDTMF " + agent + " 4 true", "Hangup " + first + " 16"
	)
	events, _, _ := recorded(t, "multi-step/consultation-alternated")
	alternates := 1 + slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == "Hold" })
	alternates += slices.IndexFunc(events[alternates:], func(m *ami.Message) bool { return m.Event() == "Hold" })
	for _, x := range []struct {
		alternated   bool
		service      fsmpb.Service
		call, device string
		want         []string
	}{
		{false, call, second, "1002", []string{cancel}},
		{false, connection, second, "1001", []string{cancel}},
		{false, connection, second, "1002", []string{"Hangup " + colleague + " 16"}},
		{false, call, first, "1001", []string{dropCaller}},
		{false, connection, first, "1001", []string{dropCaller}},
		{true, call, second, "1001", []string{cancel}},
		{true, call, first, "1001", []string{swap, dropCaller}},
		{true, connection, first, "1001", []string{swap, dropCaller}},
		{true, connection, first, "5550100", []string{swap, dropCaller}},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newConsole(t)
			k.values[agent+" FEATURE(atxferswap)"] = "4"
			if k.play(events[:alternates]...); x.alternated {
				k.playUntil(events[alternates:], "Unhold", "")
			}
			if k.request(x.service, x.call, x.device, ""); x.want[0] == swap {
				k.expect("before the swap", swap)
				for _, event := range []string{"Hold", "BridgeEnter"} {
					k.send("Event: "+event, "Uniqueid: "+agent, "BridgeUniqueid: "+second)
				}
				x.want = x.want[1:]
			}
			k.expect(x.service.String()+" of "+x.call+"/"+x.device, x.want...)
		})
	}
}

func TestReconnectEndsAFirstCallThatEndsInALocalChannel(t *testing.T) {
	const first, second, agent = "1798356583.39", "37c5df29-6afb-4d50-8f32-7a560081b559", "1798356583.40"
	events, _, _ := recorded(t, "multi-step/consultation-alternated")
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		k.values[agent+" FEATURE(atxferswap)"] = "4"
		k.playUntil(k.playUntil(k.playUntil(events, "Hold", ""), "Hold", ""), "Unhold", "")
		k.conn.WithEventLock(func() { k.conn.Model.Channels[first].Device = "" }) // the bridge peer is now a Local channel
		k.conn.Execute(1, func() (*driver.Request, error) {
			return &driver.Request{
				Params: &fsmpb.Request{Service: fsmpb.Service_RECONNECT_CALL},
				First:  &fsmpb.SwitchConn{Call: first, Device: "1001"},
				Second: &fsmpb.SwitchConn{Call: second, Device: "1001"},
			}, nil
		}, func(error) {})
		k.expect("before the swap", "PlayDTMF "+agent+" 4 true")
		for _, event := range []string{"Hold", "BridgeEnter"} {
			k.send("Event: "+event, "Uniqueid: "+agent, "BridgeUniqueid: "+second)
		}
		k.expect("after the swap", "Hangup "+first+" 16")
	})
}

func TestConsultationVariablesStayInTheConsultation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, rest := answeredCall(t)
		k.conn.WithEventLock(func() { k.conn.own.Variables, k.conn.Model.Variables = setting.List("TICKET"), []string{"TICKET"} })
		k.values[agentChannel+" CHANNEL(dtmf_features)"] = "T"
		k.set(customer, "__TICKET", "FIRST")
		k.conn.Execute(1, func() (*driver.Request, error) {
			data := &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: "TICKET", Value: []byte("SECOND")}}}}
			return &driver.Request{
				Params: &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, Destination: "1002", Data: data}, First: &fsmpb.SwitchConn{Call: customer, Device: "1001"},
			}, nil
		}, func(error) {})
		const set = "Setvar " + agentChannel
		k.expect("consultation", restrictCustomer, set+" HOLDLINE_PRIVATE TICKET", set+" __TICKET SECOND", "Atxfer "+agentChannel+" 1002")
		rest = k.playUntil(rest, "LocalBridge", "")
		k.set(consultation, "__TICKET", "SECOND") // inherited
		k.playUntil(rest, "DialBegin", "Local/")
		var got []string
		k.conn.WithEventLock(func() {
			for _, f := range k.facts {
				for _, v := range f.GetCall().GetAttach().GetNamed().GetVariables() {
					got = append(got, map[bool]string{true: "customer ", false: "consultation "}[f.GetCall().Subject.Call == customer]+string(v.Value))
				}
			}
		})
		if want := []string{"customer FIRST", "consultation SECOND"}; !slices.Equal(got, want) {
			t.Errorf("attached %q, want %q", got, want)
		}
		k.expect("afterwards", set+" HOLDLINE_PRIVATE TICKET", set+" __TICKET FIRST")
	})
}

func TestClearCallSparesTheLineOfALoggedInAgent(t *testing.T) {
	events, _, _ := recorded(t, "agent-login-two-calls")
	p := loadModel(before(t), everybody, nobody)
	checked := 0
	for _, m := range events {
		p.Take(m)
		for _, line := range p.ChannelsOf("1014") {
			if !line.InCall() || line.Call.Find(func(x *callgraph.Channel) bool { return x != line && !x.IsWire() }) == nil {
				continue
			}
			checked++
			for service, hangsUp := range map[fsmpb.Service]bool{fsmpb.Service_CLEAR_CALL: false, fsmpb.Service_CLEAR_CONNECTION: true} {
				task := &softswitch.Task{Request: &driver.Request{
					Params: &fsmpb.Request{Service: service}, First: &fsmpb.SwitchConn{Call: line.Call.Name, Device: "1014"},
				}}
				if cleared := task.Channels(p.Graph); len(cleared) == 0 || slices.Contains(cleared, line) != hangsUp {
					t.Fatalf("%s after %s hangs up %d channels; the agent's: %t", service, m.Event(), len(cleared), !hangsUp)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("the agent was in no call with a customer")
	}
}
