package inventory

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestDiscoveredDNs(t *testing.T) {
	var rows Lists
	add := func(event string, headers ...string) {
		rows = append(rows, &ami.Message{Headers: append([]ami.Header{{Key: "Event", Value: event}}, ami.NewAction("", headers...).Headers...)})
	}
	add("ExtensionStatus", "Exten", "600", "Hint", "PJSIP/1001") // a lamp for another DN
	add("ExtensionStatus", "Exten", "1001", "Hint", "PJSIP/1001&PJSIP/991001&Custom:DND1001,CustomPresence:1001")
	add("ExtensionStatus", "Exten", "1002", "Hint", "SIP/alice")
	add("ExtensionStatus", "Exten", "701", "Hint", "park:701@parkedcalls")
	add("ExtensionStatus", "Exten", "*761001", "Hint", "PJSIP/1003")
	for _, device := range []string{"PJSIP/991001", "PJSIP/1003", "PJSIP/trunk", "Local/1004@queue", "Queue:sales"} {
		add("DeviceStateChange", "Device", device)
	}
	add("QueueParams", "Queue", "=sales")
	add("QueueMember", "Queue", "other")
	const want = "[{1001 station [991001]  } {1002 station [alice]  } {1003 station []  } {=sales acd []  }]"
	if got := fmt.Sprint(rows.Devices()); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
