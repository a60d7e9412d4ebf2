package drill

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// An Asterisk under traffic, whose leader is killed: the truths are equal, calls keep their IDs,
// and nothing had to be made up for, as the next leader has heard every event.
func TestAsterisk(t *testing.T) {
	onlyInSoak(t)
	onVirtualTime(t, SceneOptions{Protocol: Asterisk, Rate: times(30.0, 10), Seed: 41}, func(t *testing.T, s *stage) {
		for i := range times(20, 1) {
			if err := sleep(s.ctx, alignTime); err != nil { // a younger standby cannot fill the gap
				t.Fatal(err)
			}
			var dead *Process
			s.breakLeader(fmt.Sprintf("kill %d", i+1), func(p *Process) { p.Kill(); dead = p }, 20)
			s.restart(dead)
		}
		if n := madeUp(t, s.Cluster); n != 0 {
			t.Errorf("%d parties were not as events had said", n)
		}
	})
}

// A real Asterisk with a FreePBX-style dialplan and aliases, SIP phones that call, hold, transfer and
// wait in a queue, and a cluster that is resynced and whose leader is killed again and again; at last Asterisk itself. After each, the phones, every node and
// every T-Server say the same of every call, and no node had to make up for an event.
// A T-Server and an application receive what they do from a control node that never fails.
//
// make test-asterisk runs it; ASTERISK is the program, KILLS how many leaders die (20), and
// CALLS_PER_SECOND the traffic (5).
func TestRealAsterisk(t *testing.T) {
	program := os.Getenv("ASTERISK")
	if program == "" {
		t.Skip("ASTERISK names no Asterisk")
	}
	s := newSwitchboard(t, program)
	kills, rate := fromEnvironment("KILLS", 20), max(1, fromEnvironment("CALLS_PER_SECOND", 5))
	control := startControlNode(s.ctx, t, s.cluster, s.options, []string{s.pbx.AMI}, slices.Concat(s.site.Stations, []string{"7000"}))
	s.traffic(rate)
	s.judge("before anything is killed")
	for i := range kills {
		leader, err := s.cluster.Leader(s.ctx)
		if err != nil {
			t.Fatal(err)
		}
		s.resync()
		leader.Kill()
		if _, err := s.cluster.Leader(s.ctx); err != nil {
			t.Fatal(err)
		}
		s.pace(time.Second)
		s.judge(fmt.Sprintf("leader %d killed", i+1))
		if err := leader.Start(); err != nil {
			t.Fatal(err)
		}
		if err := leader.WaitReady(s.ctx); err != nil {
			t.Fatal(err)
		}
		s.pace(2 * time.Second) // what its connection begins with may be ahead of the log
	}
	s.nothingRepaired()
	s.stop() // in the middle of their calls
	if s.judge("nobody does anything"); len(s.talks) == 0 {
		t.Error("no call is up when Asterisk is killed")
	}
	control.compare(s.ctx)
	s.pbx.Kill()
	if err := s.pbx.Start(s.ctx); err != nil {
		t.Fatal(err)
	}
	s.talks = nil // the phones haven't noticed, but their calls are over
	s.same("Asterisk killed")
	for _, c := range s.tservers {
		if r := c.Report(); r.FaultN > 0 || r.Events == 0 {
			t.Errorf("%s: %d events, %d repeated; faults: %q", c.Name(), r.Events, r.Repeats, r.Faults)
		}
	}
}

// switchboard is a PBX with people at its phones, a cluster that watches it, and T-Servers.
type switchboard struct {
	t        *testing.T
	ctx      context.Context
	site     asterisktest.Site
	pbx      *asterisktest.PBX
	options  SceneOptions
	cluster  *Cluster
	tservers []*tserver.TServer
	stop     context.CancelFunc // of the people

	board sync.RWMutex // held by who does something at a phone; all of it: nobody does
	mu    sync.Mutex
	free  []*asterisktest.Phone
	talks []*talk
	count int
}

// talk is one call as the people in it know it.
type talk struct{ legs []*asterisktest.Leg }

