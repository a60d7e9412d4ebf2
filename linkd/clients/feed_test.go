package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// After a failover, hundreds of clients attach while a T-Server restarts thousands of monitors.
// Decoding a record allocates, so the count of allocations shows whether they read its replies.
func TestRepliesToOtherSessionsAreNotDecoded(t *testing.T) {
	const replies = 20_000 // most of them are kept only in encoded form
	f := newFeatures(t, 0)
	session := f.apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "tserver"}}})
	attachment := f.apply(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: session, Node: "n1", Nonce: "x"}}})
	from := f.feed().Last()
	flood := new(fsmpb.Entry)
	for i := range uint64(replies) {
		flood.Commands = append(flood.Commands, &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
			Session: session, Attachment: attachment, Ordinal: i + 1, Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: 1}},
		}}})
	}
	if _, err := f.machine.ApplyEntry(f.index+1, 1, flood); err != nil {
		t.Fatal(err)
	}
	feed := f.feed()
	l := &Listener{place: Place{Switch: "pbx"}, d: Deps{Replica: stillReplica{m: f.machine}}, dispatcher: newDispatcher()}
	for name, read := range map[string]func(){
		"a connection that is attaching": func() {
			c := &Conn{l: l, out: new(outbox), at: from}
			if c.pump(); c.at != feed.Last() {
				t.Errorf("the connection stopped at %v, want %v", c.at, feed.Last())
			}
		},
		"the index of gaps": func() {
			x := new(Gaps)
			found, err := x.of(feed, subjectOf{session: session}, from, feed.Last())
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
