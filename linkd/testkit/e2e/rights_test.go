package e2e

import (
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// need is what a request needs, and what it is about: somebody else's call or device.
type need struct {
	right, about string
	denied       string // the error of a client that has other DNs; empty: there is none
}

const specified = "privilegeViolationSpecifiedDevice"

// needs has each request of the catalogue that a client can make. CALL stands for a call
// between 1910 and 1911, of which the client has none.
var needs = func() map[string]need {
	one := func(tag string) string { return conn(tag, "CALL", "1910") }
	device := "<device>1910</device>"
	return map[string]need{
		"MonitorStart":        {"monitor", "<monitorObject><deviceObject>1910</deviceObject></monitorObject>", specified},
		"MonitorStop":         {"monitor", "<monitorCrossRefID>1</monitorCrossRefID>", "invalidMonitorCrossRefID"},
		"ChangeMonitorFilter": {"monitor", "<monitorCrossRefID>1</monitorCrossRefID><requestedFilterList/>", "invalidMonitorCrossRefID"},
		"GetMonitors":         {"monitor", "", ""},
		"SnapshotDevice":      {"monitor", "<snapshotObject>1910</snapshotObject>", specified},
		"SnapshotCall":        {"monitor", "<snapshotObject><callID>CALL</callID></snapshotObject>", specified},
		"GetAgentState":       {"monitor", device, specified},
		"GetDoNotDisturb":     {"monitor", device, specified},
		"GetForwarding":       {"monitor", device, specified},

		"MakeCall":                 {"control", "<callingDevice>1910</callingDevice><calledDirectoryNumber>1912</calledDirectoryNumber>", "privilegeViolationCallingDevice"},
		"AnswerCall":               {"control", conn("callToBeAnswered", "CALL", "1911"), specified},
		"DeflectCall":              {"control", conn("callToBeDiverted", "CALL", "1911") + "<newDestination><device>1900</device></newDestination>", "privilegeViolationOnDivertingDevice"},
		"ClearCall":                {"control", one("callToBeCleared"), specified},
		"ClearConnection":          {"control", one("connectionToBeCleared"), specified},
		"HoldCall":                 {"control", one("callToBeHeld"), specified},
		"RetrieveCall":             {"control", one("callToBeRetrieved"), specified},
		"ConsultationCall":         {"control", one("existingCall") + "<consultedDevice>1900</consultedDevice>", specified},
		"AlternateCall":            {"control", one("heldCall") + one("activeCall"), "privilegeViolationActiveDevice"},
		"ReconnectCall":            {"control", one("activeCall") + one("heldCall"), "privilegeViolationActiveDevice"},
		"TransferCall":             {"control", one("heldCall") + one("activeCall"), "privilegeViolationActiveDevice"},
		"ConferenceCall":           {"control", one("heldCall") + one("activeCall"), "privilegeViolationActiveDevice"},
		"SingleStepTransferCall":   {"control", one("activeCall") + "<transferredTo>1900</transferredTo>", specified},
		"SingleStepConferenceCall": {"control", one("activeCall") + "<deviceToJoin>1900</deviceToJoin><participationType>silent</participationType>", specified},
		"GenerateDigits":           {"control", one("connectionToSendDigits") + "<charactersToSend>1</charactersToSend>", specified},
		"SetAgentState":            {"control", device + "<requestedAgentState>loggedOn</requestedAgentState><agentID>1</agentID>", specified},
		"SetDoNotDisturb":          {"control", device + "<doNotDisturbOn>true</doNotDisturbOn>", specified},
		"SetForwarding":            {"control", device + "<activateForward>true</activateForward><forwardDN>1900</forwardDN>", specified},
		"Escape":                   {"control", "<privateData><string>CAFE</string></privateData>", specified},
		"GetRegistrations":         {"control", "", "serviceNotSupported"},

		"RouteRegister":       {"route", "<routeingDevice>6000</routeingDevice>", specified},
		"RouteRegisterCancel": {"route", "<routeRegisterReqID>1</routeRegisterReqID>", "invalidRouteRegistrationCrossRefID"},
		"RouteSelect":         {"route", "<crossRefIdentifier>1</crossRefIdentifier><routeSelected>1900</routeSelected>", "invalidRouteingCrossRefID"},
		"RouteReject":         {"route", "<crossRefIdentifier>1</crossRefIdentifier>", "invalidRouteingCrossRefID"},
		"RouteEnd":            {"route", "<crossRefIdentifier>1</crossRefIdentifier>", "invalidRouteingCrossRefID"},
	}
}()

// ofTheAssociation are the requests about the client's own association, which any client
// that is known has.
var ofTheAssociation = strings.Fields("SystemStatus RequestSystemStatus SystemRegister SystemRegisterCancel ChangeSysStatFilter StartApplicationSession ResetApplicationSessionTimer StopApplicationSession")

// TestRights goes through all that a client can ask for, as clients with too few rights and as
// a stranger: each hears the right error, and nothing reaches the switch.
func TestRights(t *testing.T) { testbed.Run(t, testRights) }

func testRights(t *testing.T, bed *testbed.Bed) {
	catalogue, err := catalogue()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range catalogue {
		if _, ok := needs[name]; !ok && slices.Contains(places(name), fromClient) && !strings.HasSuffix(name, "Response") && !slices.Contains(ofTheAssociation, name) {
			t.Errorf("what does a client need for %s?", name)
		}
	}
	r := start(t, bed, drill.SceneOptions{TServers: 2, Strangers: "refuse", Extra: `
client "tservers" { addresses = ["127.0.0.1"] }
client "monitor" {
  addresses = ["127.0.0.2"]
  may       = ["control", "route"]
}
client "control" {
  addresses = ["127.0.0.3"]
  may       = ["monitor", "route"]
}
client "route" {
  addresses = ["127.0.0.4"]
  may       = ["monitor", "control"]
}
client "some" {
  addresses = ["127.0.0.5"]
  dns       = ["1900-1909"]
}
`})
	r.do(t, switchsim.Move{Action: "dial", Device: "1910", To: "1911"})
	r.do(t, switchsim.Move{Action: "answer", Device: "1911"})
	eventually(t, "the end of the first resync", func() bool { // its requests would count as the clients'
		status, err := r.Cluster.Operators()[r.leader.ID].Status(t.Context(), connect.NewRequest(&apipb.StatusRequest{Local: true}))
		return err == nil && status.Msg.Switches[0].Unverified == 0
	})
	call := ""
	for _, n := range []*drill.Process{r.leader, r.followers()[0]} {
		all := r.open(t, n.CSTA["tserver1"], "127.0.0.1", 6)
		eventually(t, "the call, on "+n.ID, func() bool {
			info := all.must(t, "SnapshotDevice", "<snapshotObject>1910</snapshotObject>").at("crossRefIDorSnapshotData", "snapshotData")
			if len(info.children) == 0 {
				return false
			}
			call = info.at("snapshotDeviceResponseInfo", "connectionIdentifier", "callID").text
			return call != ""
		})
		without := map[string]*client{}
		for right, from := range map[string]string{"monitor": "127.0.0.2", "control": "127.0.0.3", "route": "127.0.0.4", "some": "127.0.0.5"} {
			without[right] = r.open(t, n.CSTA["tserver2"], from, 6)
		}
		before := r.asked()
		for name, x := range needs {
			ask := strings.ReplaceAll(x.about, "CALL", call)
			for c, want := range map[*client]string{without[x.right]: "securityViolation", without["some"]: x.denied} {
				if got := c.ask(t, name, ask); want != "" && (got.name != "CSTAErrorCode" || got.at("operation").text != want) {
					t.Errorf("%s as %s: got %v, want %s", name, map[bool]string{true: "a client without DNs", false: "one that may not " + x.right}[c == without["some"]], got, want)
				}
			}
			stranger := r.dial(t, n.CSTA["tserver1"], "127.0.0.9", 6)
			stranger.wait(t, "the first SystemStatus", func() bool { return len(stranger.status) > 0 })
			if got := stranger.ask(t, name, ask); got.at("operation").text != "securityViolation" {
				t.Errorf("%s as a stranger: %v", name, got)
			}
			<-stranger.done
		}
		after := r.asked()
		delete(before, "MonitorStart") // of the nodes' standby links; the T-Servers' DNs are monitored anyway
		delete(after, "MonitorStart")
		if !maps.Equal(before, after) {
			t.Errorf("the switch was asked: before %v, after %v", before, after)
		}
		for _, c := range without {
			c.clean(t)
		}
	}
	if n := len(r.Switch.Truth().Calls); n != 1 {
		t.Errorf("%d calls, and there was one", n)
	}

	r.step(t, "idle connections keep nobody out", func(t *testing.T) {
		var idle []net.Conn
		defer func() {
			for _, c := range idle {
				c.Close()
			}
		}()
		for range 1200 { // max_clients is 1000
			idle = append(idle, r.connect(t, r.leader.CSTA["tserver1"], "127.0.0.9"))
		}
		r.open(t, r.leader.CSTA["tserver1"], "127.0.0.1", 6).monitor(t, "1901")
	})
	r.compare(t)
}

// asked is how often the switch was asked for what, but for what links ask of their own.
func (r *rig) asked() map[string]uint64 {
	n := map[string]uint64{}
	for name, x := range r.Switch.CSTA.Exchanged() {
		if need, ok := needs[name]; ok && need.right != "" {
			n[name] = x.Received
		}
	}
	return n
}
