package report

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestIndexFollowsErasureAndRecoveryAndServesOlderViews(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch}}}}})
	p.Watch("1001")
	call := func() *fsm.State {
		subject := &fsmpb.SwitchConn{Call: fmt.Sprint(p.Ordinal), Device: "1001"}
		for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_CONNECTION_CLEARED} {
			p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: typ, Via: "1001", Subject: subject}}})
		}
		return p.View()
	}
	x := newIndex(grouptest.Switch)
	want := func(when string, v *fsm.State, want string) {
		t.Helper()
		var got string
		all, _ := x.at(t.Context(), v)
		for _, c := range all.calls {
			got += fmt.Sprint(c.number)
		}
		if got != want {
			t.Errorf("%s: calls %q, want %q", when, got, want)
		}
	}
	older := call()
	call()
	want("three calls", call(), "123")
	want("an older view", older, "1")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: &fsmpb.Erase{Switch: grouptest.Switch, Calls: []uint64{2}}}})
	want("after an erasure", call(), "134")
	want("the older view again", older, "1")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n1"}}})
	want("after a recovery", p.View(), "134")
}
