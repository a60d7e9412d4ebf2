package sim

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// This file has the conditions and amounts that the table in exceptions.go names.

const (
	// inFlight is how long an event may take from the switch to a client.
	inFlight = 500 * time.Millisecond
	// isolationTime is how long a node serves without a leader.
	isolationTime = 4500 * time.Millisecond
	// clockError is how far the leader's clock may be off before the majority's clocks apply.
	clockError = 10 * time.Second
	// failoverTrips bounds the round trips between sites from an election to a returning client's first event.
	failoverTrips = 15
	// confirmationSyncs bounds the syncs until a position is committed. It waits for the commit of the last
	// one, and each commit for two entries in flight.
	confirmationSyncs = 6
	// noticedSilence is how long a link that carries requests may take to count as silent.
	noticedSilence = 3 * time.Second
	// asteriskQuiet is how long Asterisk may send no event before the leader tests the connection with one.
	asteriskQuiet = 30 * time.Second
	// asteriskFence covers the time from a standby's first lone event to the end of the active connection.
	asteriskFence = 3500 * time.Millisecond
	// anchorWait is how long a planned switchover waits for anchors, beyond the monitors' lag.
	anchorWait = 3 * time.Second
	// together is the time within which two sessions of one name both resume from the older position.
	together = 10 * time.Second
)

func always(*situation) bool            { return true }
func hasLateMonitors(s *situation) bool { return s.lag > 0 }

// mayHaveBeenIsland reports whether the other nodes must assume that an island has served clients.
func mayHaveBeenIsland(s *situation) bool { return s.islandFormed || s.islandRestarted }

func hasFault(kinds ...Kind) func(*situation) bool {
	return func(s *situation) bool { return s.e.has(kinds...) }
}

func fixed(d time.Duration) func(*situation) time.Duration {
	return func(*situation) time.Duration { return d }
}

// lacksLinkage reports whether events may have no linkage IDs. The simulated switch sends them only
// in runs with the relay.
func lacksLinkage(s *situation) bool {
	return s.o.has(NoLinkage) || !s.o.has(Relayed) || s.o.Switch != nil
}

func lagAndTransit(s *situation) time.Duration { return s.lag + inFlight }

// overtakenFor bounds how long after a snapshot a client receives an event that it has overtaken. The event can
// wait for the switch's path, and then for a quorum.
func (s *situation) overtakenFor() time.Duration {
	delay := lagAndTransit(s) + s.e.heldFor()
	if !s.keepsQuorum() {
		delay += s.e.length()
	}
	return delay
}

func (s *situation) modelsLateCopies() bool { return s.lag > 0 && !s.o.has(Relayed) }

func (c conduct) mayMissEvents() bool { return c.expired || c.noReplay || c.namesake }

// Conditions for a loss.

// replacesEveryKeeper reports whether planned moves of the leader can give each keeper a new connection, just
// before a failure.
func (s *situation) replacesEveryKeeper() bool {
	return s.o.hot() && !s.o.Strict && s.keepsQuorum() && s.overlaps() && s.keepers() > 0 && s.movesBeforeFailure() >= s.keepers()
}

// blocksOnlyKeeper reports whether a slow command blocks the leader's connection, while faults take all standbys.
func (s *situation) blocksOnlyKeeper() bool {
	if !s.o.hot() || !s.overlaps() || s.keepers() == 0 || !slices.ContainsFunc(s.e, s.blocksLink) {
		return false
	}
	standbys := s.plan
	standbys.links = slices.Clone(s.links)
	standbys.links[s.leader] = nil
	return standbys.keepers() == 0
}

// movesToYoungStandby reports whether a planned move can meet a standby that is only seconds old.
func (s *situation) movesToYoungStandby() bool {
	if s.moves() == 0 {
		return false
	}
	if s.e.has(Comeback) || !slices.EqualFunc(s.links, s.matureLinks, slices.Equal) {
		return true
	}
	for i, move := range s.e {
		renewsStandby := func(f Fault) bool {
			return (s.isFailure(f) || s.isMove(f)) && milliseconds(f.At-move.At) <= anchorWait+s.lag
		}
		if s.isMove(move) && slices.ContainsFunc(slices.Delete(slices.Clone(s.e), i, i+1), renewsStandby) {
			return true
		}
	}
	return false
}

