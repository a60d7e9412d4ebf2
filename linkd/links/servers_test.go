package links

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
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
	"google.golang.org/protobuf/proto"
)

// pair is a rig whose links l1 and l2 are two Asterisks with the same phones, which issue the same IDs.
type pair struct {
	*rig
	east, west *switchsim.Switch
}

func withPair(t *testing.T, test func(t *testing.T, p pair)) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, asterisk, "n1", "n2")
		defer r.close()
		port, err := r.net.Listen("west:1")
		if err != nil {
			t.Fatal(err)
		}
		o := switchsim.Options{Options: model.Options{Seed: 7, Agents: 12, Queues: 2, Manual: 10}}
		o.AMI.Ports, o.AMI.User = []net.Listener{port}, "cti"
		west, err := switchsim.New(o)
		if err != nil {
			t.Fatal(err)
		}
		r.work.Go(func() { _ = west.Run(r.ctx) })
		p := pair{r, r.sim, west}
		p.editLink("l2", func(l *fsmpb.Link) { l.Address = "west:1" })
		r.configure("separate_servers", "true")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: "sw"}}}}})
		r.nodes["n1"].start()
		r.nodes["n2"].start()
		r.begin("n1")
		time.Sleep(2 * time.Second)
		test(t, p)
	})
}

func (p pair) editLink(name string, change func(*fsmpb.Link)) {
	l, _ := p.state().Link(name)
	l = proto.CloneOf(l)
	change(l)
	p.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: l}}})
}

func (p pair) on(server *switchsim.Switch, move switchsim.Move) {
	p.t.Helper()
	if _, err := server.Do(move); err != nil {
		p.t.Fatal(err)
	}
	time.Sleep(time.Second)
}

// talk connects a caller with a device, and returns the call.
func (p pair) talk(server *switchsim.Switch, device string) uint64 {
	p.t.Helper()
	p.on(server, switchsim.Move{Action: "inbound", Device: "+1900555" + device, To: device})
	p.on(server, switchsim.Move{Action: "answer", Device: device})
	d, _ := p.state().Device("sw", device)
	if len(d.Calls) == 0 {
		p.t.Fatalf("%s has no call", device)
	}
	return slices.Max(d.Calls)
}

func (p pair) crash(server *switchsim.Switch, down time.Duration) {
	p.t.Helper()
	if err := server.Break(switchsim.Fault{Kind: "crash", Seconds: down.Seconds(), Restart: true}); err != nil {
		p.t.Fatal(err)
	}
}

// wantCalls requires exactly these live calls, with their servers.
func (p pair) wantCalls(want map[uint64]string) {
	p.t.Helper()
	v, got := p.state(), make(map[uint64]string)
	for c := range v.Calls() {
		got[c.Id] = v.ServerOf(c)
	}
	if !maps.Equal(got, want) {
		p.t.Fatalf("the calls are %v, want %v", got, want)
	}
}

func (p pair) record(call uint64) *fsmpb.CallRecord {
	p.t.Helper()
	for r := range p.state().CallRecords() {
		if r.Id == call {
			return r
		}
	}
	p.t.Fatalf("call %d has no live record", call)
	return nil
}

func (p pair) wantNoGap(calls ...uint64) {
	p.t.Helper()
	for _, call := range calls {
		if p.record(call).Gap {
			p.t.Errorf("call %d has a gap:\n%s", call, p.history(call))
		}
	}
}

func (p pair) ask(refusal string, q *fsmpb.Request) *fsmpb.RequestDone {
	p.t.Helper()
	reply := p.reply(p.request(q), 6*time.Second)
	if reply.GetValue() != refusal {
		p.t.Errorf("%v: the response is %v, want %q", q, reply, refusal)
	}
	time.Sleep(time.Second)
	return reply.GetDone()
}

func (p pair) server(link string) *fsmpb.Server {
	sw, _ := p.state().Switch("sw")
	return fsm.ServerNamed(sw, link)
}

