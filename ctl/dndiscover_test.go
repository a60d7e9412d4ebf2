package ctl

import (
	"fmt"
	"net"
	"os"
	"sync"
	"testing"

	"github.com/holdline/holdline/transport/ami"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestDiscoveredDNs(t *testing.T) {
	var rows []*ami.Message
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
	const want = "[[switch id kind aliases] [pbx 1001 station 991001] [pbx 1002 station alice] [pbx 1003 station ] [pbx '=sales acd ]]"
	if got := fmt.Sprint(discovered("pbx", rows)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// simulatedAsterisk starts one, writes its secret to asterisk.password, and returns its address.
func simulatedAsterisk(t *testing.T) string {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var o switchsim.Options
	o.AMI.Ports, o.AMI.User, o.Agents, o.Manual, o.Queues = []net.Listener{port}, "holdline", 2, 1, 1
	sim, err := switchsim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = sim.Run(t.Context()) })
	t.Cleanup(running.Wait)
	if err := os.WriteFile("asterisk.password", []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return port.Addr().String()
}
