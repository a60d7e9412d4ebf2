package budget

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestBarAppliesBeforeItIsCommitted(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	sw := &fsmpb.Switch{Name: grouptest.Switch, Protocol: "csta", Settings: []*fsmpb.Option{{Name: "trial", Value: "true"}}}
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: sw}}})
	accounts := Accounts{Node: "n1", View: p.Replica.View}
	a := accounts.Of(sw.Name)
	a.Bar("1000")
	if !a.Barred("1000") || a.Barred("1001") {
		t.Errorf("1000 is barred: %v, and 1001: %v; want only 1000", a.Barred("1000"), a.Barred("1001"))
	}
}
