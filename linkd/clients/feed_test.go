package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
)

// reply puts n replies to a new session into the feed, after the position that it returns.
func (f *features) reply(n uint64) (session uint64, from fsm.Position) {
	session = f.apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "tserver"}}})
	attachment := f.apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: session, Node: "n1", Nonce: "x"}}})
	from = f.feed().Last()
	flood := new(fsmpb.Entry)
	for i := range n {
		flood.Commands = append(flood.Commands, &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: session, Attachment: attachment, Ordinal: i + 1, Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: 1}},
		}}})
	}
	f.index++
	if _, err := f.machine.ApplyEntry(f.index, 1, flood); err != nil {
		f.t.Fatal(err)
	}
	return session, from
}

func TestLagCountsOnlyWhatMayConcernTheClient(t *testing.T) {
	f := newFeatures(t, 0)
	_, from := f.reply(500)
	conn := func(sw string) *Conn {
		return &Conn{l: &Listener{place: Place{Switch: sw}, o: Options{QueueRecords: 100}}, feed: feedReader{cursor: cursor{from, f.feed().Total() - 500}}}
	}
	own, other := conn("pbx"), conn("other")
	if lag := own.lag(f.feed()); lag != 0 {
		t.Errorf("a lag of %d behind another session's replies, want 0", lag)
	}
	f.happen(100)
	if lag, foreign := own.lag(f.feed()), other.lag(f.feed()); lag <= 100 || foreign != 0 {
		t.Errorf("after 200 events the lag is %d, and %d on another switch; want over 100 and 0", lag, foreign)
	}
}

// After a failover, hundreds of clients attach while a T-Server restarts thousands of monitors.
// Decoding a record allocates, so the count of allocations shows whether they read its replies.
func TestRepliesToOtherSessionsAreNotDecoded(t *testing.T) {
	const replies = 20_000 // most of them are kept only in encoded form
	f := newFeatures(t, 0)
	session, from := f.reply(replies)
	feed := f.feed()
	l := &Listener{place: Place{Switch: "pbx"}, d: Deps{Replica: stillReplica{m: f.machine}}, dispatcher: newDispatcher()}
	for name, read := range map[string]func(){
		"a connection that is attaching": func() {
			c := &Conn{l: l, out: new(outbox), feed: feedReader{cursor: cursor{at: from}}}
			if c.readFeed(); c.feed.at != feed.Last() {
				t.Errorf("the connection stopped at %v, want %v", c.feed.at, feed.Last())
			}
		},
		"the index of gaps": func() {
			x := new(Gaps)
			found, err := x.of(feed, fsm.SessionSubject(session), from, feed.Last())
			if x.forget.Stop(); err != nil || len(found) != replies {
				t.Errorf("the index has %d replies (%v), want %d", len(found), err, replies)
			}
		},
	} {
		if allocations := testing.AllocsPerRun(1, read); allocations > replies/20 {
			t.Errorf("%s allocated %.0f times for %d replies to another session", name, allocations, replies)
		}
	}
}

// A thousand desktops that lag after a failover must not each decode the events of all the others.
func TestEventsOfOtherDevicesAreNotDecoded(t *testing.T) {
	const events = 20_000 // most of them are kept only in encoded form
	f := newFeatures(t, 0)
	from := f.feed().Last()
	f.happen(events / 2)
	f.reply(0)
	feed := f.feed()
	l := &Listener{place: Place{Switch: "pbx"}, d: Deps{Replica: stillReplica{m: f.machine}}, dispatcher: newDispatcher()}
	catchUp := func(c *Conn) {
		c.l, c.out, c.feed.at = l, new(outbox), from
		if c.readFeed(); c.feed.at != feed.Last() {
			t.Errorf("the connection stopped at %v, want %v", c.feed.at, feed.Last())
		}
	}
	for name, read := range map[string]func(){
		"a connection that is attaching": func() { catchUp(new(Conn)) },
		"the wait for an attachment": func() {
			s := &Session{c: &Conn{l: l}, nonce: "x"}
			if number, err := s.findAttachment(feed, from); number == 0 || err != nil {
				t.Errorf("the attachment was not found: %v", err)
			}
		},
		"a desktop": func() {
			c := &Conn{Session: Session{attachment: attachment.State{Phase: attachment.Active}, ID: 1, monitors: newMonitors()}}
			c.Session.monitors.put(&Monitor{Xref: 1, Device: "1002"})
			catchUp(c)
		},
		"the index of gaps": func() {
			x := new(Gaps)
			found, err := x.of(feed, fsm.DeviceSubject("pbx", "1000"), from, feed.Last())
			if x.forget.Stop(); err != nil || len(found) != events/2 {
				t.Errorf("the index has %d events of a device (%v), want %d", len(found), err, events/2)
			}
		},
	} {
		if allocations := testing.AllocsPerRun(1, read); allocations > events/20 {
			t.Errorf("%s allocated %.0f times for %d events", name, allocations, events)
		}
	}
}
