package asterisk

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// tenants is a PBX on which DN 1051 is the endpoint acme-desk-7, and queue 7010 is called sales.
func tenants(members ...[3]string) *pbxModel {
	var l lists
	for _, endpoint := range []string{"acme-desk-7", "beta-1051", "1003", "1004", "beta-1004"} {
		l.devices = append(l.devices, message("DeviceStateChange", map[string]string{"Device": "PJSIP/" + endpoint, "State": "NOT_INUSE"}))
	}
	for _, m := range members {
		l.queues = append(l.queues, message("QueueMember", map[string]string{"Queue": m[0], "Location": m[1], "StateInterface": m[2]}))
	}
	return loadModel(l, everybody, nobody)
}

func TestMembersOfOtherTenants(t *testing.T) {
	for member, want := range map[[3]string]string{ // queue, interface and state interface; empty: no DN
		{"other", "Local/1051@beta/n", "PJSIP/beta-1051"}:     "",
		{"other", "Local/1051@beta/n", "hint:1051@beta"}:      "",
		{"other", "Local/1051@beta/n", "Local/1051@beta/n"}:   "",
		{"other", "Local/1051@beta/n", "Custom:1051"}:         "",
		{"other", "Local/1004@beta/n", "hint:1004@beta"}:      "",
		{"other", "Local/1002@beta/n", "hint:1002@beta"}:      "",
		{"other", "Local/1051@acme/n", "hint:1051@acme"}:      "1051",
		{"other", "Local/9@anywhere/n", "PJSIP/acme-desk-7"}:  "1051",
		{"other", "Local/1051@from-internal", ""}:             "1051",
		{"sales", "Local/1051@agents/n", "hint:1051@lamps"}:   "1051",
		{"other", "Local/1003@from-queue/n", "hint:1003@ext"}: "1003",
		{"other", "Local/2001@agents/n", "PJSIP/hot-desk"}:    "2001",
	} {
		p := tenants(member, [3]string{"sales", "Local/1005@acme/n", ""})
		if got := p.DN(p.Members[callgraph.MemberKey{Queue: member[0], Interface: member[1]}]); got != want {
			t.Errorf("%s is DN %q, want %q", member, got, want)
		}
	}
}

func TestPauseSparesAnotherTenantWithTheSameInterface(t *testing.T) {
	p := tenants([3]string{"sales", "Local/1051@agents", "PJSIP/acme-desk-7"}, [3]string{"other", "Local/1051@agents", "PJSIP/beta-1051"})
	r := &request{Conn: &Conn{link: &link{Model: p}}, Task: &softswitch.Task{Request: &driver.Request{Params: &fsmpb.Request{Device: "1051", Option: "notReady"}}}}
	if actions, _ := r.agent(); len(actions) != 1 || !slices.Contains(actions[0].Headers, ami.Header{Key: "Queue", Value: "sales"}) {
		t.Errorf("actions %v", actions)
	}
}

func TestFailedCallOfAnotherTenant(t *testing.T) {
	for number, want := range map[string]int{"1004": 0, "5550100": 1} {
		headers := map[string]string{"Uniqueid": "1.1", "Channel": "PJSIP/beta-1004-01", "CallerIDNum": number, "ChannelStateDesc": "Ring", "Exten": "1051", "Cause": "17"}
		if got := callEvents([]*ami.Message{message("Newchannel", headers), message("HangupRequest", headers)}, tenants()); len(got) != want {
			t.Errorf("from %s: %v", number, got)
		}
	}
}

func TestAliasIsASignOfTenantsOnceAQueueIsADN(t *testing.T) {
	foreign := [3]string{"other", "Local/1002@beta/n", "hint:1002@beta"}
	for queue, want := range map[string]string{"sales": "", "other": "1002"} {
		p := tenants(foreign, [3]string{queue, "PJSIP/1003", ""})
		if got := p.DN(p.Members[callgraph.MemberKey{Queue: foreign[0], Interface: foreign[1]}]); got != want {
			t.Errorf("with a phone in queue %s the member is DN %q, want %q", queue, got, want)
		}
	}
}
