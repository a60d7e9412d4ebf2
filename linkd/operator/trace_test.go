package operator

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/lib/loopback"
	"google.golang.org/protobuf/proto"
)

const outside = "+49301234589"

// story is a state in which one call is over and another one lives: the switch calls them x
// and y on link a, and both came from outside to 1000.
func story(t *testing.T, known []*fsmpb.Node) *fsm.Machine {
	t.Helper()
	m, apply := newMachine(t, time.Now().UnixMilli())
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	for _, n := range known {
		n.Level = fsm.MaxLevel
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n}}})
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "a", Switch: "pbx", Address: "pbx:1"}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: "1000", Aliases: []string{"+49309991000"}}}}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n1", Term: 1}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", Edition: 4, LifeMs: 1 << 40}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "n1", Nonce: "x", Edition: 4}}})
	s, _ := m.View().Session(1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
		Session: 1, Attachment: s.Attachment, Ordinal: 1, Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1000", Filter: ^uint64(0)}},
	}}})
	ordinal := uint64(0)
	fact := func(f *fsmpb.Fact) {
		t.Helper()
		ordinal++
		f.Link, f.Epoch, f.Ordinal = "a", 1, ordinal
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
	}
	fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1000", Up: true}}})
	fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true}}})
	caller, called := &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: outside}, &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: "1000"}
	event := func(typ fsmpb.EventType, call, cause string, local fsmpb.ConnectionState) {
		t.Helper()
		fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: typ, Via: "1000", Subject: &fsmpb.SwitchConn{Call: call, Device: "1000"}, Device: called, Local: local, HasLocal: true, Cause: cause, Calling: caller, Called: called,
		}}})
	}
	event(fsmpb.EventType_DELIVERED, "x", "newCall", fsmpb.ConnectionState_ALERTING)
	event(fsmpb.EventType_ESTABLISHED, "x", "normal", fsmpb.ConnectionState_CONNECTED)
	event(fsmpb.EventType_CONNECTION_CLEARED, "x", "normalClearing", fsmpb.ConnectionState_NULL)
	event(fsmpb.EventType_DELIVERED, "y", "newCall", fsmpb.ConnectionState_ALERTING)
	return m
}

