package servers

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestListOfFollowedCallsCoversOnlyItsServer(t *testing.T) {
	list := Qualify("pbx", &fsmpb.Fact{Body: &fsmpb.Fact_Followed{Followed: new(fsmpb.FollowedCalls)}}).GetFollowed()
	for id, want := range map[string]bool{"pbx/1": true, "pbx/~": true, "pbx0/1": false, "pbx.2/1": false, "pbx-2/1": false, "a/1": false} {
		if got := id >= list.From && id < list.Before; got != want {
			t.Errorf("%v covers %s: %t", list, id, got)
		}
	}
}

func TestSharedConnectionIsQualifiedOnce(t *testing.T) {
	shared := &fsmpb.SwitchConn{Call: "1"}
	f := &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Subject: shared, Connections: []*fsmpb.ListItem{{NewConnection: shared}}}}}
	e := Qualify("east", f).GetCall()
	if e.Subject.Call != "east/1" || e.Connections[0].NewConnection.Call != "east/1" || shared.Call != "1" {
		t.Errorf("%v became %v", f, e)
	}
}
