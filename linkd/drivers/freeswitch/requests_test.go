package freeswitch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/internal/secret"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// desk is an active link at a mark of a recording.
type desk struct {
	*pbx
	k    *cluster
	c    *Conn
	rest recording
}

func atMark(t *testing.T, name, mark string, test func(d *desk)) {
	r := load(t, name)
	synctest.Test(t, func(t *testing.T) {
		d := &desk{pbx: newPBX(t, r), k: newCluster()}
		d.c = d.connect(d.k)
		d.k.lead(d.c)
		d.rest = d.playUntil(r, mark)
		synctest.Wait() // so that the test may change the answers
		test(d)
	})
}

// order makes a request about a device's connections: the held one is second.
func (d *desk) order(device string, q *fsmpb.Request) *driver.Request {
	o := &driver.Request{Params: q}
	d.c.WithEventLock(func() {
		for _, call := range d.c.Model.Snapshot(device).Calls {
			if x := (&fsmpb.SwitchConn{Call: call.Call, Device: device}); call.State == fsmpb.ConnectionState_HOLD {
				o.Second = x
			} else {
				o.First = x
			}
		}
	})
	if o.First == nil {
		o.First = o.Second
	}
	return o
}

var uuids = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// start starts a request, and returns its commands with devices in place of the IDs of channels.
func (d *desk) start(o *driver.Request) string {
	locked(d.k, func() bool { d.k.facts = nil; return true })
	d.c.Execute(7, func() (*driver.Request, error) { return o, nil }, func(error) {})
	return d.named(d.sent())
}

// named joins commands, with devices in place of the IDs of channels.
func (d *desk) named(commands []string) string {
	return uuids.ReplaceAllStringFunc(strings.Join(commands, "; "), func(id string) (name string) {
		d.c.WithEventLock(func() {
			if name = "NEW"; d.c.Model.Channels[id] != nil {
				name = "<" + d.c.Model.Channels[id].Device + ">"
			}
		})
		return name
	})
}

// outcome returns that of the last request, which must have one at most; nil if it has none yet.
func (d *desk) outcome() (o *fsmpb.Outcome) {
	synctest.Wait()
	for _, f := range locked(d.k, func() []*fsmpb.Fact { return d.k.facts }) {
		if f.GetOutcome() != nil && o != nil {
			d.t.Error("a request has two outcomes")
		} else if f.GetOutcome() != nil {
			o = f.GetOutcome()
		}
	}
	return o
}

func ticket(name, value string) *fsmpb.CallData {
	return &fsmpb.CallData{Named: &fsmpb.VariableSet{Variables: []*fsmpb.Variable{{Name: name, Value: []byte(value)}}}}
}

