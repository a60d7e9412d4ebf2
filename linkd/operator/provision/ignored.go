package provision

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// switchOptions are a switch's settings as they are stored.
func switchOptions(sw *config.Switch) []*fsmpb.Option {
	options := setting.Options(sw)
	if sw.TLSApplied {
		options = append(options, &fsmpb.Option{Name: driver.TLSApplied, Value: "true"})
		slices.SortFunc(options, func(a, b *fsmpb.Option) int { return cmp.Compare(a.Name, b.Name) })
	}
	return options
}

// Ignored lists the settings of a stored switch that have no effect on a node with some files.
func Ignored(v *fsm.State, sw *fsm.Switch, files map[string]string) []config.Ignored {
	one := switchOf(v, sw)
	one.SetFiles(files)
	for d := range v.Aliased(sw.Name, xsiusers.Alias("")) {
		if _, user := xsiusers.Split(d.Aliases); user != "" {
			one.DNs = []config.DN{{Number: d.Id, UserID: user}}
			break
		}
	}
	if drivers.All.Named(sw.Protocol).NoRoutePoints {
		for d := range v.Devices(sw.Name) {
			if d.Kind == fsmpb.DeviceKind_ROUTE_POINT {
				one.DNs = append(one.DNs, config.DN{Number: d.Id, Kind: "route_point"})
				break
			}
		}
	}
	return one.Ignored()
}
