package fsm

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestClientsLeaveHalfOfTheAuditLogToOperators(t *testing.T) {
	r := newStand(t)
	r.in(func(t *txn) {
		t.level = levelControl
		for range maxActions / 2 {
			t.operators.note(&Action{Who: "alice"})
		}
		for range maxActions/2 + 10 {
			t.operators.note(&Action{Who: byClient + "recorder"})
		}
		t.operators.note(&Action{Who: "bob"})
	})
	all := slices.Collect(r.m.View().ActionsAfter(0))
	if len(all) != maxActions || all[0].Id != 2 || all[maxActions/2-1].Id != maxActions/2+11 {
		t.Errorf("%d entries; the first is %v, the clients' first %v", len(all), all[0], all[maxActions/2-1])
	}
}

// Nodes of the release before do not know these services, and must agree.
func TestNewServicesNeedTheirLevel(t *testing.T) {
	for level, want := range map[uint32]string{levelControl - 1: "serviceNotSupported", levelControl: "invalidCallID"} {
		r := newStand(t)
		c := r.connect("a", "n")
		r.take()
		r.in(func(t *txn) {
			t.level = level
			t.switches.edit(t.switches.at("pbx"), func(s *Switch) { s.Protocol = "asterisk" })
			t.intents.request(asker{session: t.sessions.at(c.session)}, &fsmpb.Request{Service: fsmpb.Service_PLAY_MESSAGE, First: &fsmpb.Conn{Call: 9, Device: "9000"}})
		})
		if got := r.replies(); len(got) != 1 || got[0].Value != want {
			t.Errorf("level %d: %v, want %s", level, got, want)
		}
	}
}
