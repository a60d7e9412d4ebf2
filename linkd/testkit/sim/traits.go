package sim

import (
	"math/rand/v2"
	"slices"
)

// Trait is a setting of the cluster or a habit of the switch.
type Trait string

// The traits.
const (
	Relayed        Trait = "relay" // Options.Relay
	Warm           Trait = "warm"  // standby mode; the default is hot
	Cold           Trait = "cold"
	TwoLinks       Trait = "two-links"
	Sites          Trait = "sites"           // two links, and sites for them and the voters: see sites.go
	OneAssociation Trait = "one-association" // per link
	OneMonitor     Trait = "one-monitor"     // per device
	TwoMonitors    Trait = "two-monitors"
	FewMonitors    Trait = "few-monitors" // in all: two more than there are devices
	CountedIDs     Trait = "counted-ids"  // call IDs count from 1 after a restart
	LowestIDs      Trait = "lowest-ids"   // a call gets the lowest free ID
	LinkIDs        Trait = "link-ids"     // each link has its own call IDs
	NoLinkage      Trait = "no-linkage"   // without the relay there are never linkage IDs
	Restarts       Trait = "restarts"     // the switch restarts
	LateMonitors   Trait = "late-monitors"
	PacedCalls     Trait = "paced-calls"    // two actions on a call are further apart than the late monitors' lag
	BusyQueue      Trait = "busy-queue"     // a monitored queue has an event before each probe and each of its snapshots
	Races          Trait = "races"          // calls change just before snapshot requests
	Regulars       Trait = "regulars"       // a few parties call, redial and transfer all the time
	Edge           Trait = "edge"           // an edge node with a client on its host
	Servers        Trait = "servers"        // each of two links is a softswitch of its own: see servers.go
	SlowHeartbeat  Trait = "slow-heartbeat" // BroadWorks' default, which finds a dead path after 37.5 s

	OwnSubscriptions Trait = "own-subscriptions" // BroadWorks' hot_standby: see ownsubscriptions.go
	LeastHelpful     Trait = "least-helpful"     // with it, a server that never sends an event again
	LaggingUsers     Trait = "lagging-users"     // BroadWorks delivers its users' events up to 1 s apart
	HotDesking       Trait = "hot-desking"       // a BroadWorks agent logs on at another user's phone: see hotdesk.go
)

// choices are drawn independently. An empty trait is the default.
var choices = [][]Trait{
	{"", Relayed},
	{"", "", "", "", Warm, Cold},
	{"", TwoLinks},
	{"", "", "", "", "", "", "", "", OneAssociation, OneMonitor, TwoMonitors, FewMonitors},
	{"", CountedIDs, LowestIDs},
	{"", LinkIDs},
	{"", NoLinkage},
	{"", "", "", Restarts},
	{"", "", "", "", "", LateMonitors},
	{"", BusyQueue},
	{"", Races},
	{"", "", Edge},
	{"", SlowHeartbeat},
	{"", "", "", Regulars},
	{"", Sites},
}

// DrawTraits returns the traits of a seed.
func DrawTraits(seed uint64) (all []Trait) {
	rnd := rand.New(rand.NewPCG(seed, 5))
	for _, choice := range choices {
		if t := choice[rnd.IntN(len(choice))]; t != "" {
			all = append(all, t)
		}
	}
	if slices.Contains(all, LateMonitors) { // the guarantees assume it
		all = append(all, PacedCalls)
	}
	if slices.Contains(all, Regulars) { // it aims at gaps on a switch that reuses IDs
		all = slices.DeleteFunc(all, func(t Trait) bool { return t == CountedIDs || t == LowestIDs })
		if all = append(all, LowestIDs); !slices.Contains(all, Cold) && !slices.Contains(all, Warm) && seed%4 > 0 {
			all = append(all, Warm)
		}
	}
	return all
}

// has reports whether a run has any of the traits.
func (o *Options) has(traits ...Trait) bool {
	return slices.ContainsFunc(traits, func(t Trait) bool { return slices.Contains(o.Traits, t) || t == Relayed && o.Relay || o.implies(t) })
}

func (o *Options) links() int {
	if _, p := o.product(); o.has(TwoLinks, Sites, Servers) || o.has(Relayed) && !p.OneLink {
		return 2
	}
	return 1
}

// limited reports whether the switch refuses some associations or monitors of a cluster with hot standby.
func (o *Options) limited() bool { return o.has(OneAssociation, OneMonitor, TwoMonitors, FewMonitors) }

// hot reports whether every standby can have all monitors.
func (o *Options) hot() bool { return !o.Gaps && !o.has(Warm, Cold) && !o.limited() }

func (t Trait) preventsHotStandby() bool { return !(&Options{Traits: []Trait{t}}).hot() }
