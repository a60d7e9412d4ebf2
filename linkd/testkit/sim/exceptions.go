package sim

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// exception relaxes one of the checks in package promise. The judges consult no other.
type exception struct {
	name   string
	check  promise.Check
	reason reason
	// when says whether it applies to an episode. For promise.NoLoss and promise.Drawn, it reads only the plan.
	when func(*situation) bool
	// by is how far it extends the check's bound. If it is nil, the check is waived.
	by func(*situation) time.Duration
	// reach limits it to a time, or to some devices or nodes. It may be nil.
	reach func(*situation, *promise.Allowance)
	// during limits it to the periods in which its cause was seen at work, of which there may be none. It may be nil.
	during func(*situation) []period
	// despiteStatus lets it allow a loss or a report even if status has promised to survive the fault.
	despiteStatus bool
}

// reason is why an exception exists.
type reason struct {
	class string
	// page is a file under docs/reference, and text is a passage of it. For a limit or a detail, page is empty.
	page, text string
}

// withheld is a guarantee that the manual does not give.
func withheld(page, passage string) reason { return reason{"not guaranteed", page, passage} }

// knownFault is a passage of the known faults.
func knownFault(passage string) reason { return reason{"known fault", "known-faults.md", passage} }

// assumption is a passage of the assumptions, which random runs break on purpose.
func assumption(passage string) reason { return reason{"assumption", "known-faults.md", passage} }

// detail is a known fault on which no user can act, so that only its row describes it.
func detail(text string) reason { return reason{"known fault", "", text} }

// limit is a limit of the simulation or its judges.
func limit(text string) reason { return reason{"limit of the simulation", "", text} }

// exceptions is the table. It continues in exceptions_events.go and exceptions_service.go. conditions.go
// has the longer conditions and amounts, and reach.go the times and subjects.
var exceptions = slices.Concat(lossExceptions, reports, streamsAndCalls, comparisons, pauses, service, undrawn)

// lossExceptions are the episodes that are not under the promise. A loss in them must be reported and listed.
var lossExceptions = []exception{
	{
		name: "no-quorum", check: promise.NoLoss, during: untilLastRepair,
		when:   func(s *situation) bool { return !s.keepsQuorum() && !s.outlastsQuorumLoss() },
		reason: withheld("guarantees.md", "while a quorum and a link remain"),
	},
	{
		name: "no-hot-standby", check: promise.NoLoss, reach: fromFirstFault,
		when:   func(s *situation) bool { return !s.o.hot() && !s.keepsActiveLink() && !s.outlastsQuorumLoss() },
		reason: withheld("links.md", "events are reconstructed, with `messagesLost`"),
	},
	{
		name: "every-standby-struck", check: promise.NoLoss, reach: fromFirstFault,
		when:   func(s *situation) bool { return s.o.hot() && s.keepsQuorum() && s.overlaps() && s.keepers() == 0 },
		reason: withheld("guarantees.md", "Other failures can cause a gap"),
	},
	{
		name: "slow-command-without-a-standby", check: promise.NoLoss, reach: fromFirstFault,
		when:   (*situation).blocksOnlyKeeper,
		reason: assumption("Without a standby, that is a gap"),
	},
	{
		name: "every-standby-young", check: promise.NoLoss, during: untilSecondClaim,
		when:   (*situation).replacesEveryKeeper,
		reason: knownFault("A new standby needs about a second"),
	},
	{
		name: "anchors-are-provisional", check: promise.NoLoss, reach: fromFirstFault,
		when:   (*situation).refutesEveryKeeper,
		reason: knownFault("5 s to survive a link that stops its events"),
	},
	{
		name: "late-monitors-in-a-switchover", check: promise.NoLoss, during: untilLastRepair, despiteStatus: true,
		when: func(s *situation) bool {
			return (s.lag > 0 || s.o.userSpread() >= time.Second) && s.movesToYoungStandby()
		},
		reason: knownFault("With late monitors, you move leadership to a node whose standby is only seconds old"),
	},
	{
		name: "move-to-a-lost-channel", check: promise.NoLoss, during: untilLastRepair,
		when:   (*situation).movesToLostChannel,
		reason: knownFault("you move leadership to a node whose XSP is lost"),
	},
	{
		name: "standbys-change-links", check: promise.NoLoss, during: untilSecondClaim,
		when:   (*situation).losesLinkAfterAFailover,
		reason: knownFault("A second node or link fails within seconds of a failover"),
	},
	{
		name: "late-notice-of-a-refusal", check: promise.NoLoss, reach: fromFirstFault,
		when: func(s *situation) bool {
			return s.lag > 0 && s.e.has(LinkRefuses) && s.e.silencesSwitch() && s.harms(s.leader)
		},
		reason: detail("With late monitors, a new leader can select a link that has begun to refuse work while the switch was silent."),
	},
	{
		name: "failover-to-a-stopped-xsp", check: promise.NoLoss, during: untilSecondClaim,
		when: func(s *situation) bool {
			return s.o.has(OwnSubscriptions) && s.e.has(LinkStopsEvents) && (s.harms(s.leader) || s.moves() > 0)
		},
		reason: detail("A failover can take an XSP that has just stopped its events. By the next one, the other standbys may have changed XSPs."),
	},
	{
		name: "resync-without-events", check: promise.NoLoss, during: untilSecondClaim, reach: onRoutePoint,
		when: func(s *situation) bool {
			return s.o.speaksCSTA() && slices.Contains(s.o.With, Router) && s.e.has(LinkStopsEvents) && (s.harms(s.leader) || s.moves() > 0)
		},
		reason: detail("If a failover takes a link that has just stopped its events, a route point can have a gap when that link is replaced."),
	},
	{
		name: "short-hole", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when: func(s *situation) bool {
			return s.e.has(LinkHole) && (!s.isSingle() || s.e.lengthOf(LinkHole) < s.leftAfter())
		},
		reason: withheld("links.md", "If the link resumes before that, its omitted events are a gap"),
	},
	{
		name: "client-gets-no-probes", check: promise.NoLoss, reach: onClientsMonitors, despiteStatus: true,
		when: func(s *situation) bool {
			return s.o.spacesProbes() && (s.e.has(Reconnect, Drain) || len(s.harmed()) > 0)
		},
		reason: withheld("configuration.md", "Such a client cannot [confirm events]"),
	},
	{
		name: "switch-restart", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when:   hasFault(SwitchRestart),
		reason: withheld("../guides/linkctl.md", "The switch hung, restarted or reported a loss"),
	},
	{
		name: "long-silence", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when: func(s *situation) bool {
			delay := s.delayToSwitch()
			return s.e.silentFor(delay) > longestSilence(delay) && !s.isReadAtItsSite()
		},
		reason: withheld("links.md", "These are the longest outages that cost no event"),
	},
	{
		name: "switch-ends-a-silent-link", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when:   func(s *situation) bool { return s.o.endsLinkSilentFor(s.e.silentFor(s.o.Delay)) },
		reason: withheld("links.md", "A switch can end a silent connection sooner"),
	},
	{
		name: "failover-outlasts-a-short-linger", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when: func(s *situation) bool {
			hasShortLinger := s.o.Protocol == FreeSWITCH && s.o.has(Restarts)
			return hasShortLinger && s.e.silentFor(s.o.Delay) > recoveryWait && s.failures()+s.moves() > 0
		},
		reason: withheld("links.md", "Otherwise every connection is cleared"),
	},
	{
		name: "forgotten-connections", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when:   hasFault(SwitchFirewall),
		reason: withheld("links.md", "A firewall that forgets its connections causes a gap"),
	},
	{
		name: "island", check: promise.NoLoss, reach: fromFirstFault,
		when:   (*situation).disturbsIsland,
		reason: withheld("../guides/sites.md", "Only the island's node keeps a standby link"),
	},
	{
		name: "lost-server", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when:   func(s *situation) bool { return len(s.lostServers()) > 0 },
		reason: withheld("../guides/linkctl.md", "One of a switch's separate servers was unreachable"),
	},
	{
		name: "broadworks-loses-events", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when: func(s *situation) bool {
			return s.o.Protocol == BroadWorks && s.e.has(ChannelFault, SwitchPause, SwitchUnreachable)
		},
		reason: withheld("../guides/broadworks.md", "A loss shows in the user's sequence numbers"),
	},
	{
		name: "broadworks-lost-path", check: promise.NoLoss, reach: fromFirstFault, despiteStatus: true,
		when:   (*situation).outlastsRedelivery,
		reason: knownFault("a leader that loses its path to an XSP can have a gap"),
	},
}

