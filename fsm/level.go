package fsm

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// MaxLevel is the highest feature level that this build understands.
const MaxLevel = 12

// What Apply does since a feature level, and not while the cluster is below it: so
// nodes of two releases agree, and old logs lead where they led.
const (
	levelHeard  = 2 // events that come again; calls known by all linkage IDs that they ever had
	levelVoice  = 3 // events about recordings and treatments
	levelMended = 4 // what trials against foreign switches and clients found wrong

	// LevelMembers: nodes can be drained; sessions of one that left are detached. A name is used
	// again at once; a caller hears whom he dialled though the callee is told first.
	LevelMembers = 5

	// LevelOperators: who operators and clients are, what they may do, and what they did.
	LevelOperators = 6

	// LevelSites: DNs are in service where somebody signed on for them; sites can be cut off.
	LevelSites = 7

	// LevelCisco: what clients of Cisco's protocol need: calls carry their variables,
	// one monitor hears everything.
	LevelCisco = 8

	// A call keeps what it had: named variables that others set, whom its caller dialled when
	// somebody joins, itself when its beginning is told again. It gets the variables of the request
	// that made it. What a client monitors is bounded in all of its sessions together.
	levelKept = 9

	// What happens again at once is told again: a call under the name of the one before, a device
	// that comes back into its call. A call may begin where the switch begins to tell of it. Calls
	// become one though a takeover comes in between.
	levelAgain = 10

	levelMonitorAll = 11 // the switch setting monitor_all
	levelDrainTime  = 11 // a drained node has the time at which it was drained

	// levelCuts: a node has the number of times that it was cut off.
	levelCuts = 11

	// levelNodeLoss: the loss of a site's nodes does not end its clients' sign-ons early, or stop
	// default routes to the DNs of a switch there that is still served.
	levelNodeLoss = 11

	// LevelGaps: a loss that is the first fact of an epoch is a gap before it, and clients receive
	// messagesLost.
	LevelGaps = 11

	// levelOvertaken: a Delivered that overtook its transfer on another monitor is reported once.
	levelOvertaken = 11

	// levelLagging: a lagging subscription's events do not take its connection back to a call's start.
	levelLagging = 11

	// levelMoves: a transfer or conference lists the connections that move into its result.
	levelMoves = 11

	// LevelHolders: a connection that has just taken up a session is probed like any other holder.
	LevelHolders = 11

	// LevelClock: log time catches up with the wall clock after an outage.
	LevelClock = 11

	// LevelInheritance: a hot standby keeps its monitors and the switch's call IDs with one fact.
	LevelInheritance = 11

	// levelRelay: a switch with the option "relay" passes its own messages to CSTA clients. The
	// model's events do not reveal a calling party that the switch reported as restricted.
	levelRelay = 11

	// levelControl: durable routing dialogues, attached data, treatments and recording on switches
	// that do not speak CSTA; agents' reason codes; the audit of recording and listening.
	levelControl = 11

	// LevelConfirmed: a returning client resumes from the position that it confirmed. It receives
	// messagesLost without one, and after its monitors have expired.
	LevelConfirmed = 12

	// LevelContinuity: the active link logs standbys' probes, and a device's events have a gap unless
	// a new connection proves that they continued.
	LevelContinuity = 12
)

// raiseLevel commits a feature level that every node supports. It never falls. A
// build that doesn't know the level can't go on.
func (t provisioning) raiseLevel(c *fsmpb.RaiseLevel) (Result, error) {
	if c.Level <= t.level {
		return Result{}, nil
	}
	if t.nodes.len() == 0 {
		return refuse("operation", "invalidParameterValue", "raise the feature level to %d: no node has reported what it supports", c.Level), nil
	}
	for n := range t.Nodes() {
		if n.Level < c.Level {
			return refuse("operation", "invalidParameterValue", "raise the feature level to %d: node %s supports %d; install the newer release there first", c.Level, n.Id, n.Level), nil
		}
	}
	if err := knows(c.Level); err != nil {
		return Result{}, err
	}
	t.level = c.Level
	for _, sw := range slices.Collect(t.Switches()) {
		t.devices.followMonitorAll(nil, sw)
		t.relay.configure(t.switches.at(sw.Name))
	}
	return Result{}, nil
}

// knows fails if this build can't go on at a feature level.
func knows(level uint32) error {
	if level > MaxLevel {
		return fmt.Errorf("the cluster rises to feature level %d and this build knows %d: install the newer release on this node", level, MaxLevel)
	}
	return nil
}
