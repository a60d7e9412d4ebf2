package asterisk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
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
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/transport/ami"
)

// host is a scripted Asterisk without calls, and the links of one node to it. It needs a synctest bubble.
type host struct {
	t      *testing.T
	shared sync.Map

	mu      sync.Mutex
	peers   []chan string
	actions map[string]int // by name
	mute    bool           // it responds to nothing
	// respond returns the further headers of a response. It may be nil.
	respond func(action *ami.Message) string
	slow    int // the seconds that the channel list takes
}

func newHost(t *testing.T) *host { return &host{t: t, actions: make(map[string]int)} }

func (h *host) locked(f func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f()
}

func (h *host) count(action string) (n int) {
	h.locked(func() { n = h.actions[action] })
	return n
}

func (h *host) dial(context.Context, string) (net.Conn, error) {
	time.Sleep(time.Millisecond)
	here, there := net.Pipe()
	out := make(chan string, 1024) // an empty text is a pause
	out <- "Asterisk Call Manager/11.0.0\r\n"
	h.locked(func() { h.peers = append(h.peers, out) })
	go func() {
		for text := range out {
			if text == "" {
				time.Sleep(time.Second)
				text = "\r\n"
			}
			_, _ = io.WriteString(there, text)
		}
	}()
	go func() {
		in := ami.NewReader(there)
		for m, err := in.Read(); err == nil; m, err = in.Read() {
			h.locked(func() { h.obey(m, out) })
		}
		h.locked(func() { h.peers = slices.DeleteFunc(h.peers, func(x chan string) bool { return x == out }) })
		close(out)
	}()
	return here, nil
}

func (h *host) obey(m *ami.Message, out chan<- string) {
	h.actions[m.Get("Action")]++
	response, event := "Success", ""
	switch action := m.Get("Action"); {
	case h.mute:
		return
	case m.Get("Secret") == "wrong":
		response = "Error\r\nMessage: Authentication failed"
	case action == "Login":
		event = "Event: FullyBooted\r\nTimestamp: 1.000000\r\n\r\n"
	case action == "Setvar":
		event = fmt.Sprintf("Event: VarSet\r\nVariable: %s\r\nValue: %s\r\n\r\n", m.Get("Variable"), m.Get("Value"))
	case action == "Status":
		for range h.slow {
			out <- ""
		}
	}
	if h.respond != nil {
		response += "\r\n" + h.respond(m)
	}
	out <- fmt.Sprintf("Response: %s\r\nActionID: %s\r\nValue: prohib\r\n\r\n%s", response, m.Get("ActionID"), event)
}

// play sends events in one burst.
func (h *host) play(events ...*ami.Message) {
	var text bytes.Buffer
	for _, m := range events {
		for _, x := range m.Headers {
			text.WriteString(x.Key + ": " + x.Value + "\r\n")
		}
		text.WriteString("\r\n")
	}
	h.locked(func() {
		for _, out := range h.peers {
			out <- text.String()
		}
	})
	synctest.Wait()
}

func (h *host) link(sw, password string) *driver.Link {
	return &driver.Link{
		Name: sw, Switch: sw, Address: "pbx:5038", Logger: hclog.NewNullLogger(), State: newCentre(), Shared: &h.shared, Dial: h.dial,
		Password: func() (string, error) { return password, nil }, MaxOutstanding: 8,
	}
}

// tenant is an active link and its sink.
type tenant struct {
	conn  *Conn
	facts []*fsmpb.Fact
	stall chan struct{} // if set, facts wait for it
}

func (h *host) open(l *driver.Link) *tenant {
	ctx, cancel := context.WithTimeout(h.t.Context(), 2*time.Second)
	defer cancel()
	conn, err := open(ctx, l)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(conn.Close)
	x := &tenant{conn: conn.(*Conn)}
	conn.SetSink(x)
	return x
}

func (h *host) tenant(sw string) *tenant {
	defer synctest.Wait()
	return h.open(h.link(sw, "secret"))
}

func (x *tenant) LastOrdinal() uint64          { return uint64(len(x.facts)) }
func (x *tenant) AfterApplied(f func(bool))    { f(true) }
func (*tenant) SubmitRaw(driver.RawEvent) bool { return false }

func (x *tenant) Submit(f *fsmpb.Fact) {
	if x.stall != nil {
		<-x.stall
	}
	x.facts = append(x.facts, f)
}

func (x *tenant) pause() (resume func()) {
	x.conn.WithEventLock(func() { x.stall = make(chan struct{}) })
	return func() {
		close(x.stall)
		synctest.Wait()
	}
}

// events returns the facts of events, without their checkpoints.
func (x *tenant) events() (lines []string) {
	x.conn.WithEventLock(func() {
		for _, f := range x.facts {
			if f.Event != "" {
				lines = append(lines, fmt.Sprint(f.Event, f.GetCall(), f.GetAgent()))
			}
		}
	})
	return lines
}

// flood is more events than an inbox holds.
func flood() []*ami.Message {
	return slices.Repeat([]*ami.Message{{Headers: []ami.Header{{Key: "Event", Value: "VarSet"}}}}, maxInbox+1<<13)
}

