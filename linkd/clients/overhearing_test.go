package clients

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestOverhearersNeedTheRightAndEveryStation(t *testing.T) {
	f := newFeatures(t, 1024)
	f.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
		{Id: "1001"}, {Id: "1002"}, {Id: "7000", Kind: fsmpb.DeviceKind_ACD},
	}}}})
	may := Overhearers([]Known{{Name: "team", May: []string{"listen"}, DNs: []string{"1001"}}})
	for _, x := range []struct {
		client, other string
		listens, want bool
	}{
		{"team", "5550100", true, true}, {"team", "7000", true, true}, {"team", "1002", true, false}, {"team", "5550100", false, false}, {"deleted", "5550100", true, false},
	} {
		if got := may(f.machine.View(), "pbx", x.client, x.listens, []string{"1001", x.other}); got != x.want {
			t.Errorf("%+v: %v", x, got)
		}
	}
}
