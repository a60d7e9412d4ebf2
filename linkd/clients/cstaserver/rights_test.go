package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const violation = "<CSTAErrorCode><operation>securityViolation</operation></CSTAErrorCode>"

// name has the cluster know a client by its address.
func (cl *cluster) name(name, address string, may, dns []string) {
	cl.T.Helper()
	cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: name, Addresses: []string{address}, May: may, Dns: dns}}}})
}

func (cl *cluster) unname(name string) {
	cl.T.Helper()
	cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: name}}})
}

func startMonitor(device string) string {
	return "<MonitorStart><monitorObject><deviceObject>" + device + "</deviceObject></monitorObject></MonitorStart>"
}

// Who isn't known hears why with the first thing that he wants, and nothing of it.
func TestStrangerIsRefused(t *testing.T) {
	closed := Options{Strangers: clients.RefuseStrangers}
	for name, x := range map[string]struct{ ask, answer string }{
		"association": {"<SystemRegister/>", violation},
		"session": {`<StartApplicationSession><applicationInfo><applicationID>desk</applicationID></applicationInfo><requestedProtocolVersions/></StartApplicationSession>`,
			"<StartApplicationSessionNegResponse><errorCode><definedError>invalidApplicationInfo</definedError></errorCode></StartApplicationSessionNegResponse>"},
		"monitor":  {startMonitor("1000"), violation},
		"snapshot": {"<SnapshotDevice><snapshotObject>1000</snapshotObject></SnapshotDevice>", violation},
		"clear":    {"<ClearCall><callToBeCleared><callID>1</callID><deviceID>1000</deviceID></callToBeCleared></ClearCall>", violation},
		"route":    {"<RouteRegister/>", violation},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				cl.name("east", tserver2, nil, nil)
				cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "desk", Applications: []string{"desk"}}}}})
				n := start(t, cl, closed)
				good := n.clientAt(tserver2, 4)
				n.monitored(good, "1000")
				cl.delivered("77", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
				synctest.Wait()
				index := cl.View().Index()
				for range 2 {
					c := n.client(4)
					c.send("0001", x.ask)
					c.expect("0001 "+x.answer, "9000 "+status("disabled"))
					c.closed()
				}
				synctest.Wait()
				if got := cl.View().Index(); got != index {
					t.Errorf("%d entries were proposed", got-index)
				}
				if got := n.counted("refused_total", "stranger"); got != 2 {
					t.Errorf("%d counted", got)
				}
				if got := n.listener.Refused(); len(got) != 1 || !strings.Contains(got[0].HowNamed(), tserver1) {
					t.Errorf("refused %v", got)
				}
				cl.name("west", tserver1, nil, nil)
				if got := n.listener.Refused(); len(got) != 0 {
					t.Errorf("it has a name now, and %v is said to be refused", got)
				}
				if got := strings.Count(n.log.String(), "client refused"); got != 1 || !strings.Contains(n.log.String(), tserver1) {
					t.Errorf("logged %d times", got)
				}
			})
		})
	}
}

// A stranger that only keeps itself alive doesn't keep its place.
func TestStrangerThatWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := start(t, newCluster(t), Options{Strangers: clients.RefuseStrangers})
		begun := time.Now()
		c := n.client(4)
		c.quiet()
		c.closed()
		if d := time.Since(begun); d > 10*time.Second {
			t.Errorf("closed after %v", d)
		}
	})
}

// A cluster that this release formed refuses strangers; one from before serves them, until
// somebody decides. A node that has just started can't tell yet whom it knows.
func TestStrangersByAge(t *testing.T) {
	for name, x := range map[string]struct {
		formed  uint32
		setting clients.Strangers
		serves  bool
	}{
		"new":           {fsm.LevelOperators, "", false},
		"new, opened":   {fsm.LevelOperators, clients.ServeStrangers, true},
		"older":         {0, "", true},
		"older, closed": {0, clients.RefuseStrangers, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newClusterOf(t, x.formed, fsm.MaxLevel, "1000")
				n := start(t, cl, Options{Serve: clients.ServeAny, Strangers: x.setting})
				if !x.serves {
					n.role.set(false, true, false)
					c := n.client(4)
					c.send("0001", "<SnapshotDevice><snapshotObject>1000</snapshotObject></SnapshotDevice>")
					c.expect("0001 <CSTAErrorCode><systemResourceAvailibility>networkOutOfService</systemResourceAvailibility></CSTAErrorCode>")
					n.role.set(false, true, true)
					c.expect("9000 " + statusNormal)
					c.send("0002", startMonitor("1000"))
					c.expect("0002 " + violation)
					c.closed()
					return
				}
				n.monitored(n.client(4), "1000")
			})
		})
	}
}

