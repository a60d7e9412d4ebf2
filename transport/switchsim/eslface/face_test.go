package eslface_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/eslface"
)

const subscription = "event plain ALL"

// pipes is a listener whose connections have no buffers.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return nil }
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Accept() (net.Conn, error) {
	if conn := <-p; conn != nil {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// pbx is a running switch on virtual time.
type pbx struct {
	*switchsim.Switch
	t    *testing.T
	port pipes
}

func start(t *testing.T, o switchsim.Options) *pbx {
	p := &pbx{t: t, port: make(pipes)}
	o.ESL.Ports = []net.Listener{p.port}
	var err error
	if p.Switch, err = switchsim.New(o); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- p.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
	return p
}

// do makes moves, each "action device [to]", a second apart.
func (p *pbx) do(moves ...string) {
	p.t.Helper()
	for _, move := range moves {
		f := append(strings.Fields(move), "")
		m := switchsim.Move{Action: f[0], Device: f[1], To: f[2]}
		if m.Action == "agent" {
			m.State = m.To
		}
		if _, err := p.Do(m); err != nil {
			p.t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

// event has an event's headers, and its text under "".
type event map[string]string

func (e event) kind() string {
	if e["Event-Name"] == "CUSTOM" {
		return e["Event-Subclass"]
	}
	return e["Event-Name"]
}

func (e event) number() int {
	n, _ := strconv.Atoi(e["Event-Sequence"])
	return n
}

func parse(text string) event {
	e := event{"": text}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); ok {
			e[name], _ = url.PathUnescape(value)
		}
	}
	return e
}

type client struct {
	net.Conn
	in     *textproto.Reader
	events []event
}

func (p *pbx) connect(commands ...string) *client {
	near, far := net.Pipe()
	p.port <- far
	c := &client{Conn: near, in: textproto.NewReader(bufio.NewReader(near))}
	p.t.Cleanup(func() { c.Close() })
	for _, command := range commands {
		c.ask(command)
	}
	return c
}

// next returns the type and text of a message; both are empty after five silent seconds.
func (c *client) next() (kind, text string) {
	_ = c.SetReadDeadline(time.Now().Add(5 * time.Second))
	h, _ := c.in.ReadMIMEHeader()
	length, _ := strconv.Atoi(h.Get("Content-Length"))
	body := make([]byte, length)
	_, _ = io.ReadFull(c.in.R, body)
	if h.Get("Content-Type") == "text/event-plain" {
		c.events = append(c.events, parse(string(body)))
	}
	return h.Get("Content-Type"), h.Get("Reply-Text") + string(body)
}

func (c *client) ask(command string) string {
	fmt.Fprint(c, command, "\n\n")
	for {
		if kind, text := c.next(); kind != "text/event-plain" && kind != "auth/request" {
			return text
		}
	}
}

// all reads until the switch is silent, and returns all events so far.
func (c *client) all() []event {
	for kind, _ := c.next(); kind != ""; kind, _ = c.next() {
	}
	return c.events
}

// created lists the IDs of the channels in the order of their creation.
func created(events []event) (ids []string) {
	for _, e := range slices.SortedFunc(slices.Values(events), func(a, b event) int { return a.number() - b.number() }) {
		if e.kind() == "CHANNEL_CREATE" {
			ids = append(ids, e["Unique-ID"])
		}
	}
	return ids
}

func TestLoginIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := start(t, switchsim.Options{}).connect()
		if reply := c.ask("auth ClueCon"); reply != "-ERR invalid" {
			t.Errorf("wrong password: %q", reply)
		}
		if kind, _ := c.next(); kind != "text/disconnect-notice" {
			t.Errorf("then came %q", kind)
		}
		c = start(t, switchsim.Options{ESL: eslface.Options{ACL: netip.MustParsePrefix("192.0.2.0/24")}}).connect()
		if kind, _ := c.next(); kind != "text/rude-rejection" {
			t.Errorf("outside the ACL: %q", kind)
		}
	})
}