// movesToLostChannel reports whether an operator can move leadership to a node whose channel was at a lost XSP.
// The least helpful server sends that channel a share of the node's events until it expires.
func (s *situation) movesToLostChannel() bool {
	return s.o.has(LeastHelpful) && slices.ContainsFunc(s.e, func(loss Fault) bool {
		follows := func(f Fault) bool { return (f.Kind == Transfer || f.Kind == Drain) && f.At >= loss.At }
		return (loss.Kind == SiteSilent || loss.Kind == LinkMute) && slices.ContainsFunc(s.e, follows) && s.strikesStandby(loss)
	})
}

// strikesStandby reports whether a fault takes the link of a voter that could still lead.
func (s *situation) strikesStandby(f Fault) bool {
	for voter, links := range s.links {
		isStruck := slices.ContainsFunc(links, func(link int) bool { return s.faultStrikes(f, link) })
		if isStruck && !s.isWitness(voter) && !s.harms(voter) {
			return true
		}
	}
	return false
}

// refutesEveryKeeper reports whether the active link may fall behind while no keeper's anchors are final.
func (s *situation) refutesEveryKeeper() bool {
	mature := s.plan
	mature.links = s.matureLinks
	mayFallBehind := s.e.has(LinkStopsEvents, LinkHole) || s.lag > 0 && s.failures() > 0
	return mayFallBehind && s.keepers() > 0 && mature.keepers() == 0
}

// losesLinkAfterAFailover reports whether a link fails after the leader or its link may have changed. The standbys
// are then no longer on the links that the plan has for them.
func (s *situation) losesLinkAfterAFailover() bool {
	faults := s.e.without(ClockStep)
	first := slices.IndexFunc(faults, func(f Fault) bool {
		return s.strikesAnyLink(f) || s.isMove(f) || f.Node == 0 && !kinds[f.Kind].harmless
	})
	return s.o.hot() && s.keepsQuorum() && first >= 0 && slices.ContainsFunc(faults[first+1:], s.strikesAnyLink)
}

// disturbsIsland reports whether a fault takes the island's node, or needs a standby on another node. So does a
// switchover while the link is silent, because no new connection can overlap the old one.
func (s *situation) disturbsIsland() bool {
	if !s.o.Island || s.e.only(Cut) {
		return false
	}
	isSilent := s.e.silencesSwitch() || s.o.Protocol == FreeSWITCH && s.e.has(SlowResponse)
	return s.harms(islandVoter) || s.harms(s.leader) || s.overlaps() || isSilent && s.moves() > 0
}

// outlastsRedelivery reports whether BroadWorks may give up on an event before a lost path is replaced.
// A short heartbeat prevents it, unless an XSP is lost: no other one can delete the dead channels. After a
// switchover, a refused event can also wait on a follower's channel, which no new leader replaces. A new leader
// whose own connections are mute deletes the old one's channel only after a timeout.
func (s *situation) outlastsRedelivery() bool {
	if !s.o.sharesChannels() {
		return false
	}
	keepsDeadChannel := s.o.has(SlowHeartbeat) || s.moves() > 0 || s.e.has(LinkMute) && s.harms(s.leader)
	return s.e.has(SiteSilent, ServerSilent, LinkStopsEvents) || keepsDeadChannel && s.cutsPathToSwitch()
}

// cutsPathToSwitch reports whether a node's connections to the switch may fall silent.
func (s *situation) cutsPathToSwitch() bool {
	return s.e.has(SwitchCut, LinkMute, Isolation, Cut, CutLine, Blip, ProcessStall, TornWrite, Firewall)
}

// mayHideHole reports whether no standby may receive the events of a hole, or live to report them. The link stays
// open, so a client on a direct link would not notice it either.
func (s *situation) mayHideHole() bool {
	mayLoseStandbys := s.strikes(0) && s.strikes(1) || len(s.harmed()) > 1 || s.moves() > 0 || s.e.silencesSwitch() || s.e.has(SwitchRestart)
	return s.e.has(LinkHole) && (mayLoseStandbys || !s.o.hot() || s.o.Island || s.o.Witness)
}