func newSwitchboard(t *testing.T, program string) *switchboard {
	s := &switchboard{t: t}
	limit, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	t.Cleanup(cancel)
	s.ctx = limit
	s.site = asterisktest.Site{Queue: "sales", Endpoints: make(map[string]string), Apps: make(map[string]string)}
	aliases := "dn \"7000\" {\n    kind    = \"acd\"\n    aliases = [\"sales\"]\n  }\n"
	for i := range 24 {
		dn := strconv.Itoa(1000 + i)
		s.site.Stations = append(s.site.Stations, dn)
		switch {
		case i%2 == 1:
			s.site.Endpoints[dn] = "desk-" + dn
		case i%8 == 0:
			s.site.Apps[dn] = "99" + dn
		}
		if alias := s.site.Endpoints[dn] + s.site.Apps[dn]; alias != "" {
			aliases += fmt.Sprintf("  dn %q {\n    aliases = [%q]\n  }\n", dn, alias)
		}
	}
	for i := range 16 { // named, numeric, chan_sip, and one that sends 183
		name := fmt.Sprintf("trunk%04d", 100+i)
		if i%4 == 1 {
			name = fmt.Sprintf("48%04d", 100+i)
		}
		s.site.Trunks = append(s.site.Trunks, asterisktest.Trunk{Endpoint: name, Number: fmt.Sprintf("555%04d", 100+i), ChanSIP: i%4 == 2})
	}
	stations := s.site.Stations
	var err error
	if s.pbx, err = asterisktest.NewSite(program, s.site, t.Fatalf); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.pbx.Close)
	if err := s.pbx.Start(s.ctx); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	own, err := fixture.AsteriskSettings(dir, asterisktest.User, asterisktest.Secret)
	if err != nil {
		t.Fatal(err)
	}
	s.options = SceneOptions{Linkd: linkd, Dir: dir, Agents: len(stations), Serve: "any", Listeners: []string{"tservers"}, Settings: own + aliases, Apps: true}
	if s.cluster, err = newCluster(s.options, []string{s.pbx.AMI}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.cluster.Stop()
		if t.Failed() {
			(&stage{t: t}).showLogs(dir)
		}
	})
	if err := s.cluster.Start(s.ctx); err != nil {
		t.Fatal(err)
	}
	var addresses []string
	for _, n := range s.cluster.Nodes {
		addresses = append(addresses, n.CSTA["tservers"])
	}
	pair := new(tserver.Pair)
	clients, end := context.WithCancel(s.ctx)
	var running sync.WaitGroup
	t.Cleanup(func() { end(); running.Wait() })
	for i := range 2 {
		c := tserver.New(tserver.Options{Name: fmt.Sprintf("tserver%d", i+1), Pair: pair, Links: addresses, Devices: slices.Concat(stations, []string{"7000"}),
			Logger: hclog.New(&hclog.LoggerOptions{Name: "tserver", Output: t.Output(), Level: hclog.Info})})
		s.tservers = append(s.tservers, c)
		running.Go(func() { c.Run(clients) })
		if err := c.WaitSynced(s.ctx); err != nil {
			t.Fatal(err)
		}
	}
	for _, id := range stations[:4] { // agents take what comes
		s.pbx.Station(id).Ring = func(l *asterisktest.Leg) { l.Take() }
	}
	for _, id := range stations[4:] {
		s.free = append(s.free, s.pbx.Station(id))
	}
	for i := range s.site.Trunks {
		s.trunk(i).EarlyMedia = i%4 == 3
		s.free = append(s.free, s.trunk(i))
	}
	return s
}

// traffic has people call, so many calls a second, until stop.
func (s *switchboard) traffic(perSecond int) {
	ctx, stop := context.WithCancel(s.ctx)
	var people sync.WaitGroup
	s.stop = func() { stop(); people.Wait() }
	s.t.Cleanup(s.stop)
	people.Go(func() {
		for sleep(ctx, time.Second/time.Duration(perSecond)) == nil {
			people.Go(func() { s.person(ctx) })
		}
	})
	s.pace(2 * time.Second)
}

func (s *switchboard) pace(d time.Duration) { _ = sleep(s.ctx, d) }

// take takes a free phone from the list, of those inside or outside; nil: all are busy.
func (s *switchboard) take(outside bool) *asterisktest.Phone {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, p := range s.free {
		if strings.HasPrefix(p.Number, "555") == outside {
			s.free = slices.Delete(s.free, i, i+1)
			return p
		}
	}
	return nil
}

