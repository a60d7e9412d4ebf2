package operator

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/config"
)

func TestApplyWarnsOfTheSessionsThatItEnds(t *testing.T) {
	for name, test := range map[string]struct {
		commands string
		to       clients.Known
		warns    bool
	}{
		"restricted":                   {"add open", clients.Known{Name: "ts", DNs: []string{"1000"}}, true},
		"restricted without a session": {"add", clients.Known{Name: "ts", DNs: []string{"1000"}}, false},
		"moved":                        {"add open", clients.Known{Name: "ts", Addresses: []string{"192.0.2.2"}}, false},
	} {
		m, apply := threeSiteMachine(t)
		for command := range strings.FieldsSeq(test.commands) {
			apply(clientCommands[command])
		}
		got := strings.Join(resetClients(m.View(), &config.Shared{Clients: []clients.Known{test.to}}), "\n")
		if strings.Contains(got, `client "ts" ends its sessions`) != test.warns {
			t.Errorf("%s: warnings %q", name, got)
		}
	}
}
