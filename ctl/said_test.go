package ctl

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// said is what the fake's switch, T-Server and nodes said: a call came, and the agent's answer was refused.
func said(numbers, fields bool) []*apipb.TraceMessage {
	from := "•••55"
	if numbers {
		from = "+4930555"
	}
	all := []*apipb.TraceMessage{
		{TimeMs: now - 5_004, Node: "n1", Switch: "pbx1", Link: "pbx1-a", Name: "DeliveredEvent", Call: 4711, SwitchCall: "0x1F", Device: "2001", Text: "calling " + from + ", called 1800, state alerting, cause newCall"},
		{TimeMs: now - 5_002, Node: "n2", Switch: "pbx1", Client: "ts-a", Peer: "10.2.0.1:40112", Sent: true, Name: "DeliveredEvent", Call: 4711, SwitchCall: "0x1F", Device: "2001", Text: "calling " + from + ", called 1800, state alerting, cause newCall"},
		{TimeMs: now - 2_310, Node: "n2", Switch: "pbx1", Client: "ts-a", Peer: "10.2.0.1:40112", Name: "AnswerCall", Call: 4711, SwitchCall: "0x1F", Device: "2001"},
		{TimeMs: now - 2_306, Node: "n1", Switch: "pbx1", Link: "pbx1-a", Sent: true, Name: "AnswerCall", Call: 4711, SwitchCall: "0x1F", Device: "2001"},
		{TimeMs: now - 2_301, Node: "n1", Switch: "pbx1", Link: "pbx1-a", Name: "CSTAErrorCode", Answers: "AnswerCall", Device: "2001", Text: "refused: resourceOutOfService"},
		{TimeMs: now - 2_298, Node: "n2", Switch: "pbx1", Client: "ts-a", Peer: "10.2.0.1:40112", Sent: true, Name: "CSTAErrorCode", Answers: "AnswerCall", Device: "2001", Text: "refused: resourceOutOfService"},
	}
	if fields {
		all[0].Fields = []*apipb.TraceField{
			{Name: "monitorCrossRefID", Value: "88"}, {Name: "connection.callID", Value: "0x1F"}, {Name: "connection.deviceID", Value: "2001"},
			{Name: "callingDevice.deviceIdentifier", Value: from}, {Name: "userData.string", Value: "(12 bytes)"},
		}
	}
	return all
}

func (f *fake) Trace(_ context.Context, q *connect.Request[apipb.TraceRequest], s *connect.ServerStream[apipb.TraceResponse]) error {
	if err := f.enter("Trace"); err != nil {
		return err
	}
	r := &apipb.TraceResponse{Nodes: []*apipb.TraceNode{{Node: "n1", SinceMs: now - 1800_000}, {Node: "n2", SinceMs: now - 1200_000}}}
	all := said(q.Msg.Numbers, q.Msg.Fields)
	if q.Msg.AfterMs != 0 { // who followed until the node went away
		r.Nodes = append(r.Nodes, &apipb.TraceNode{Node: "n3", Error: "connection refused"})
		all = append(all, &apipb.TraceMessage{TimeMs: now, Node: "n1", Switch: "pbx1", Link: "pbx1-a", Name: "RetrievedEvent", Call: 4711, Device: "2001"})
	}
	for _, m := range all {
		about := q.Msg.Device == "" || m.Device == q.Msg.Device
		about = about && (q.Msg.Call == "" || number(m.Call) == q.Msg.Call || m.SwitchCall == q.Msg.Call || m.Answers != "")
		if about && (q.Msg.Link == "" || m.Link == q.Msg.Link) && (q.Msg.Client == "" || m.Client == q.Msg.Client) && m.TimeMs >= q.Msg.AfterMs {
			r.Messages = append(r.Messages, m)
		}
	}
	err := errors.Join(s.Send(r), s.Send(&apipb.TraceResponse{Live: true}))
	if err == nil && q.Msg.Follow {
		return connect.NewError(connect.CodeUnavailable, errors.New("the node is shutting down"))
	}
	return err
}

