package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
)

const spareClient = "client \"spare\" { addresses = [\"127.0.0.2\"] }\n"

func TestTrialForetellsRejectedAndAlteredRequests(t *testing.T) {
	const private = "<privateData><string>4711AB</string></privateData>"
	for _, protocol := range []string{drill.BroadWorks, drill.Asterisk} {
		inTurn(t, func(t *testing.T, bed *testbed.Bed) {
			r := start(t, bed, drill.SceneOptions{Protocol: protocol, Settings: "trial = true\n", Extra: spareClient})
			c := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.2", 4)
			c.monitor(t, "1900")
			r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551", To: "1900"})
			call := c.event(t, "DeliveredEvent", "1900").at("connection", "callID").text
			requests := map[string]string{
				"AnswerCall":      conn("callToBeAnswered", call, "1900"),
				"Escape":          private,
				"MakeCall":        "<callingDevice>1901</callingDevice><calledDirectoryNumber>1902</calledDirectoryNumber><extensions>" + private + "</extensions>",
				"ParkCall":        conn("parking", call, "1900"),
				"RecordMessage":   conn("callToBeRecorded", call, "1900"),
				"SetDoNotDisturb": "<device>1903</device><doNotDisturbOn>true</doNotDisturbOn>",
			}
			for service, parameters := range requests {
				c.ask(t, service, parameters)
			}
			c.close()
			c = r.open(t, r.followers()[1].CSTA["tserver1"], "127.0.0.2", 4)
			c.monitor(t, "1900")

			report := strings.Join(strings.Fields(r.operate(t, 0, "AFTER-THE-TRIAL", "trial")), " ")
			for _, want := range []string{"MonitorStart 2 allowed", "MakeCall 1 1 without privateData", "RecordMessage 1 1 rejected with securityViolation"} {
				if !strings.Contains(report, "spare pbx "+want) {
					t.Errorf("%s: %q is missing in %s", protocol, want, report)
				}
			}
			if strings.Contains(report, "4711AB") || strings.Contains(report, "1902") {
				t.Errorf("%s: the report has call data: %s", protocol, report)
			}

			r.operate(t, 0, "applied", "trial", "end", "pbx")
			time.Sleep(5 * time.Second)
			for service, parameters := range requests {
				foretold := strings.Contains(report, service+" 1 1 rejected with serviceNotSupported")
				response := c.ask(t, service, parameters)
				if foretold != (response.at("operation").text == "serviceNotSupported") {
					t.Errorf("%s: %s gets %v after the report %s", protocol, service, response, report)
				}
			}
		})
	}
}

func TestTrialListsTheSwitchsRefusals(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		const settings = "relay = true\ntrial = true\ntrial_associations = 3\ntrial_monitors = 3\n"
		r := start(t, bed, drill.SceneOptions{Settings: settings, Extra: spareClient})
		c := r.open(t, r.leader.CSTA["tserver1"], "127.0.0.2", 4)
		const device = "<device>1900</device>"
		for _, test := range []struct{ service, parameters, refusal, want string }{
			{"GetAgentState", device, "operation/privilegeViolationSpecifiedDevice", "1 rejected with privilegeViolationSpecifiedDevice"},
			{"GetForwarding", device, "operation/generic", "1 rejected with generic"},
			{"MonitorStart", "<monitorObject><deviceObject>1903</deviceObject></monitorObject>", "operation/generic", "1 rejected with generic"},
		} {
			if err := r.Switch.Break(switchsim.Fault{Kind: "deny", Services: []string{test.service}, Error: test.refusal}); err != nil {
				t.Fatal(err)
			}
			response := c.ask(t, test.service, test.parameters)
			report := strings.Join(strings.Fields(r.operate(t, 0, "AFTER-THE-TRIAL", "trial")), " ")
			if want := test.service + " 1 " + test.want; !strings.Contains(report, want) {
				t.Errorf("after the response %v, %q is missing in %s", response, want, report)
			}
		}
	})
}

func TestStatusNamesAClientWithAnotherEncoding(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{BER: true, Extra: spareClient})
		const association = "\x60\x07\x80\x02\x07\x80\xa1\x01\x00"
		for _, test := range []struct {
			listener, sent string
			want           string
		}{
			{"tserver1", "\x00\x09" + association, `encoding = "ber" and framing = "length"`},
			{drill.BERListener, association, `framing = "none"`},
			{drill.BERListener, string(frame(1, "<RequestSystemStatus/>")), "it sends XML"},
			{drill.BERListener, "", "may be XML"},
		} {
			c := r.connect(t, r.leader.CSTA[test.listener], "127.0.0.2")
			if _, err := c.Write([]byte(test.sent)); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * time.Second)
			c.Close()
			status := strings.Join(strings.Fields(r.operate(t, 0, "spare", "status")), " ")
			if !strings.Contains(status, test.want) {
				t.Errorf("%q is missing in %s", test.want, status)
			}
		}
		r.open(t, r.leader.CSTA["tserver1"], "127.0.0.2", 4)
		if status := r.operate(t, 0, "ok", "status"); strings.Contains(status, "encoding") {
			t.Errorf("the client has connected, but status is %s", status)
		}
	})
}
