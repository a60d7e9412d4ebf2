package drill

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// situations are played one at a time on a real Asterisk. Each wait also runs a resync.
var situations = []struct {
	name string
	play func(*switchboard)
}{
	{"voicemail", func(s *switchboard) {
		a := s.pbx.Station("1010").Call("*97")
		a.Becomes("up")
		s.has("*97 connected, 1010 connected")
		a.HangUp()
	}},
	{"pickup-by-replaces", func(s *switchboard) {
		a, b := s.trunk(0).Call("1010"), s.pbx.Station("1010").Rings()
		s.has("1010 alerting, 5550100 connected")
		c := s.pbx.Station("1012").Replace(b)
		c.Becomes("up")
		a.Becomes("up")
		s.has("1012 connected, 5550100 connected")
		a.HangUp()
	}},
	{"pickup-by-code", func(s *switchboard) {
		a, _ := s.trunk(2).Call("1010"), s.pbx.Station("1010").Rings()
		s.has("1010 alerting, 5550102 connected")
		s.pbx.Station("1012").Call("*81010").Becomes("up")
		s.has("1012 connected, 5550102 connected")
		a.HangUp()
	}},
	{"anonymous-callers-in-a-room", func(s *switchboard) {
		legs := []*asterisktest.Leg{s.pbx.Station("1010").Call("8001")}
		legs[0].Becomes("up")
		s.has("1010 connected, 8001 connected")
		trunk, want := s.trunk(4), "1010 connected"
		defer func(number string) { trunk.Number = number }(trunk.Number)
		trunk.Number = "anonymous"
		for _, party := range []string{", anonymous connected", ", anonymous-* connected"} {
			legs, want = append(legs, trunk.Call("8001")), want+party
			s.has(want)
		}
		legs[1].HangUp()
		s.has("1010 connected, anonymous-* connected")
		legs[2].HangUp()
		s.has("1010 connected")
		legs[0].HangUp()
	}},
	{"anonymous-callers-transferred", func(s *switchboard) {
		trunk, phone := s.trunk(4), s.pbx.Station("1010")
		defer func(number string) { trunk.Number = number }(trunk.Number)
		trunk.Number = "anonymous"
		a, first := trunk.Call("1010"), phone.Rings()
		first.Take()
		a.Becomes("up")
		s.has("1010 connected, anonymous connected")
		first.Hold(true)
		second, c := phone.Call("1012"), s.pbx.Station("1012").Rings()
		c.Take()
		second.Becomes("up")
		first.Transfer("", second)
		first.Becomes("over")
		s.has("1012 connected, anonymous connected")
		c.Hold(true)
		trunk.Call("1012")
		d := s.pbx.Station("1012").Rings()
		d.Take()
		s.has("1012 connected, anonymous connected", "1012 hold, anonymous connected")
		c.HangUp()
		d.HangUp()
	}},
	{"deflect-to-nowhere", func(s *switchboard) {
		a, _ := s.trunk(1).Call("1010"), s.pbx.Station("1010").Rings()
		call := s.has("1010 alerting, 5550101 connected")
		deflect := func(to string) error {
			return s.ask("DeflectCall", fmt.Sprintf("<callToBeDiverted><callID>%d</callID><deviceID>1010</deviceID></callToBeDiverted><newDestination>%s</newDestination>", call, to))
		}
		if err := deflect("4444"); err == nil || !strings.Contains(err.Error(), "invalidDestination") {
			s.t.Errorf("deflected to an unknown extension: %v", err)
		}
		s.has("1010 alerting, 5550101 connected")
		if err := deflect("1012"); err != nil {
			s.t.Error(err)
		}
		s.pbx.Station("1012").Rings().Take()
		a.Becomes("up")
		s.has("1012 connected, 5550101 connected")
		if err := s.ask("ClearConnection", fmt.Sprintf("<connectionToBeCleared><callID>%d</callID><deviceID>5550101</deviceID></connectionToBeCleared>", call)); err != nil {
			s.t.Error(err)
		}
	}},
	{"transfer-into-empty-queue", func(s *switchboard) {
		phone := s.pbx.Station("1010")
		a, b := s.trunk(2).Call("1010"), phone.Rings()
		b.Take()
		a.Becomes("up")
		b.Hold(true)
		c := phone.Call("7001")
		s.has("1010 connected, 7001 queued", "1010 hold, 5550102 connected")
		b.Transfer("", c)
		call := s.has("5550102 connected, 7001 queued")
		agent := func(state string) error {
			return s.ask("SetAgentState", "<device>1011</device><requestedAgentState>"+state+"</requestedAgentState><group>7001</group>")
		}
		if err := agent("loggedOn"); err != nil {
			s.t.Error(err)
		}
		s.pbx.Station("1011").Rings().Take()
		if s.has("1011 connected, 5550102 connected") != call {
			s.t.Error("the caller reached the agent in another call")
		}
		if err := agent("loggedOff"); err != nil {
			s.t.Error(err)
		}
		a.HangUp()
	}},
	{"agent-login-two-calls", func(s *switchboard) {
		agent := s.pbx.Station("1014").Call("*60")
		agent.Becomes("up")
		// AgentLogin answers, and waits up to 500 ms for media. Until then the call to *60 exists.
		s.until("the agent is logged in", func() bool {
			log, err := s.pbx.VerboseLog()
			return err == nil && strings.Contains(log, "Agent '2001' logged in")
		})
		for i := range 2 {
			s.has()
			a := s.trunk(i).Call("7002")
			s.has(fmt.Sprintf("1014 connected, 555010%d connected", i))
			a.HangUp()
		}
		s.has()
		agent.HangUp()
	}},
	{"members-reloaded", func(s *switchboard) {
		if err := s.pbx.ReloadMembers(s.ctx, "1000", "1001", "1002", "1013"); err != nil {
			s.t.Fatal(err)
		}
		state := func(dn string) error {
			return s.ask("SetAgentState", "<device>"+dn+"</device><requestedAgentState>notReady</requestedAgentState><group>7000</group>")
		}
		s.until("1013 is an agent", func() bool { return state("1013") == nil })
		if state("1003") == nil {
			s.t.Error("1003 is still an agent")
		}
	}},
}

