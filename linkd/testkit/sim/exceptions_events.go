package sim

import (
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// streamsAndCalls relax the order and legality of a T-Server's events, and the identity of its calls.
var streamsAndCalls = []exception{
	{
		name: "late-monitors-reorder", check: promise.InOrder,
		when:   (*situation).modelsLateCopies,
		reason: limit("The call model orders an event by its first copy, which the judge cannot identify."),
	},
	{
		name: "late-copy-is-dropped", check: promise.NoneOvertaken,
		when: (*situation).modelsLateCopies, by: func(s *situation) time.Duration { return s.lag + time.Millisecond },
		reason: assumption("Two actions on a call, such as a consultation and its transfer, are further apart"),
	},
	{
		name: "no-csta-to-compare", check: promise.NoSurplus,
		when:   func(s *situation) bool { return !s.o.speaksCSTA() },
		reason: limit("The switch's events do not map one to one to CSTA's. The control node finds duplicates."),
	},
	{
		name: "replay-after-slow-syncs", check: promise.ShortReplay,
		when: always, by: func(s *situation) time.Duration { return confirmationSyncs * s.e.slowSyncs() },
		reason: knownFault("A node's disk is slow"),
	},
	{
		name: "replay-across-a-stall", check: promise.ShortReplay,
		when: always, by: func(s *situation) time.Duration { return s.e.lengthOf(StalledDisk, StalledStorage) },
		reason: limit("The judge measures a replay by times of receipt. A stall delays a connection's last events, but adds none."),
	},
	{
		name: "replay-after-a-bad-line", check: promise.ShortReplay,
		when: always, by: (*situation).unconfirmedFor,
		reason: knownFault("its line to the leader fails in one direction"),
	},
	{
		name: "replay-after-a-catch-up", check: promise.ShortReplay,
		when: always, by: (*situation).caughtUpFor,
		reason: detail("A node that fails just after it has caught up from a partition has not committed its clients' positions in those events."),
	},
	{
		name: "replay-for-a-slow-client", check: promise.ShortReplay,
		when: always, by: func(s *situation) time.Duration { return s.client.behind },
		reason: withheld("guarantees.md", "every event that it had not confirmed"),
	},
	{
		name: "repair-overtakes-events", check: promise.LegalNearRepair,
		when: hasLateMonitors, by: (*situation).overtakenFor,
		reason: assumption("Events can repeat or contradict reconstructed ones"),
	},
	{
		name: "events-precede-the-report-of-a-hole", check: promise.LegalNearRepair,
		when: (*situation).mayResumeAfterHole, by: (*situation).holeReportedAfter,
		reason: withheld("links.md", "Until then, events can skip a state"),
	},
	{
		name: "island-restates-calls", check: promise.LegalOnConnecting,
		when:   mayHaveBeenIsland,
		reason: withheld("../guides/sites.md", "find the island's calls on reconnecting"),
	},
	{
		name: "end-of-an-unseen-call", check: promise.LegalEnd,
		when:   func(s *situation) bool { return !s.client.lastReport.IsZero() },
		reach:  func(s *situation, a *promise.Allowance) { a.To = s.client.lastReport },
		reason: withheld("guarantees.md", "events omit calls that began and ended in the gap"),
	},
	{
		name: "switch-repeats-a-logon", check: promise.LegalLogon,
		when:   always,
		reason: limit("The simulated switch itself has sent that device a logon or logoff twice."),
	},
	{
		name: "same-caller-again", check: promise.SimilarCallsDiffer,
		when:   lacksLinkage,
		reason: knownFault("a call ends in a gap and a similar one begins"),
	},
	{
		name: "merged-in-a-gap", check: promise.KeepsMergedCalls,
		when:   lacksLinkage,
		reason: withheld("guarantees.md", "A call keeps its ID if its linkage ID or its parties identify it"),
	},
}

// comparisons relax the comparison with the control node.
var comparisons = []exception{
	{
		name: "control-has-no-gap", check: promise.SameMessages, reach: fromFirstFault,
		when:   func(s *situation) bool { return s.client.reported && (s.gap || s.mayLose()) },
		reason: limit("The control node has the original events of a reported gap. The T-Server's judge checks the repair."),
	},
	{
		name: "client-misses-events", check: promise.SameMessages,
		when:   func(s *situation) bool { return s.client.reported && s.client.mayMissEvents() },
		reach:  func(_ *situation, a *promise.Allowance) { a.From = time.Unix(0, 0) },
		reason: withheld("guarantees.md", "It receives `messagesLost` instead of a replay"),
	},
	{
		name: "control-loses-events", check: promise.SameMessages, reach: fromFirstFault,
		when:   func(s *situation) bool { return s.o.has(LeastHelpful) && s.e.has(ChannelFault) },
		reason: limit("The fault strikes the control node too, which has no hot standby."),
	},
	{
		name: "broadworks-swaps-users", check: promise.SameOrder,
		when:   (*situation).maySwapUsers,
		reason: withheld("guarantees.md", "a failover can swap two users' events"),
	},
	{
		name: "late-receipt", check: promise.SameTimes,
		when: always, by: (*situation).receiptDelay,
		reason: withheld("guarantees.md", "An event's time is that of its receipt"),
	},
	{
		name: "broadworks-redelivery-time", check: promise.SameTimes,
		when: func(s *situation) bool { return s.o.sharesChannels() }, by: fixed(timedOut),
		reason: withheld("../guides/broadworks.md", "arrive after its notification timeout"),
	},
	{
		name: "dated-by-a-lagging-node", check: promise.SameTimes,
		when: always, by: (*situation).datingError,
		reason: detail("If slow disks delay an election, the old leader can date its last events too early, by about two disk writes."),
	},
	{
		name: "switch-reported-down", check: promise.SameSwitchStates,
		when:   (*situation).mayLackLinkForASecond,
		reason: withheld("links.md", "if no link takes over within 1 s"),
	},
	{
		name: "broadworks-swaps-packages", check: promise.SamePassingStates,
		when:   func(s *situation) bool { return s.o.has(LeastHelpful) },
		reason: knownFault("it can also miss a state that lasts an instant"),
	},
	{
		name: "broadworks-late-wrap-up", check: promise.BusyUntilWrapUp,
		when:   (*situation).mayMissWrapUpWait,
		reason: knownFault("An application sees the agent as `ready` before the wrap-up"),
	},
	{
		name: "broadworks-late-call-end", check: promise.ReadyAfterCall,
		when: func(s *situation) bool {
			return s.maySeparateEvents() || s.o.Protocol == BroadWorks && s.stallsChannel()
		},
		reason: detail("If a call's end is delayed and arrives together with the agent's next state, the ready between them is omitted."),
	},
	{
		name: "agents-of-two-servers", check: promise.SameAgentHistory,
		when:   func(s *situation) bool { return s.o.has(Servers) },
		reason: assumption("A failover can change an agent's passing states"),
	},
	{
		name: "call-ends-by-a-timer", check: promise.SameUnobservedEnds,
		when:   func(s *situation) bool { return s.o.speaksCSTA() || s.o.Protocol == BroadWorks },
		reason: limit("A call that has left all DNs ends by a timer, or when the switch reuses its ID."),
	},
	{
		name: "cisco-names", check: promise.SameCiscoNames,
		when:   always,
		reason: limit("An opening state may choose another device, and the control node sends no requests."),
	},
	{
		name: "cisco-opening-state", check: promise.SameCiscoOpening,
		when:   always,
		reason: withheld("guarantees.md", "the current state, as after any OPEN_REQ"),
	},
	{
		name: "secrets-of-a-dead-node", check: promise.SameSecrets,
		when:   func(s *situation) bool { return s.harms(s.leader) },
		reason: knownFault("an event with a password or dialled digits"),
	},
}