// endangersMajority reports whether a fault that is survived only by a minority meets a loss of the quorum.
func (s *situation) endangersMajority() bool {
	return !s.keepsQuorum() && slices.ContainsFunc(s.e, func(f Fault) bool { return kinds[f.Kind].minority })
}

// BroadWorks' shared channel set.

// losesPathToBroadWorks reports whether events may have gone from channel to channel for seconds.
func (s *situation) losesPathToBroadWorks() bool {
	struckLink := s.e.has(SwitchCut, LinkMute, LinkStopsEvents, ServerSilent, SiteSilent)
	return s.o.sharesChannels() && (struckLink || s.leaderStayed && s.cutsPathToSwitch())
}

// maySwapUsers reports whether BroadWorks may have interleaved its subscriptions differently for the control node.
func (s *situation) maySwapUsers() bool {
	return s.o.has(LeastHelpful, LaggingUsers) || s.o.Protocol == BroadWorks && len(s.e.without(Nothing, Reconnect)) > 0
}

// maySeparateEvents reports whether the leader may receive one of BroadWorks' events long before another of the
// same instant. With hot standby both have one channel, so it must stall between them.
func (s *situation) maySeparateEvents() bool {
	switch {
	case s.o.Protocol != BroadWorks:
		return false
	case s.o.sharesChannels():
		return len(s.e.without(Nothing, Reconnect)) > 0
	case s.e.has(Bandwidth, ChannelFault):
		return true
	}
	return s.o.has(LeastHelpful) && s.stallsChannel()
}

// mayMissWrapUpWait reports whether a wrap-up may be committed after the wait for it, or without the call's end.
// A leader's stalled commits can let the deadline overtake it.
func (s *situation) mayMissWrapUpWait() bool {
	stallsLeader := s.leaderStayed && s.harms(s.leader)
	return s.maySeparateEvents() || s.o.Protocol == BroadWorks && (s.gap || stallsLeader)
}

// stallsChannel reports whether a node may receive a channel's events late.
func (s *situation) stallsChannel() bool {
	return s.cutsPathToSwitch() || s.e.has(Pause, HostPause, PacketLoss, Latency, SiteSilent, LinkStopsEvents, SwitchUnreachable)
}

// refusalGrace is how much longer than refusalGap a leader without a spare keeps an XSP that refuses work.
func (s *situation) refusalGrace() time.Duration {
	if s.o.Protocol == BroadWorks && s.lacksSpare {
		return 10*time.Second - refusalGap
	}
	return 0
}

// Delays.

// stallsElections reports whether a failover may take so many slow syncs that requests expire.
func (s *situation) stallsElections() bool {
	return len(s.e) > 1 && failoverSyncs*s.e.slowestFollower() >= requestLife/2
}

// stallsCommits reports whether commits may wait for seconds.
func (s *situation) stallsCommits() bool {
	return !s.keepsQuorum() || s.stallsElections() || len(s.e) > 1 && s.e.slowSyncs() >= time.Second
}

// mayLackLinkForASecond reports whether the switch may be without an active link for long enough to be reported.
func (s *situation) mayLackLinkForASecond() bool {
	slowFailover := len(s.e) > 1 && failoverSyncs*s.e.slowestFollower() >= time.Second
	losesSilentLink := s.e.silencesSwitch() && !s.e.only(SwitchPause)
	overlapTookLong := !s.isSingle() && !s.e.impaired() && s.withoutLink >= time.Second-2*step
	return s.mayLose() || overlapTookLong || slowFailover || losesSilentLink || s.losesPathToBroadWorks() || s.e.has(QuorumLoss, Firewall)
}

// awaitsNewLink reports whether events wait until the leader has found its link dead and has opened another. A
// dead node may also hold the switch's last association or monitor.
func (s *situation) awaitsNewLink() bool {
	switch {
	case s.e.only(SwitchFirewall): // only a scout shows that a CSTA connection is forgotten
		return s.o.speaksCSTA() && s.o.has(Cold) || s.o.limited()
	case s.e.has(SwitchRestart, ChannelFault), s.mayLoseAllLinks(), s.o.hot() && s.overlaps() && s.keepers() == 0:
		return true
	case s.e.silencesSwitch() && s.mayLose(), s.disturbsIsland():
		return true
	case s.o.limited():
		return !s.e.only(Drain, Transfer)
	}
	return s.o.has(Warm, Cold, SlowHeartbeat) && kinds[s.e.worst()].maxPause > detected
}