// reports relax how a loss is reported and listed.
var reports = []exception{
	{
		name: "gap-starts-at-receipt", check: promise.GapStartsInTime,
		when: always, by: fixed(inFlight),
		reason: limit("The judge knows when an event has left the switch, and a gap has times of receipt."),
	},
	{
		name: "gap-ends-at-receipt", check: promise.GapEndsInTime,
		when: always, by: fixed(inFlight),
		reason: limit("The judge knows when an event has left the switch, and a gap has times of receipt."),
	},
	{
		name: "gap-after-a-backlog", check: promise.GapStartsInTime,
		when: always, by: func(s *situation) time.Duration { return s.e.heldFor() + s.e.lengthOf(Bandwidth) },
		reason: assumption("A gap's times are those of receipt"),
	},
	{
		name: "island-forms-on-a-stalled-node", check: promise.GapStartsInTime, // its clients miss what the cluster reads through it
		when: func(s *situation) bool { return s.islandFormed && s.e.has(Pause) }, by: fixed(isolationTime),
		reason: withheld("guarantees.md", "If only one CSTA or Cisco client has missed events, Holdline lists no gap"),
	},
	{
		name: "gap-starts-by-a-wrong-clock", check: promise.GapStartsInTime,
		when: hasFault(ClockStep), by: fixed(clockError),
		reason: assumption("Times are wrong by up to 10 s"),
	},
	{
		name: "gap-ends-by-a-wrong-clock", check: promise.GapEndsInTime,
		when: hasFault(ClockStep), by: fixed(clockError),
		reason: assumption("Times are wrong by up to 10 s"),
	},
	{
		name: "gap-starts-early", check: promise.ShortGap,
		when: always, by: fixed(time.Minute),
		reason: withheld("../guides/linkctl.md", "can be a minute before the failure"),
	},
	{
		name: "report-overtakes-events", check: promise.ReportIsLast,
		when: hasLateMonitors, by: lagAndTransit,
		reason: assumption("The snapshot that repairs a gap overtakes no event"),
	},
	{
		name: "broadworks-redelivers-late", check: promise.Settles,
		when: func(s *situation) bool { return s.gap && s.losesPathToBroadWorks() }, by: fixed(timedOut + missingEventWait),
		reason: withheld("../guides/broadworks.md", "arrive after its notification timeout"),
	},
}
