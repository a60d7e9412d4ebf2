package servers_test

import (
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
	"google.golang.org/protobuf/proto"
)

// pair is a rig whose links l1 and l2 are two Asterisks with the same phones, which issue the same IDs.
type pair struct {
	*linktest.Rig
	east, west *switchsim.Switch
	westPort   *pausingPort
}

func withPair(t *testing.T, test func(t *testing.T, p pair)) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "n1", "n2")
		defer r.Close()
		port, err := r.Net.Listen("west:1")
		if err != nil {
			t.Fatal(err)
		}
		westPort := &pausingPort{Listener: port}
		o := switchsim.Options{Seed: 7, Agents: 12, Queues: 2, Manual: 10}
		o.AMI.Ports, o.AMI.User = []net.Listener{westPort}, "cti"
		west, err := switchsim.New(o)
		if err != nil {
			t.Fatal(err)
		}
		r.Work.Go(func() { _ = west.Run(r.Context) })
		p := pair{r, r.Sim, west, westPort}
		p.editLink("l2", func(l *fsmpb.Link) { l.Address = "west:1" })
		r.Configure("separate_servers", "true")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "sw"}}}}})
		r.Nodes["n1"].Start()
		r.Nodes["n2"].Start()
		r.Begin("n1")
		time.Sleep(2 * time.Second)
		test(t, p)
	})
}

func (p pair) editLink(name string, change func(*fsmpb.Link)) {
	l, _ := p.State().Link(name)
	l = proto.CloneOf(l)
	change(l)
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: l}}})
}

func (p pair) on(server *switchsim.Switch, move switchsim.Move) {
	p.T.Helper()
	if _, err := server.Do(move); err != nil {
		p.T.Fatal(err)
	}
	time.Sleep(time.Second)
}

// talk connects a caller with a device, and returns the call.
func (p pair) talk(server *switchsim.Switch, device string) uint64 {
	p.T.Helper()
	p.on(server, switchsim.Move{Action: "inbound", Device: "+1900555" + device, To: device})
	p.on(server, switchsim.Move{Action: "answer", Device: device})
	d, _ := p.State().Device("sw", device)
	if len(d.Calls) == 0 {
		p.T.Fatalf("%s has no call", device)
	}
	return slices.Max(d.Calls)
}

func (p pair) crash(server *switchsim.Switch, down time.Duration) {
	p.T.Helper()
	if err := server.Break(switchsim.Fault{Kind: "crash", Seconds: down.Seconds(), Restart: true}); err != nil {
		p.T.Fatal(err)
	}
}

// wantCalls requires exactly these live calls, with their servers.
func (p pair) wantCalls(want map[uint64]string) {
	p.T.Helper()
	v, got := p.State(), make(map[uint64]string)
	for c := range v.Calls() {
		got[c.Id] = v.ServerOf(c)
	}
	if !maps.Equal(got, want) {
		p.T.Fatalf("the calls are %v, want %v", got, want)
	}
}

func (p pair) record(call uint64) *fsmpb.CallRecord {
	p.T.Helper()
	for r := range p.State().CallRecords() {
		if r.Id == call {
			return r
		}
	}
	p.T.Fatalf("call %d has no live record", call)
	return nil
}

func (p pair) wantNoGap(calls ...uint64) {
	p.T.Helper()
	for _, call := range calls {
		if p.record(call).Gap {
			p.T.Errorf("call %d has a gap:\n%s", call, p.History(call))
		}
	}
}

func (p pair) ask(refusal string, q *fsmpb.Request) *fsmpb.RequestDone {
	p.T.Helper()
	reply := p.Reply(p.Request(q), 6*time.Second)
	if reply.GetValue() != refusal {
		p.T.Errorf("%v: the response is %v, want %q", q, reply, refusal)
	}
	time.Sleep(time.Second)
	return reply.GetDone()
}

func (p pair) server(link string) *fsmpb.Server {
	sw, _ := p.State().Switch("sw")
	return fsm.ServerNamed(sw, link)
}

