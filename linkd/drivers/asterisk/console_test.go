package asterisk

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// console is an active link to a scripted Asterisk, which accepts every action and sends the
// events that a test plays. It needs a synctest bubble.
type console struct {
	t    *testing.T
	conn *Conn
	out  chan string

	mu        sync.Mutex
	actions   []string // on channels, with the values of their headers
	facts     []*fsmpb.Fact
	values    map[string]string // of Getvar, by channel and name
	forbidden []string          // devices that no client may overhear

	numbers         []string            // that the dialplan has; nil if Asterisk lacks func_dialplan
	matches         map[string][]string // the rows of ShowDialPlan by the listed context, as "CONTEXT/EXTENSION TARGET" of a Goto
	unknownFunction string              // that Setvar refuses

	stallsAt string   // the action or variable at which Asterisk stops responding, until resume
	stalled  []string // the responses that wait meanwhile
}

func newConsole(t *testing.T) *console { return newConsoleOf(t, recordedState{}) }

func newConsoleOf(t *testing.T, state driver.State) *console {
	k := &console{t: t, out: make(chan string, 1024), values: make(map[string]string)}
	here, there := net.Pipe()
	var work sync.WaitGroup
	k.out <- "Asterisk Call Manager/11.0.0\r\n"
	work.Go(func() {
		for text := range k.out {
			_, _ = io.WriteString(there, text)
		}
	})
	work.Go(func() {
		defer close(k.out)
		for in := ami.NewReader(there); ; {
			m, err := in.Read()
			if err != nil {
				return
			}
			k.obey(m)
		}
	})
	conn, err := open(t.Context(), &driver.Link{
		Name: "a", Logger: hclog.NewNullLogger(), State: state, Password: func() (string, error) { return "x", nil },
		MaxOutstanding: 8, RequestTimeout: 5 * time.Second,
		Dial: func(context.Context, string) (net.Conn, error) { return here, nil },
		MayObserve: func(_ string, _ bool, devices []string) bool {
			k.mu.Lock()
			defer k.mu.Unlock()
			return !slices.ContainsFunc(devices, func(d string) bool { return slices.Contains(k.forbidden, d) })
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Close()
		work.Wait()
	})
	k.conn = conn.(*Conn)
	conn.SetSink(k)
	synctest.Wait() // the first actions read values, which tests set without the lock
	return k
}

func (k *console) obey(m *ami.Message) {
	k.mu.Lock()
	defer k.mu.Unlock()
	action, channel := m.Get("Action"), m.Get("Channel")
	if k.stallsAt != "" && (k.stallsAt == action || k.stallsAt == m.Get("Variable")) {
		k.stalled = append(k.stalled, k.response(m))
	} else {
		k.out <- k.response(m)
	}
	switch action {
	case "Login":
		k.out <- "Event: FullyBooted\r\nTimestamp: 1.000000\r\n\r\n"
	case "Setvar":
		k.out <- fmt.Sprintf("Event: VarSet\r\nUniqueid: %s\r\nVariable: %s\r\nValue: %s\r\n\r\n", channel, m.Get("Variable"), m.Get("Value"))
	}
	if channel != "" && action != "Getvar" {
		var words []string
		for _, h := range m.Headers {
			if h.Key != "ActionID" {
				words = append(words, h.Value)
			}
		}
		k.actions = append(k.actions, strings.Join(words, " "))
	}
}

func (k *console) response(m *ami.Message) string {
	id, name := "ActionID: "+m.Get("ActionID")+"\r\n", m.Get("Variable")
	value := k.values[m.Get("Channel")+" "+name]
	switch {
	case m.Get("Action") == "ShowDialPlan":
		text := "Response: Success\r\n" + id + "EventList: start\r\n\r\n"
		for _, match := range k.matches[m.Get("Context")] {
			place, target, _ := strings.Cut(match, " ")
			context, extension, _ := strings.Cut(place, "/")
			text += fmt.Sprintf("Event: ListDialplan\r\n%sContext: %s\r\nExtension: %s\r\nPriority: 1\r\nApplication: Goto\r\nAppData: %s\r\n\r\n", id, context, extension, target)
		}
		return text + "Event: ShowDialPlanComplete\r\n" + id + "EventList: Complete\r\n\r\n"
	case name != "" && name == k.unknownFunction:
		return "Response: Error\r\n" + id + "Message: Variable not set\r\n\r\n"
	case name == "CONTEXT" && value == "":
		value = "from-internal"
	case k.numbers != nil && strings.HasPrefix(name, "DIALPLAN_EXISTS("):
		value = "0"
		if slices.Contains(k.numbers, strings.Split(name, ",")[1]) {
			value = "1"
		}
	}
	return "Response: Success\r\n" + id + "Value: " + value + "\r\n\r\n"
}

// resume sends the responses of a stall, and ends it.
func (k *console) resume() {
	k.t.Helper()
	k.mu.Lock()
	if len(k.stalled) == 0 {
		k.t.Errorf("no action has stalled at %s", k.stallsAt)
	}
	k.out <- strings.Join(k.stalled, "")
	k.stallsAt, k.stalled = "", nil
	k.mu.Unlock()
	synctest.Wait()
}

// play sends events, and lets the link act on each.
func (k *console) play(events ...*ami.Message) {
	for _, m := range events {
		var text strings.Builder
		for _, h := range m.Headers {
			text.WriteString(h.Key + ": " + h.Value + "\r\n")
		}
		k.out <- text.String() + "\r\n"
		synctest.Wait()
	}
}

// playUntil plays events up to the first of a type for a channel with a prefix, and returns the rest.
func (k *console) playUntil(events []*ami.Message, typ, channel string) []*ami.Message {
	k.t.Helper()
	i := slices.IndexFunc(events, func(m *ami.Message) bool { return m.Event() == typ && strings.HasPrefix(m.Get("Channel"), channel) })
	if i < 0 {
		k.t.Fatalf("no %s for %s", typ, channel)
	}
	k.play(events[:i+1]...)
	return events[i+1:]
}

// send plays one event, given as its headers.
func (k *console) send(headers ...string) {
	k.t.Helper()
	m, err := ami.Parse(strings.Join(headers, "\r\n"))
	if err != nil {
		k.t.Fatal(err)
	}
	k.play(m)
}

func (k *console) set(channel, name, value string) {
	k.send("Event: VarSet", "Uniqueid: "+channel, "Variable: "+name, "Value: "+value)
}

func (k *console) request(service fsmpb.Service, call, device, to string) {
	k.execute(&driver.Request{Params: &fsmpb.Request{Service: service, Destination: to}, First: &fsmpb.SwitchConn{Call: call, Device: device}})
}

func (k *console) execute(o *driver.Request) {
	k.conn.Execute(1, func() (*driver.Request, error) { return o, nil }, func(error) {})
	synctest.Wait()
}

// expectOutcome checks the last outcome, which is DONE or the value of a refusal.
func (k *console) expectOutcome(when, want string) {
	k.t.Helper()
	synctest.Wait()
	got := "none"
	k.conn.WithEventLock(func() {
		for _, f := range k.facts {
			if o := f.GetOutcome(); o != nil {
				got = cmp.Or(o.Value, o.Result.String())
			}
		}
	})
	if got != want {
		k.t.Errorf("%s: the outcome is %s, want %s", when, got, want)
	}
}

// callOf returns the name of a channel's call.
func (k *console) callOf(channel string) (name string) {
	k.conn.WithEventLock(func() { name = k.conn.Model.Channels[channel].Call.Name })
	return name
}

// expect checks the actions since the last check.
func (k *console) expect(when string, want ...string) {
	k.t.Helper()
	synctest.Wait()
	k.mu.Lock()
	defer k.mu.Unlock()
	if !slices.Equal(k.actions, want) {
		k.t.Errorf("%s: actions %q, want %q", when, k.actions, want)
	}
	k.actions = nil
}

func (k *console) forbid(devices ...string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.forbidden = devices
}

func (k *console) Submit(f *fsmpb.Fact)         { k.facts = append(k.facts, f) }
func (k *console) LastOrdinal() uint64          { return uint64(len(k.facts)) }
func (k *console) AfterApplied(f func(bool))    { f(true) }
func (*console) SubmitRaw(driver.RawEvent) bool { return false }

// recordedState monitors the devices of the recorded PBX, and has no calls.
type recordedState struct{ driver.EmptyState }

func (recordedState) Wanted(device string) bool           { return everybody.Wanted(device) }
func (recordedState) Kind(device string) fsmpb.DeviceKind { return everybody.Kind(device) }
func (recordedState) DN(name string) string               { return everybody.DN(name) }
