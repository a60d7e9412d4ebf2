package auth

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestOverhearersNeedTheRightAndEveryStation(t *testing.T) {
	p := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel)
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: grouptest.Switch, Devices: []*fsmpb.DeviceSetup{
		{Id: "1001"}, {Id: "1002"}, {Id: "7000", Kind: fsmpb.DeviceKind_ACD},
	}}}})
	may := Overhearers([]Known{{Name: "team", May: []string{"listen"}, DNs: []string{"1001"}}})
	for _, x := range []struct {
		client, other string
		listens, want bool
	}{
		{"team", "5550100", true, true}, {"team", "7000", true, true}, {"team", "1002", true, false}, {"team", "5550100", false, false}, {"deleted", "5550100", true, false},
	} {
		if got := may(p.View(), grouptest.Switch, x.client, x.listens, []string{"1001", x.other}); got != x.want {
			t.Errorf("%+v: %v", x, got)
		}
	}
}