func TestConnectionsHaveOneOrderWithIrregularNumbers(t *testing.T) {
	for _, threads := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			p := start(t, switchsim.Options{ESL: eslface.Options{Threads: threads, TwoTenants: true}})
			one, two := p.connect("auth secret", subscription), p.connect("auth secret", subscription)
			p.SetRate(2)
			time.Sleep(30 * time.Second)
			p.SetRate(0)
			time.Sleep(2 * time.Minute)
			if !slices.EqualFunc(one.all(), two.all(), func(a, b event) bool { return a[""] == b[""] }) {
				t.Error("the connections received different events")
			}
			count, last, live := map[string]int{}, map[string]int{}, map[string]int{}
			for _, e := range one.events {
				id := e["Unique-ID"]
				for what, is := range map[string]bool{
					"holes": e.number() > last["any"]+1, "steps back": e.number() < last["any"], "swaps": e.kind() == "CHANNEL_CREATE" && last[id] > 0,
					"neighbours": e["variable_domain_name"] == eslface.Neighbour, "early bridges": e.kind() == "CHANNEL_BRIDGE" && e["Answer-State"] == "early",
				} {
					if is {
						count[what]++
					}
				}
				last["any"], last[id] = e.number(), e.number()
				live[id] += map[string]int{"CHANNEL_CREATE": 2, "CHANNEL_HANGUP": -1, "CHANNEL_DESTROY": -1}[e.kind()]
			}
			if count["holes"]*count["steps back"]*count["neighbours"]*count["early bridges"] == 0 || count["swaps"] > 0 != threads {
				t.Errorf("with threads %t: %v", threads, count)
			}
			for id, n := range live {
				if n != 0 {
					t.Errorf("channel %s was not created, hung up and destroyed once each", id)
				}
			}
		})
	}
}

func TestSlowReaderLosesEventsWithoutNotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var o switchsim.Options
		o.Place.QueueFrames = 3
		p := start(t, o)
		slow, sender := p.connect("auth secret", subscription), p.connect("auth secret")
		fence := func(n int) {
			sender.ask(fmt.Sprint("sendevent CUSTOM\nEvent-Subclass: test::fence\nN: ", n))
			time.Sleep(time.Second)
		}
		for n := range 8 {
			fence(n)
		}
		slow.all()
		fence(8)
		got := ""
		for _, e := range slow.all() {
			got += e["N"]
		}
		if got != "01238" { // the first was being written
			t.Errorf("received the fences %s", got)
		}
	})
}

func TestCommandHoldsEventsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		c := p.connect("auth secret", subscription)
		fmt.Fprint(c, "api msleep 2000\n\n")
		p.do("inbound +19005550100 1900")
		if kind, _ := c.next(); kind != "api/response" || len(c.all()) == 0 {
			t.Errorf("received %s first, and %d events", kind, len(c.events))
		}
	})
}

func TestChannelListLagsAndKeepsDeadRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		c := p.connect("auth secret")
		const originate = "api originate {origination_uuid=mine}user/190%d@pbx.example +19005550100 XML pbx.example"
		for _, step := range [][2]string{
			{fmt.Sprintf(originate, 0), "+OK"}, {"api show channels as json", `{"row_count":0}`}, {"api uuid_dump mine", "Unique-ID: mine"},
			{fmt.Sprintf(originate, 1), "-ERR DESTINATION_OUT_OF_ORDER"}, {"api uuid_kill mine", "+OK"}, {"api msleep 1000", "+OK"},
			{"api show channels as json", `"uuid":"mine"`}, {"api uuid_dump mine", "-ERR No such channel!"}, {fmt.Sprintf(originate, 1), "+OK"},
		} {
			if got := c.ask(step[0]); !strings.Contains(got, step[1]) {
				t.Errorf("%s: %q, want %q", step[0], got, step[1])
			}
		}
	})
}

func TestTransferToAnUnknownNumberLosesTheCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		c := p.connect("auth secret", subscription)
		p.do("inbound +19005550100 1900", "answer 1900")
		if got := c.ask("api uuid_transfer " + created(c.all())[0] + " 444 XML pbx.example"); got != "+OK\n" || len(p.ESL().Calls) > 0 {
			t.Errorf("%q; the calls are %v", got, p.ESL().Calls)
		}
	})
}

