package cstaserver

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

func relayedCluster(t *testing.T, devices ...string) *cluster {
	return withRelay(newCluster(t, devices...))
}

func withRelay(cl *cluster) *cluster {
	cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{
		Name: testSwitch, Settings: []*fsmpb.Option{{Name: "relay", Value: "true"}},
	}}}})
	return cl
}

// A request is accepted if it becomes an intent, and refused if the client gets an error.
func TestRelayedServicesGiveNoNewRights(t *testing.T) {
	conn := func(tag, call, device string) string {
		return "<" + tag + "><callID>" + call + "</callID><deviceID>" + device + "</deviceID></" + tag + ">"
	}
	// Call 1 is between 2000 and 2001; 1000 is in call 2.
	own, others := []string{"some", "recorder", "all"}, []string{"all"}
	for request, allowed := range map[string][]string{
		"<SetDisplay><device>1000</device></SetDisplay>":                      own,
		"<GetDisplay><device>1000</device></GetDisplay>":                      append(own, "watcher"),
		"<GetDisplay><device>2000</device></GetDisplay>":                      {"all", "watcher"},
		"<SetDisplay><device>1000</device><device>2000</device></SetDisplay>": others,
		"<SetDisplay/>": others,
		"<AcceptCall>" + conn("callToBeAccepted", "2", "1000") + "</AcceptCall>":                          own,
		"<AcceptCall>" + conn("callToBeAccepted", "1", "2001") + "</AcceptCall>":                          others,
		"<AcceptCall>" + conn("callToBeAccepted", "1", "1000") + "</AcceptCall>":                          others,
		"<SetDisplay><device>1000</device>" + conn("more", "1", "2001") + "</SetDisplay>":                 others,
		"<SnapshotCall>" + conn("snapshotObject", "1", "1000") + "</SnapshotCall>":                        {"all", "watcher"},
		"<VendorService><device>1000</device></VendorService>":                                            others,
		"<GetSwitchingFunctionDevices/>":                                                                  others,
		"<RecordMessage>" + conn("callToBeRecorded", "2", "1000") + "</RecordMessage>":                    {"recorder"},
		"<RecordMessage>" + conn("callToBeRecorded", "1", "2001") + "</RecordMessage>":                    nil,
		"<JoinCall>" + conn("activeCall", "2", "1000") + "<joiningDevice>1000</joiningDevice></JoinCall>": nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			cl := relayedCluster(t, "1000", "2000", "2001")
			cl.name("all", "192.0.2.10", nil, nil)
			cl.name("some", "192.0.2.11", nil, []string{"1000"})
			cl.name("recorder", "192.0.2.12", []string{"monitor", "control", "record"}, []string{"1000"})
			cl.name("watcher", "192.0.2.13", []string{"monitor"}, nil)
			cl.name("monitoring", "192.0.2.20", nil, nil)
			n := start(t, cl, Options{})
			monitoring := n.clientAt("192.0.2.20", 6)
			n.monitored(monitoring, "1000")
			n.monitored(monitoring, "2001")
			cl.delivered("77", "2000", "2001", "2001", fsmpb.ConnectionState_ALERTING)
			cl.delivered("78", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
			for i, who := range []string{"all", "some", "recorder", "watcher"} {
				before := len(slices.Collect(cl.View().Intents()))
				c := n.clientAt("192.0.2.1"+string(rune('0'+i)), 6)
				c.send("0001", request)
				synctest.Wait()
				accepted := len(slices.Collect(cl.View().Intents())) > before
				if accepted != slices.Contains(allowed, who) {
					t.Errorf("%s from %s: accepted = %t", request, who, accepted)
				} else if !accepted {
					if f := c.next(); !strings.Contains(f.xml, "<CSTAErrorCode") {
						t.Errorf("%s from %s: %v", request, who, f)
					}
				}
			}
		})
	}
}

func TestRelayedBodyStaysOutOfTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := relayedCluster(t, "1000")
		c := start(t, cl, Options{}).client(6)
		c.send("0001", "<SetAgentState><device>1000</device><requestedAgentState>loggedOn</requestedAgentState><password>68756E74</password><unknown>hunt</unknown></SetAgentState>")
		synctest.Wait()
		intents := slices.Collect(cl.View().Intents())
		if len(intents) != 1 || intents[0].Request.GetRelay().GetName() != "SetAgentState" {
			t.Fatalf("intents %v", intents)
		}
		if stored, _ := proto.Marshal(intents[0]); bytes.Contains(stored, []byte("hunt")) || bytes.Contains(stored, []byte("68756E74")) {
			t.Errorf("the intent is %v", intents[0])
		}
	})
}