func TestRequestsBecomeCommands(t *testing.T) {
	const agent = "callcenter_config agent set status <agent> "
	type q = fsmpb.Request
	state := func(option, group string) *q {
		return &q{Service: fsmpb.Service_SET_AGENT_STATE, Device: "101", Option: option, Group: group}
	}
	for _, x := range []struct {
		recording, mark, device string
		q                       *q
		want                    string // the commands, or the refusal
	}{
		{"inbound-hold", "start", "", &q{Service: fsmpb.Service_MAKE_CALL, Device: "101", Destination: "tel:+1-555", Option: "doNotPrompt", Data: ticket("ticket", "a,b")},
			"bgapi originate {^^;domain_name=acme.test;ticket=a%2Cb;holdline_job=NEW;holdline_to=+1555;origination_caller_id_number=+1555;" +
				"origination_caller_id_name=+1555;sip_auto_answer=true;execute_on_answer_from='multiset sip_from_user=101 sip_from_host=acme.test';" +
				"ringback=%(2000,4000,440,480)}user/101@acme.test +1555 XML acme.test\nJob-UUID: NEW"},
		{"inbound-hold", "start", "", &q{Service: fsmpb.Service_MAKE_CALL, Device: "101@beta.test", Destination: "102"}, "invalidCallingDeviceID"},
		{"inbound-hold", "ringing", "101", &q{Service: fsmpb.Service_ANSWER_CALL}, "uuid_phone_event <101> talk"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_ANSWER_CALL}, "invalidConnectionState"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_DEFLECT_CALL, Destination: "102"}, "invalidConnectionState"},
		{"inbound-hold", "held", "101", &q{Service: fsmpb.Service_RETRIEVE_CALL}, "uuid_hold off <101>"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_CLEAR_CONNECTION}, "uuid_setvar <101> holdline_cleared true; uuid_kill <101>"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_CLEAR_CALL}, "uuid_kill <5559001>; uuid_kill <101>"},
		{"inbound-hold", "talking", "102", &q{Service: fsmpb.Service_CLEAR_CONNECTION}, "invalidConnectionID"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_GENERATE_DIGITS}, "uuid_send_dtmf <5559001> 1w#"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_ASSOCIATE_DATA, Data: ticket("ticket", "${x}")}, "uuid_setvar <5559001> ticket %24%7Bx%7D; uuid_setvar <101> ticket %24%7Bx%7D"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_ASSOCIATE_DATA, Data: ticket("ticket", strings.Repeat("x", 1025))}, "uuid_setvar <5559001> ticket; uuid_setvar <101> ticket"},
		{"consultation-by-program", "consulting", "101", &q{Service: fsmpb.Service_ALTERNATE_CALL}, "requestIncompatibleWithConnection"},
		{"steered/alternate", "ringing", "101", &q{Service: fsmpb.Service_ALTERNATE_CALL}, "invalidConnectionState"},
		{"steered/alternate", "ringing", "101", &q{Service: fsmpb.Service_CONFERENCE_CALL}, "invalidConnectionState"},
		{"steered/alternate", "alternated", "101", &q{Service: fsmpb.Service_RECONNECT_CALL}, "uuid_kill <5559001>"},
		{"consultation-by-program", "consulting", "101", &q{Service: fsmpb.Service_TRANSFER_CALL}, "uuid_kill <101>"},
		{"consultation-by-program", "ringing", "101", &q{Service: fsmpb.Service_TRANSFER_CALL}, "invalidConnectionState"},
		{"consultation-by-program", "consulting", "101", &q{Service: fsmpb.Service_CONFERENCE_CALL}, "uuid_recv_dtmf <101> 0"},
		{"consultation-by-program", "consulting", "101", &q{Service: fsmpb.Service_RECONNECT_CALL}, "uuid_kill <102>"},
		{"consultation-by-program", "consulting", "101", &q{Service: fsmpb.Service_CLEAR_CONNECTION}, "uuid_kill <102>"},
		{"transfer-attended", "consulting", "101", &q{Service: fsmpb.Service_ALTERNATE_CALL}, "requestIncompatibleWithConnection"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_RECORD_MESSAGE}, "serviceNotSupported"},
		{"inbound-hold", "talking", "101", &q{Service: fsmpb.Service_SINGLE_STEP_CONFERENCE, Destination: "102"}, "serviceNotSupported"},
		{"agent-states", "start", "", state("loggedOn", "600"), agent + "'Available'"},
		{"agent-states", "start", "", state("loggedOn", "601"), "invalidAgentGroup"},
		{"agent-states", "start", "", state("ready", ""), "invalidAgentState"},
		{"agent-states", "LoggedOn", "", state("notReady", ""), agent + "'On Break'"},
		{"agent-states", "LoggedOn", "", state("loggedOff", ""), agent + "'Logged Out'"},
		{"agent-states", "LoggedOn", "", state("workingAfterCall", ""), "callcenter_config agent set state <agent> Idle"},
		{"agent-states", "NotReady", "", state("ready", ""), agent + "'Available'"},
	} {
		atMark(t, x.recording, x.mark, func(d *desk) {
			o := d.order(x.device, x.q)
			o.Secret = secret.Secret{Digits: []byte("1,#")}
			got := d.start(o)
			time.Sleep(time.Second) // a request may wait for a bridge before it is refused
			got += strings.Join(d.sent(), "; ") + d.outcome().GetValue()
			if want := strings.ReplaceAll(x.want, "<agent>", "NEW"); got != want {
				t.Errorf("%s at %s of %s:\ngot  %q\nwant %q", x.q.Service, x.mark, x.recording, got, want)
			}
		})
	}
}

func TestTransferToAnUnknownNumberIsRefused(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		d.answers["xml_locate dialplan context name acme.test"] =
			`<context><extension><condition field="destination_number" expression="^555"><action application="bridge"/></condition></extension></context>`
		for _, service := range []fsmpb.Service{fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_DEFLECT_CALL, fsmpb.Service_CONSULTATION_CALL} {
			for _, to := range []string{"444", "102"} { // the second is a DN
				if sent := d.start(d.order("101", &fsmpb.Request{Service: service, Destination: to})); sent != "" || d.outcome().GetValue() != "invalidDestination" {
					t.Errorf("%s to %s: sent %q, outcome %v", service, to, sent, d.outcome())
				}
			}
		}
		d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "5559002")
		d.playUntil(d.rest, "held") // any event of the phone settles the request
		if d.outcome().GetResult() != fsmpb.OutcomeResult_DONE {
			t.Errorf("to a known number: %v", d.outcome())
		}
	})
}