// While the cluster never had clients of its own, those in the node's file count; then they
// don't, also when the last one is deleted.
func TestWhoseClientsCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{Strangers: clients.RefuseStrangers}, auth.Known{Name: "file", Addresses: []string{tserver1}})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.name("file", tserver1, nil, nil)
		c.quiet() // it is who it was
		cl.name("east", tserver2, nil, nil)
		c.quiet()
		cl.unname("file")
		c.expect("9000 " + status("disabled"))
		c.closed()
		synctest.Wait()
		if !strings.Contains(n.log.String(), clients.ErrChanged.Error()) {
			t.Error("the log doesn't say why")
		}
		cl.unname("east")
		c = n.client(4)
		c.send("0001", startMonitor("1000"))
		c.expect("0001 " + violation)
	})
}

// A client that has some DNs only has what these have a part in.
func TestSomeDNs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "2000", "2001", "7000", "7001")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: testSwitch, Devices: []*fsmpb.DeviceSetup{{Id: "1001", Aliases: []string{"+491001"}}, {Id: "2001", Aliases: []string{"+492001"}}}}}})
		cl.name("all", tserver2, nil, nil)
		cl.name("some", tserver1, nil, []string{"1000-1009", "700*", "+492001"})
		n := start(t, cl, Options{})
		all := n.clientAt(tserver2, 6)
		for _, d := range []string{"1000", "2000", "2001"} {
			n.monitored(all, d)
		}
		// Call 1 is others'; 1000 has a part in call 2.
		cl.delivered("77", "2000", "2001", "2001", fsmpb.ConnectionState_ALERTING)
		cl.established("77", "2000", "2001", "2001")
		cl.delivered("78", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
		cl.unname("all")
		cl.name("some", tserver1, nil, []string{"1000-1009", "700*"})

		c := n.client(6)
		conn := func(tag, call, device string) string {
			return "<" + tag + "><callID>" + call + "</callID><deviceID>" + device + "</deviceID></" + tag + ">"
		}
		const denied = "privilegeViolation"
		synctest.Wait()
		for _, x := range []struct{ ask, want string }{
			{startMonitor("2000"), denied + "SpecifiedDevice"},
			{startMonitor("+492001"), denied + "SpecifiedDevice"},
			{"<MonitorStart><monitorObject><callObject><callID>1</callID></callObject></monitorObject></MonitorStart>", denied + "SpecifiedDevice"},
			{"<MonitorStart><monitorObject><callObject><callID>99</callID></callObject></monitorObject></MonitorStart>", "invalidCallID"},
			{"<SnapshotDevice><snapshotObject>2000</snapshotObject></SnapshotDevice>", denied + "SpecifiedDevice"},
			{"<SnapshotCall><snapshotObject><callID>1</callID></snapshotObject></SnapshotCall>", denied + "SpecifiedDevice"},
			{"<GetAgentState><acdGroup>8000</acdGroup></GetAgentState>", denied + "SpecifiedDevice"},
			{"<MakeCall><callingDevice>2000</callingDevice><calledDirectoryNumber>1000</calledDirectoryNumber></MakeCall>", denied + "CallingDevice"},
			{"<ClearCall>" + conn("callToBeCleared", "1", "2000") + "</ClearCall>", denied + "SpecifiedDevice"},
			{"<ClearCall>" + conn("callToBeCleared", "1", "1000") + "</ClearCall>", "invalidConnectionID"}, // its own DN, and another's call
			{"<ClearCall><callToBeCleared><callID>1</callID></callToBeCleared></ClearCall>", denied + "SpecifiedDevice"},
			{"<ClearConnection>" + conn("connectionToBeCleared", "99", "1000") + "</ClearConnection>", "invalidCallID"}, // one that may be there by the time of its turn
			{"<DeflectCall>" + conn("callToBeDiverted", "1", "2001") + "<newDestination><device>1000</device></newDestination></DeflectCall>", denied + "OnDivertingDevice"},
			{"<TransferCall>" + conn("heldCall", "2", "1000") + conn("activeCall", "1", "2000") + "</TransferCall>", denied + "ActiveDevice"},
			{"<TransferCall>" + conn("heldCall", "1", "2000") + conn("activeCall", "2", "1000") + "</TransferCall>", denied + "HeldDevice"},
			{"<SetAgentState><device>2000</device><requestedAgentState>ready</requestedAgentState></SetAgentState>", denied + "SpecifiedDevice"},
			{"<Escape><privateData><string>CAFE</string></privateData></Escape>", denied + "SpecifiedDevice"},
			{"<RouteRegister/>", denied + "SpecifiedDevice"},
			{"<RouteRegister><routeingDevice>9000</routeingDevice></RouteRegister>", denied + "SpecifiedDevice"},
		} {
			index := cl.View().Index()
			c.send("0001", x.ask)
			c.expect("0001 <CSTAErrorCode><operation>" + x.want + "</operation></CSTAErrorCode>")
			if cl.View().Index() != index {
				t.Errorf("%s went into the log", x.ask)
			}
		}
		if got := n.counted("refused_total", "dns"); got != 16 {
			t.Errorf("%d counted", got)
		}
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		n.monitored(c, "7001")
		for _, x := range []struct{ ask, answer string }{
			{"<ClearConnection>" + conn("connectionToBeCleared", "2", "1000") + "</ClearConnection>", "<ClearConnectionResponse/>"},
			{"<ClearCall><callToBeCleared><callID>2</callID></callToBeCleared></ClearCall>", "<ClearCallResponse/>"},
			{"<SetDoNotDisturb><device>+491001</device><doNotDisturbOn>true</doNotDisturbOn></SetDoNotDisturb>", "<SetDoNotDisturbResponse/>"},
		} {
			c.send("0002", x.ask)
			cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
			c.expect("0002 " + x.answer)
		}
	})
}

