package drill

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/realpbx/freeswitchtest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/api/apipb"
)

// tenants is a FreeSWITCH whose two tenants are switches of one node, with a desk on each.
type tenants struct {
	centre
	pbx             *freeswitchtest.PBX
	desk, neighbour *desk
}

func newTenants(t *testing.T) *tenants {
	x := &tenants{ctx: t.Context(), desk: &desk{t: t}}
	x.pbx = newFreeSWITCH(t, func(format string, args ...any) { x.desk.fail(format, args...) })
	must(t, x.pbx.Start(x.ctx))
	o, ports := freeSWITCHOptions(t), new(platform.Local)
	t.Cleanup(ports.Release)
	address, err := ports.Reserve()
	must(t, err)
	settings, err := fixture.FreeSWITCHSettings(o.Dir, freeswitchtest.Neighbour, freeswitchtest.Password)
	must(t, err)
	o.single, o.Settings = true, strings.Replace(o.Settings, "freeswitch {", "freeswitch {\nvariables = [\"ticket\"]", 1)
	o.Extra = fmt.Sprintf("switch \"second\" {\n%s\nlink \"b\" { address = %q }\ndn \"1020\" {}\ndn \"1021\" {}\n}\n"+
		"csta_listener \"second\" {\naddress = %q\nswitch = \"second\"\nstrangers = \"serve\"\n}\n", settings, x.pbx.ESL, address)
	x.cluster = startCluster(t, o, x.pbx.ESL)
	x.desk = newDesk(t, "127.0.0.1", x.cluster.Nodes[0].CSTA["tservers"], "1000", "1019", "1020", "1021", "1022", "7000")
	x.neighbour = newDesk(t, "127.0.0.1", address, "1020", "1021")
	return x
}

// run runs a subtest, and ends its calls.
func (x *tenants) run(t *testing.T, name string, f func(t *testing.T)) {
	t.Run(name, func(t *testing.T) {
		x.desk.t, x.neighbour.t = t, t
		defer func() {
			_, err := x.pbx.API("hupall")
			must(t, err)
			awaitNoChannels(t, x.pbx)
			x.await(t, "no call is left", func(sw *apipb.SwitchStatus) bool { return sw.Calls == 0 })
			for _, d := range []*desk{x.desk, x.neighbour} {
				d.do("RequestSystemStatus", "") // its response follows the events of those calls
				d.mu.Lock()
				d.received = nil
				d.mu.Unlock()
			}
		}()
		f(t)
	})
}

// talk connects an external caller with 1020.
func (x *tenants) talk() (call string, caller, agent *asterisktest.Leg) {
	caller = x.pbx.Phones["carrier"].CallAs("3055500001", "1020")
	agent = x.pbx.Phones["1020"].Rings()
	agent.Take()
	return first(x.desk.next("<EstablishedEvent", "<answeringDevice>1020"), "callID"), caller, agent
}

// record waits until a call has ended, and returns its record.
func (x *tenants) record(t *testing.T, switchCallID string) *appevent.Call {
	t.Helper()
	x.await(t, "no call is left", func(sw *apipb.SwitchStatus) bool { return sw.Calls == 0 })
	var ended struct{ Calls []*appevent.Call }
	must(t, ask(x.ctx, x.cluster.HTTP, http.MethodGet, "http://"+x.cluster.Nodes[0].App+"/v1/ended-calls", nil, &ended))
	own := slices.DeleteFunc(ended.Calls, func(c *appevent.Call) bool { return !slices.Contains(c.SwitchCallIDs, switchCallID) })
	if len(own) != 1 {
		t.Fatalf("channel %s has the records %s", switchCallID, asJSON(own))
	}
	return own[0]
}