// frame is one of CSTA's.
func frame(t *testing.T, invoke uint16, xml string) []byte {
	t.Helper()
	f, err := csta.AppendFrame(nil, invoke, []byte(xml))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func delivered(ref, call, device, calling string) string {
	return "<DeliveredEvent><monitorCrossRefID>" + ref + "</monitorCrossRefID><connection><callID>" + call + "</callID><deviceID>" + device +
		"</deviceID></connection><callingDevice><deviceIdentifier>" + calling + "</deviceIdentifier></callingDevice><localConnectionInfo>alerting</localConnectionInfo></DeliveredEvent>"
}

// talk is a cluster of n1, which drives the switch and serves a T-Server, n2, which stands by, and
// n3, where nobody answers.
func talk(t *testing.T) (*api.Client, *trace.Source) {
	t.Helper()
	var ls []net.Listener
	var known []*fsmpb.Node
	for i := range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ls = append(ls, l)
		known = append(known, &fsmpb.Node{Id: fmt.Sprint("n", i+1), ApiAddress: l.Addr().String()})
	}
	known = append(known, &fsmpb.Node{Id: "n3", ApiAddress: loopback.Address(t)})
	m := story(t, known)
	var driven *trace.Source
	for i := range 2 {
		ring := trace.New(1 << 20)
		link := ring.Link(cstamap.TraceDecoder, "pbx", "a")
		link.Monitors(func(device string) (string, bool) { return map[string]string{"1000": "m1"}[device], device == "1000" })
		if i == 0 {
			driven = link
		}
		link.Drive(i == 0)
		hear := func(xml string) { link.Heard(time.Now(), frame(t, csta.EventInvokeID, xml)) }
		link.Said(frame(t, 5, "<SetAgentState><device>1000</device><password>676568656D</password></SetAgentState>"))
		link.Heard(time.Now(), frame(t, 5, "<CSTAErrorCode><operation>invalidAgentID</operation></CSTAErrorCode>"))
		link.Said(frame(t, 6, "<SnapshotDevice><snapshotObject>1001</snapshotObject></SnapshotDevice>"))
		hear(delivered("m1", "x", "1000", outside))
		hear("<HeldEvent><monitorCrossRefID>m1</monitorCrossRefID></HeldEvent>") // says of its monitor alone whom it is about
		hear(delivered("m2", "z", "1001", outside))
		if i == 1 {
			link.Heard(time.Now().Add(time.Second), frame(t, csta.EventInvokeID, delivered("m1", "y", "1000", outside))) // which n1 didn't hear
		} else {
			client := ring.Client(cstamap.TraceDecoder, "pbx", "192.0.2.1:4711")
			client.Name("ts-a")
			client.Heard(time.Now(), frame(t, 7, "<MakeCall><callingDevice>1000</callingDevice><calledDirectoryNumber>"+outside+"</calledDirectoryNumber></MakeCall>"))
			client.Said(frame(t, csta.EventInvokeID, delivered("1", "1", "1000", outside)))
		}
		book := logbook.New(hclog.NewInterceptLogger(&hclog.LoggerOptions{Level: hclog.Info, Output: new(strings.Builder)}))
		book.Accept("n", hclog.Warn, "call party not synchronised", "device", outside, "error", errors.New("call "+outside+" of 1000 at 10.0.0.1:32100"))
		serve(t, ls[i], Options{
			NodeID: known[i].Id, Raft: with(&fakeRaft{self: raft.ServerID(known[i].Id), leader: "n1"}), Members: func() []raft.Server { return nil }, Replica: fixed{m},
			Trace: ring, Logbook: book, Logger: hclog.NewNullLogger(), Files: func() map[string][]byte { return map[string][]byte{"metrics.txt": []byte("up 1\n")} },
			Links: func() []*apipb.LinkInfo { return []*apipb.LinkInfo{{Name: "a", LastError: "refused " + outside}} }, Failover: func() (failover.Trace, bool) { return failover.Trace{}, false },
		})
	}
	c, err := api.NewClient(api.ClientConfig{Endpoints: []string{ls[1].Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c, driven
}

func traced(t *testing.T, c *api.Client, q *apipb.TraceRequest) (lines []string) {
	t.Helper()
	var unheard string
	err := c.Trace(t.Context(), q, func(r *apipb.TraceResponse) error {
		for _, n := range r.Nodes {
			if n.Error != "" {
				unheard += n.Node
			}
		}
		for _, m := range r.Messages {
			way := map[bool]string{true: ">", false: "<"}[m.Sent]
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s%s%s %s %d/%s %s %s", m.Node, m.Link, m.Client, way, m.Name, m.Call, m.SwitchCall, m.Device, m.Text)))
		}
		return nil
	})
	if err != nil || unheard != "n3" {
		t.Errorf("%v; %q isn't heard, want n3", err, unheard)
	}
	return lines
}

func TestTrace(t *testing.T) {
	c, _ := talk(t)
	ofDevice := []string{
		"n1 a> SetAgentState 0/ 1000", "n1 a< CSTAErrorCode 0/ 1000 refused: invalidAgentID", "n1 a< DeliveredEvent 1/x 1000 calling •••89, state alerting",
		"n1 a< HeldEvent 0/", "n1 ts-a< MakeCall 0/ 1000 called •••89", "n1 ts-a> DeliveredEvent 1/x 1000 calling •••89, state alerting",
		"n2 a< DeliveredEvent 2/y 1000 calling •••89, state alerting",
	}
	for name, x := range map[string]struct {
		q    *apipb.TraceRequest
		want []string
	}{
		"device":       {&apipb.TraceRequest{Device: "1000"}, ofDevice},
		"alias":        {&apipb.TraceRequest{Device: "+49309991000"}, ofDevice},
		"our call":     {&apipb.TraceRequest{Call: "1"}, []string{ofDevice[2], ofDevice[5]}},
		"their call":   {&apipb.TraceRequest{Call: "x"}, []string{ofDevice[2], ofDevice[5]}},
		"unknown call": {&apipb.TraceRequest{Call: "z"}, []string{"n1 a< DeliveredEvent 0/z ••• calling •••89, state alerting"}},
		"client":       {&apipb.TraceRequest{Client: "192.0.2.1"}, ofDevice[4:6]},
		"newest":       {&apipb.TraceRequest{Device: "1000", Most: 2}, ofDevice[5:]},
		"numbers":      {&apipb.TraceRequest{Client: "ts-a", Most: 1, Numbers: true}, []string{"n1 ts-a> DeliveredEvent 1/x 1000 calling " + outside + ", state alerting"}},
		"another":      {&apipb.TraceRequest{Device: "1000", Switch: "pbx2"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			if d := cmp.Diff(x.want, traced(t, c, x.q)); d != "" {
				t.Errorf("-want +got\n%s", d)
			}
		})
	}
	if n := len(traced(t, c, &apipb.TraceRequest{Link: "a", Standby: true})); n != 13 {
		t.Errorf("%d messages with the standby's copies, want 13", n)
	}
}

// A protobuf string that is not UTF-8 cannot be sent, and would break the whole stream.
func TestTraceEscapesInvalidUTF8(t *testing.T) {
	ring := trace.New(1 << 20)
	client := ring.Client(&trace.Protocol{Read: func(m []byte) trace.Message {
		out := trace.Message{Name: string(m)}
		for _, kind := range []trace.Kind{trace.Call, trace.Device, trace.Text} {
			out.Fields = append(out.Fields, trace.Field{Name: string(m), Label: "of", Kind: kind, Value: string(m)})
		}
		return out
	}}, "pbx", "192.0.2.1:4711")
	client.Name("B\xfcro")
	client.Heard(time.Now(), []byte("é\x80"))
	s := &Service{o: Options{Trace: ring, Replica: fixed{story(t, []*fsmpb.Node{{Id: "n1"}})}}, traceTurn: make(chan struct{}, 1)}
	got, err := newTracer(s, &apipb.TraceRequest{Numbers: true, Fields: true}).past(t.Context())
	if err != nil || len(got) != 1 {
		t.Fatal(got, err)
	}
	if _, err := proto.Marshal(got[0]); err != nil || got[0].Client != `B\xfcro` || got[0].Text != `of é\x80` {
		t.Errorf("%v: %v", got[0], err)
	}
}

// Who follows hears the past, and then what is said, also of a node that isn't asked itself.
func TestTraceFollows(t *testing.T) {
	c, link := talk(t)
	over := errors.New("enough")
	var got []string
	err := c.Trace(t.Context(), &apipb.TraceRequest{Device: "1000", Follow: true}, func(r *apipb.TraceResponse) error {
		for _, m := range r.Messages {
			got = append(got, m.Node+" "+m.Name)
		}
		if r.Live {
			got = nil
			link.Heard(time.Now(), frame(t, csta.EventInvokeID, "<RetrievedEvent><monitorCrossRefID>m1</monitorCrossRefID></RetrievedEvent>"))
		} else if slices.Contains(got, "n1 RetrievedEvent") {
			return over
		}
		return nil
	})
	if !errors.Is(err, over) || len(got) != 1 {
		t.Errorf("heard %q, %v", got, err)
	}
}

func TestCallHistory(t *testing.T) {
	c, _ := talk(t)
	ask := func(q *apipb.CallHistoryRequest) *apipb.CallHistoryResponse {
		t.Helper()
		r, err := c.CallHistory(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	r := ask(&apipb.CallHistoryRequest{Device: "+49309991000"})
	if len(r.Calls) != 1 || r.SinceMs == 0 {
		t.Fatalf("%v", r)
	}
	e := r.Calls[0]
	if e.Id != 1 || e.Calling != "•••89" || e.Called != "1000" || e.BeganMs == 0 || e.EndedMs < e.BeganMs || e.How != "1000 left (normalClearing)" || e.Names[0].Call != "x" {
		t.Errorf("%v", e)
	}
	if r := ask(&apipb.CallHistoryRequest{Device: "1001"}); len(r.Calls) > 0 {
		t.Errorf("1001 had %v", r.Calls)
	}
	var told []string
	for _, e := range ask(&apipb.CallHistoryRequest{Id: 1, Numbers: true}).Events {
		told = append(told, e.Event+" "+e.Device)
		if len(e.Record) > 0 {
			t.Error("the record has what is hidden")
		}
	}
	if want := []string{"Delivered 1000", "Established 1000", "ConnectionCleared 1000", "ConnectionCleared " + outside}; !slices.Equal(told, want) {
		t.Errorf("events %q, want %q", told, want)
	}
	for id, want := range map[uint64]string{2: "is still active", 99: "unknown call 99"} {
		if _, err := c.CallHistory(t.Context(), &apipb.CallHistoryRequest{Id: id}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("call %d: %v, want %q", id, err, want)
		}
	}
}

func TestLogLevelOfOthers(t *testing.T) {
	c, _ := talk(t)
	ask := func(q *apipb.LogLevelRequest) (levels string) {
		t.Helper()
		r, err := c.LogLevel(t.Context(), q)
		if err != nil {
			return err.Error()
		}
		for _, n := range r.Nodes {
			levels += fmt.Sprintf("%s %s%.10s %t; ", n.Node, n.Level, n.Error, n.UntilMs > 0)
		}
		return levels
	}
	for _, x := range []struct {
		q    *apipb.LogLevelRequest
		want string
	}{
		{&apipb.LogLevelRequest{Node: "n1", Level: "debug"}, "n1 debug true; "},
		{&apipb.LogLevelRequest{}, "n1 debug true; n2 info false; n3 connection false; "},
		{&apipb.LogLevelRequest{Level: "file"}, "n1 info false; n2 info false; n3 connection false; "},
		{&apipb.LogLevelRequest{Node: "n1", Level: "loud"}, `unknown log level "loud"`},
		{&apipb.LogLevelRequest{Node: "n9"}, `unknown node "n9"`},
	} {
		if got := ask(x.q); !strings.Contains(got, x.want) {
			t.Errorf("%v: %s, want %s", x.q, got, x.want)
		}
	}
}

func TestDebug(t *testing.T) {
	c, _ := talk(t)
	for _, numbers := range []bool{false, true} {
		files := make(map[string]string)
		err := c.Debug(t.Context(), &apipb.DebugRequest{Numbers: numbers}, func(f *apipb.DebugFile) error {
			files[strings.TrimSuffix(f.Node+"/"+f.Name, "/")] = string(f.Content) + f.Error
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range []string{"n1/", "n2/"} {
			for _, name := range []string{"status.json", "links.json", "sessions.json", "monitors.json", "intents.json", "failover.json", "metrics.txt", "log.txt", "goroutines.txt", "heap.pprof", "audit.txt"} {
				content, ok := files[node+name]
				if !ok || content == "" && name != "audit.txt" {
					t.Errorf("no %s%s", node, name)
				}
				if strings.Contains(content, outside[1:]) && !numbers {
					t.Errorf("%s%s shows a number: %s", node, name, content)
				}
			}
		}
		shown := "•••89"
		if numbers {
			shown = outside
		}
		if log := files["n1/log.txt"]; !strings.Contains(log, `device=`+shown+` error="call `+shown+` of 1000 at 10.0.0.1:32100"`) {
			t.Errorf("log: %s", log)
		}
		if files["n3"] != "connection refused" {
			t.Errorf("n3: %q", files["n3"])
		}
	}
}

// What else has the digits of a call's ID in it doesn't push out what was said of the call.
func TestTrace_OfACallWithAShortID(t *testing.T) {
	c, driven := talk(t)
	for range 1100 {
		driven.Said(frame(t, 6, "<SnapshotDevice><snapshotObject>1001</snapshotObject></SnapshotDevice>"))
	}
	want := []string{"n1 a< DeliveredEvent 1/x 1000 calling •••89, state alerting", "n1 ts-a> DeliveredEvent 1/x 1000 calling •••89, state alerting"}
	if got := traced(t, c, &apipb.TraceRequest{Call: "1", Most: 10}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTraceSelectsTheFeedRecordsOfACall(t *testing.T) {
	m := story(t, []*fsmpb.Node{{Id: "n1"}})
	s, feed := New(Options{Replica: fixed{m}, Raft: with(new(fakeRaft))}), m.View().Feed()
	for asked, id := range map[string]uint64{"1": 1, "x": 1, "2": 2, "y": 2} {
		want := make(map[fsm.Position]bool)
		_ = feed.After(feed.Floor(), func(r *fsm.Record) bool {
			if r.GetCall().GetCall() == id {
				want[fsm.PositionOf(r.Position)] = true
			}
			return true
		})
		tr := newTracer(s, &apipb.TraceRequest{Call: asked})
		tr.look(t.Context())
		if len(want) == 0 || !maps.Equal(tr.events, want) {
			t.Errorf("call %s has the records %v, want %v", asked, tr.events, want)
		}
	}
}