func TestTenantsShareAConnectionOnlyWithTheSameLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		acme, beta := h.tenant("acme"), h.tenant("beta")
		tunnelled, second := h.link("delta", "secret"), h.link("acme", "secret")
		tunnelled.Via = "n2"
		second.Addresses, second.Own = []string{second.Address, second.Address}, 1
		h.open(tunnelled)
		h.open(second)
		alone := h.open(h.link("gamma", "other"))
		setUp, clearing := new(traffic).call(0, 2)
		h.play(setUp...)
		acme.conn.Close()
		h.play(clearing...)
		if n := h.count("Login"); n != 4 {
			t.Errorf("%d logins, want 4", n)
		}
		if got, want := beta.events(), alone.events(); !slices.Equal(got, want) || len(got) <= len(acme.events()) {
			t.Errorf("the remaining tenant has\n%s", differing(got, want))
		}
		if got := beta.conn.Info().Facts; got != beta.LastOrdinal() {
			t.Errorf("the tenant counts %d facts, want %d", got, beta.LastOrdinal())
		}
		beta.conn.Close()
		synctest.Wait()
		if len(h.peers) != 3 {
			t.Errorf("%d connections are open, want 3", len(h.peers))
		}
	})
}

func TestStalledTenantDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, g := newHost(t), new(traffic)
		acme, beta := h.tenant("acme"), h.tenant("beta")
		resume := acme.pause()
		h.play(slices.Concat(g.call(0, 2))...)
		time.Sleep(2 * silence.Limit)
		oneCall := beta.events()
		resume()
		if got := acme.events(); len(got) == 0 || !slices.Equal(got, oneCall) {
			t.Errorf("after a stall the tenant has\n%s", differing(got, oneCall))
		}

		resume = acme.pause()
		h.play(slices.Concat(g.call(0, 2))...)
		var results []error
		_ = acme.conn.barrier(func(err error) { results = append(results, err) })
		time.Sleep(maxStall)
		h.play(flood()...)
		h.play(slices.Concat(g.call(0, 2))...)
		resume()
		if err := acme.conn.Err(); err != driver.ErrStalled || len(results) != 1 || results[0] == nil {
			t.Errorf("the link with a full inbox ended with %v, and its fence with %v", err, results)
		}
		if n := len(beta.events()); n != 3*len(oneCall) || beta.conn.Err() != nil {
			t.Errorf("the other link has %d events, want %d, and the error %v", n, 3*len(oneCall), beta.conn.Err())
		}
	})
}

func TestFullInboxAloneEndsNoLink(t *testing.T) {
	for neighbours, stall := range []time.Duration{2 * silence.Limit, maxStall / 2} {
		synctest.Test(t, func(t *testing.T) {
			h := newHost(t)
			acme := h.tenant("acme")
			for range neighbours {
				h.tenant("beta")
			}
			resume := acme.pause()
			setUp, clearing := new(traffic).call(0, 1)
			h.play(setUp...)
			h.play(append(flood(), clearing...)...)
			time.Sleep(stall)
			resume()
			if acme.conn.Err() != nil || len(acme.events()) == 0 || len(acme.conn.Model.Calls) > 0 {
				t.Errorf("%d neighbours: error %v, calls %v", neighbours, acme.conn.Err(), acme.conn.Model.Calls)
			}
		})
	}
}

func TestTenantWithAnotherLinkLeavesASilentConnectionAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		acme, beta := h.tenant("acme"), h.tenant("beta")
		h.locked(func() { h.mute = true })
		time.Sleep(4 * time.Second)
		acme.conn.Capabilities().Silence.OtherResponded(0, time.Hour)
		time.Sleep(4 * time.Second)
		if acme.conn.Err() != driver.ErrSilent || beta.conn.Err() != nil || beta.conn.Info().Silent == 0 {
			t.Errorf("the links have the errors %v and %v", acme.conn.Err(), beta.conn.Err())
		}
		h.locked(func() { h.mute = false })
		if h.tenant("acme").conn.server == beta.conn.server {
			t.Error("the new link shares the silent connection")
		}
	})
}

func TestHangThatDropsAHeartbeatIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		acme := h.tenant("acme")
		watch := acme.conn.Capabilities().Silence
		h.locked(func() { h.mute = true })
		time.Sleep(8 * time.Second)
		watch.NoneResponds()
		h.locked(func() { h.mute = false })
		watch.Scouted(silence.Scout{Works: true})
		h.tenant("beta") // its barrier is an event
		<-acme.conn.Done()
		if !slices.ContainsFunc(acme.facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() }) {
			t.Errorf("the link ended without a gap: %v", acme.conn.Err())
		}
	})
}

func TestSilentConnectionEndsAllTenants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		acme, beta := h.tenant("acme"), h.tenant("beta")
		h.locked(func() { h.mute = true })
		time.Sleep(silence.Limit + 2*beat)
		if acme.conn.Err() != driver.ErrSilent || beta.conn.Err() != driver.ErrSilent {
			t.Errorf("the links ended with %v and %v", acme.conn.Err(), beta.conn.Err())
		}
		h.locked(func() { h.mute = false })
		h.tenant("acme")
		if n := h.count("Login"); n != 2 {
			t.Errorf("%d logins, want 2", n)
		}
	})
}

