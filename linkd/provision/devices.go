package provision

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/userid"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// dnOf converts a stored device to its block in a file.
func dnOf(d *fsmpb.DeviceSetup) config.DN {
	aliases, user := userid.Split(d.Aliases)
	return config.DN{
		Number: d.Id, Kind: strings.ToLower(d.Kind.String()), Aliases: aliases, UserID: user, ServiceFrom: strings.ToLower(strings.TrimPrefix(d.ServiceFrom.String(), "FROM_")),
		OwnerClients: d.OwnerClients, Site: d.Site, DefaultRoute: d.DefaultRoute, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs, DisplayName: d.DisplayName,
	}
}

// CheckDevice returns the warnings that apply would give for a device, or an error if its
// block in an export would be too large to restore.
func CheckDevice(d *fsmpb.DeviceSetup) (warnings []string, err error) {
	const worstExpansion = 8 // a control character is written as \u0000
	dn := dnOf(d)
	if proto.Size(d)*worstExpansion > config.MaxDNBytes && dn.Size() > config.MaxDNBytes {
		return nil, fmt.Errorf("the settings of one DN are limited to %d KiB", config.MaxDNBytes>>10)
	}
	return dn.Warnings(), nil
}

// CheckRoom returns an error if storing DNs, given as IDs by switch, would exceed their limit.
// Unlike CheckGrowth it is cheap, so it comes before all other work.
func CheckRoom(v *fsm.State, planned []*apipb.PlannedDevices) error {
	have, added := 0, 0
	for d := range v.Devices("") {
		if d.Provisioned {
			have++
		}
	}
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
	to.Switches[i].SetNumbers(all)
	return to.CheckGrowth(now)
}
