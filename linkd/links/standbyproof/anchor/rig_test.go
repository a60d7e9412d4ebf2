package anchor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// activeState returns a state in which link a is active in epoch 1, and monitors some devices
// that clients want.
func activeState(t *testing.T, devices ...string) (*fsm.State, *fsm.Switch) {
	t.Helper()
	return stateAfter(t, devices, nil)
}

// stateAfter is activeState after further commands.
func stateAfter(t *testing.T, devices []string, further []*fsmpb.Command) (*fsm.State, *fsm.Switch) {
	t.Helper()
	var dns []*fsmpb.DeviceSetup
	for _, id := range devices {
		dns = append(dns, &fsmpb.DeviceSetup{Id: id})
	}
	commands := []*fsmpb.Command{
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings(), Level: fsm.MaxLevel}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Settings: []*fsmpb.Option{{Name: "monitor_all", Value: "true"}}}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "sw", Address: "switch:1"}}}},
		{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: dns}}},
		{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "a", Node: "n1", Term: 1}}},
	}
	for i, id := range devices {
		f := committed(monitorUp(id))
		f.Ordinal = uint64(i + 1)
		commands = append(commands, &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	}
	m := fsm.New()
	for i, c := range append(commands, further...) {
		results, err := m.ApplyEntry(uint64(i+1), 1, &fsmpb.Entry{Commands: []*fsmpb.Command{c}})
		if err != nil || results[0].Err != nil {
			t.Fatalf("apply %v: %v, %v", c, err, results)
		}
	}
	sw, _ := m.View().Switch("sw")
	return m.View(), sw
}

func monitorUp(device string) *fsmpb.Fact {
	return driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true})
}

func probeFact(round uint64) *fsmpb.Fact {
	return committed(&fsmpb.Fact{Body: &fsmpb.Fact_Probe{Probe: &fsmpb.Probe{Round: round}}})
}

// committed makes a fact one of link a in epoch 1.
func committed(f *fsmpb.Fact) *fsmpb.Fact {
	f.Link, f.Epoch = "a", 1
	return f
}

// event parses "DEVICE TYPE [CALL [CALLER]]". Without a call it is an agent event.
func event(text string) *fsmpb.Fact {
	words := strings.Fields(text)
	device, typ := words[0], fsmpb.EventType(fsmpb.EventType_value[words[1]])
	if len(words) == 2 {
		return &fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Via: device, Device: device, Type: typ}}}
	}
	e := &fsmpb.CallEvent{Via: device, Type: typ, Subject: &fsmpb.SwitchConn{Call: words[2], Device: device}}
	if len(words) > 3 {
		e.Calling = &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: words[3]}
	}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
}

// describe is the inverse of event, without the caller.
func describe(f *fsmpb.Fact) string {
	if e := f.GetCall(); e != nil {
		return e.Via + " " + e.Type.String() + " " + e.Subject.Call
	}
	return f.GetAgent().GetVia() + " " + f.GetAgent().GetType().String()
}

// standby is a buffer with monitors on the devices 1000 and 1001.
type standby struct {
	*anchor.Buffer
	v  *fsm.State
	sw *fsm.Switch
}

func newStandby(t *testing.T, link string) *standby {
	s := new(standby)
	s.v, s.sw = activeState(t, "1000", "1001")
	s.Buffer = anchor.New(s.sw, link, 100, 0)
	s.Add(monitorUp("1000"))
	s.Add(monitorUp("1001"))
	return s
}

func (s *standby) own(events ...string) {
	for _, e := range events {
		s.Add(event(e))
	}
}

func (s *standby) log(events ...string) {
	for _, e := range events {
		s.Commit(committed(event(e)))
	}
}

// rounds runs a round now, and then one every anchor.MinAgreement for some time.
func (s *standby) rounds(during time.Duration) {
	for end := time.Now().Add(during); ; time.Sleep(anchor.MinAgreement) {
		r := s.Begin()
		s.Commit(probeFact(r.Number))
		s.Finish(r, s.v)
		if !time.Now().Before(end) {
			return
		}
	}
}

// claim returns the backlog and the devices with a gap.
func (s *standby) claim() (backlog, gaps []string) {
	_, monitors, events := s.Inherit(s.v, s.sw)
	for _, f := range monitors {
		if f.GetMonitor().Incomplete {
			gaps = append(gaps, f.GetMonitor().Device)
		}
	}
	for _, f := range events {
		backlog = append(backlog, describe(f))
	}
	return backlog, gaps
}
