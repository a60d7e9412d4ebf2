package operator

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
)

var clientCommands = map[string]*fsmpb.Command{
	"form":   {Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Settings: fsm.DefaultSettings()}}},
	"switch": {Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx"}}}},
	"add":    {Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "ts", Addresses: []string{"192.0.2.1"}}}}},
	"open":   {Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "client:ts", Name: "ts", LifeMs: 60_000}}},
}

func TestApplyWarnsOfTheSessionsThatItEnds(t *testing.T) {
	for name, test := range map[string]struct {
		commands string
		to       auth.Known
		warns    bool
	}{
		"restricted":                   {"add open", auth.Known{Name: "ts", DNs: []string{"1000"}}, true},
		"restricted without a session": {"add", auth.Known{Name: "ts", DNs: []string{"1000"}}, false},
		"moved":                        {"add open", auth.Known{Name: "ts", Addresses: []string{"192.0.2.2"}}, false},
	} {
		m, apply := newMachine(t, 1)
		for command := range strings.FieldsSeq("form switch " + test.commands) {
			apply(clientCommands[command])
		}
		got := strings.Join(resetClients(m.View(), &config.Shared{Clients: []auth.Known{test.to}}), "\n")
		if strings.Contains(got, `client "ts" ends its sessions`) != test.warns {
			t.Errorf("%s: warnings %q", name, got)
		}
	}
}
