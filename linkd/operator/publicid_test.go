package operator

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestOperatorNamesACallByNumberOrPublicID(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1000")
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n1", WallMs: 1_800_000_000_000}}})
	p.Watch("1000")
	p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{Type: fsmpb.EventType_DELIVERED, Via: "1000", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1000"}}}})
	v := p.View()
	names := newCallNames()
	number := v.Counters().Call
	if callNumber(v, number) != number || callNumber(v, 1_800_000_000_000_001) != number || names.find(t.Context(), v, "1800000000000001") != number {
		t.Errorf("call %d with the ID %d is not found", number, v.PublicCallID(number))
	}
}