// Single situations from the field, each with the calls that the nodes must have.
func TestRealAsteriskSituations(t *testing.T) {
	program := os.Getenv("ASTERISK")
	if program == "" {
		t.Skip("ASTERISK names no Asterisk")
	}
	s := newSwitchboard(t, program)
	for _, x := range situations {
		t.Log(x.name)
		x.play(s)
		s.has()
	}
	fences := func() int {
		log, err := s.pbx.VerboseLog()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(log, "HOLDLINE_FENCE")
	}
	before := fences()
	if s.pace(5 * time.Second); before == 0 || fences()-before > 2 {
		t.Errorf("fences in the verbose log: %d, and %d more while idle", before, fences()-before)
	}
	s.nothingRepaired()
}

func (s *switchboard) trunk(i int) *asterisktest.Phone {
	return s.pbx.Phones[s.site.Trunks[i].Endpoint]
}

func (s *switchboard) ask(service, children string) error {
	return s.tservers[0].Ask(s.ctx, service, children)
}

func (s *switchboard) until(what string, ok func() bool) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, 15*time.Second)
	defer cancel()
	for !ok() {
		if sleep(limit, 100*time.Millisecond) != nil {
			s.t.Fatalf("not in time: %s", what)
		}
	}
}

// has waits until a node has exactly these calls, and checks that a resync leaves them. It returns
// the ID of one. A device that ends in -* stands for any suffix.
func (s *switchboard) has(want ...string) (id uint64) {
	s.t.Helper()
	var got []string
	matches := func() bool {
		got = nil
		calls, err := AllCalls(s.ctx, s.operator())
		for _, c := range calls {
			var parts []string
			for _, p := range c.Parties {
				if name, _, ok := strings.Cut(p.Device, "-"); ok {
					p.Device = name + "-*"
				}
				parts = append(parts, p.Device+" "+p.State)
			}
			slices.Sort(parts)
			got, id = append(got, strings.Join(parts, ", ")), c.Id
		}
		slices.Sort(got)
		return err == nil && slices.Equal(got, want)
	}
	defer func() {
		if !slices.Equal(got, want) {
			s.t.Fatalf("calls %q, want %q", got, want)
		}
	}()
	s.until("the calls", matches)
	s.pace(400 * time.Millisecond)
	s.resync()
	matches()
	return id
}
