package drill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/api/apipb"
)

// centre is a real Asterisk with the shipped dialplan, and a cluster.
type centre struct {
	ctx     context.Context
	pbx     *asterisktest.PBX
	cluster *Cluster
	dir     string
	nodes   []string // CSTA addresses
}

func newCentre(t *testing.T) *centre {
	program := os.Getenv("ASTERISK")
	if program == "" {
		t.Skip("ASTERISK names no Asterisk")
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c := &centre{ctx: t.Context()}
	site := asterisktest.Site{Apps: map[string]string{"1009": "991009"}, Trunks: []asterisktest.Trunk{{Endpoint: "trunk", Number: "trunk"}, {Endpoint: "carrier", Number: "5550142"}}}
	for i := range 12 {
		site.Stations = append(site.Stations, fmt.Sprint(1000+i))
	}
	dialplan, err := os.ReadFile("../../../docs/deploy/asterisk/holdline.conf")
	check(err)
	c.pbx, err = asterisktest.NewSite(program, site, func(format string, args ...any) { panic(fmt.Sprintf(format, args...) + "\n" + c.pbx.Warnings()) })
	check(err)
	t.Cleanup(c.pbx.Close)
	check(c.pbx.AddRouting(dialplan))
	check(c.pbx.Start(c.ctx))
	dir := t.TempDir()
	c.dir = dir
	own, err := fixture.AsteriskSettings(dir, asterisktest.User, asterisktest.Secret)
	check(err)
	own = strings.Replace(own, "asterisk {\n", fmt.Sprintf("asterisk {\nprompts = [\"welcome=%s\"]\nvariables = [\"TICKET\", \"LANGUAGE_CHOICE\"]\nagent_ids = true\n", c.pbx.Prompt()), 1)
	c.cluster, err = newCluster(SceneOptions{
		Linkd: linkd, Dir: dir, Agents: len(site.Stations), Serve: "any", Listeners: []string{"cti"}, Settings: own + "dn \"1009\" {\naliases = [\"991009\"]\n}\n",
		Extra: "client \"desk\" {\naddresses = [\"127.0.0.1\"]\nmay = [\"monitor\", \"control\", \"route\", \"record\", \"listen\"]\n}\n",
	}, []string{c.pbx.AMI})
	check(err)
	t.Cleanup(func() {
		if c.cluster.Stop(); t.Failed() {
			t.Log(c.pbx.Warnings())
			(&stage{t: t}).showLogs(dir)
		}
	})
	check(c.cluster.Start(c.ctx))
	for _, n := range c.cluster.Nodes {
		c.nodes = append(c.nodes, n.CSTA["cti"])
	}
	return c
}

// await waits until the leader's status of the switch meets a condition.
func (c *centre) await(t *testing.T, what string, ok func(*apipb.SwitchStatus) bool) {
	t.Helper()
	for limit := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		var status *apipb.StatusResponse
		leader, err := c.cluster.Leader(c.ctx)
		if err == nil {
			status, err = leader.status(c.ctx)
		}
		if err == nil && ok(status.Switches[0]) {
			return
		}
		if time.Now().After(limit) {
			t.Fatalf("waiting until %s: %v, %v", what, status.GetSwitches(), err)
		}
	}
}

// The tones that the phones send, in Hz.
const (
	callerTone = 400
	agentTone  = 700
	thirdTone  = 1100
)

// hears checks what a phone hears for a moment: the tones with true, and not those with false.
func hears(t *testing.T, who string, p *asterisktest.Phone, tones map[float64]bool) {
	t.Helper()
	var wrong string
	for range 6 { // the audio follows the signalling
		p.Heard()
		time.Sleep(600 * time.Millisecond) // the sample's length: silence has no packets to wait for
		if wrong = wrongTones(p.Heard(), tones); wrong == "" {
			return
		}
	}
	t.Errorf("%s hears%s", who, wrong)
}

// hearsOnly checks that a phone hears some tones, and neither another party nor music.
func hearsOnly(t *testing.T, p *asterisktest.Phone, wanted ...float64) {
	t.Helper()
	tones := map[float64]bool{callerTone: false, agentTone: false, thirdTone: false, asterisktest.MusicTone: false}
	for _, hz := range wanted {
		tones[hz] = true
	}
	hears(t, "phone "+p.Number, p, tones)
}

