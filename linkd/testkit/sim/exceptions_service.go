package sim

import (
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// pauses extend the time without events.
var pauses = []exception{
	{
		name: "pause-without-a-quorum", check: promise.ShortPause,
		when:   func(s *situation) bool { return !s.keepsQuorum() },
		reason: withheld("guarantees.md", "Only a majority can commit"),
	},
	{
		name: "pause-without-a-standby", check: promise.ShortPause,
		when:   (*situation).awaitsNewLink,
		reason: withheld("links.md", "the keepalives have failed"),
	},
	{
		name: "pause-of-the-switch", check: promise.ShortPause,
		when: always, by: func(s *situation) time.Duration { return s.e.heldFor() },
		reason: withheld("links.md", "Holdline reports it and reads on"),
	},
	{
		name: "mute-link-after-a-pause", check: promise.ShortPause,
		when:   func(s *situation) bool { return s.e.has(LinkMute) && s.e.has(SwitchPause) },
		by:     func(s *situation) time.Duration { return s.e.lengthOf(SwitchPause) + inFlight },
		reason: withheld("links.md", "Holdline first waits for as long again"),
	},
	{
		name: "successive-faults", check: promise.ShortPause,
		when: always, by: func(s *situation) time.Duration { return s.e.laterPauses() },
		reason: limit("A fault can strike before the pause of an earlier one has ended."),
	},
	{
		name: "distant-sites", check: promise.ShortPause,
		when: always, by: func(s *situation) time.Duration { return failoverTrips * 2 * s.o.Delay },
		reason: withheld("../guides/sites.md", "round trips between the sites"),
	},
	{
		name: "slow-disks", check: promise.ShortPause,
		when: always, by: (*situation).slowFailover,
		reason: withheld("../guides/troubleshooting.md", "it also delays the failover and every commit"),
	},
	{
		name: "late-monitors", check: promise.ShortPause,
		when: always, by: func(s *situation) time.Duration { return s.lag + s.o.userSpread() },
		reason: limit("The pause is measured from the switch's change, and not from its late copy."),
	},
	{
		name: "link-without-events", check: promise.ShortPause,
		when: func(s *situation) bool { return s.o.Protocol != Asterisk },
		by: func(s *situation) time.Duration {
			return min(s.e.lengthOf(LinkStopsEvents), s.leftAfter()+nextCalls)
		},
		reason: withheld("links.md", "takes over with the missed events"),
	},
	{
		name: "link-with-a-hole", check: promise.ShortPause,
		when:   hasFault(LinkHole),
		by:     func(s *situation) time.Duration { return s.leftAfter() + nextCalls + reportedAfter },
		reason: withheld("links.md", "takes over with the missed events"),
	},
	{
		name: "no-standby-notices-missing-events", check: promise.ShortPause,
		when:   func(s *situation) bool { return s.o.speaksCSTA() && !s.o.hot() },
		by:     func(s *situation) time.Duration { return s.e.lengthOf(LinkStopsEvents) },
		reason: withheld("links.md", "Only a hot standby can notice that"),
	},
	{
		name: "asterisk-without-events", check: promise.ShortPause,
		when: func(s *situation) bool { return s.o.Protocol == Asterisk },
		by: func(s *situation) time.Duration {
			if s.isSingle() && s.o.hot() && !s.o.has(Servers) && !s.o.Island {
				return min(s.e.lengthOf(LinkStopsEvents), asteriskFence+nextCalls)
			}
			return min(s.e.lengthOf(LinkStopsEvents), softswitchTolerance+asteriskQuiet)
		},
		reason: withheld("links.md", "Without a standby, and with separate servers, that takes about 35 s"),
	},
	{
		name: "mute-link-without-csta", check: promise.ShortPause,
		when: func(s *situation) bool { return !s.o.speaksCSTA() && s.e.has(LinkMute) }, by: fixed(timedOut),
		reason: withheld("links.md", "Holdline leaves a silent link sooner"),
	},
	{
		name: "freeswitch-slow-command", check: promise.ShortPause,
		when: func(s *situation) bool { return s.o.Protocol == FreeSWITCH }, by: func(s *situation) time.Duration { return s.e.slowResponses() },
		reason: assumption("FreeSWITCH sends a connection no events while it runs one of its commands"),
	},
}

// service relaxes what clients and operators may expect apart from events.
var service = []exception{
	{
		name: "own-node-fails", check: promise.StaysConnected, reach: onStruckNodes,
		when:   always,
		reason: withheld("guarantees.md", "The client's own node fails"),
	},
	{
		name: "connection-is-reset", check: promise.StaysConnected,
		when:   func(s *situation) bool { return s.e.has(Reconnect) && s.client.isFirst },
		reason: limit("The fault resets the connections of each switch's first T-Server."),
	},
	{
		name: "switch-is-disabled", check: promise.StaysConnected,
		when:   (*situation).mayLackLinkForASecond,
		reason: withheld("links.md", "T-Servers abandon a link with any other status"),
	},
	{
		name: "island-ends-sessions", check: promise.KeepsMonitors,
		when:   func(s *situation) bool { return s.o.Island },
		reason: withheld("../guides/sites.md", "receive `disabled` and are disconnected"),
	},
	{
		name: "monitor-in-an-outage", check: promise.AcceptsMonitors,
		when:   func(s *situation) bool { return s.mayLose() || s.mayLackLinkForASecond() || s.stallsCommits() },
		reason: withheld("guarantees.md", "MonitorStart is refused during an outage"),
	},
	{
		name: "no-replay-for-the-client", check: promise.Resumes,
		when:   func(s *situation) bool { return s.client.mayMissEvents() },
		reason: withheld("guarantees.md", "It gets new cross-reference IDs and `messagesLost`"),
	},
	{
		name: "cisco-client-loses-its-node", check: promise.NoPrecaution, reach: onHarmedNodes,
		when:   always,
		reason: withheld("../guides/cisco-clients.md", "Its node was lost within about 30 s of an event"),
	},
	{
		name: "no-replay-without-a-quorum", check: promise.Resumes,
		when:   func(s *situation) bool { return !s.keepsQuorum() && s.withoutLink+2*longestStall >= briefLife },
		reason: limit("The client may be away for longer than its listener's session_life."),
	},
	{
		name: "no-replay-after-an-island", check: promise.Resumes,
		when:   mayHaveBeenIsland,
		reason: withheld("../guides/sites.md", "find the island's calls on reconnecting"),
	},
	{
		name: "confirmation-is-not-committed", check: promise.ConfirmedOnce,
		when: always, by: (*situation).commitDelay,
		reason: withheld("guarantees.md", "a replay, with about 1 s of duplicates"),
	},
	{
		name: "confirmation-of-a-namesake", check: promise.ConfirmedOnce,
		when: func(s *situation) bool { return s.client.namesake }, by: fixed(together + promise.ReplayTime),
		reason: assumption("can receive up to 10 s of duplicates"),
	},
	{
		name: "island-summarises-calls", check: promise.StreamContinues,
		when:   func(s *situation) bool { return s.o.Island },
		reason: withheld("../guides/sites.md", "After healing, event streams and webhooks receive a summary"),
	},
	{
		name: "request-on-a-failing-node", check: promise.RequestSucceeds, reach: onStruckNodesAndEdge,
		when:   always,
		reason: withheld("guarantees.md", "The client's own node fails"),
	},
	{
		name: "request-without-a-link", check: promise.RequestSucceeds, reach: fromFirstFault,
		when:   (*situation).mayLackLinkForASecond,
		reason: withheld("guarantees.md", "requests are rejected after 1 s"),
	},
	{
		name: "request-times-out", check: promise.RequestSucceeds,
		when:   func(s *situation) bool { return s.stallsCommits() || s.e.silencesSwitch() },
		reason: withheld("guarantees.md", "Requests wait for a failover, within `timers.request`"),
	},
	{
		name: "request-on-a-refusing-link", check: promise.RequestSucceeds, reach: untilRefusalIsKnown,
		when:   hasFault(LinkRefuses),
		reason: withheld("links.md", "A CTI server that has lost its PBX can stay connected"),
	},
	{
		name: "pending-at-the-failure", check: promise.OutcomeKnown, during: whileResponsesCanBeLost,
		when:   always,
		reason: withheld("guarantees.md", "A request that was pending when the leader failed"),
	},
	{
		name: "request-arrives-late", check: promise.RequestNotLate,
		when: always, by: (*situation).inTransitFor,
		reason: assumption("It can be carried out after its client has received an unknown outcome"),
	},
	{
		name: "csta-dialogue-ends", check: promise.Routed,
		when:   func(s *situation) bool { return s.o.speaksCSTA() },
		during: aroundClaims,
		reason: withheld("guarantees.md", "a failover ends an open routing dialogue"),
	},
	{
		name: "router-loses-its-node", check: promise.Routed, reach: onStruckNodes,
		when:   func(s *situation) bool { return s.o.speaksCSTA() },
		reason: withheld("guarantees.md", "So does the end of the router's own connection"),
	},
	{
		name: "island-ends-the-routers-session", check: promise.Routed,
		when:   func(s *situation) bool { return s.islandRestarted || s.islandFormed && !s.islandServed },
		reason: withheld("../guides/sites.md", "callers who wait for a router there take the default route"),
	},
	{
		name: "switch-stops-waiting", check: promise.Routed,
		when: func(s *situation) bool { return s.e.length() > routeWait/2 },
		reach: func(s *situation, a *promise.Allowance) {
			a.From = s.began.Add(routeWait - maxThinking - 2*time.Second)
		},
		reason: limit("The simulated switch waits a minute for the router."),
	},
	{
		name: "broadworks-beside-a-witness", check: promise.StatusPromises,
		when:   func(s *situation) bool { return s.o.Witness && s.o.has(OwnSubscriptions) },
		reason: knownFault("each of the two other nodes has ended up at the other site's XSP"),
	},
	{
		name: "disk-fails", check: promise.KeepsRunning,
		when:   always,
		reach:  func(s *situation, a *promise.Allowance) { a.Subjects = s.addresses(Kind.strikesDisk) },
		reason: withheld("../guides/troubleshooting.md", "A node exits if its disk fails or is full"),
	},
}

// undrawn are the episodes that random runs leave out, because no check could tell a fault from a documented result.
var undrawn = []exception{
	{
		name: "hole-without-a-standby", check: promise.Drawn,
		when:   (*situation).mayHideHole,
		reason: withheld("links.md", "Only a hot standby can notice that"),
	},
	{
		name: "majority-loses-data-or-time", check: promise.Drawn,
		when:   (*situation).endangersMajority,
		reason: assumption("The clocks of a majority are not wrong together"),
	},
}
