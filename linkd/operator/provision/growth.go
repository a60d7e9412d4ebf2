package provision

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api/apipb"
)

// An export must stay small enough to be restored. Writing one takes seconds in a large centre, so a change
// does that only if an upper bound of its size is above the limit.

// CheckRoom returns an error if storing DNs, given as IDs by switch, would exceed their limit.
// It is cheap, so it comes before all other work.
func CheckRoom(v *fsm.State, planned []*apipb.PlannedDevices) error {
	have, added := v.ProvisionedCount(), 0
	for _, p := range planned {
		for _, id := range p.Ids {
			if d, _ := v.Device(p.Switch, id); !d.GetProvisioned() {
				added++
			}
		}
	}
	return config.CheckDNCount(have, have+added)
}

// CheckGrowth returns an error if the cluster's export could not be restored after put.
func CheckGrowth(v *fsm.State, put *fsmpb.PutDevices) error {
	size := len(WithoutDNs(v).Write()) + storedDNBytes(v)
	for _, d := range put.Devices {
		size += dnOf(d).MaxSize()
	}
	if size <= config.MaxBytes && v.ProvisionedCount()+len(put.Devices) <= config.MaxDNs {
		return nil
	}
	now := Of(v)
	i := slices.IndexFunc(now.Switches, func(s config.Switch) bool { return s.Name == put.Switch })
	if i < 0 {
		return nil
	}
	to := *now
	to.Switches = slices.Clone(now.Switches)
	all := to.Switches[i].Numbers()
	for _, d := range put.Devices {
		all[d.Id] = dnOf(d)
	}
	to.Switches[i].SetNumbers(slices.Collect(maps.Values(all)))
	return to.CheckGrowth(now)
}

// storedDNBytes is an upper bound of what the provisioned DNs add to an export.
func storedDNBytes(v *fsm.State) (size int) {
	for d := range v.Devices("") {
		if d.Provisioned {
			size += dnOf(fsm.SetupOf(d)).MaxSize()
		}
	}
	return size
}
