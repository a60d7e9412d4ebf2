package asterisk

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami/inventory"
)

func TestTrunksAndOtherTenantsAreDoubtful(t *testing.T) {
	var rows inventory.Lists
	for endpoint, context := range map[string]string{
		"101": "acme", "102": "acme", "103": "barred", "104": "", "201": "beta", "202": "beta", "5550100": "carrier",
	} {
		rows = append(rows, eventWith("DeviceStateChange", "Device", "PJSIP/"+endpoint), eventWith("EndpointContext", "Device", "PJSIP/"+endpoint, "DialContext", context))
	}
	rows = append(rows, eventWith("ExtensionStatus", "Exten", "103", "Context", "acme", "Hint", "PJSIP/103"))
	for queue, members := range map[string]string{"ours": "PJSIP/102", "local": "Local/101@acme/n", "theirs": "PJSIP/202", "mixed": "PJSIP/101 PJSIP/201", "empty": ""} {
		rows = append(rows, eventWith("QueueParams", "Queue", queue))
		for member := range strings.FieldsSeq(members) {
			rows = append(rows, eventWith("QueueMember", "Queue", queue, "Location", member))
		}
	}
	for neighbour, want := range map[string]string{ // by its context
		"":     "104 201 202 5550100 theirs",
		"beta": "104 201 202 5550100 empty mixed theirs",
		"acme": "102 103 104 201 202 5550100 empty local mixed ours theirs",
	} {
		o := ownership{
			rows: rows, contexts: rows.Contexts(), context: "acme", hasNeighbours: neighbour != "",
			isStation:        func(name string) bool { return name == "101" },
			isForeign:        func(name string) bool { return name == "201" && neighbour != "" },
			isForeignContext: func(context string) bool { return context == neighbour },
		}
		got := slices.Sorted(maps.Keys(o.doubts(rows.Devices(), nil)))
		if strings.Join(got, " ") != want {
			t.Errorf("neighbour %q: %s, want %s", neighbour, got, want)
		}
	}
}
