package ctl

import (
	"context"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
)

// With a shared channel set, a failover on BroadWorks rests on the server sending events again. Holdline
// can neither time nor prove that, so its figures get a note.

// broadWorksIn returns the names of the BroadWorks switches.
func broadWorksIn(status *apipb.StatusResponse) (names []string) {
	for _, sw := range status.GetSwitches() {
		if sw.Protocol == "broadworks" {
			names = append(names, sw.Name)
		}
	}
	return names
}

// noteRedelivery qualifies the times and gaps of failovers, if the cluster has a BroadWorks.
func (c *cmd) noteRedelivery(ctx context.Context, s *screen) {
	status, _ := c.api.Status(ctx, &apipb.StatusRequest{Local: true}) // the figures are of use without the note
	names := broadWorksIn(status)
	if len(names) == 0 {
		return
	}
	s.gap()
	s.linef("note: these figures measure the cluster, not BroadWorks (%s). With a shared channel set, events sent to a", strings.Join(names, ", "))
	s.linef("lost node or XSP can wait for the server's notification timeout of 2 to 30 s. linkctl gaps lists dropped ones.")
}

// isUnproven is true for a standby on BroadWorks that claims cover, but has compared no event.
func isUnproven(status *apipb.StatusResponse, l *apipb.LinkInfo) bool {
	return l.Covered > 0 && l.Matched+l.Differed+l.Missing == 0 && slices.Contains(broadWorksIn(status), l.Switch)
}

func explainUnproven(s *screen) {
	s.gap()
	s.linef("unproven: the standby has compared no event. With a shared channel set it receives none, and a failover")
	s.linef("depends on BroadWorks sending events again. See docs/guides/broadworks.md#failover.")
}