func TestLostServerClearsOnlyItsOwnCalls(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east, west, epoch := p.talk(p.east, "1900"), p.talk(p.west, "1900"), p.Epoch()
		p.crash(p.east, 40*time.Second)
		time.Sleep(25 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1", west: "l2"})
		p.ask("networkOutOfService", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: &fsmpb.Conn{Call: east}})
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2"})
		if !strings.Contains(p.History(east), "unsynced") {
			t.Errorf("no record 37205:\n%s", p.History(east))
		}
		time.Sleep(20 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2", p.talk(p.east, "1901"): "l1"})
		p.wantNoGap(west)
		if p.Epoch() != epoch || p.server("l1").Gap {
			t.Errorf("epoch %d follows %d, with server %v", p.Epoch(), epoch, p.server("l1"))
		}
	})
}

func TestRestartedServerEndsItsCallsAtOnce(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.talk(p.east, "1900")
		west := p.talk(p.west, "1900")
		p.crash(p.east, 3*time.Second)
		time.Sleep(12 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2"})
		p.wantNoGap(west)
	})
}

func TestSwitchIsDownOnlyWithoutAnyServer(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.talk(p.east, "1900")
		p.talk(p.west, "1901")
		p.crash(p.east, time.Hour)
		p.crash(p.west, 10*time.Second)
		p.Await(5*time.Second, "the switch is down", func(v *fsm.State) bool { return !linktest.Ready(v) })
		p.Await(20*time.Second, "the switch is up", linktest.Ready)
		time.Sleep(40 * time.Second)
		p.wantCalls(map[uint64]string{p.talk(p.west, "1902"): "l2"})
	})
}

func TestSurvivingServerLosesNoEventWithTheOtherSite(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east, west := p.talk(p.east, "1900"), p.talk(p.west, "1901")
		p.Nodes["n1"].Kill()
		p.on(p.east, switchsim.Move{Action: "hold", Device: "1900"})
		p.crash(p.east, time.Hour)
		p.on(p.west, switchsim.Move{Action: "hold", Device: "1901"})
		p.Nodes["n2"].Lead()
		p.Await(5*time.Second, "failover", linktest.ServedBy("n2"))
		p.wantCalls(map[uint64]string{east: "l1", west: "l2"})
		linktest.Phones{Rig: p.Rig}.Want(east, "+19005551900 connected, 1900 hold")
		linktest.Phones{Rig: p.Rig}.Want(west, "+19005551901 connected, 1901 hold")
		p.AllInLine()
		time.Sleep(35 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2"})
		p.wantNoGap(west)
	})
}

// Link l1 is the carrier, so disabling it also changes the claim.
func TestCallFoundAfterLingerGetsALinkedRecord(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east, west := p.talk(p.east, "1900"), p.talk(p.west, "1901")
		ids := p.record(east).SwitchCallIds
		p.editLink("l1", func(l *fsmpb.Link) { l.Disabled = true })
		time.Sleep(time.Minute)
		p.wantCalls(map[uint64]string{west: "l2"})
		p.editLink("l1", func(l *fsmpb.Link) { l.Disabled = false })
		time.Sleep(5 * time.Second)
		found := p.record(linktest.Phones{Rig: p.Rig}.CallAt("1900", "connected"))
		if found.Continues != east || !slices.Equal(found.SwitchCallIds, ids) || strings.Contains(ids[0], "l1") {
			t.Errorf("record %v does not continue %d with the IDs %q", found, east, ids)
		}
		p.wantNoGap(west)
	})
}

func TestRemovedServerLeavesNoState(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east := p.talk(p.east, "1900")
		p.talk(p.west, "1901")
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: "l2"}}})
		time.Sleep(5 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1"})
		d, _ := p.State().Device("sw", "1000")
		if p.server("l2") != nil || len(d.Views) != 1 || p.State().Note("sw", "l2/position") != nil {
			t.Errorf("the server is %v, and the views are %v", p.server("l2"), d.Views)
		}
	})
}