func TestHoldWaitsForTheBridge(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		o := d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL})
		var dump string
		d.c.WithEventLock(func() { dump = "uuid_dump " + (&softswitch.Task{Request: o}).Channels(d.c.Model.Graph)[0].ID })
		bridged := d.answers[dump]
		d.answers[dump] = strings.ReplaceAll(bridged, "bridge_uuid", "other")
		if sent := d.start(o); sent != "" {
			t.Errorf("before the bridge: %s", sent)
		}
		d.mu.Lock()
		d.answers[dump] = bridged
		d.mu.Unlock()
		time.Sleep(bridgePause)
		if sent := strings.Join(d.sent(), "; "); !strings.Contains(sent, "playback") {
			t.Errorf("after the bridge: %s", sent)
		}
	})
}

func TestYoungBridgeIsNotRunningYet(t *testing.T) {
	for now, want := range map[string]bool{"1000300000": false, "1000400000": true} {
		dump := dumpHeaders.Parse([]byte("Event-Date-Timestamp: " + now + "\nCaller-Channel-Bridged-Time: 1000000000\nvariable_bridge_uuid: b\n"))
		if isBridgedTo(dump, "b") != want {
			t.Errorf("at %s: %t", now, !want)
		}
	}
}

func TestOnlyTheTenantsPhonesAreControlled(t *testing.T) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		for _, service := range []fsmpb.Service{
			fsmpb.Service_HOLD_CALL, fsmpb.Service_RETRIEVE_CALL, fsmpb.Service_GENERATE_DIGITS, fsmpb.Service_SINGLE_STEP_TRANSFER,
			fsmpb.Service_CONSULTATION_CALL, fsmpb.Service_RECONNECT_CALL, fsmpb.Service_TRANSFER_CALL, fsmpb.Service_CONFERENCE_CALL,
		} {
			o := d.order("101", &fsmpb.Request{Service: service, Destination: "102"})
			o.First.Device, o.Secret.Digits = "5559001", []byte("1")
			if sent := d.start(o); sent != "" || d.outcome().GetValue() != "privilegeViolationSpecifiedDevice" {
				t.Errorf("%s: sent %q, outcome %v", service, sent, d.outcome())
			}
		}
	})
}

func TestConsultationIsSettledByItsEvents(t *testing.T) {
	atMark(t, "consult-transfer", "talking", func(d *desk) {
		first := d.order("101", &fsmpb.Request{Service: fsmpb.Service_CONSULTATION_CALL, Destination: "102"})
		if d.start(first); d.outcome() != nil {
			t.Errorf("before the call exists: %v", d.outcome())
		}
		rest := d.playUntil(d.rest, "consulting")
		transfer := d.order("101", &fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL})
		if got := d.outcome().GetConnection().GetCall(); got != transfer.First.Call || got == first.First.Call {
			t.Errorf("the consultation: %v", d.outcome())
		}
		d.start(transfer)
		if d.playUntil(rest, "done"); d.outcome().GetConnection().GetCall() != first.First.Call {
			t.Errorf("the transfer: %v", d.outcome())
		}
	})
}

func TestMakeCallRingsAllPhonesOfAUserInOneCall(t *testing.T) {
	for _, order := range [][2]string{{"desk", "app"}, {"app", "desk"}} {
		atMark(t, "inbound-hold", "start", func(d *desk) {
			d.start(&driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "101", Destination: "102"}})
			job := (&request{Conn: d.c, Task: &softswitch.Task{Intent: 7}}).jobID()
			send := func(name, phone, state string) {
				d.send("Event-Name: CHANNEL_" + name + "\nUnique-ID: " + phone + "\nChannel-Name: sofia/internal/101@" + phone + "\nAnswer-State: " + state +
					"\nCall-Direction: outbound\nChannel-Presence-ID: 101@acme.test\nvariable_holdline_to: 102\nvariable_holdline_job: " + job)
			}
			for _, name := range []string{"CREATE", "PROGRESS"} {
				send(name, "desk", "ringing")
				send(name, "app", "ringing")
			}
			send("ANSWER", order[0], "answered")
			send("HANGUP", order[1], "hangup\nHangup-Cause: LOSE_RACE")
			send("HANGUP", order[0], "hangup\nHangup-Cause: NORMAL_CLEARING")
			if got, want := d.k.events(), "service_initiated 1/101, originated 1/101, cleared 1/101"; got != want || d.outcome().GetConnection().GetCall() != "desk" {
				t.Errorf("%s answers: got %s and %v, want %s", order[0], got, d.outcome(), want)
			}
		})
	}
}

