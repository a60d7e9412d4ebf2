package inventory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestDiscoverKeepsTenantsApart(t *testing.T) {
	var rows Lists
	add := func(event string, headers ...string) {
		rows = append(rows, &ami.Message{Headers: append([]ami.Header{{Key: "Event", Value: event}}, ami.NewAction("", headers...).Headers...)})
	}
	add("ExtensionStatus", "Exten", "100", "Context", "acme", "Hint", "PJSIP/acme-100")
	add("ExtensionStatus", "Exten", "100", "Context", "acme-lamps", "Hint", "PJSIP/acme-100&PJSIP/acme-app")
	add("ExtensionStatus", "Exten", "100", "Context", "beta", "Hint", "PJSIP/beta-100")
	add("ExtensionStatus", "Exten", "101", "Context", "beta", "Hint", "PJSIP/2101")
	add("DeviceStateChange", "Device", "PJSIP/2101")
	for queue, member := range map[string]string{"acme-sales": "Local/100@acme/n", "beta-sales": "Local/100@beta/n", "beta-help": "PJSIP/2101", "empty": ""} {
		add("QueueParams", "Queue", queue)
		add("QueueMember", "Queue", queue, "Location", member)
	}
	for contexts, want := range map[string]string{"acme": "[empty]", "": "[]", "acne": "[]", "acme-lamps beta": "[]"} {
		if got := fmt.Sprint(rows.UnassignedQueues(strings.Fields(contexts))); got != want {
			t.Errorf("contexts %q: the unassigned queues are %s, want %s", contexts, got, want)
		}
	}
	for contexts, want := range map[string]string{
		"":                "extension 100 is acme-100 in context acme and beta-100 in context beta",
		"acme beta":       "select one tenant with --context",
		"acne":            "context acne has no dialplan hints for phones; contexts with hints: acme, acme-lamps, beta",
		"acme":            "[{100 station [acme-100] acme } {acme-sales acd []  } {empty acd []  }]",
		"acme acme-lamps": "acme-app",
		"beta":            "[{100 station [beta-100] beta } {101 station [2101] beta } {beta-help acd []  } {beta-sales acd []  } {empty acd []  }]",
	} {
		selected, err := rows.OfTenant(strings.Fields(contexts))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(selected.Devices())
		}
		if !strings.Contains(got, want) {
			t.Errorf("contexts %q: %s, want %s", contexts, got, want)
		}
	}
}
