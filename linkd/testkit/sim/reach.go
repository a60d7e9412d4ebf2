package sim

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// This file has the times, devices and nodes that the causes of the table's exceptions reach.

const (
	// listedGap is the subject of promise.NoLoss for the switch's list of gaps, as opposed to a monitor's events.
	listedGap = "list of gaps"
	// repairTime bounds the time from a claim to the last reconstructed event, which can wait for its call's identity.
	repairTime = 7 * time.Second
	// registerTime bounds the time from a claim until the switch knows the router again.
	registerTime = time.Second
)

// period is a time with its ends. A zero end is no limit.
type period struct{ from, to time.Time }

// earliestLoss is the time of the oldest event that may still have been on its way at the first fault.
func (s *situation) earliestLoss() time.Time {
	return s.firstFault().Add(-inFlight - s.lag - s.o.userSpread())
}

func fromFirstFault(s *situation, a *promise.Allowance) { a.From = s.earliestLoss() }

// claimsSinceFault returns the times at which a link became active after the first fault.
func (s *situation) claimsSinceFault() []time.Time {
	return slices.DeleteFunc(slices.Clone(s.claims), s.firstFault().After)
}

// untilLastRepair ends once the last link to become active has been resynced. Without a claim, nothing may be lost.
func untilLastRepair(s *situation) []period {
	claims := s.claimsSinceFault()
	if len(claims) == 0 {
		return nil
	}
	last := claims[len(claims)-1]
	for _, x := range s.struck { // a fault can hold the resync up
		if x.to.After(last) && !x.from.After(last.Add(repairTime)) {
			last = x.to
		}
	}
	return []period{{s.earliestLoss(), last.Add(repairTime + s.lag + s.o.userSpread())}}
}

// untilSecondClaim is untilLastRepair for a loss that only a second change of leader or link can cause.
func untilSecondClaim(s *situation) []period {
	if len(s.claimsSinceFault()) < 2 && len(s.elections) < 2 {
		return nil
	}
	return untilLastRepair(s)
}

// aroundClaims reaches the callers who wait from the end of a link until the next one has the route registration.
func aroundClaims(s *situation) (all []period) {
	for _, claim := range s.claims {
		p := period{claim, claim.Add(registerTime + failoverTrips*2*s.o.Delay + s.e.heldFor())}
		if claim.After(s.firstFault()) {
			p.from = s.firstFault()
		}
		all = append(all, p)
	}
	return all
}

// whileResponsesCanBeLost reaches the requests that were under way when a leader, its link or the switch failed.
func whileResponsesCanBeLost(s *situation) (all []period) {
	around := func(t time.Time) period { return period{t, t.Add(5*time.Millisecond + 2*s.o.Delay)} }
	for _, end := range s.linkEnds {
		all = append(all, around(end))
	}
	for _, x := range s.struck {
		switch {
		case !s.mayLoseResponses(x.Fault):
		case kinds[x.Kind].sudden:
			all = append(all, around(x.from))
		case s.e.only(SwitchPause, SwitchUnreachable) && s.o.Protocol != BroadWorks: // later requests are held
			all = append(all, period{x.from, x.from.Add(noticedSilence)})
		default:
			all = append(all, period{x.from, x.to.Add(kinds[x.Kind].maxPause)})
		}
	}
	return all
}

// mayLoseResponses reports whether a fault strikes the switch, or a node that has led in the episode.
func (s *situation) mayLoseResponses(f Fault) bool {
	switch f.Kind {
	case SlowResponse, SwitchPause, SwitchUnreachable, SwitchSiteCut, SwitchFirewall, SwitchRestart, ChannelFault, Firewall, Cut, CutLine:
		return true
	}
	hasLed := f.Node == 0 || slices.ContainsFunc(s.elections, func(e election) bool { return e.winner == s.voter(f) })
	return s.strikesAnyLink(f) || kinds[f.Kind].shared || hasLed && !kinds[f.Kind].harmless
}

func onRoutePoint(_ *situation, a *promise.Allowance) { a.Subjects = []string{routePoint, listedGap} }

// onClientsMonitors allows a client a loss of its own, for which the switch has no gap.
func onClientsMonitors(s *situation, a *promise.Allowance) {
	fromFirstFault(s, a)
	a.Subjects = s.monitored
}

// onStruckNodes reaches the clients of the nodes that a fault harms or drains. A firewall can isolate every node.
func onStruckNodes(s *situation, a *promise.Allowance) {
	if !s.e.has(Firewall) {
		a.Subjects = s.addresses(func(k Kind) bool { return !kinds[k].harmless || k == Drain })
	}
}

// onHarmedNodes reaches the clients of the nodes that a fault harms.
func onHarmedNodes(s *situation, a *promise.Allowance) {
	a.Subjects = s.addresses(func(k Kind) bool { return !kinds[k].harmless })
}

func onStruckNodesAndEdge(s *situation, a *promise.Allowance) {
	onStruckNodes(s, a)
	if a.Subjects != nil {
		a.Subjects = append(a.Subjects, edgeIP)
	}
}

// untilRefusalIsKnown reaches the requests that may have gone to a refusing server before that was noticed.
func untilRefusalIsKnown(s *situation, a *promise.Allowance) {
	a.To = s.firstFault().Add(refusalGap + s.refusalGrace())
}