// What a client may do changes while it is connected: it hears what ends, and no more of it.
func TestRightsChange(t *testing.T) {
	for _, explicit := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "2000", "7000")
			cl.name("ts", tserver1, nil, nil)
			n := start(t, cl, Options{})
			c := n.client(4)
			invoke := "900" // of our requests
			if explicit {
				c.session("", "1")
			}
			n.monitored(c, "1000")
			n.monitored(c, "2000")
			c.send("0001", "<RouteRegister><routeingDevice>7000</routeingDevice></RouteRegister>")
			cl.Wait("the registration", func(v *fsm.State) bool {
				for range v.Registrations() {
					return true
				}
				return false
			})
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_RouterUp{RouterUp: &fsmpb.RouterUp{Device: "7000", Up: true}}})
			c.expect("0001 <RouteRegisterResponse><routeRegisterReqID>1</routeRegisterReqID></RouteRegisterResponse>")

			cl.name("ts", tserver1, []string{"monitor", "control"}, []string{"1*"})
			ended := c.next()
			if !strings.HasPrefix(ended.invoke, invoke) || !strings.Contains(ended.xml, "<MonitorStop") || !strings.Contains(ended.xml, ">2</monitorCrossRefID>") {
				t.Errorf("heard %v, want the end of monitor 2", ended)
			}
			if ended = c.next(); !strings.Contains(ended.xml, "<RouteRegisterAbort") {
				t.Errorf("heard %v, want the end of the registration", ended)
			}
			cl.Wait("the end of both in the state", func(v *fsm.State) bool {
				n := 0
				for range v.Monitors() {
					n++
				}
				for range v.Registrations() {
					n++
				}
				return n == 1
			})
			cl.delivered("77", "1000", "2000", "2000", fsmpb.ConnectionState_ALERTING)
			if got := c.hear(); len(got) != 2 || strings.Contains(strings.Join(got, ""), "xref 2 ") { // the call, whole, as 1000 calls
				t.Errorf("heard %v", got)
			}
			c.send("0002", startMonitor("2000"))
			c.expect("0002 <CSTAErrorCode><operation>privilegeViolationSpecifiedDevice</operation></CSTAErrorCode>")

			cl.unname("ts")
			want := "SystemStatus"
			if explicit {
				want = clients.ErrChanged.Error()
			}
			if last := c.closed(); len(last) != 1 || !strings.Contains(last[0].xml, want) {
				t.Errorf("heard %v last, want %s", last, want)
			}
		})
	}
}

// A client that comes back by its session's ID has no more of it than it may have now.
func TestRightsOfAResumedSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "2000")
		cl.name("ts", tserver1, nil, nil)
		n := start(t, cl, Options{})
		c := n.client(4)
		c.session("", "1")
		n.monitored(c, "1000")
		n.monitored(c, "2000")
		c.close()
		synctest.Wait()
		cl.name("ts", tserver1, nil, []string{"1000"})
		cl.calls("2000", "2", 3)
		want := cl.calls("1000", "1", 1)
		c = n.client(4)
		c.session("1", "1")
		if f := c.next(); !strings.Contains(f.xml, "<MonitorStop") {
			t.Errorf("heard %v, want the end of the monitor on 2000", f)
		}
		if got := c.hear(); !equal(got, want) {
			t.Errorf("heard %v, want %v", got, want)
		}
	})
}
