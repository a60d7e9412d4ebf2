package cstaserver

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

func (cl *cluster) setOption(name, value string) {
	cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{
		Name: testSwitch, Settings: []*fsmpb.Option{{Name: name, Value: value}},
	}}}})
}

// nextWith skips status messages, and expects a frame that contains a text.
func (c *client) nextWith(text string) frame {
	c.t.Helper()
	f := c.next()
	for strings.Contains(f.xml, "<SystemStatus ") {
		f = c.next()
	}
	if !strings.Contains(f.xml, text) {
		c.t.Fatalf("got %v, want %s", f, text)
	}
	return f
}

func TestFirstBERStatusHasInvokeIDOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, newCluster(t, "1000"), Options{Encoding: "ber"})
		for _, from := range []string{"192.0.2.31", "192.0.2.32"} {
			c := n.berClient(t, from)
			c.send(0, &cstaber.AssociateRequest{Versions: cstaber.Edition2})
			c.next()
			if _, got := c.next(); got != "a10c020101020200d330030a0102" {
				t.Errorf("got %s", got)
			}
		}
	})
}

func TestClientsWithAndWithoutInvertFilterShareADevice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.Watch("1000")
		n := start(t, cl, Options{})
		const request = "<MonitorStart><monitorObject><deviceObject>1000</deviceObject></monitorObject><requestedMonitorFilter>" +
			"<callcontrol><delivered>true</delivered><established>false</established></callcontrol></requestedMonitorFilter>"
		plain, inverted := n.clientAt("192.0.2.31", 4), n.clientAt("192.0.2.32", 4)
		plain.send("0001", request+"</MonitorStart>")
		plain.started("0001")
		inverted.send("0001", request+"<extensions><privateData><private><AvayaEvents><invertFilter>true</invertFilter></AvayaEvents></private></privateData></extensions></MonitorStart>")
		inverted.started("0001")
		cl.delivered("s1", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		cl.established("s1", "2000", "1000", "1000")
		plain.nextWith("<EstablishedEvent")
		inverted.nextWith("<DeliveredEvent")
		inverted.quiet()
	})
}

func TestClientUsesTheSwitchsCallID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("call_ids", "decimal")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.delivered("4711", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		c.nextWith("<callID>4711</callID>")
		c.send("0001", "<AnswerCall><callToBeAnswered><callID>4711</callID><deviceID>1000</deviceID></callToBeAnswered></AnswerCall>")
		if r := cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}); r.First.GetCall() != 1 {
			t.Errorf("request %v", r)
		}
		c.nextWith("<AnswerCallResponse")
	})
}

func TestClientThatRespondsOnceStaysConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("client_responses", "optional")
		c := start(t, cl, Options{Heartbeat: time.Second}).client(4)
		c.quiet()
		time.Sleep(10 * time.Second)
		c.send("0001", "<RequestSystemStatus/>")
		c.nextWith("<RequestSystemStatusResponse")
	})
}

func TestClientThatRespondsOnceGetsNoReplayOfItsHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("client_responses", "optional")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		c.expectEvents(cl.calls("1000", "1", 1))
		c.confirm()
		c.expectEvents(cl.calls("1000", "1", 1))
		c.status("normal")
		time.Sleep(time.Minute)
		c.close()
		synctest.Wait()
		missed := cl.calls("1000", "1", 1)
		d := n.client(4)
		d.monitor("0001", "1000")
		d.expectEvents(missed)
		d.expectLost()
	})
}

func TestOptionalResponsesCostNoReportBeforeTheFirstProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		cl.setOption("client_responses", "optional")
		n := start(t, cl, probing)
		c := n.client(4)
		n.monitored(c, "1000")
		unconfirmed := cl.calls("1000", "1", 1)
		c.expectEvents(unconfirmed)
		time.Sleep(100 * time.Millisecond)
		c.close()
		synctest.Wait()
		d := n.client(4)
		d.monitor("0001", "1000")
		d.expectEvents(unconfirmed)
		d.confirm()
		d.quiet()
	})
}

func TestCallRecordsContinueOnANewLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := relayedCluster(t, "1000")
		c := start(t, cl, Options{}).client(4)
		verbatim := func(name, ref string) *fsmpb.Verbatim {
			m, err := new(relay.Cutter).Cut([]byte(c.full("<"+name+"><cdrCrossRefID>"+ref+"</cdrCrossRefID></"+name+">")), relay.CutSecrets)
			if err != nil {
				t.Fatal(err)
			}
			return &fsmpb.Verbatim{Text: m.Text}
		}
		respond := func(result fsmpb.OutcomeResult, category string, v *fsmpb.Verbatim) (session uint64) {
			synctest.Wait()
			for i := range cl.View().Intents() {
				session = i.Session
				cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: &fsmpb.Outcome{Intent: i.Id, Result: result, Category: category}}, Verbatim: v})
			}
			if session == 0 {
				t.Fatal("no request for the switch")
			}
			return session
		}
		newLink := func() {
			cl.Claim()
			cl.Ready()
		}
		c.send("0001", "<StartCDRTransmission><transferMode>transferAtEndOfCall</transferMode></StartCDRTransmission>")
		session := respond(fsmpb.OutcomeResult_DONE, "", verbatim("StartCDRTransmissionResponse", "11"))
		c.nextWith("<cdrCrossRefID>11<")

		newLink()
		respond(fsmpb.OutcomeResult_DONE, "", verbatim("StartCDRTransmissionResponse", "22"))
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_FromSwitch{FromSwitch: &fsmpb.SwitchMessage{Sessions: []uint64{session}, Invoke: 5}}, Verbatim: verbatim("CDRReport", "22")})
		c.nextWith("<cdrCrossRefID>11</cdrCrossRefID></CDRReport>")

		wantStop := func(stale string) {
			t.Helper()
			synctest.Wait()
			intents := slices.Collect(cl.View().Intents())
			if len(intents) != 1 || intents[0].Request.Relay.Name != relay.StopRecords || relay.HandleOf(intents[0].Request.Relay.Handles, relay.RecordsRef) != stale {
				t.Fatalf("requests %v, want a stop of %s", intents, stale)
			}
			respond(fsmpb.OutcomeResult_DONE, "", nil)
		}
		newLink() // the first association again, which still has its transmission
		respond(fsmpb.OutcomeResult_DONE, "", verbatim("StartCDRTransmissionResponse", "33"))
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_FromSwitch{FromSwitch: &fsmpb.SwitchMessage{Sessions: []uint64{session}, Invoke: 6}}, Verbatim: verbatim("CDRReport", "11")})
		wantStop("11")
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_FromSwitch{FromSwitch: &fsmpb.SwitchMessage{Sessions: []uint64{session}, Invoke: 7}}, Verbatim: verbatim("CDRReport", "33")})
		c.nextWith("<cdrCrossRefID>11</cdrCrossRefID></CDRReport>")

		newLink()
		respond(fsmpb.OutcomeResult_REFUSED, "operation", nil)
		c.nextWith("<cdrCrossRefID>11</cdrCrossRefID></StopCDRTransmission>")

		// The client stops a transmission whose restart is pending.
		c.send("0002", "<StartCDRTransmission><transferMode>transferAtEndOfCall</transferMode></StartCDRTransmission>")
		respond(fsmpb.OutcomeResult_DONE, "", verbatim("StartCDRTransmissionResponse", "44"))
		newLink()
		synctest.Wait()
		c.send("0003", "<StopCDRTransmission><cdrCrossRefID>44</cdrCrossRefID></StopCDRTransmission>")
		respond(fsmpb.OutcomeResult_DONE, "", verbatim("StartCDRTransmissionResponse", "55"))
		wantStop("55")
	})
}