// TestRealFreeSWITCHControl sends each supported request, and checks its effect at the phones and its events.
func TestRealFreeSWITCHControl(t *testing.T) {
	x := newTenants(t)
	d, phones := x.desk, x.pbx.Phones
	consult := func(call string) (second string, ringing *asterisktest.Leg) {
		second = first(d.do("ConsultationCall", connection("existingCall", call, "1020")+"<consultedDevice>1021</consultedDevice>"), "callID")
		d.next("<HeldEvent", connection("heldConnection", call, "1020"))
		d.next("<DeliveredEvent", connection("connection", second, "1021"))
		return second, phones["1021"].Rings()
	}
	answer := func(second string, l *asterisktest.Leg) {
		l.Take()
		d.next("<EstablishedEvent", connection("establishedConnection", second, "1021"))
	}
	both := func(active, held string) string {
		return connection("heldCall", held, "1020") + connection("activeCall", active, "1020")
	}
	x.run(t, "dial, answer, hold, digits and end", func(t *testing.T) {
		call := first(d.do("MakeCall", "<callingDevice>1020</callingDevice><calledDirectoryNumber>1021</calledDirectoryNumber>"), "callID")
		own := phones["1020"].Rings()
		own.Take()
		d.next("<DeliveredEvent", connection("connection", call, "1021"), "<callingDevice>1020")
		far := phones["1021"].Rings()
		d.do("AnswerCall", connection("callToBeAnswered", call, "1021"))
		far.Becomes("up")
		d.next("<EstablishedEvent", connection("establishedConnection", call, "1021"))
		d.do("HoldCall", connection("callToBeHeld", call, "1020"))
		d.next("<HeldEvent", connection("heldConnection", call, "1020"))
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		d.next("<RetrievedEvent", connection("retrievedConnection", call, "1020"))
		d.do("GenerateDigits", connection("connectionToSendDigits", call, "1020")+"<charactersToSend>12#</charactersToSend>")
		d.do("ClearConnection", connection("connectionToBeCleared", call, "1020"))
		own.Becomes("over")
		far.Becomes("over")
	})
	x.run(t, "deflect and transfer", func(t *testing.T) {
		caller := phones["carrier"].CallAs("3055500001", "1022")
		call := first(d.next("<DeliveredEvent", "<alertingDevice>1022"), "callID")
		d.do("DeflectCall", connection("callToBeDiverted", call, "1022")+"<newDestination>1020</newDestination>")
		d.next("<DivertedEvent", "<divertingDevice>1022")
		agent := phones["1020"].Rings()
		agent.Take()
		d.next("<EstablishedEvent", connection("establishedConnection", call, "1020"))
		d.refused("invalidDestination", "SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>444</transferredTo>")
		d.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>"+asterisktest.Mobile+"</transferredTo>")
		d.next("<TransferedEvent", "<transferringDevice>1020")
		agent.Becomes("over")
		mobile := phones[asterisktest.Mobile].Rings()
		mobile.Take()
		time.Sleep(time.Second) // a hang-up before the bridge would return the caller
		mobile.HangUp()
		caller.Becomes("over")
	})
	x.run(t, "consult, reconnect and transfer", func(t *testing.T) {
		call, caller, agent := x.talk()
		for _, answers := range []bool{false, true} {
			second, third := consult(call)
			if answers {
				answer(second, third)
				d.do("AlternateCall", both(second, call))
				d.next("<RetrievedEvent", connection("retrievedConnection", call, "1020"))
				d.do("AlternateCall", both(call, second))
				d.next("<RetrievedEvent", connection("retrievedConnection", second, "1020"))
			}
			d.do("ReconnectCall", both(second, call))
			d.next("<RetrievedEvent", connection("retrievedConnection", call, "1020"))
			third.Becomes("over")
		}
		second, third := consult(call)
		answer(second, third)
		d.do("TransferCall", both(second, call))
		d.next("<TransferedEvent", "<transferringDevice>1020")
		agent.Becomes("over")
		time.Sleep(time.Second) // a hang-up before the new bridge would return the caller
		third.HangUp()
		caller.Becomes("over")
	})
	x.run(t, "a rejected transfer returns", func(t *testing.T) {
		call, caller, _ := x.talk()
		returns := func(target *asterisktest.Leg) *asterisktest.Leg {
			d.next("<TransferedEvent", "<transferringDevice>1020")
			target.Decline()
			agent := phones["1020"].Rings()
			agent.Take()
			call = first(d.next("<EstablishedEvent", "<answeringDevice>1020"), "callID")
			return agent
		}
		second, third := consult(call)
		d.do("TransferCall", both(second, call))
		returns(third)
		d.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>1021</transferredTo>")
		returns(phones["1021"].Rings()).HangUp()
		caller.Becomes("over")
	})
	x.run(t, "conference", func(t *testing.T) {
		call, caller, agent := x.talk()
		second, third := consult(call)
		answer(second, third)
		d.do("ConferenceCall", both(second, call))
		d.next("<ConferencedEvent", "<conferencingDevice>1020")
		agent.HangUp()
		d.next("<ConnectionClearedEvent", "<releasingDevice>1020")
		if caller.Reaches("over", time.Second) {
			t.Fatal("the caller left with the agent")
		}
		d.do("ClearCall", connection("callToBeCleared", call, "1021"))
		caller.Becomes("over")
		third.Becomes("over")
	})
	x.run(t, "attached data stays text", func(t *testing.T) {
		const value = "a b,c=d}'\"${strftime(%Y)}\n\napi reload|/%41"
		call, _, _ := x.talk()
		d.do("AssociateData", connection("existingCall", call, "1020")+private("variable", ` name="ticket"`, value))
		for _, to := range []string{"1021 inline", "1021,1022", "sofia/gateway/" + asterisktest.Mobile + "/1", "1021@" + freeswitchtest.Neighbour} {
			d.refused("invalidDestination", "SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>"+to+"</transferredTo>")
		}
		d.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>1021</transferredTo>")
		d.next("<DeliveredEvent", "<alertingDevice>1021", `name="ticket">a b,c=d}`, "${strftime(%Y)}", "api reload|/%41<")
	})
	x.run(t, "agent states", func(t *testing.T) {
		for _, step := range [][3]string{
			{"notReady", "<AgentNotReadyEvent", "On Break"}, {"loggedOff", "<AgentLoggedOffEvent", "Logged Out"},
			{"loggedOn", "<AgentLoggedOnEvent", "Available"}, {"workingAfterCall", "<AgentWorkingAfterCallEvent", "Available"},
		} {
			d.do("SetAgentState", "<device>1000</device><requestedAgentState>"+step[0]+"</requestedAgentState>")
			d.next(step[1], "<agentDevice>1000")
			if status, err := x.pbx.API("callcenter_config agent get status agent-1000"); status != step[2] {
				t.Errorf("after %s the status is %q, %v", step[0], status, err)
			}
		}
		d.do("SetAgentState", "<device>1000</device><requestedAgentState>ready</requestedAgentState>")
		d.next("<AgentReadyEvent", "<agentDevice>1000")
	})
	x.run(t, "pickup, parking and a room", func(t *testing.T) {
		caller := phones["carrier"].CallAs("3055500001", "1019")
		call := first(d.next("<DeliveredEvent", "<alertingDevice>1019"), "callID")
		picked := phones["1020"].Call("*81019")
		d.next("<EstablishedEvent", connection("establishedConnection", call, "1020"))
		d.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>"+parkingSlot+"</transferredTo>")
		picked.Becomes("over")
		time.Sleep(time.Second) // no DN has an event of the parking
		phones["1021"].Call(parkingSlot)
		d.next("<EstablishedEvent", connection("establishedConnection", call, "1021"))
		d.do("SingleStepTransferCall", connection("activeCall", call, "1021")+"<transferredTo>8000</transferredTo>")
		time.Sleep(time.Second)
		phones["1022"].Call("8000")
		d.next("<EstablishedEvent", connection("establishedConnection", call, "1022"))
		caller.HangUp()
	})
	x.run(t, "registrations", func(t *testing.T) {
		phones["1019"].Register(freeswitchtest.Domain, freeswitchtest.Password, 0)
		d.next("<OutOfServiceEvent", "1019")
		phones["1019"].Register(freeswitchtest.Domain, freeswitchtest.Password, 3600)
		d.next("<BackInServiceEvent", "1019")
	})
	x.run(t, "two phones of one DN", func(t *testing.T) {
		second, err := x.pbx.AddPhone("1022")
		must(t, err)
		for _, pair := range [][2]*asterisktest.Phone{{second, phones["1022"]}, {phones["1022"], second}} {
			call := first(d.do("MakeCall", "<callingDevice>1022</callingDevice><calledDirectoryNumber>1021</calledDirectoryNumber>"), "callID")
			own, other := pair[0].Rings(), pair[1].Rings()
			own.Take()
			other.Becomes("over")
			phones["1021"].Rings().Take()
			d.next("<EstablishedEvent", connection("establishedConnection", call, "1021"), "<callingDevice>1022")
			d.do("ClearConnection", connection("connectionToBeCleared", call, "1022"))
			own.Becomes("over")
			d.next("<ConnectionClearedEvent", connection("droppedConnection", call, "1021"))
		}
	})
	x.run(t, "two tenants with the same numbers", func(t *testing.T) {
		own, _, _ := x.talk()
		phones["carrier"].CallAs("3055500002", freeswitchtest.NeighbourPrefix+"1020")
		phones["1020@"+freeswitchtest.Neighbour].Rings().Take()
		call := first(x.neighbour.next("<EstablishedEvent", "<callingDevice>3055500002"), "callID")
		x.neighbour.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>1021</transferredTo>")
		phones["1021@"+freeswitchtest.Neighbour].Rings()
		x.neighbour.next("<DeliveredEvent", "<alertingDevice>1021")
		d.do("HoldCall", connection("callToBeHeld", own, "1020"))
		d.next("<HeldEvent")
		for other, d := range map[string]*desk{"3055500002": d, "3055500001": x.neighbour} {
			if d.mu.Lock(); strings.Contains(strings.Join(d.all, "\n"), other) {
				t.Errorf("the other tenant's caller %s was reported", other)
			}
			d.mu.Unlock()
		}
	})
	(&switchboard{t: t, cluster: x.cluster}).nothingRepaired()
	x.run(t, "sofia recover", func(t *testing.T) {
		call, caller, _ := x.talk()
		var live struct{ Calls []*appevent.Call }
		must(t, ask(x.ctx, x.cluster.HTTP, http.MethodGet, "http://"+x.cluster.Nodes[0].App+"/v1/calls", nil, &live))
		time.Sleep(2 * time.Second) // FreeSWITCH writes its recovery table in batches
		x.pbx.Kill()
		x.await(t, "the link is down", func(sw *apipb.SwitchStatus) bool { return sw.Status != "normal" })
		must(t, x.pbx.Start(x.ctx))
		x.await(t, "the link is up", func(sw *apipb.SwitchStatus) bool { return sw.Link != "" && sw.Monitored > 0 })
		if out, err := x.pbx.API("sofia recover"); !strings.Contains(out, "Recovered 2") {
			t.Fatalf("sofia recover: %q, %v", out, err)
		}
		time.Sleep(3 * time.Second) // the recovered channels renegotiate their media, without an event
		d.do("HoldCall", connection("callToBeHeld", call, "1020"))
		d.next("<HeldEvent", connection("heldConnection", call, "1020"))
		caller.HangUp()
		if r := x.record(t, live.Calls[0].SwitchCallIDs[0]); r.ID != live.Calls[0].ID || r.Outcome != "answered" {
			t.Errorf("the call %s has the record %s", live.Calls[0].ID, asJSON(r))
		}
	})
}

