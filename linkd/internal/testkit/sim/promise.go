package sim

import (
	"math/bits"
	"slices"
	"sync/atomic"
	"time"

	streams "github.com/holdline/holdline/linkd/internal/testkit/oracle"
)

// This file states the promise for an episode. The cluster is held to what its status promised
// beforehand, and to what follows from the schedule and the switch whatever status said.

const (
	// replayTime covers the second between two probes of a client, and the commit of its position.
	replayTime = 1500 * time.Millisecond
	// inFlight is how long before a fault an event may have left the switch and still be lost with it.
	inFlight = 500 * time.Millisecond
	linger   = 30 * time.Second
	// contested is how long a switchover may wait for a monitor or association that another node has.
	contested = 7 * time.Second
	// failoverTrips bounds the round trips between sites from an election to a returning client's first event.
	failoverTrips = 15
)

// expectation is what an episode allows.
type expectation struct {
	episode  Episode
	began    time.Time
	quorum   bool     // a quorum was unharmed throughout
	promised bool     // status said beforehand that the cluster would survive the fault
	warned   bool     // status had a warning just before the loss of an impaired episode
	targets  []string // the IP addresses of the faults' nodes
	// uncovered says that no standby can have the events of a link that refuses work.
	uncovered bool
	// refusalGrace is how much longer than refusalGap the leader may keep a link that refuses work.
	refusalGrace time.Duration
	// lostServers has the links of the separate servers that no node can read for a time.
	lostServers []string
	// leaderStayed says that no other node than a fault's own led when that fault ended.
	leaderStayed atomic.Bool
}

// firstFault returns the time at which the first fault strikes.
func (want *expectation) firstFault() time.Time {
	first := slices.MinFunc(want.episode, func(a, b Fault) int { return a.At - b.At })
	return want.began.Add(time.Duration(first.At) * time.Millisecond)
}

// movesChannel reports whether BroadWorks may have had to deliver events again on another channel.
func (want *expectation) movesChannel() bool { return !want.episode.only(Nothing, Reconnect) }

// spares reports whether the faults leave a node and its paths to its clients and a quorum alone.
func (want *expectation) spares(ip string) bool {
	if want.episode.stallsElections() || want.episode.mayLeaveNoLink() {
		return false
	}
	if want.episode.only(Transfer, SwitchPause, LinkDrop, LinkMute, LinkRefuses, LinkStopsEvents, SlowResponse, LinkReset, SwitchCut, Nothing) {
		return true
	}
	return !slices.Contains(want.targets, ip) && !want.episode.has(Reconnect, Partial, Cut, Firewall, Outage, QuorumLoss, SlowStorage, StalledStorage)
}