func TestRestartAfterMissingPermissionsLogsInAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		for _, x := range []*tenant{h.tenant("acme"), h.tenant("beta")} {
			x.conn.deaf.is.Store(true)
			x.conn.Close()
			h.tenant(x.conn.o.Switch)
		}
		if h.count("Login") != 2 || len(h.peers) != 1 {
			t.Errorf("%d logins and %d connections, want 2 and 1", h.count("Login"), len(h.peers))
		}
	})
}

func TestTenantsShareAFailedLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		var attempts sync.WaitGroup
		for i := range 3 {
			attempts.Go(func() {
				_, err := open(t.Context(), h.link(fmt.Sprint(i), "wrong"))
				if !errors.Is(err, driver.ErrDenied) {
					t.Errorf("tenant %d: %v", i, err)
				}
			})
		}
		attempts.Wait()
		if n := h.count("Login"); n != 1 {
			t.Errorf("%d logins, want 1", n)
		}
	})
}

// The lists outlast connect_timeout, the heartbeat's limit, and the time for which they serve a resync.
func TestSlowListsAreSharedAndEndNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		h.slow = 12
		acme := h.tenant("acme")
		var attempts sync.WaitGroup
		for i := range 5 {
			attempts.Go(func() { h.open(h.link(fmt.Sprint(i), "secret")) })
		}
		attempts.Wait()
		for _, dn := range []string{"100000", "100001", "100002"} {
			done := make(chan bool, 1)
			acme.conn.Snapshot(dn, driver.SnapshotOptions{Fresh: true}, func(ok bool) { done <- ok })
			if !<-done {
				t.Fatalf("no snapshot of %s: %v", dn, acme.conn.Err())
			}
		}
		if n := h.count("Status"); n > 4 {
			t.Errorf("%d readings, want one for the first link, two for the others and one for the resync", n)
		}
	})
}

func TestBarrierMovesOnlyItsOwnSwitchsCheckpoint(t *testing.T) {
	for _, x := range []struct {
		tag   string
		moves bool
	}{{barrierTagOf("acme"), true}, {barrierTagOf("beta"), false}, {"", true}} {
		l := newHost(t).link("acme", "")
		marker := new(traffic).message("VarSet", "Variable", ami.Fence, "Value", "abc-1"+x.tag)
		if newConn(l, new(Settings)).movesCheckpoint(marker) != x.moves {
			t.Errorf("want %+v", x)
		}
	}
}

// Nodes receive different bursts, and must still derive the same facts with the same event IDs.
func TestSkippedStepsChangeNoFact(t *testing.T) {
	g := new(traffic)
	caller := g.create("PJSIP/100000-00000001", "", "100000", "Ring")
	g.send("Newstate", &leg{id: caller.id, name: caller.name, linked: caller.id, number: caller.number, state: "Up"})
	g.send("QueueCallerJoin", caller, "Queue", "7000")
	g.send("QueueCallerLeave", caller, "Queue", "7000") // starts a timer
	for i := range 100 {
		g.serial += 50
		g.send("Newexten", caller)
		g.send("VarSet", caller, "Variable", "DEPTH")
		if i == 80 {
			g.send("VarSet", caller, "Variable", "__ticket", "Value", "42")
		}
	}
	run := func(burst int) (events []string, notes map[string]string) {
		synctest.Test(t, func(t *testing.T) {
			h := newHost(t)
			h.tenant("beta")
			l := h.link("acme", "secret")
			l.Options = []*fsmpb.Option{{Name: "ami_variables", Value: "ticket"}}
			acme := h.open(l)
			for some := range slices.Chunk(g.events, burst) {
				h.play(some...)
			}
			events, notes = acme.events(), acme.conn.Model.Notes()
		})
		return events, notes
	}
	want, wantNotes := run(1)
	got, notes := run(len(g.events))
	if len(want) < 4 || !slices.Equal(got, want) || !maps.Equal(notes, wantNotes) {
		t.Errorf("a burst has %d of %d events:\n%s", len(got), len(want), differing(got, want))
	}
}

func TestTooLongEventIsAGapUnlessItIsTheDialplans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHost(t)
		acme := h.tenant("acme")
		long := ami.Header{Key: "Value", Value: strings.Repeat("x", 100<<10)}
		for _, x := range []struct {
			event string
			gap   bool
		}{{"VarSet", false}, {"UserEvent", false}, {"Hangup", true}} {
			h.play(&ami.Message{Headers: []ami.Header{{Key: "Event", Value: x.event}, {Key: "Variable", Value: "BODY"}, long}})
			gap := slices.ContainsFunc(acme.facts, func(f *fsmpb.Fact) bool { return f.GetLost().GetMissed() })
			if gap != x.gap || acme.conn.Err() != nil {
				t.Errorf("%s: gap %t, and the link has the error %v", x.event, gap, acme.conn.Err())
			}
		}
	})
}