func TestDirectTransferRingsItsTarget(t *testing.T) {
	for _, steps := range []string{"transfer:1901 XML pbx.example", "execute_extension:1901 XML pbx.example|transfer:1900 XML pbx.example"} {
		synctest.Test(t, func(t *testing.T) {
			p := start(t, switchsim.Options{})
			c := p.connect("auth secret", subscription)
			p.do("inbound +19005550100 1900", "answer 1900")
			phone := created(c.all())[1]
			c.ask("api eval ${uuid_transfer(" + phone + " -bleg ${url_decode('m:|:unbind_meta_app|multiunset:group_confirm_key|" + steps + "')} inline)}")
			p.do("answer 1901")
			if ids := created(c.all()); len(ids) != 3 || !strings.HasPrefix(c.ask("api uuid_dump "+phone), "-ERR") {
				t.Errorf("%s: channels %v, calls %v", steps, ids, p.ESL().Calls)
			}
		})
	}
}

func TestRestartRecoversOnlyBridgedCalls(t *testing.T) {
	for fault, want := range map[*switchsim.Fault]int{{Kind: "crash", Restart: true}: 0, {Kind: "recover"}: 2} {
		synctest.Test(t, func(t *testing.T) {
			p := start(t, switchsim.Options{})
			c := p.connect("auth secret", subscription)
			p.do("inbound +19005550100 1900", "answer 1900", "inbound +19005550101 1901")
			before := c.all()
			if err := p.Break(*fault); err != nil {
				t.Fatal(err)
			}
			c = p.connect("auth secret", subscription)
			if core := c.ask("api global_getvar core_uuid"); core == before[0]["Core-UUID"] || c.ask("api show channels as json") != `{"row_count":0}` {
				t.Errorf("%s: the Core-UUID or the channels have survived", fault.Kind)
			}
			after := c.all()
			if !slices.Equal(created(after), created(before)[:want]) || len(p.ESL().Parties()) != want {
				t.Errorf("%s: created %v, of %v", fault.Kind, created(after), created(before))
			}
			if want > 0 && (after[0]["variable_recovered"] != "true" || after[0]["Answer-State"] != "answered" || after[2].kind() != "CHANNEL_BRIDGE") {
				t.Errorf("recovered with %v", after)
			}
		})
	}
}

func TestRestartFreesAgentsBeforeCallsAreRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		isOffered := func() bool {
			return strings.Contains(p.connect("auth secret").ask("api callcenter_config agent list"), "|Receiving|")
		}
		p.do("inbound +19005550100 6000")
		if !isOffered() {
			t.Fatal("no agent is offered the call")
		}
		if err := p.Break(switchsim.Fault{Kind: "recover"}); err != nil {
			t.Fatal(err)
		}
		if isOffered() {
			t.Error("the agent's state has survived the restart")
		}
	})
}

func TestStatusChangeIsReportedBeforeCallsAreRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		if err := p.Break(switchsim.Fault{Kind: "recover"}); err != nil {
			t.Fatal(err)
		}
		c := p.connect("auth secret", subscription)
		p.do("agent 1000 notReady")
		if events := c.all(); len(events) != 1 || events[0]["CC-Agent-Status"] != "On Break" {
			t.Errorf("got %v, want the status On Break", events)
		}
	})
}

func TestAddedPartyLeavesTheRoomsMembersInIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := start(t, switchsim.Options{})
		c := p.connect("auth secret", subscription)
		p.do("dial 1900 1901", "answer 1901", "join 1900 1902", "join 1900 1903")
		actions := make(map[string]int)
		for _, e := range c.all() {
			actions[e["Action"]]++
		}
		if actions["add-member"] != 4 || actions["del-member"] != 0 {
			t.Errorf("%d members entered the room and %d left, want 4 and 0", actions["add-member"], actions["del-member"])
		}
	})
}