// audioLimit is how long audio may take to arrive on a busy machine.
const audioLimit = 20 * time.Second

// awaitTone waits until a phone has heard so much of a tone since the last call of Heard.
func awaitTone(t *testing.T, p *asterisktest.Phone, hz float64, length time.Duration) {
	t.Helper()
	var samples []int16
	for limit := time.Now().Add(audioLimit); asterisktest.ToneTime(samples, hz) < length; samples = append(samples, p.Heard()...) {
		if time.Now().After(limit) {
			t.Fatalf("phone %s has heard %v of %v Hz, want %v", p.Number, asterisktest.ToneTime(samples, hz), hz, length)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

func wrongTones(samples []int16, tones map[float64]bool) (wrong string) {
	for hz, want := range tones {
		if d := asterisktest.ToneTime(samples, hz); want && d < 200*time.Millisecond || !want && d > 0 {
			wrong += fmt.Sprintf(" %v of %v Hz", d, hz)
		}
	}
	return wrong
}

// Every service that the shipped dialplan and feature codes add, from a CSTA client to SIP phones
// and their audio. The AMI user has no system permission.
func TestRealAsteriskControl(t *testing.T) {
	c := newCentre(t)
	caller, agent, third := c.pbx.Phones["carrier"], c.pbx.Station("1004"), c.pbx.Station("1005")
	caller.Talk(callerTone)
	agent.Talk(agentTone)
	third.Talk(thirdTone)
	d := newDesk(t, "127.0.0.1", c.nodes[0], "6000", "6001", "1000", "1004", "1005", "1006", "1007", "1009")
	d.do("RouteRegister", "<routeingDevice>6000</routeingDevice>")
	d.do("RouteRegister", "<routeingDevice>6001</routeingDevice>")
	run := func(name string, f func(t *testing.T)) {
		t.Run(name, func(t *testing.T) {
			d.t = t
			defer func() {
				for _, p := range c.pbx.Phones {
					for _, l := range p.Await("", func([]*asterisktest.Leg) bool { return true }) {
						l.Decline()
						l.HangUp()
					}
				}
				c.await(t, "no call is left", func(sw *apipb.SwitchStatus) bool { return sw.Calls == 0 })
				d.do("RequestSystemStatus", "") // its response follows the events of those calls
				d.mu.Lock()
				d.received = nil
				d.mu.Unlock()
			}()
			f(t)
		})
	}
	// talk connects the caller with 1004.
	talk := func() (call string) {
		caller.Call("1004")
		agent.Rings().Take()
		return first(d.next("<EstablishedEvent", "<answeringDevice>1004"), "callID")
	}
	consult := func(call string) (second string) {
		second = first(d.do("ConsultationCall", connection("existingCall", call, "1004")+"<consultedDevice>1005</consultedDevice>"), "callID")
		d.next("<HeldEvent", connection("heldConnection", call, "1004"))
		third.Rings().Take()
		d.next("<EstablishedEvent", connection("establishedConnection", second, "1005"))
		return second
	}
	both := func(active, held string) string {
		return connection("heldCall", held, "1004") + connection("activeCall", active, "1004")
	}

	run("treatments and data", func(t *testing.T) {
		leg := caller.Call("6000")
		request := d.next("<RouteRequest", "<callingDevice>5550142", `name="LANGUAGE_CHOICE">de<`)
		call := first(request, "callID")
		d.refused("invalidMsgID", "PlayMessage", "<messageToBePlayed>../secret</messageToBePlayed>"+connection("overConnection", call, "6000"))
		d.play("welcome", call, "6000", "")
		d.next("<PlayEvent", "<message>welcome")
		d.next("<StopEvent", "<message>welcome", "endOfMessageDetected")
		if wrong := wrongTones(caller.Heard(), map[float64]bool{asterisktest.PromptTone: true, asterisktest.MusicTone: false}); wrong != "" {
			t.Error("the caller heard" + wrong)
		}
		d.play("music", call, "6000", "")
		hears(t, "the caller", caller, map[float64]bool{asterisktest.MusicTone: true})
		d.do("Stop", connection("connection", call, "6000"))
		d.next("<StopEvent", "<message>music", "earlyStop")
		hears(t, "the caller", caller, map[float64]bool{asterisktest.MusicTone: false})
		d.play("ringback", call, "6000", "<duration>300</duration>")
		d.next("<StopEvent", "messageDurationExceeded")
		caller.Heard()
		d.play("welcome", call, "6000", private("collect", "", "2"))
		awaitTone(t, caller, asterisktest.PromptTone, 100*time.Millisecond) // Read is playing the prompt
		leg.Press('4')
		leg.Press('2')
		d.next("<StopEvent", "dTMFDigitDetected", ">42</digits>")
		d.routeSelect(request, "4999", "")
		d.next("<ReRoute")
		d.play("1", call, "6000", "")
		d.routeSelect(request, "2004", "<routeUsedReq>true</routeUsedReq><correlatorData><string>CAFE</string></correlatorData>"+private("variable", ` name="TICKET"`, "T 7"))
		ringing := agent.Rings()
		if from := ringing.Header("from"); !strings.HasPrefix(from, `"T 7"`) {
			t.Errorf("the agent's phone shows %s", from)
		}
		d.next("<RouteUsed", "2004")
		d.next("<RouteEnd")
		d.next("<DeliveredEvent", connection("connection", call, "1004"), "CAFE", `name="TICKET">T 7<`, `name="LANGUAGE_CHOICE">de<`)
		ringing.Take()
		hears(t, "the caller", caller, map[float64]bool{asterisktest.MusicTone: false, agentTone: true})
		d.refused("invalidParameterValue", "AssociateData", connection("existingCall", call, "1004")+private("variable", ` name="TICKET"`, "${SHELL(id)}"))
		d.do("AssociateData", connection("existingCall", call, "1004")+private("variable", ` name="TICKET"`, "T8"))
		d.next("<CallInformationEvent", `name="TICKET">T8<`)
		d.do("SingleStepTransferCall", connection("activeCall", call, "1004")+"<transferredTo>2005</transferredTo>")
		if from := third.Rings().Header("from"); !strings.HasPrefix(from, `"T8"`) {
			t.Errorf("the next phone shows %s", from)
		}
	})
	run("default route", func(t *testing.T) {
		caller.Call("6001")
		request := d.next("<RouteRequest", "<routeingDevice>6001")
		d.next("<RouteEnd", "routeingTimerExpired")
		ringing := c.pbx.Station("1000").Rings()
		d.next(d.routeSelect(request, "1004", ""), "invalidRouteingCrossRefID")
		ringing.Take()
		d.next("<EstablishedEvent", connection("establishedConnection", first(request, "callID"), "1000"))
	})
	run("abandon", func(t *testing.T) {
		leg := caller.Call("6000")
		d.play("music", first(d.next("<RouteRequest"), "callID"), "6000", "")
		leg.Becomes("up")
		leg.HangUp()
		d.next("<RouteEnd", "invalidCallID")
	})
	run("hold", func(t *testing.T) {
		caller.Call("1004")
		leg := agent.Rings()
		leg.Take()
		hearsOnly(t, agent, callerTone)
		leg.Hold(true) // HoldCall only asks the phone for this
		d.next("<HeldEvent")
		hearsOnly(t, caller, asterisktest.MusicTone)
		hearsOnly(t, agent)
		leg.Hold(false)
		d.next("<RetrievedEvent")
		hearsOnly(t, caller, agentTone)
		hearsOnly(t, agent, callerTone)
	})
	run("single-step transfer", func(t *testing.T) {
		call := talk()
		hearsOnly(t, caller, agentTone)
		d.do("SingleStepTransferCall", connection("activeCall", call, "1004")+"<transferredTo>1005</transferredTo>")
		third.Rings().Take()
		hearsOnly(t, caller, thirdTone)
		hearsOnly(t, third, callerTone)
	})
	run("digits", func(t *testing.T) {
		send := func(call, digits string) {
			d.do("GenerateDigits", connection("connectionToSendDigits", call, "1004")+"<charactersToSend>"+digits+"</charactersToSend>")
		}
		call := talk()
		send(call, "11*2#") // with the feature code of a consultation
		caller.AwaitDigits("11*2#")
		send(consult(call), "42")
		third.AwaitDigits("42")
		caller.AwaitDigits("11*2#")
		agent.AwaitDigits("")
	})
	run("consult, reconnect and transfer", func(t *testing.T) {
		call := talk()
		second := consult(call)
		hears(t, "the agent", agent, map[float64]bool{callerTone: false, thirdTone: true})
		hearsOnly(t, caller, asterisktest.MusicTone)
		hearsOnly(t, third, agentTone)
		d.refused("requestIncompatibleWithConnection", "SingleStepTransferCall", connection("activeCall", second, "1004")+"<transferredTo>1006</transferredTo>")
		d.do("ReconnectCall", both(second, call))
		d.next("<RetrievedEvent", connection("retrievedConnection", call, "1004"))
		d.next("<ConnectionClearedEvent", connection("droppedConnection", second, "1005"))
		hears(t, "the agent", agent, map[float64]bool{callerTone: true, thirdTone: false})
		d.do("TransferCall", both(consult(call), call))
		d.next("<TransferedEvent", "<transferringDevice>1004")
		hearsOnly(t, caller, thirdTone)
		hearsOnly(t, third, callerTone)
	})
	run("alternate and conference", func(t *testing.T) {
		call := talk()
		second := consult(call)
		d.do("AlternateCall", both(second, call))
		d.next("<HeldEvent", connection("heldConnection", second, "1004"))
		d.next("<RetrievedEvent", connection("retrievedConnection", call, "1004"))
		hears(t, "the agent", agent, map[float64]bool{callerTone: true, thirdTone: false})
		d.do("AlternateCall", both(call, second))
		d.next("<RetrievedEvent", connection("retrievedConnection", second, "1004"))
		d.do("ConferenceCall", both(second, call))
		d.next("<ConferencedEvent", "<conferencingDevice>1004")
		hears(t, "the caller", caller, map[float64]bool{agentTone: true, thirdTone: true})
	})
	run("alternate and reconnect", func(t *testing.T) {
		call := talk()
		second := consult(call)
		d.do("AlternateCall", both(second, call))
		d.do("ReconnectCall", both(call, second))
		d.next("<RetrievedEvent", connection("retrievedConnection", second, "1004"))
		d.next("<ConnectionClearedEvent", connection("droppedConnection", call, "1004"))
		hears(t, "the agent", agent, map[float64]bool{callerTone: false, thirdTone: true})
	})
	for _, x := range []struct{ request, element, device string }{
		{"ClearCall", "callToBeCleared", "1005"}, {"ClearConnection", "connectionToBeCleared", "1004"},
	} {
		run(x.request+" of a consultation", func(t *testing.T) {
			call := talk()
			second := consult(call)
			d.do(x.request, connection(x.element, second, x.device))
			d.next("<RetrievedEvent", connection("retrievedConnection", call, "1004"))
			d.next("<ConnectionClearedEvent", connection("droppedConnection", second, "1005"))
			hears(t, "the agent", agent, map[float64]bool{callerTone: true, thirdTone: false})
		})
	}
	for name, alternates := range map[string]bool{"held": false, "alternated": true} {
		run("ClearCall of the "+name+" customer", func(t *testing.T) {
			call := talk()
			second := consult(call)
			if alternates {
				d.do("AlternateCall", both(second, call))
			}
			d.do("ClearCall", connection("callToBeCleared", call, "1004"))
			d.next("<ConnectionClearedEvent", connection("droppedConnection", call, "1004"))
			hears(t, "the agent", agent, map[float64]bool{callerTone: false, thirdTone: true})
		})
	}
	run("data of a consultation and a parked call", func(t *testing.T) {
		call := talk()
		d.do("AssociateData", connection("existingCall", call, "1004")+"<correlatorData><string>CAFE</string></correlatorData>"+private("variable", ` name="TICKET"`, "FIRST"))
		second := first(d.do("ConsultationCall", connection("existingCall", call, "1004")+"<consultedDevice>1005</consultedDevice>"+
			private("variable", ` name="TICKET"`, "SECOND")), "callID")
		third.Rings().Take()
		d.next("<EstablishedEvent", connection("establishedConnection", second, "1005"), `name="TICKET">SECOND<`)
		d.do("ReconnectCall", both(second, call))
		hears(t, "the agent", agent, map[float64]bool{callerTone: true, thirdTone: false})
		d.do("SingleStepTransferCall", connection("activeCall", call, "1004")+"<transferredTo>700</transferredTo>")
		d.next("<TransferedEvent", `name="TICKET">FIRST<`)
		hears(t, "the parked caller", caller, map[float64]bool{asterisktest.MusicTone: true})
		third.Call("701")
		d.next("<EstablishedEvent", "<answeringDevice>1005", "CAFE", `name="TICKET">FIRST<`)
	})
	run("barge-in to a conference", func(t *testing.T) {
		call := talk()
		d.do("ConferenceCall", both(consult(call), call))
		d.refused("requestIncompatibleWithConnection", "SingleStepConferenceCall",
			connection("activeCall", call, "1004")+"<deviceToJoin>1006</deviceToJoin><participationType>active</participationType>")
	})
	run("recording", func(t *testing.T) {
		at := connection("connection", talk(), "1004")
		name := first(d.do("RecordMessage", strings.ReplaceAll(at, "connection>", "callToBeRecorded>")), "resultingMessage")
		converse := func(length time.Duration) {
			caller.Heard()
			agent.Heard()
			awaitTone(t, caller, agentTone, length)
			awaitTone(t, agent, callerTone, length)
		}
		d.next("<RecordEvent", name)
		converse(time.Second)
		d.do("Suspend", at)
		d.next("<SuspendRecordEvent", name)
		converse(2 * time.Second)
		d.do("Resume", at)
		converse(time.Second)
		d.do("Stop", at)
		d.next("<StopEvent", name)
		d.refused("invalidConnectionState", "Stop", at)
		for _, hz := range []float64{callerTone, agentTone} {
			for limit := time.Now().Add(20 * time.Second); ; time.Sleep(50 * time.Millisecond) { // Asterisk closes the file after the event
				samples, err := c.pbx.Recording(name)
				length, heard := time.Duration(len(samples))*time.Second/8000, asterisktest.ToneTime(samples, hz)
				if err == nil && heard >= time.Second && heard <= length-time.Second {
					break
				}
				if time.Now().After(limit) {
					t.Fatalf("the recording of %v has %v of %v Hz, want all but the pause: %v", length, heard, hz, err)
				}
			}
		}
	})
	for mode, heard := range map[string]bool{"silent": false, "active": true} {
		run(mode+" supervisor", func(t *testing.T) {
			call := talk()
			d.do("SingleStepConferenceCall", connection("activeCall", call, "1004")+"<deviceToJoin>1005</deviceToJoin><participationType>"+mode+"</participationType>")
			third.Rings().Take()
			d.next("<ConferencedEvent", "<addedParty>1005")
			hears(t, "the supervisor", third, map[float64]bool{callerTone: true, agentTone: true})
			hears(t, "the caller", caller, map[float64]bool{agentTone: true, thirdTone: heard})
			hears(t, "the agent", agent, map[float64]bool{callerTone: true, thirdTone: heard})
			(&switchboard{t: t, ctx: c.ctx, cluster: c.cluster}).resync()
			d.do("ClearConnection", connection("connectionToBeCleared", call, "1005"))
			d.next("<ConnectionClearedEvent", connection("droppedConnection", call, "1005"))
			hears(t, "the caller", caller, map[float64]bool{agentTone: true, thirdTone: false})
		})
	}
	for dn, phones := range map[string][]string{"1006": {"1006"}, "1009": {"1009", "991009"}} {
		run("MakeCall from "+dn, func(t *testing.T) {
			call := first(d.do("MakeCall", "<callingDevice>"+dn+"</callingDevice><calledDirectoryNumber>tel:(10) 0-7</calledDirectoryNumber><autoOriginate>doNotPrompt</autoOriginate>"+
				private("variable", ` name="TICKET"`, "T9")), "callID")
			var last *asterisktest.Leg
			for _, name := range phones {
				if last = c.pbx.Phones[name].Rings(); !strings.Contains(last.Header("from"), "sip:1007@") || !strings.Contains(last.Header("call-info"), "answer-after=0") {
					t.Errorf("%s rings with From %s and Call-Info %s", name, last.Header("from"), last.Header("call-info"))
				}
			}
			last.Take()
			if from := c.pbx.Station("1007").Rings().Header("from"); !strings.Contains(from, "sip:"+dn+"@") {
				t.Errorf("the destination rings with From %s", from)
			}
			d.next("<OriginatedEvent", connection("originatedConnection", call, dn))
			d.next("<DeliveredEvent", connection("connection", call, "1007"), "<callingDevice>"+dn, `name="TICKET">T9<`)
		})
	}
	run("agents", func(t *testing.T) {
		state := func(dn, state, more string) string {
			return "<device>" + dn + "</device><requestedAgentState>" + state + "</requestedAgentState>" + more
		}
		const alice = "<agentID>alice</agentID><group>7001</group>"
		d.do("SetAgentState", state("1006", "loggedOn", alice))
		d.next("<AgentLoggedOnEvent", "1006", "<agentID>alice")
		d.refused("invalidAgentIdentifier", "SetAgentState", state("1007", "loggedOn", alice))
		d.do("SetAgentState", state("1006", "notReady", private("reason", "", "lunch")))
		d.next("<AgentNotReadyEvent", "<agentID>alice", ">lunch</reason>")
		d.do("SetAgentState", state("1006", "loggedOn", "<group>7002</group>"))
		d.do("SetAgentState", state("1006", "loggedOff", "<group>7001</group>"))
		const bob = "<agentID>bob</agentID><group>7001</group>" // his event follows those of the requests before
		d.do("SetAgentState", state("1005", "loggedOn", bob))
		d.next("<AgentLoggedOnEvent", "<agentID>bob")
		d.do("SetAgentState", state("1005", "loggedOff", bob))
		if response := d.do("GetAgentState", "<device>1006</device>"); !strings.Contains(response, "agentNotReady") {
			t.Errorf("in its second queue: %s", response)
		}
		d.do("SetAgentState", state("1006", "loggedOn", alice))
		d.do("SetAgentState", state("1006", "loggedOff", "<group>7002</group>"))
		d.do("SetAgentState", state("1006", "workingAfterCall", ""))
		d.next("<AgentWorkingAfterCallEvent", "<agentID>alice")
		d.do("SetAgentState", state("1006", "loggedOff", alice))
		d.next("<AgentLoggedOffEvent", "1006", "<agentID>alice")
		d.do("SetAgentState", state("1007", "loggedOn", alice))
		d.next("<AgentLoggedOnEvent", "1007", "<agentID>alice")
	})
	(&switchboard{t: t, cluster: c.cluster}).nothingRepaired()
	run("dn discover", func(t *testing.T) {
		out, err := exec.Command(linkctl, "dn", "discover", "--switch", "pbx", "--ami", c.pbx.AMI, "--user", asterisktest.User, "--password-file", filepath.Join(c.dir, "asterisk.password")).CombinedOutput()
		if text := string(out); err != nil || !strings.Contains(text, "pbx,1009,station,991009\n") || !strings.Contains(text, "pbx,7001,acd,\n") || strings.Count(text, "station") != 12 {
			t.Errorf("%v\n%s", err, out)
		}
	})
	run("status names a missing permission", func(t *testing.T) {
		status := func() string {
			out, _ := exec.Command(linkctl, "--endpoints", c.cluster.Nodes[0].Socket, "status").CombinedOutput() // it fails unless all is well
			return string(out)
		}
		if text := status(); strings.Contains(text, "lacks write") {
			t.Error(text)
		}
		c.pbx.Kill()
		if err := errors.Join(c.pbx.Deny("originate"), c.pbx.Start(c.ctx)); err != nil {
			t.Fatal(err)
		}
		for limit := time.Now().Add(30 * time.Second); !strings.Contains(status(), "lacks write = originate"); time.Sleep(200 * time.Millisecond) {
			if time.Now().After(limit) {
				t.Fatal(status())
			}
		}
	})
}