// TestRealFreeSWITCHSetUp runs the commands that read the server, and checks that linkctl status has the
// remedy for each mistake in the set-up.
func TestRealFreeSWITCHSetUp(t *testing.T) {
	pbx := newFreeSWITCH(t, t.Fatalf)
	must(t, pbx.Start(t.Context()))
	o := freeSWITCHOptions(t)
	o.single = true
	node := startCluster(t, o, pbx.ESL).Nodes[0]
	secret := filepath.Join(o.Dir, "freeswitch.password")
	for want, command := range map[string][]string{
		"pbx,1023,station":       {linkctl, "dn", "discover", "--switch", "pbx", "--esl", pbx.ESL, "--domain", freeswitchtest.Domain, "--password-file", secret},
		"24 phones and 3 queues": {linkd, "init", "--freeswitch", pbx.ESL, "--domain", freeswitchtest.Domain, "--password-file", secret, "--probe", "--dir", t.TempDir()},
		"FreeSWITCH 1.":          {linkd, "probe", "--config", node.Config, "--listen", "1s"},
	} {
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s lacks %q: %v\n%s", command[1], want, err, out)
		}
	}
	restartAndAwait := func(password, remedy string) {
		t.Helper()
		node.Kill()
		must(t, os.WriteFile(secret, []byte(password), 0o600))
		must(t, node.Start())
		for limit := time.Now().Add(time.Minute); ; time.Sleep(500 * time.Millisecond) {
			out, _ := exec.Command(linkctl, "--endpoints", node.Socket, "status").CombinedOutput() // it fails unless all is well
			if strings.Contains(string(out), remedy) {
				return
			}
			if time.Now().After(limit) {
				t.Fatalf("the status lacks %q:\n%s", remedy, out)
			}
		}
	}
	restartAndAwait("wrong", "password_file")
	_, err := pbx.API("unload mod_callcenter")
	must(t, err)
	restartAndAwait(freeswitchtest.Password, "load mod_callcenter")
	must(t, pbx.DenyLoopback())
	restartAndAwait(freeswitchtest.Password, "apply-inbound-acl")
}