func TestLostServerClearsOnlyItsOwnCalls(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east, west, epoch := p.talk(p.east, "1900"), p.talk(p.west, "1900"), p.epoch()
		p.crash(p.east, 40*time.Second)
		time.Sleep(25 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1", west: "l2"})
		p.ask("networkOutOfService", &fsmpb.Request{Service: fsmpb.Service_CLEAR_CALL, First: &fsmpb.Conn{Call: east}})
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2"})
		if !strings.Contains(p.history(east), "unsynced") {
			t.Errorf("no record 37205:\n%s", p.history(east))
		}
		time.Sleep(20 * time.Second)
		p.wantCalls(map[uint64]string{west: "l2", p.talk(p.east, "1901"): "l1"})
		p.wantNoGap(west)
		if p.epoch() != epoch || p.server("l1").Gap {
			t.Errorf("epoch %d follows %d, with server %v", p.epoch(), epoch, p.server("l1"))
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
		p.await(5*time.Second, "the switch is down", func(v *fsm.State) bool { return !ready(v) })
		p.await(20*time.Second, "the switch is up", ready)
		time.Sleep(40 * time.Second)
		p.wantCalls(map[uint64]string{p.talk(p.west, "1902"): "l2"})
	})
}

func TestSurvivingServerLosesNoEventWithTheOtherSite(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		east, west := p.talk(p.east, "1900"), p.talk(p.west, "1901")
		p.nodes["n1"].kill()
		p.on(p.east, switchsim.Move{Action: "hold", Device: "1900"})
		p.crash(p.east, time.Hour)
		p.on(p.west, switchsim.Move{Action: "hold", Device: "1901"})
		p.nodes["n2"].lead()
		p.await(5*time.Second, "failover", servedBy("n2"))
		p.wantCalls(map[uint64]string{east: "l1", west: "l2"})
		phones{p.rig}.want(east, "+19005551900 connected, 1900 hold")
		phones{p.rig}.want(west, "+19005551901 connected, 1901 hold")
		p.allInLine()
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
		found := p.record(phones{p.rig}.callAt("1900", "connected"))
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
		p.must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteLink{DeleteLink: &fsmpb.DeleteLink{Name: "l2"}}})
		time.Sleep(5 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1"})
		d, _ := p.state().Device("sw", "1000")
		if p.server("l2") != nil || len(d.Views) != 1 || p.state().Note("sw", "l2/position") != nil {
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
		preferred := p.ask("", makeCall("1901", "1902")).GetConnection().GetCall()
		p.editLink("l2", func(l *fsmpb.Link) { l.Priority = 3 })
		promoted := p.ask("", makeCall("1903", "1904")).GetConnection().GetCall()
		p.wantCalls(map[uint64]string{east: "l1", preferred: "l1", promoted: "l2"})
		p.allInLine()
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
		before := p.state().Feed().Last()
		p.editLink("l2", func(l *fsmpb.Link) { l.Disabled = false })
		time.Sleep(5 * time.Second)
		_ = p.state().Feed().After(before, func(r *fsm.Record) bool {
			if r.GetAgent() != nil {
				t.Errorf("the return has caused %v", r.GetAgent())
			}
			return true
		})
		for device, want := range map[string]fsmpb.AgentState{"1000": fsmpb.AgentState_AGENT_NOT_READY, "1001": fsmpb.AgentState_AGENT_NOT_READY, "1002": 0} {
			d, _ := p.state().Device("sw", device)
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
		p.nodes["n1"].kill()
		p.nodes["n2"].lead()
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
		p.configure("separate_servers", "false")
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{east: ""})
		p.configure("separate_servers", "true")
		time.Sleep(10 * time.Second)
		p.wantCalls(map[uint64]string{east: "l1", phones{p.rig}.callAt("1901", "connected"): "l2"})
	})
}

// A proxy accepts connections while its server is down.
func TestServerBehindAProxyIsTriedEverySecond(t *testing.T) {
	withPair(t, func(t *testing.T, p pair) {
		proxy, err := p.net.Listen("proxy:1")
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
