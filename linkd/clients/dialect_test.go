package clients

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// lines is the smallest dialect: its clients ask "dnd 1000", and hear nothing else.
type lines struct{ *Conn }

func (l lines) Read(r *bufio.Reader) (any, error) { return r.ReadString('\n') }

func (l lines) Message(m any) {
	device, ok := strings.CutPrefix(strings.TrimSpace(m.(string)), "dnd ")
	if !ok {
		l.say("ask: dnd DEVICE")
		return
	}
	l.Fresh(auth.Object{Device: device}, []string{device}, func(v *fsm.State) {
		if d, ok := v.Device("pbx", device); ok {
			l.say(d.Dnd)
		} else {
			l.say("there is no device", device)
		}
	}, func(err error) { l.say(err) })
}

func (l lines) say(what ...any) { l.Out = fmt.Appendln(l.Out, what...) }

func (l lines) Begin()                         {}
func (l lines) Ping()                          {}
func (l lines) Status(string)                  {}
func (l lines) Tell(*fsm.Record, []Hearer) int { return 0 }
func (l lines) Answer(Request, *fsmpb.Reply)   {}
func (l lines) Refuse(Request, error)          {}
func (l lines) Notice(*fsm.Record)             {}
func (l lines) Goodbye(error)                  {}

// here is a node that knows a state and leads.
type here struct{ *features }

func (h here) View() *fsm.State         { return h.machine.View() }
func (h here) Changed() <-chan struct{} { return nil }
func (h here) NowMS() int64             { return 0 }
func (h here) Leading() bool            { return true }
func (h here) LeaderKnown() bool        { return true }
func (h here) Live() bool               { return true }

// served has a node serve a dialect, and gives what a client is answered with.
func served(t *testing.T, f *features, dialect func(*Conn) Dialect, known ...auth.Known) (ask func(string) string) {
	t.Helper()
	l, err := New("lines", Place{Name: "desk", Switch: "pbx"}, ServeLeader, Options{MaxClients: 1, MaxPerAddress: 1, QueueRecords: 1000, QueueBytes: 1 << 20, WriteTimeout: time.Second}, Deps{
		Replica: here{f}, Role: here{f}, Known: known, Notices: connlimit.NewNotices(16), Metrics: prometheus.NewRegistry(), Pressure: NewPressure(nil, nil), Backlog: NewBacklog(), Logger: hclog.NewNullLogger(),
	}, nil, dialect)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- l.Serve(ctx, ln) }()
	c, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Close()
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	answers := bufio.NewScanner(c)
	return func(what string) string {
		if _, err := fmt.Fprintln(c, what); err != nil || !answers.Scan() {
			t.Errorf("%s: no answer, %v, %v", what, err, answers.Err())
		}
		return answers.Text()
	}
}

func TestDialect(t *testing.T) {
	f := newFeatures(t, 0)
	f.happen(1)
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "a", Epoch: f.epoch, Closed: true}}}) // there is nobody to ask
	ask := served(t, f, func(c *Conn) Dialect { return lines{c} })
	for what, want := range map[string]string{"dnd 1000": "true", "dnd 7": "there is no device 7", "who": "ask: dnd DEVICE"} {
		if got := ask(what); got != want {
			t.Errorf("%s: %q, want %q", what, got, want)
		}
	}
}

// rights is a dialect whose clients hear whether they may do something.
type rights struct {
	lines
	asks map[string]*fsmpb.ClientCommand
}

func (r rights) Message(m any) { r.say(r.authoriseCommand(r.asks[strings.TrimSpace(m.(string))])) }

// Who may have some DNs only sets nothing on the calls of others, and doesn't hear everything.
func TestRightsOfCallDataAndEverything(t *testing.T) {
	f := newFeatures(t, 0)
	f.ordinal++
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{Link: "a", Epoch: f.epoch, Ordinal: f.ordinal, Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_ORIGINATED, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1001"}}}}}})
	set := func(device string) *fsmpb.ClientCommand {
		return &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_SetCallData{SetCallData: &fsmpb.SetCallData{Connection: &fsmpb.Conn{Call: 1, Device: device}}}}
	}
	asks := map[string]*fsmpb.ClientCommand{
		"set": set(""), "set as 1001": set("1001"),
		"everything": {Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING}}},
	}
	local := auth.Known{Name: "desk", Addresses: []string{"127.0.0.1"}}
	for name, x := range map[string]struct {
		may, dns []string
		allowed  string // of them
	}{
		"all":          {nil, nil, "everything, set, set as 1001"},
		"its DN":       {nil, []string{"1001"}, "set, set as 1001"},
		"another DN":   {nil, []string{"1000"}, ""},
		"only monitor": {[]string{"monitor"}, nil, "everything"},
	} {
		known := local
		known.May, known.DNs = x.may, x.dns
		ask := served(t, f, func(c *Conn) Dialect { return rights{lines{c}, asks} }, known)
		var allowed []string
		for _, what := range slices.Sorted(maps.Keys(asks)) {
			if ask(what) == "<nil>" {
				allowed = append(allowed, what)
			}
		}
		if got := strings.Join(allowed, ", "); got != x.allowed {
			t.Errorf("%s: may %q, want %q", name, got, x.allowed)
		}
	}
}
