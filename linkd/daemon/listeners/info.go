package listeners

import (
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/transport/api/apipb"
)

// clientKinds has the clients of each kind of listener that status counts.
var clientKinds = map[string]activity.Kind{
	"csta_listener":  activity.CSTA,
	"cisco_listener": activity.Cisco,
	"ivr_listener":   activity.IVR,
	"app_listener":   activity.Application,
}

// Describe returns the listeners as status reports them.
func Describe(blocks []Block, v *fsm.State) (all []*apipb.ListenerInfo) {
	for _, b := range blocks {
		kind, ok := clientKinds[b.Kind]
		if !ok {
			continue
		}
		info := &apipb.ListenerInfo{Name: b.Name, Kind: string(kind)}
		for sw := range v.Switches() {
			if slices.Contains(b.Switches, sw.Name) || slices.Contains(b.Switches, auth.AllSwitches) {
				info.Switches = append(info.Switches, sw.Name)
			}
		}
		if o, ok := b.Options.(cstaserver.Options); ok {
			info.LeaderOnly = o.Serve == clients.ServeLeader
		}
		all = append(all, info)
	}
	return all
}
