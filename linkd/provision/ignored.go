package provision

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/userid"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/protocols"
	"github.com/holdline/holdline/linkd/setting"
)

// levelSharedTLS is the feature level from which every node obeys the TLS settings of the switch
// block on every protocol.
const levelSharedTLS = 12

// switchOptions are a switch's settings as they are stored.
func switchOptions(sw *config.Switch) []*fsmpb.Option {
	options := setting.Options(sw)
	if sw.TLSApplied {
		options = append(options, &fsmpb.Option{Name: driver.TLSApplied, Value: "true"})
		slices.SortFunc(options, func(a, b *fsmpb.Option) int { return cmp.Compare(a.Name, b.Name) })
	}
	return options
}

// DeferTLS leaves a file's TLS settings without effect while a node may still ignore them, and
// returns a warning for each such switch.
func DeferTLS(v *fsm.State, file *config.Shared) (warnings []string) {
	for i := range file.Switches {
		if sw := &file.Switches[i]; sw.TLSApplied && v.Level() < levelSharedTLS {
			sw.TLSApplied = false
			warnings = append(warnings, fmt.Sprintf("tls and tls_server_name of switch %q have no effect before version 0.%d: upgrade every node, and apply the file again", sw.Name, levelSharedTLS))
		}
	}
	return warnings
}

// levelClientHabits is the version from which nodes obey the settings that DeferHabits removes.
const levelClientHabits = 13

// DeferHabits removes the settings for vendors' clients from a file while a node may still ignore them,
// and returns a warning for each such switch. A profile sets them in a file that has not changed.
func DeferHabits(v *fsm.State, file *config.Shared) (warnings []string) {
	for i := range file.Switches {
		own := file.Switches[i].CSTA()
		if own == nil || v.Level() >= levelClientHabits {
			continue
		}
		was := *own
		if own.StatusInterval, own.CrossReferences, own.SessionEscapes, own.EscapeReplies = 0, "", false, ""; *own != was {
			warnings = append(warnings, fmt.Sprintf("status_interval, cross_references, session_escapes and escape_replies of switch %q have no effect before version 0.%d: upgrade every node, and apply the file again", file.Switches[i].Name, levelClientHabits))
		}
	}
	return warnings
}

// Ignored lists the settings of a stored switch that have no effect on a node with some files.
func Ignored(v *fsm.State, sw *fsm.Switch, files map[string]string) []config.Ignored {
	one := switchOf(v, sw)
	one.SetFiles(files)
	for d := range v.Aliased(sw.Name, userid.Alias("")) {
		if _, user := userid.Split(d.Aliases); user != "" {
			one.DNs = []config.DN{{Number: d.Id, UserID: user}}
			break
		}
	}
	if protocols.All.Named(sw.Protocol).NoRoutePoints {
		for d := range v.Devices(sw.Name) {
			if d.Kind == fsmpb.DeviceKind_ROUTE_POINT {
				one.DNs = append(one.DNs, config.DN{Number: d.Id, Kind: "route_point"})
				break
			}
		}
	}
	return one.Ignored()
}