// person makes one call from its beginning to its end, and does something in it.
func (s *switchboard) person(ctx context.Context) {
	var phones []*asterisktest.Phone
	take := func(outside bool) *asterisktest.Phone {
		p := s.take(outside)
		if p != nil {
			phones = append(phones, p)
		}
		return p
	}
	defer func() {
		s.mu.Lock()
		s.free = append(s.free, phones...)
		s.mu.Unlock()
	}()
	// do is something that happens at once as far as a comparison sees it.
	do := func(f func()) bool {
		if ctx.Err() != nil || sleep(ctx, time.Duration(50+rand.IntN(500))*time.Millisecond) != nil {
			return false
		}
		s.board.RLock()
		defer s.board.RUnlock()
		f()
		return true
	}
	kind := rand.IntN(7) // 1 is internal; 5 and 6 go out, and 6 is transferred by its caller
	from, to, third := take(kind != 1 && kind < 5), take(kind >= 5), take(false)
	if from == nil || to == nil || third == nil {
		return
	}
	now := new(talk)
	is := func(legs ...*asterisktest.Leg) {
		s.mu.Lock()
		defer s.mu.Unlock()
		now.legs = legs
	}
	var a, b, c *asterisktest.Leg
	if !do(func() {
		s.mu.Lock()
		s.talks = append(s.talks, now)
		s.count++
		s.mu.Unlock()
		if kind == 4 {
			a = from.Call("7000")
			a.Becomes("up")
			is(a)
			return
		}
		a, b = from.Call(to.Number), to.Rings()
		is(a, b)
	}) {
		return
	}
	end := func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.talks = slices.DeleteFunc(s.talks, func(x *talk) bool { return x == now })
	}
	if kind == 4 { // an agent answers by itself: nothing of it is compared while it rings
		do(func() {})
		s.board.RLock()
		a.HangUp()
		a.Becomes("over")
		end()
		s.board.RUnlock()
		return
	}
	do(func() { b.Take(); a.Becomes("up") })
	switch kind {
	case 0:
		do(func() { b.Hold(true) })
		do(func() { b.Hold(false) })
	case 2, 6:
		do(func() {
			if kind == 6 {
				a, b = b, a
			}
			b.Transfer(third.Number, nil)
			c = third.Rings()
			b.HangUp() // a phone does not wait for the NOTIFY, which a loaded Asterisk may not send before the answer
			is(a, c)
		})
		do(func() { c.Take(); c.Becomes("up"); b = c })
	case 3:
		second := new(talk)
		do(func() {
			b.Hold(true)
			x := to.Call(third.Number)
			c = third.Rings()
			c.Take()
			x.Becomes("up")
			second.legs = []*asterisktest.Leg{x, c}
			s.mu.Lock()
			s.talks = append(s.talks, second)
			s.mu.Unlock()
		})
		do(func() {
			if len(second.legs) == 0 {
				return
			}
			b.Transfer("", second.legs[0])
			b.Becomes("over")
			second.legs[0].Becomes("over")
			s.mu.Lock()
			now.legs = []*asterisktest.Leg{a, c}
			s.talks = slices.DeleteFunc(s.talks, func(x *talk) bool { return x == second })
			s.mu.Unlock()
			b = c
		})
	}
	do(func() {
		x, y := a, b
		if rand.IntN(2) == 0 {
			x, y = b, a
		}
		x.HangUp()
		x.Becomes("over")
		y.Becomes("over")
		end()
	})
}

// judge compares the truths while nobody does anything.
func (s *switchboard) judge(when string) {
	s.t.Helper()
	s.board.Lock()
	defer s.board.Unlock()
	s.same(when)
}

var partStates = map[string]string{"calling": "connected", "ringing": "alerting", "up": "connected", "held": "hold"}

// same waits until the nodes and the T-Servers say what the phones do.
func (s *switchboard) same(when string) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, 15*time.Second)
	defer cancel()
	for {
		calls, wrong := s.compare()
		if len(wrong) == 0 {
			s.t.Logf("%s: %d calls so far; %d live ones are the same at the phones, on %d nodes and at the T-Servers", when, s.count, calls, len(s.cluster.Operators()))
			return
		}
		if sleep(limit, 50*time.Millisecond) != nil {
			s.t.Fatalf("%s: the truths differ:\n%s", when, strings.Join(wrong, "\n"))
		}
	}
}

