package daemon

import (
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/transport/api/apipb"
)

// linkInfos describes a node's links for the operator API.
func linkInfos(nodeID string, manager *links.Manager) (out []*apipb.LinkInfo) {
	for _, l := range manager.Status() {
		var broken []*apipb.BrokenAssumption
		for _, b := range manager.BrokenAssumptions(l.Name) {
			broken = append(broken, &apipb.BrokenAssumption{Name: b.Name, Text: strings.ToValidUTF8(b.Text, "?"), Todo: b.Remedy})
		}
		loginError := ""
		if err := manager.LoginError(l.Name); err != nil {
			loginError = strings.ToValidUTF8(err.Error(), "?")
		}
		out = append(out, &apipb.LinkInfo{
			Name: l.Name, Switch: l.Switch, Node: nodeID, Site: l.Site, Address: l.Address, Via: l.Via, Priority: l.Priority,
			State: string(l.State), Epoch: l.Epoch, SinceMs: l.Since.UnixMilli(), SystemStatus: l.SystemStatus,
			InFlight: uint32(l.InFlight), Facts: l.Facts, Requests: l.Requests, Monitors: uint32(l.Monitors),
			RoundTripUs: l.RoundTrip.Microseconds(), SilentMs: l.Silent.Milliseconds(),
			Standby: string(l.Standby), Covered: uint64(l.Covered), CoversAll: l.CoversAll,
			LastError: strings.ToValidUTF8(l.LastError, "?"), FailedMs: unixMilliOrZero(l.Failed),
			Losses: l.Losses, Mismatches: l.Mismatches, BrokenAssumptions: broken, LoginError: loginError,
			Matched: l.Matched, Differed: l.Differed, Missing: l.Missing, Difference: l.Difference, DifferenceAtMs: unixMilliOrZero(l.DifferenceAt),
		})
	}
	return out
}

func unixMilliOrZero(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
