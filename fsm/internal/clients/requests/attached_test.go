package requests_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestClientsLeaveHalfOfTheAuditLogToOperators(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.In(func(t *machine.Layers) {
		t.Txn.Level = state.LevelControl
		for range admin.MaxActions / 2 {
			t.Operators.Note(&fsmpb.Action{Who: "alice"})
		}
		for range admin.MaxActions/2 + 10 {
			t.Operators.Note(&fsmpb.Action{Who: requests.ClientPrefix + "recorder"})
		}
		t.Operators.Note(&fsmpb.Action{Who: "bob"})
	})
	all := slices.Collect(r.M.View().ActionsAfter(0))
	if len(all) != admin.MaxActions || all[0].Id != 2 || all[admin.MaxActions/2-1].Id != admin.MaxActions/2+11 {
		t.Errorf("%d entries; the first is %v, the clients' first %v", len(all), all[0], all[admin.MaxActions/2-1])
	}
}

// Nodes of the release before do not know these services, and must agree.
func TestNewServicesNeedTheirLevel(t *testing.T) {
	for level, want := range map[uint32]string{state.LevelControl - 1: "serviceNotSupported", state.LevelControl: "invalidCallID"} {
		r := fsmtest.NewStand(t)
		c := r.Connect("a", "n")
		r.Take()
		r.In(func(t *machine.Layers) {
			t.Txn.Level = level
			t.Store.Writers().Switches.Edit(t.Txn.Switches.At("pbx"), func(s *fsmpb.Switch) { s.Protocol = "asterisk" })
			t.Intents.Request(state.Requester{Session: t.Txn.Sessions.At(c.Session)}, &fsmpb.Request{Service: fsmpb.Service_PLAY_MESSAGE, First: &fsmpb.Conn{Call: 9, Device: "9000"}})
		})
		if got := r.Replies(); len(got) != 1 || got[0].Value != want {
			t.Errorf("level %d: %v, want %s", level, got, want)
		}
	}
}