func (f *fake) CallHistory(_ context.Context, q *connect.Request[apipb.CallHistoryRequest]) (*connect.Response[apipb.CallHistoryResponse], error) {
	r := &apipb.CallHistoryResponse{Applied: f.applied(), SinceMs: now - 1800_000, Cursor: "184201.2", Calls: []*apipb.EndedCall{
		{Id: 4709, Switch: "pbx1", Names: []*apipb.CallName{{Link: "pbx1-a", Call: "0x1D"}}, BeganMs: now - 190_000, AnsweredMs: now - 178_000, Queue: "1800", Agent: "a17", Direction: "inbound", Outcome: "answered", AnsweredBy: "2001", HungUpBy: "•••17", WaitMs: 12_000, TalkMs: 107_000, EndedMs: now - 71_000, Calling: "•••17", Called: "1800", Devices: []string{"1800", "2001"}, How: "•••17 left (normalClearing)"},
		{Id: 4702, Switch: "pbx1", Names: []*apipb.CallName{{Link: "pbx1-a", Call: "0x16"}}, EndedMs: now - 1790_000, Calling: "2002", Called: "2001", Devices: []string{"2001", "2002"}, Direction: "internal", Outcome: "transferred", Gap: true, How: "Transferred: continued as call 4703", Into: 4703},
	}}
	r.Coverage = &apipb.HistoryCoverage{CountedFromMs: r.SinceMs, Gaps: []*apipb.HistoryGap{{Switch: "pbx1", Reason: "outage", FromMs: now - 900_000, ToMs: now - 840_000}}}
	if q.Msg.Id != 0 {
		r.Coverage = nil
		r.Calls, r.Events = r.Calls[:1], []*apipb.WatchEvent{
			{Position: "183902.1", TimeMs: now - 190_000, Switch: "pbx1", Kind: "call", Call: 4709, Device: "2001", Event: "Delivered", Cause: "newCall", Text: "alerting"},
			{Position: "183977.1", TimeMs: now - 183_000, Switch: "pbx1", Kind: "call", Call: 4709, Device: "2001", Event: "Established", Cause: "normal", Text: "connected"},
			{Position: "184120.2", TimeMs: now - 71_000, Switch: "pbx1", Kind: "call", Call: 4709, Device: "•••17", Event: "ConnectionCleared", Cause: "normalClearing", Text: "null"},
		}
	}
	return answer(r, f.enter("CallHistory"))
}

func (f *fake) LogLevel(_ context.Context, q *connect.Request[apipb.LogLevelRequest]) (*connect.Response[apipb.LogLevelResponse], error) {
	r := &apipb.LogLevelResponse{Nodes: []*apipb.NodeLogLevel{{Node: "n1", Level: "info", File: "info"}, {Node: "n2", Level: "info", File: "info"}, {Node: "n3", Error: "connection refused"}}}
	if q.Msg.Node == "n2" {
		r.Nodes = r.Nodes[1:2]
	}
	if q.Msg.Level != "" {
		r.Nodes[0].Level, r.Nodes[0].UntilMs = q.Msg.Level, now+q.Msg.ForMs
	}
	return answer(r, f.enter("LogLevel"))
}

func (f *fake) Debug(_ context.Context, _ *connect.Request[apipb.DebugRequest], s *connect.ServerStream[apipb.DebugFile]) error {
	if err := f.enter("Debug"); err != nil {
		return err
	}
	return errors.Join(
		s.Send(&apipb.DebugFile{Node: "n1", Name: "log.txt", Content: []byte("all is well\n")}),
		s.Send(&apipb.DebugFile{Node: "n2", Name: "log.txt", Content: []byte("all is well\n")}),
		s.Send(&apipb.DebugFile{Node: "n3", Error: "connection refused"}),
	)
}

// hostile is a node that wants to write elsewhere.
type hostile struct{ *fake }

func (h hostile) Debug(_ context.Context, _ *connect.Request[apipb.DebugRequest], s *connect.ServerStream[apipb.DebugFile]) error {
	return s.Send(&apipb.DebugFile{Node: "../n2", Name: "../../etc/passwd", Content: []byte("root"), Error: "cut \x1b short"})
}