func TestMakeCallFromAnUnregisteredPhoneIsRefused(t *testing.T) {
	atMark(t, "inbound-hold", "start", func(d *desk) {
		d.start(&driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "105", Destination: "102"}})
		for _, job := range []string{"another", (&request{Conn: d.c, Task: &softswitch.Task{Intent: 7}}).jobID()} {
			d.send("Event-Name: BACKGROUND_JOB\nJob-Command: originate\nJob-UUID: " + job)
			if refused := d.outcome().GetValue() == "invalidCallingDeviceID"; refused == (job == "another") {
				t.Errorf("after job %s: %v", job, d.outcome())
			}
		}
	})
}

// The outcome of a written command is unknown without a response, so that no leader sends it again.
func TestRequestWithoutAResponseCountsAsWritten(t *testing.T) {
	atMark(t, "consultation-by-program", "consulting", func(d *desk) {
		var ends []error
		for _, superseded := range []error{driver.ErrHalted, nil} {
			o := d.order("101", &fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL})
			checks := []error{nil, superseded} // when it is started, and before it is written
			d.c.Execute(7, func() (_ *driver.Request, err error) {
				err, checks = checks[0], checks[1:]
				return o, err
			}, func(err error) { ends = append(ends, err) })
			synctest.Wait()
		}
		d.c.Close()
		if sent := d.sent(); len(sent) != 1 || len(ends) != 2 || driver.WasSent(ends[0]) || ends[1] != driver.ErrTimeout {
			t.Errorf("sent %q, and ended with %v", sent, ends)
		}
	})
}