func (s *switchboard) compare() (calls int, wrong []string) {
	var truth []string
	at := map[string][]string{}
	s.mu.Lock()
	for _, x := range s.talks {
		var parts []string
		for _, l := range x.legs {
			device, state := l.Where()
			parts = append(parts, device+" "+partStates[state])
			at[device] = append(at[device], partStates[state])
		}
		slices.Sort(parts)
		truth = append(truth, strings.Join(parts, ", "))
	}
	s.mu.Unlock()
	slices.Sort(truth)
	for id, node := range s.cluster.Operators() {
		held, err := AllCalls(s.ctx, node)
		if err != nil {
			return 0, []string{err.Error()}
		}
		var is []string
		for _, c := range held {
			var parts []string
			agent := false
			for _, p := range c.Parties {
				agent = agent || p.Device == "7000" || p.Device < "1004"
				parts = append(parts, p.Device+" "+p.State)
			}
			if slices.Sort(parts); agent { // what the queue did with it is its own affair
				parts = slices.DeleteFunc(parts, func(p string) bool { return p < "1004" || strings.HasPrefix(p, "7000") })
			}
			is = append(is, strings.Join(parts, ", "))
		}
		if slices.Sort(is); !slices.Equal(is, truth) {
			wrong = append(wrong, fmt.Sprintf("node %s: %s\nphones:  %s", id, strings.Join(is, " | "), strings.Join(truth, " | ")))
		}
	}
	for _, c := range s.tservers {
		told := map[string][]string{}
		for _, p := range c.Told() {
			if p.Device >= "1004" && p.Device < "2000" {
				told[p.Device] = append(told[p.Device], p.State)
			}
		}
		for d := range at {
			slices.Sort(at[d])
			slices.Sort(told[d])
			if !strings.HasPrefix(d, "555") && !slices.Equal(at[d], told[d]) {
				wrong = append(wrong, fmt.Sprintf("%s was told that %s is %v, and it is %v", c.Name(), d, told[d], at[d]))
			}
			delete(told, d)
		}
		for d, states := range told {
			if len(states) > 0 {
				wrong = append(wrong, fmt.Sprintf("%s was told that %s is %v, and it has no call", c.Name(), d, states))
			}
		}
	}
	return len(truth), wrong
}

func (s *switchboard) operator() (node apipbconnect.OperatorClient) {
	for _, node = range s.cluster.Operators() {
		break
	}
	return node
}

// resync has every device compared with Asterisk's lists, which must change nothing.
func (s *switchboard) resync() {
	s.t.Helper()
	stream, err := s.operator().Resync(s.ctx, connect.NewRequest(&apipb.ResyncRequest{Switch: "pbx"}))
	if err != nil {
		s.t.Fatal(err)
	}
	defer stream.Close()
	for stream.Receive() {
		if p := stream.Msg(); p.Finished && (p.Cleared+p.Found+p.Unsynced != 0 || p.Error != "") {
			s.t.Errorf("resync: %v", p)
		}
	}
	if err := stream.Err(); err != nil {
		s.t.Fatal(err)
	}
}

// nothingRepaired checks that no node found a difference between Asterisk's events and its lists.
func (s *switchboard) nothingRepaired() {
	s.t.Helper()
	if n := madeUp(s.t, s.cluster); n != 0 {
		s.t.Errorf("%d times a node held something else than Asterisk said: events were lost", n)
	}
	for _, p := range s.cluster.Nodes {
		if log, _ := os.ReadFile(p.Log); strings.Contains(string(log), "lists contradict") {
			s.t.Errorf("node %s: Asterisk's lists contradicted its events", p.ID)
		}
	}
}

// madeUp is how often a node wrote that a party was not as events had said.
func madeUp(t *testing.T, c *Cluster) (n int) {
	t.Helper()
	for _, p := range c.Nodes {
		log, err := os.ReadFile(p.Log)
		if err != nil {
			t.Fatal(err)
		}
		n += strings.Count(string(log), "number=37205")
	}
	return n
}