func TestRequestsGoToTheirCallsServer(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		at := func(call uint64) *fsmpb.Conn { return &fsmpb.Conn{Call: call, Device: "1900"} }
		east, west := p.talk(p.east, "1900"), p.talk(p.west, "1900")
		p.ask("requestIncompatibleWithConnection", &fsmpb.Request{Service: fsmpb.Service_TRANSFER_CALL, First: at(west), Second: at(east)})
		p.ask("", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CONNECTION, First: at(west)})
		preferred := p.ask("", linktest.MakeCall("1901", "1902")).GetConnection().GetCall()
		p.editLink("l2", func(l *fsmpb.Link) { l.Priority = 3 })
		promoted := p.ask("", linktest.MakeCall("1903", "1904")).GetConnection().GetCall()
		p.wantCalls(map[uint64]string{east: "l1", preferred: "l1", promoted: "l2"})
		p.AllInLine()
	})
}

func TestReturningServerGetsTheLastAgentRequest(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		set := func(device, option string) {
			p.ask("", &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: device, Option: option})
		}
		set("1000", "notReady")
		p.editLink("l2", func(l *fsmpb.Link) { l.Disabled = true })
		time.Sleep(5 * time.Second)
		set("1001", "notReady")
		set("1002", "loggedOff")
		before := p.State().Feed().Last()
		p.editLink("l2", func(l *fsmpb.Link) { l.Disabled = false })
		time.Sleep(5 * time.Second)
		_ = p.State().Feed().After(before, func(r *fsm.Record) bool {
			if r.GetAgent() != nil {
				t.Errorf("the return has caused %v", r.GetAgent())
			}
			return true
		})
		for device, want := range map[string]fsmpb.AgentState{"1000": fsmpb.AgentState_AGENT_NOT_READY, "1001": fsmpb.AgentState_AGENT_NOT_READY, "1002": 0} {
			d, _ := p.State().Device("sw", device)
			if len(d.Views) != 2 || d.Views[0].Agent.GetState() != want || d.Views[1].Agent.GetState() != want {
				t.Errorf("%s has the views %v, want %v in both", device, d.Views, want)
			}
		}
	})
}

func TestSecondAddressOfAServerDoublesNoCall(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		p.editLink("l2", func(l *fsmpb.Link) { l.Address = "switch:2" })
		time.Sleep(15 * time.Second)
		call := p.talk(p.east, "1900")
		p.Nodes["n1"].Kill()
		p.Nodes["n2"].Lead()
		time.Sleep(5 * time.Second)
		p.wantCalls(map[uint64]string{call: "l1"})
		if s := p.server("l2"); s.SameAs != "l1" || s.Reachable {
			t.Errorf("the second address is %v", s)
		}
		p.editLink("l1", func(l *fsmpb.Link) { l.Address = "nowhere:1" })
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{call: "l2"})
	})
}

func TestChangingSeparateServersKeepsTheCallsOfTheLinkInUse(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east := p.talk(p.east, "1900")
		p.talk(p.west, "1901")
		p.Configure("separate_servers", "false")
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{east: ""})
		p.Configure("separate_servers", "true")
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1", linktest.Phones{Rig: p.Rig}.CallAt("1901", "connected"): "l2"})
	})
}

// A proxy accepts connections while its server is down.
func TestServerBehindAProxyIsTriedEverySecond(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		proxy, err := p.Net.Listen("proxy:1")
		if err != nil {
			t.Fatal(err)
		}
		defer proxy.Close()
		var attempts atomic.Int64
		go func() {
			for {
				conn, err := proxy.Accept()
				if err != nil {
					return
				}
				attempts.Add(1)
				conn.Close()
			}
		}()
		p.editLink("l2", func(l *fsmpb.Link) { l.Address = "proxy:1" })
		time.Sleep(time.Minute)
		if n := attempts.Load(); n < 100 || n > 200 {
			t.Errorf("two nodes made %d attempts in a minute, want about 120", n)
		}
	})
}