func (e Episode) has(kinds ...Kind) bool {
	return slices.ContainsFunc(e, func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// only reports whether the episode is a single fault of one of the kinds.
func (e Episode) only(kinds ...Kind) bool { return len(e) == 1 && e.has(kinds...) }

// oneFailure reports whether at most one node, host, link or path fails, once.
func (e Episode) oneFailure() bool {
	return len(e) == 1 && !e.has(Outage, QuorumLoss, Firewall, SwitchRestart, ChannelFault) && (e[0].Kind != Cut || bits.OnesCount(uint(e[0].Variant)) <= 1)
}

// switchFails reports whether the switch restarts, falls silent or loses events, or a link fails beside another fault.
func (e Episode) switchFails() bool {
	return e.has(SwitchRestart, ChannelFault) || e.silencesSwitch() || len(e) > 1 && !e.impaired() && e.has(LinkDrop, LinkMute, ServerSilent, LinkRefuses, LinkStopsEvents, SiteReset, SiteSilent)
}

// stallsCommits reports whether a request may time out although there is a quorum: a leader whose disk
// takes a second per write meets another fault, or a slow follower does.
func (e Episode) stallsCommits() bool {
	return e.stallsElections() || len(e) > 1 && slices.ContainsFunc(e, func(f Fault) bool { return f.Kind == SlowDisk && diskDelay(f.Variant) >= time.Second })
}

// stallsElections reports whether a failover may take so many slow syncs that unharmed nodes count as isolated.
func (e Episode) stallsElections() bool {
	return len(e) > 1 && failoverSyncs*e.slowestFollower() >= requestLife/2
}

// slowsFailover reports whether a follower's slow syncs may add a second to a failover.
func (e Episode) slowsFailover() bool {
	return len(e) > 1 && failoverSyncs*e.slowestFollower() >= time.Second
}

// replay bounds the replay after a reconnect. Faults that delay commits lengthen it.
func (e Episode) replay() time.Duration {
	d := replayTime
	for _, f := range e {
		switch f.Kind {
		case SlowDisk, SlowStorage:
			// A position waits for the commit of the last one, and each commit for two entries in flight.
			d += 2 * 3 * diskDelay(f.Variant)
		case SlowFollower:
			d += 2 * 3 * followerSync(f.Variant)
		case Silence, OneWay, Partial, Bandwidth: // a node may still receive entries, and deliver them
			d += time.Duration(f.For) * time.Millisecond
		case Latency:
			d += kinds[f.Kind].gap / 2
		}
	}
	return d
}

// healthyStandbys lists the associations with all monitors on the nodes that an episode leaves able to lead.
func (d *domain) healthyStandbys(e Episode, target func(node int) *machine) []standby {
	return slices.DeleteFunc(d.protocol.standbys(d), func(s standby) bool {
		return slices.ContainsFunc(e, func(f Fault) bool {
			return (!kinds[f.Kind].harmless || f.Kind == Drain) && s.ip == target(f.Node).ip
		})
	})
}

// standbySurvived reports whether one healthy standby has monitored the switch throughout an episode.
func (d *domain) standbySurvived() bool {
	standbys := d.protocol.standbys
	if d.o.has(OwnSubscriptions) { // the caller may hold a lock, and so cannot wait for status
		standbys = ownChannels
	}
	return slices.ContainsFunc(standbys(d), func(now standby) bool { return slices.Contains(d.standbys, now) })
}

// promise returns what the client's events must satisfy once an episode is over.
func (d *domain) promise(want *expectation) streams.Promise {
	e, island := want.episode, d.w.oracle.islands.Load()
	p := streams.Promise{Replay: e.replay(), Lag: d.lag, Restates: island, KeepsCalls: !island && time.Since(want.began) < linger}
	p.NoLinkage = d.o.has(NoLinkage) || !d.o.has(Relayed) || d.o.Switch != nil
	p.GapFrom = want.firstFault().Add(-inFlight - d.lag)
	planned := len(e.harmed(len(d.w.machines))) == 0
	switch {
	case e.only(SlowStorage, StalledStorage): // the leader stays, and buffers the events
		p.NoLoss, p.NoNotice = true, true
	case e.only(QuorumLoss) && e[0].Node == 0 && e[0].Variant%2 == 0 && d.o.hot() && (d.protocol.csta || d.o.has(OwnSubscriptions)) && d.lag == 0 && !island:
		p.NoLoss = true // the deposed leader reads on
	case d.outlastsSilence(e) && want.quorum:
		p.NoLoss, p.NoNotice = true, true
	case !want.quorum, want.uncovered, island, e.switchFails(), len(want.lostServers) > 0:
	case want.promised && !d.outlastsRedelivery(e):
		p.NoLoss, p.NoNotice = true, true
	case d.o.Gaps, d.o.has(SlowHeartbeat) && !planned, d.o.sharesChannels() && e.has(LinkStopsEvents):
	case d.lag > 0, e.has(SiteReset, SiteSilent): // only status knows whether the right standby has its anchors
	case d.o.hot():
		p.NoNotice = e.oneFailure() && !d.o.Island
		p.NoLoss = len(e) == 1 || planned || d.o.Strict || d.standbySurvived()
	default: // the active link is unharmed, or is read until the next one has all monitors
		ofFollower := e.only(Crash, Restart) && e[0].Node != 0
		overlaps := e.only(Transfer, Drain) && d.o.has(Warm) && !d.o.limited()
		p.NoLoss = e.only(Reconnect) || ofFollower || overlaps
		p.NoNotice = p.NoLoss
	}
	return p
}

// outlastsRedelivery reports whether BroadWorks may give up on an event before a lost path is replaced.
// Status names this exception. A short heartbeat prevents it, unless a node and an XSP fall silent
// together: the next leader may then claim that XSP, and cannot delete the dead channels through it.
func (d *domain) outlastsRedelivery(e Episode) bool {
	if d.o.has(SlowHeartbeat) && e.has(SwitchCut, LinkMute, Isolation, Cut) {
		return true
	}
	return d.o.sharesChannels() && e.has(SiteSilent, ServerSilent, LinkStopsEvents)
}

// lostPathToBroadWorks reports whether events may have gone from channel to channel for seconds. None
// need be lost, but those of different users then arrive in any order, and the next link can take
// longer than requests wait for it.
func (d *domain) lostPathToBroadWorks(want *expectation) bool {
	e := want.episode
	return d.o.sharesChannels() && (e.has(SwitchCut, LinkMute, LinkStopsEvents, ServerSilent, SiteSilent) || want.leaderStayed.Load() && e.has(Isolation, Cut))
}

// boundsGap reports whether Episode.allowedGap applies. Without a standby's monitors, only the
// keepalive finds a silent link; and a dead node may hold the switch's last association or monitor.
func (w *world) boundsGap(want *expectation) bool {
	_, worst := want.episode.allowedGap()
	return want.quorum && !want.episode.switchFails() && (!w.o.limited() || want.episode.only(Drain, Transfer)) && (!w.o.has(Warm, Cold, SlowHeartbeat) || kinds[worst].gap <= detected)
}
