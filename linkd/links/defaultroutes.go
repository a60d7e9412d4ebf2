package links

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// defaultsEvery is how often the devices are searched for default routes.
const defaultsEvery = time.Second

// defaultRoutes are the route points that have one. The cluster registers for them even if no
// router has, because a switch sends route requests only to a registered application.
type defaultRoutes struct {
	points []string
	found  time.Time
}

func (d *defaultRoutes) of(a *activeLink, v *fsm.State) []string {
	if time.Since(d.found) >= defaultsEvery {
		d.points, d.found = nil, time.Now()
		for p := range v.Devices(a.sw) {
			if p.Kind == fsmpb.DeviceKind_ROUTE_POINT && p.DefaultRoute != "" {
				d.points = append(d.points, p.Id)
			}
		}
	}
	a.wakeAt(d.found.Add(defaultsEvery))
	return d.points
}
