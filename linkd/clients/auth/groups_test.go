package auth

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// withQueues has the stations 1000 and 1001, the queue 7000 with the alias sales, and the queue 7001.
func withQueues(t *testing.T) *grouptest.PBX {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1000", "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: grouptest.Switch, Devices: []*fsmpb.DeviceSetup{
		{Id: "7000", Kind: fsmpb.DeviceKind_ACD, Aliases: []string{"sales"}}, {Id: "7001", Kind: fsmpb.DeviceKind_ACD},
	}}}})
	return p
}

func setAgent(option, group string) *fsmpb.Request {
	return &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1000", Option: option, Group: group}
}

func TestQueuesThatAClientMayJoin(t *testing.T) {
	v := withQueues(t).View()
	const all = "7000 sales 7001 unlisted"
	for _, c := range []struct{ dns, groups, want string }{
		{"", "", all},
		{"1000", "", all},
		{"1000 7000", "", "7000 sales"},
		{"1000 sales", "", "7000 sales"},
		{"1000 70*", "", "7000 sales 7001"},
		{"1000 7000", "7001 unlisted", "7001 unlisted"},
		{"", "sales", "7000 sales"},
		{"1000 7000", "*", all},
	} {
		client := Client{Name: "desk", Setup: &fsm.Client{Name: "desk", Dns: strings.Fields(c.dns), Groups: strings.Fields(c.groups)}}
		var got []string
		for queue := range strings.FieldsSeq(all) {
			if client.MayJoin(v, grouptest.Switch, Traits{}, setAgent("loggedOn", queue)) == nil {
				got = append(got, queue)
			}
			if refusal := client.MayJoin(v, grouptest.Switch, Traits{}, setAgent("loggedOff", queue)); refusal != nil {
				t.Errorf("%+v: logging off from %s: %v", c, queue, refusal)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: may join %q", c, got)
		}
		if warning, _ := OpenGroups([]*fsm.Client{client.Setup}, v.Queues()); (warning != "") != (c.dns == "1000") {
			t.Errorf("%+v: warning %q", c, warning)
		}
	}
}

func TestOnlyAMemberChangesItsStateInAnotherGroup(t *testing.T) {
	p, desk := withQueues(t), Client{Setup: &fsm.Client{Groups: []string{"7000"}}}
	if desk.MayJoin(p.View(), grouptest.Switch, Traits{}, setAgent("ready", "7001")) == nil {
		t.Error("ready may log the agent on, and is allowed")
	}
	p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_LOGGED_ON, Device: "1000", Group: "7001"}}})
	if refusal := desk.MayJoin(p.View(), grouptest.Switch, Traits{}, setAgent("ready", "7001")); refusal != nil {
		t.Errorf("a member: %v", refusal)
	}
}

func TestTenantJoinsOnlyItsOwnQueues(t *testing.T) {
	p := withQueues(t)
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: grouptest.Switch, Protocol: "asterisk"}}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "beta", Protocol: "asterisk"}}}})
	for address, shared := range map[string]bool{"b:1": false, "a:1": true} {
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "beta-1", Switch: "beta", Address: address}}}})
		for queue, refused := range map[string]bool{"sales": false, "beta-sales": shared, "1001": shared} {
			if refusal := (Client{}).MayJoin(p.View(), grouptest.Switch, Traits{GlobalQueues: true}, setAgent("loggedOn", queue)); (refusal != nil) != refused {
				t.Errorf("%s with beta at %s: %v", queue, address, refusal)
			}
		}
	}
}

func TestDestinationsNeverPreventALogOff(t *testing.T) {
	c := Client{Setup: &fsm.Client{Destinations: []string{"2000"}}}
	if refusal := c.MayDial(fsm.New().View(), grouptest.Switch, setAgent("loggedOff", "")); refusal != nil {
		t.Error(refusal)
	}
}

func TestWarningAboutOpenGroupsIgnoresOtherSwitchesQueues(t *testing.T) {
	queues := []*fsm.Device{{Switch: "east", Id: "7000"}, {Switch: "west", Id: "1050"}}
	for switches, warns := range map[string]bool{"west": false, "east": true, "*": true, "": true} {
		c := &fsm.Client{Name: "crm", Dns: []string{"1000-1099"}, Switches: strings.Fields(switches)}
		if warning, _ := OpenGroups([]*fsm.Client{c}, queues); (warning != "") != warns {
			t.Errorf("switches %q: warning %q", switches, warning)
		}
	}
}