// A stream that breaks is taken up behind the last message.
func TestTraceFollowsOn(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	t.Setenv("LINKCTL_ENDPOINTS", serve(t, newFake()))
	out, stderr := &atLeast{what: "RetrievedEvent", n: 1, done: cancel}, new(bytes.Buffer)
	if code := Run(ctx, Std{strings.NewReader(""), out, stderr}, []string{"linkctl", "trace", "dn", "--follow", "2001"}); code != exitInterrupted {
		t.Fatalf("exit status %d, want 130; stderr %s", code, stderr)
	}
	if n := strings.Count(out.String(), "\n"); n != len(said(false, false))+1 {
		t.Errorf("%d lines, want each message once:\n%s", n, out)
	}
	if !strings.Contains(stderr.String(), "no trace from n3: connection refused") {
		t.Errorf("stderr %q doesn't say who isn't heard", stderr)
	}
}

func TestTraceOfNothing(t *testing.T) {
	run(t, []string{serve(t, newFake())}, "trace", "dn", "999").want(t, exitOK, "no matching messages. The nodes' traces begin at: n1 09:50:30.123, n2 10:00:30.123")
}

// The bundle says of itself what it lacks, and puts no file where a node wants it.
func TestDebugBundle(t *testing.T) {
	file := filepath.Join(t.TempDir(), "b.tar.gz")
	f := newFake()
	addr := serve(t, f)
	r := run(t, []string{addr}, "debug", file)
	r.want(t, exitOK, "")
	if want := file + ": support bundle from n1, n2\nmissing: n3: connection refused\n"; r.out != want {
		t.Errorf("answer %q, want %q", r.out, want)
	}
	files := unpack(t, file)
	for name, want := range map[string]string{
		"README": "n3: connection refused", "n1/log.txt": "all is well\n", "n2/log.txt": "", "said.txt": "AnswerCall", "calls.txt": "•••17 left",
	} {
		if text, ok := files[name]; !ok || !strings.Contains(text, want) {
			t.Errorf("%s: %q, want %q in it", name, text, want)
		}
	}
	run(t, []string{addr}, "debug", file).want(t, exitUsage, "file exists: choose another file name")
	f.fail["Debug"] = connect.NewError(connect.CodePermissionDenied, errors.New("not for you"))
	other := filepath.Join(t.TempDir(), "c.tar.gz")
	run(t, []string{addr}, "debug", other).want(t, exitDenied, "not for you")
	if _, err := os.Stat(other); !os.IsNotExist(err) {
		t.Errorf("half a file is left: %v", err)
	}
	run(t, []string{serve(t, hostile{f})}, "debug", other).want(t, exitOK, "")
	if files := unpack(t, other); files["n2/passwd"] != "root" {
		t.Errorf("files %q", slices.Sorted(maps.Keys(files)))
	}
}

// unpack reads a bundle's files, by their path in its folder.
func unpack(t *testing.T, file string) map[string]string {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	zip, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string]string)
	for r := tar.NewReader(zip); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		content, readErr := io.ReadAll(r)
		if err := errors.Join(err, readErr); err != nil {
			t.Fatal(err)
		}
		_, name, _ := strings.Cut(h.Name, "/")
		files[name] = string(content)
	}
}

// breaking is a node whose traces all break after their first message.
type breaking struct{ *fake }

func (breaking) Trace(_ context.Context, _ *connect.Request[apipb.TraceRequest], s *connect.ServerStream[apipb.TraceResponse]) error {
	return errors.Join(s.Send(new(apipb.TraceResponse)), connect.NewError(connect.CodeUnavailable, errors.New("the node is shutting down")))
}

func TestTraceWithoutFollowEnds(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	r := runWith(t, ctx, "", []string{serve(t, breaking{newFake()})}, "trace", "dn", "2001")
	if r.code == 0 || ctx.Err() != nil || !strings.Contains(r.err, "shutting down") {
		t.Errorf("exit status %d, stderr %q; want it to give up with the stream's error", r.code, r.err)
	}
}