// slowFailover is how long slow disks may delay a failover and a client's return.
func (s *situation) slowFailover() time.Duration {
	delay := failoverSyncs * s.e.slowestFollower()
	if !s.statusWarned { // status notices a slow disk only after some seconds, or from 100 ms a sync
		delay = min(delay, timedOut)
	}
	if s.stallsCommits() { // a reconnect takes several commits, and no transfer succeeds
		delay += s.e.lengthOf(SlowDisk)
	}
	return delay
}

// unconfirmedFor is how long a node may deliver events while it cannot commit its clients' positions.
func (s *situation) unconfirmedFor() time.Duration {
	var delay time.Duration
	if s.e.has(Latency) {
		delay = kinds[Latency].maxPause / 2
	}
	return delay + min(s.e.lengthOf(Silence, OneWay, Partial, Bandwidth), isolationTime)
}

// caughtUpFor is the length of a partition whose events a node can deliver at once, just before it fails.
func (s *situation) caughtUpFor() (longest time.Duration) {
	for _, cut := range s.e {
		if cut.Kind != Blip && cut.Kind != Partition && cut.Kind != Isolation {
			continue
		}
		failsSoonAfter := func(f Fault) bool {
			after := milliseconds(f.At - cut.At - cut.For)
			return f.Node == cut.Node && !kinds[f.Kind].harmless && after >= 0 && after < promise.ReplayTime
		}
		if slices.ContainsFunc(s.e, failsSoonAfter) {
			longest = max(longest, milliseconds(cut.For))
		}
	}
	return min(longest, isolationTime)
}

// commitDelay is how much later than promise.CommitTime a position may be committed.
func (s *situation) commitDelay() time.Duration {
	if !s.keepsQuorum() {
		return s.e.length() + timedOut
	}
	delay := confirmationSyncs * s.e.slowSyncs()
	for _, f := range s.e {
		if f.Kind != Crash && f.Kind != Restart && !kinds[f.Kind].harmless || f.Kind == PacketLoss {
			return delay + kinds[s.e.worst()].maxPause + s.e.laterPauses()
		}
	}
	return delay
}

// receiptDelay is how much later than the control node the cluster may have received an event.
func (s *situation) receiptDelay() time.Duration {
	delay := s.o.userSpread() + s.e.heldFor() + s.e.lengthOf(Bandwidth, ProcessStall) + s.e.slowResponses() + 2*s.e.lengthOf(Blip)
	if s.leaderStayed { // its path was cut too briefly for a failover
		delay += s.e.lengthOf(SwitchCut, Isolation, Cut, TornWrite)
	}
	return delay
}

// datingError is how far the old leader's view of the cluster's time may lag when it forwards its last events.
func (s *situation) datingError() time.Duration {
	if s.isSingle() {
		return 0
	}
	return 2 * s.e.slowSyncs()
}

// inTransitFor bounds how long the path to the switch can hold a request.
func (s *situation) inTransitFor() time.Duration {
	const mostLatency = 55 * time.Millisecond
	delay := s.o.Delay + time.Millisecond + s.e.heldFor() + s.e.slowResponses()
	for _, f := range s.e {
		switch {
		case f.Kind == Latency:
			delay += 2 * mostLatency // a tunnel can pass the node twice
		case f.Kind.holdsRequests():
			delay += 2*milliseconds(f.For) + inFlight // TCP backs off
		}
	}
	return delay
}

// holdsRequests reports whether a fault can delay what a node has written to the switch.
func (k Kind) holdsRequests() bool {
	return slices.Contains([]Kind{
		Isolation, SwitchCut, Cut, CutLine, Firewall, LinkMute, Blip, Bandwidth, PacketLoss, ProcessStall, HostPause, TornWrite,
		SiteSilent, SwitchFirewall, ServerSilent,
	}, k)
}