// No field of any request may put the server's syntax into a command, whatever the state of its call.
func TestNoFieldReachesACommandUnchecked(t *testing.T) {
	const mark = "evil"
	var hostile []string
	for _, syntax := range []string{"\n", "\n\napi ", "\r", "\x00", "${", ",", "}", "]", " ", "\t", "&", "|", "/", ":_:", "'", `"`, `\`, ";", "@"} {
		hostile = append(hostile, "102"+syntax+mark, syntax+mark)
	}
	hostile = append(hostile, "-"+mark, "reload mod_event_socket "+mark, "mod_event_socket.reload."+mark)
	fields := map[string]func(*driver.Request, string){
		"device":        func(o *driver.Request, s string) { o.Params.Device = s },
		"destination":   func(o *driver.Request, s string) { o.Params.Destination = s },
		"option":        func(o *driver.Request, s string) { o.Params.Option = s },
		"agent":         func(o *driver.Request, s string) { o.Params.AgentId = s },
		"group":         func(o *driver.Request, s string) { o.Params.Group = s },
		"reason":        func(o *driver.Request, s string) { o.Params.Reason = s },
		"route":         func(o *driver.Request, s string) { o.Params.SwitchRoute = s },
		"private data":  func(o *driver.Request, s string) { o.Params.Private = []byte(s) },
		"variable name": func(o *driver.Request, s string) { o.Params.Data = ticket(s, "1") },
		"value":         func(o *driver.Request, s string) { o.Params.Data = ticket("ticket", s) },
		"digits":        func(o *driver.Request, s string) { o.Secret.Digits = []byte(s) },
		"client":        func(o *driver.Request, s string) { o.Client = s },
		"first call":    func(o *driver.Request, s string) { o.First = &fsmpb.SwitchConn{Call: s, Device: "101"} },
		"first device":  func(o *driver.Request, s string) { o.First = &fsmpb.SwitchConn{Call: o.First.Call, Device: s} },
		"second call":   func(o *driver.Request, s string) { o.Second = &fsmpb.SwitchConn{Call: s, Device: s} },
	}
	encoded := regexp.MustCompile(`ticket[= ][A-Za-z0-9.+%-]*`)
	var obeyed []fsmpb.Service
	for _, at := range [][2]string{{"queue-answer", "ringing"}, {"queue-answer", "talking"}, {"steered/alternate", "consulting"}} {
		atMark(t, at[0], at[1], func(d *desk) {
			for service := range scripts {
				for field, set := range fields {
					for _, text := range short.First(hostile) {
						o := d.order("101", &fsmpb.Request{Service: service, Device: "101", Destination: "102", Option: "notReady", Data: ticket("ticket", "1")})
						o.Secret.Digits = []byte("1")
						set(o, text)
						sent := d.start(o)
						if rest := encoded.ReplaceAllString(sent, ""); strings.Contains(rest, mark) || strings.Contains(sent, "mod_event_socket") {
							t.Fatalf("%s with %q as %s sends %q", service, text, field, sent)
						}
						if sent != "" && !slices.Contains(obeyed, service) {
							obeyed = append(obeyed, service)
						}
						if d.outcome() == nil {
							time.Sleep(requestTimeout)
						}
					}
				}
			}
		})
	}
	if len(obeyed) != len(scripts) {
		t.Errorf("only %v have sent any command", obeyed)
	}
}

// With inbound-use-callid-as-uuid, a caller chooses its channel's ID.
func TestCallersChannelIDIsChecked(t *testing.T) {
	atMark(t, "inbound-hold", "start", func(d *desk) {
		id := header(d.rest.Stream[0], "Unique-ID")
		for i, item := range d.rest.Stream {
			d.rest.Stream[i] = strings.ReplaceAll(item, id, "x%20-both%0A%0Aapi%20status")
		}
		d.playUntil(d.rest, "talking")
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_TRANSFER, Destination: "102"}))
		time.Sleep(requestTimeout)
		if sent += strings.Join(d.sent(), ""); sent != "" || d.outcome().GetValue() == "" {
			t.Errorf("sent %q, outcome %v", sent, d.outcome())
		}
	})
}

// FreeSWITCH loses the caller if it receives att_xfer between the end of the last one and its BRIDGE.
func TestAnsweredConsultationIsRetrievedAtItsBridge(t *testing.T) {
	atMark(t, "consult-reconnect", "consulting", func(d *desk) {
		for _, item := range d.rest.Stream {
			if header(item, "Event-Name") == "CHANNEL_BRIDGE" {
				break
			}
			if d.play(d.rest, item); strings.Contains(d.k.events(), "retrieved") {
				t.Fatalf("retrieved at %s", header(item, "Event-Name"))
			}
		}
		for _, f := range d.k.facts {
			if e := f.GetCall(); e.GetType() == fsmpb.EventType_ORIGINATED && e.Via == "101" && e.Called.Id != "102" {
				t.Errorf("the consultation begins with %v", e)
			}
		}
	})
}

func TestRingbackIsTheSwitchsOwn(t *testing.T) {
	for _, x := range []struct{ global, value, want string }{
		{"ringback", "local_stream://moh", ""},
		{"transfer_ringback", "%(400,200,400,450);%(400, 2000, 425.0)", "%(400,200,400,450)%(400,2000,425.0)"},
		{"us-ring", "%(1000,4000,425)", "%(1000,4000,425)"},
		{"us-ring", "%(1,1,1);other=1", "%(2000,4000,440,480)"},
	} {
		atMark(t, "inbound-hold", "start", func(d *desk) {
			d.answers["global_getvar "+x.global] = x.value
			sent := d.start(&driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_MAKE_CALL, Device: "101", Destination: "102"}})
			variables, _, isSent := strings.Cut(sent, "}")
			if _, got, _ := strings.Cut(variables, "ringback="); got != x.want || !isSent {
				t.Errorf("with %s=%s: %s", x.global, x.value, sent)
			}
		})
	}
}

func TestScriptIsNotAskedForItsDialplan(t *testing.T) {
	transfer := func(d *desk) string {
		defer time.Sleep(requestTimeout)
		return d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_SINGLE_STEP_TRANSFER, Destination: "102"}))
	}
	for name, prepare := range map[string]func(*desk){
		"after a failed query": func(d *desk) { transfer(d) },
		"on FusionPBX": func(d *desk) {
			d.answers["xml_locate configuration configuration name lua.conf"] =
				`<param name="xml-handler-script" value="app.lua xml_handler"></param><param name="xml-handler-bindings" value="configuration,dialplan">`
		},
	} {
		atMark(t, "inbound-hold", "talking", func(d *desk) {
			prepare(d)
			synctest.Wait()
			delete(d.answers, "xml_locate dialplan context name acme.test")
			if sent := transfer(d); strings.Contains(sent, "xml_locate") || !strings.Contains(sent, "loopback/102") {
				t.Errorf("%s: %s", name, sent)
			}
		})
	}
}
