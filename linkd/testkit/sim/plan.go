package sim

import (
	"math/bits"
	"slices"
	"time"
)

// plan is all that is known of an episode before its first fault: the layout and the schedule. It alone
// decides whether the episode is under the promise.
type plan struct {
	o *Options // of one switch
	e Episode
	// leader is the index of the voter that leads at the start.
	leader int
	// links has, for each voter, the links from which it receives all events at the start.
	links [][]int
	// matureLinks is the same without the CSTA standbys whose anchors are still provisional.
	matureLinks [][]int
	lag         time.Duration // of late monitors
	// tunnels has the voters through which an active link runs at the start. It is known only without hot standby.
	tunnels []int
	// assumesLateLink is true if the cluster has left a link for missing events, which may only have been late.
	assumesLateLink bool
}

// isPromised reports whether no event may be lost, whatever status says.
func (p plan) isPromised() bool { return !(&situation{plan: p}).mayLose() }

// voter returns the index of a fault's node.
func (p plan) voter(f Fault) int { return (p.leader + f.Node) % p.o.Nodes }

func (p plan) isWitness(voter int) bool { return p.o.Witness && voter == p.o.Nodes-1 }

// harms reports whether a harmful fault strikes a voter.
func (p plan) harms(voter int) bool {
	return slices.ContainsFunc(p.e, func(f Fault) bool {
		return kinds[f.Kind].shared || p.voter(f) == voter && !kinds[f.Kind].harmless
	})
}

func (p plan) harmed() (voters []int) {
	for voter := range p.o.Nodes {
		if p.harms(voter) {
			voters = append(voters, voter)
		}
	}
	return voters
}

// keepsQuorum reports whether a quorum works throughout, and one of its nodes may lead and reaches the switch.
func (p plan) keepsQuorum() bool {
	if f := p.e[0]; f.Kind == Cut {
		return p.survivesCut(f) && !p.e.has(StalledDisk)
	}
	if p.e.impaired() && p.e[0].Kind == CutLine && p.isWitness(p.voter(p.e[1])) { // it forwards for the other two
		return false
	}
	if p.harmsMinority() {
		return true
	}
	voting := p
	voting.e = slices.DeleteFunc(slices.Clone(p.e), func(f Fault) bool { return kinds[f.Kind].votes })
	return voting.harmsMinority() && p.hasUnharmedCandidate()
}

func (p plan) harmsMinority() bool { return len(p.harmed()) <= p.o.Nodes/2 }

// hasUnharmedCandidate reports whether a voter that may lead throughout has no harmful fault.
func (p plan) hasUnharmedCandidate() bool {
	for voter := range p.o.Nodes {
		if p.mayLead(voter) && !p.harms(voter) {
			return true
		}
	}
	return false
}

func (p plan) mayLead(voter int) bool {
	isDrained := slices.ContainsFunc(p.e, func(f Fault) bool { return f.Kind == Drain && p.voter(f) == voter })
	return !isDrained && !p.isWitness(voter)
}

// survivesCut reports whether a node that may lead still reaches both the switch and another node.
func (p plan) survivesCut(f Fault) bool {
	for end := range theSwitch {
		voter := (p.voter(f) + end) % p.o.Nodes
		mayLead := !p.isWitness(voter) && (!p.o.Island || voter == islandVoter)
		if mayLead && reachesSwitchAndPeer(f.Variant, end) {
			return true
		}
	}
	return false
}

// outlastsQuorumLoss reports whether the only fault stops the commits, while nodes go on reading the switch.
func (p plan) outlastsQuorumLoss() bool {
	if p.e.only(SlowStorage, StalledStorage) {
		return true
	}
	if !p.e.only(QuorumLoss) || !p.o.hot() || p.o.sharesChannels() {
		return false
	}
	// Odd variants restart the other nodes. With lagging users, their rounds outlast the switchover from the old leader.
	return p.e[0].Variant%2 == 0 || p.e[0].Node == 0 && !p.o.has(LaggingUsers)
}

// strikes reports whether a fault takes a link, or its events, from all nodes.
func (p plan) strikes(link int) bool {
	return slices.ContainsFunc(p.e, func(f Fault) bool { return p.faultStrikes(f, link) })
}

func (p plan) strikesAnyLink(f Fault) bool { return p.faultStrikes(f, 0) || p.faultStrikes(f, 1) }

func (p plan) faultStrikes(f Fault, link int) bool {
	switch f.Kind {
	case LinkDrop, LinkClosed, LinkRefuses, LinkStopsEvents, LinkHole:
		return link == f.Variant%2
	case LinkMute:
		return link == 0
	case ServerSilent: // the link that is active by then, or the first server
		return link == 0 || !p.o.has(Servers)
	case SiteReset, SiteSilent:
		return link == p.voter(f)
	}
	return false
}

