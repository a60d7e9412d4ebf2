package clients

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
)

// stillReplica is a state that changes only when the test applies a command.
type stillReplica struct {
	Replica
	m *fsm.Machine
}

func (r stillReplica) View() *fsm.State { return r.m.View() }

func TestDispatcherWakesOnlyTheConcerned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := fsm.New()
		l := &Listener{place: Place{Switch: "pbx"}, d: Deps{Replica: stillReplica{m: m}}, dispatcher: newDispatcher()}
		apply := func(c *fsmpb.Command) uint64 {
			t.Helper()
			r, err := m.ApplyEntry(m.View().Index()+1, 1, &fsmpb.Entry{Commands: []*fsmpb.Command{c}})
			if err != nil || r[0].Err != nil {
				t.Fatal(err, r)
			}
			return r[0].ID
		}
		claim := &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "l", Node: "n", Term: 1}}}
		apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}})
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx"}}}})
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "l", Switch: "pbx"}}}})
		epoch, ordinal := apply(claim), uint64(0)
		event := func(device int) {
			ordinal++
			apply(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: &fsmpb.Fact{
				Link: "l", Epoch: epoch, Ordinal: ordinal, Body: &fsmpb.Fact_Private{Private: &fsmpb.PrivateEvent{Via: fmt.Sprint(device)}},
			}}})
		}
		var conns []*Conn
		park := func(c *Conn) bool { return c.awaitFeed(nil, l.termsOf(m.View())) != nil }
		parkAll := func() {
			for _, c := range conns {
				c.feed.unpark(l.dispatcher)
				c.feed.at, c.feed.seq = m.View().Feed().Last(), m.View().Feed().Total()
			}
			for _, c := range conns {
				if !park(c) {
					t.Fatal("an idle connection did not park")
				}
			}
		}
		woken := func() (list []int) {
			l.dispatcher.pass(l)
			for i, c := range conns {
				select {
				case <-c.feed.parking.woken:
					list = append(list, i)
				default:
				}
			}
			return list
		}
		for i := range 100 {
			c := &Conn{l: l, out: new(outbox)}
			c.Session.attachment.Phase, c.Session.ID, c.Session.monitors = attachment.Active, uint64(i+1), newMonitors()
			c.Session.monitors.put(&Monitor{Xref: 1, Device: fmt.Sprint(i)})
			if i%2 == 1 {
				c.Session.requests.await(1, Request{Name: "MonitorStart"})
			}
			conns = append(conns, c)
		}
		parkAll()
		event(7)
		before := m.View().Feed()
		event(9)
		event(9)
		if got := woken(); !slices.Equal(got, []int{7, 9}) {
			t.Errorf("woken: %v, want 7 and 9", got)
		}
		if conns[9].feed.unpark(l.dispatcher); conns[9].feed.at != before.Last() || conns[9].feed.seq != before.Total() {
			t.Errorf("reads on after %v, want %v: just before its first event", conns[9].feed.at, before.Last())
		}
		if park(conns[9]) {
			t.Error("a connection parked with unread events")
		}
		conns[1].feed.unpark(l.dispatcher)
		conns[1].feed.at, conns[1].feed.seq = before.Last(), before.Total()
		if !conns[1].skip() || conns[1].feed.seq != m.View().Feed().Total() || conns[9].skip() {
			t.Error("a connection must skip other devices' events, and none of its own")
		}
		if conns[0].feed.unpark(l.dispatcher); conns[0].feed.at != m.View().Feed().Last() {
			t.Errorf("a connection without events reads on after %v, want the end of the feed", conns[0].feed.at)
		}
		for name, change := range map[string]func(){
			"a change of link": func() { apply(claim) },
			"the time limit":   func() { time.Sleep(maxParked) },
		} {
			parkAll()
			if change(); len(woken()) != len(conns) {
				t.Errorf("%s did not wake all connections", name)
			}
		}
	})
}