// keepers counts the voters that may lead, and that no fault keeps from receiving all events.
func (p plan) keepers() (n int) {
	for voter, links := range p.links {
		hasLink := slices.ContainsFunc(links, func(link int) bool { return !p.strikes(link) })
		if hasLink && p.mayLead(voter) && !p.harms(voter) && !p.e.has(SwitchSiteCut) {
			n++
		}
	}
	return n
}

// delayToSwitch is the delay of the connections that outlast a silence of the switch, which sets the times of TCP's
// retransmissions. The first voter is at the switch's site, and an island's links all pass through it.
func (p plan) delayToSwitch() time.Duration {
	if p.o.Island || !p.o.hot() && p.leader == 0 {
		return 0
	}
	return p.o.Delay
}

// isReadAtItsSite reports whether the only fault partitions the switch together with a standby that has
// all of its events.
func (p plan) isReadAtItsSite() bool {
	faults := p.disturbances()
	if len(faults) != 1 || faults[0].Kind != SwitchSiteCut || !p.o.hot() || p.o.limited() || p.o.Island {
		return false
	}
	voter := p.voter(faults[0])
	standbys := len(p.links[voter])
	if voter == p.leader { // its successor ends the active link's epoch
		standbys--
	}
	return standbys > 0 && !p.isWitness(voter)
}

// failures counts the losses of a node and of a link. A lost site can be both.
func (p plan) failures() (n int) {
	for _, f := range p.e {
		if !kinds[f.Kind].harmless {
			n++
		}
		if p.strikesAnyLink(f) || p.blocksLink(f) {
			n++
		}
	}
	return n
}

// disturbances returns the faults that affect a node or a link.
func (p plan) disturbances() Episode {
	return slices.DeleteFunc(p.e.without(Nothing, Reconnect), func(f Fault) bool { return f.Kind == SlowResponse && !p.blocksLink(f) })
}

// isSingle reports whether the episode has one failure or one move of the leader at most.
func (p plan) isSingle() bool {
	others := p.disturbances()
	if len(others) == 1 && others[0].Kind == Cut {
		return bits.OnesCount(uint(others[0].Variant)) <= 1
	}
	return len(others) <= 1 && p.failures() <= 1
}

// overlaps reports whether a failure meets another fault.
func (p plan) overlaps() bool { return p.failures() > 0 && !p.isSingle() && !p.e.only(Cut) }

// moves counts the faults that can move the leader on purpose. Each can replace the connection of a keeper.
func (p plan) moves() (n int) {
	for _, f := range p.e {
		if p.isMove(f) {
			n++
		}
	}
	return n
}

// movesBeforeFailure counts the moves that can have replaced a keeper's connection when a failure strikes.
func (p plan) movesBeforeFailure() (n int) {
	for _, move := range p.e {
		follows := func(f Fault) bool { return p.isFailure(f) && f.lastStrike() >= move.At }
		if p.isMove(move) && slices.ContainsFunc(p.e, follows) {
			n++
		}
	}
	return n
}

func (p plan) isFailure(f Fault) bool {
	return !kinds[f.Kind].harmless || p.strikesAnyLink(f) || p.blocksLink(f)
}

func (p plan) isMove(f Fault) bool {
	return slices.Contains([]Kind{Transfer, Drain, Pause, Comeback}, f.Kind) || p.blocksLink(f)
}

// blocksLink reports whether a fault makes the active link silent for longer than the leader tolerates. FreeSWITCH
// sends a connection no events while it runs one of its commands.
func (p plan) blocksLink(f Fault) bool {
	return p.o.Protocol == FreeSWITCH && f.Kind == SlowResponse && responseDelay(f.Variant) > softswitchTolerance
}

// keepsActiveLink reports whether the active link is unharmed, or is read until the next one has all monitors.
func (p plan) keepsActiveLink() bool {
	rest := p.disturbances()
	switch {
	case rest.only(Transfer, Drain):
		return p.o.has(Warm) && !p.o.limited() && !p.o.Gaps
	case rest.only(SwitchPause, SwitchUnreachable): // other exceptions say how long it may last
		return true
	}
	return !slices.ContainsFunc(rest, func(f Fault) bool {
		carriesLink := f.Node == 0 || slices.Contains(p.tunnels, p.voter(f))
		return carriesLink || f.Kind != Crash && f.Kind != Restart
	})
}

// lostServers lists the separate servers that the episode takes from all nodes.
func (p plan) lostServers() (links []int) {
	for link := range 2 {
		if p.o.has(Servers) && (p.strikes(link) || link == 0 && p.e.has(SwitchRestart)) {
			links = append(links, link)
		}
	}
	return links
}

// mayLoseAllLinks reports whether there may be a time in which no link to the switch works.
func (p plan) mayLoseAllLinks() bool {
	return p.e.has(SwitchRestart, SwitchFirewall) || p.overlaps() && p.strikes(0) && p.strikes(p.o.links()-1)
}
