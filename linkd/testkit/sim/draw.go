package sim

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// A seed draws a layout, its clients and its episodes. The odds make most faults test the promise.

const (
	// hotPercent of the layouts have a hot standby on every voter.
	hotPercent = 88
	// promisedPercent of their episodes are drawn so that no event may be lost.
	promisedPercent = 85
	// attempts bounds the draws of one fault that must fit its episode.
	attempts = 20
	// aftermath outlasts the default failback_after, the longest pause of a failed link, and leader placement.
	aftermath = 80 * time.Second
)

// switches are drawn with equal odds.
var switches = []struct {
	protocol Protocol
	traits   []Trait
}{
	{XML, nil}, {XML, nil}, {XML, nil}, {XML, nil}, {BER, nil},
	{Asterisk, nil}, {Asterisk, nil}, {FreeSWITCH, nil}, {FreeSWITCH, nil},
	{BroadWorks, nil}, {BroadWorks, []Trait{OwnSubscriptions}}, {BroadWorks, []Trait{OwnSubscriptions, LeastHelpful}},
}

// clientSets are drawn with equal odds.
var clientSets = [][]ClientKind{nil, nil, nil, nil, {CiscoClient}, {AppClient}, {CiscoDesktop, AppClient}, {Desk, Router}, {Router, BERClient}, ClientKinds()}

func oneOf[T any](rnd *rand.Rand, all []T) T { return all[rnd.IntN(len(all))] }

// DrawLayout returns the Options of a seed, without episodes. If protocol is empty, the seed draws it.
func DrawLayout(seed uint64, protocol Protocol) Options {
	rnd := rand.New(rand.NewPCG(seed, 10))
	oneIn := func(n int) bool { return rnd.IntN(n) == 0 }
	s := oneOf(rnd, switches)
	for protocol != "" && s.protocol != protocol {
		s = oneOf(rnd, switches)
	}
	o := Options{Seed: seed, Protocol: s.protocol, Nodes: 3, Hurried: !oneIn(4), Brief: oneIn(2)}
	o.Traits = slices.Concat(s.protocol.Supported(DrawTraits(seed)), s.traits, o.drawLaggingUsers())
	o.Delay = oneOf(rnd, []time.Duration{0, 0, 0, 5 * time.Millisecond, 15 * time.Millisecond})
	o.Clients = make([]Client, oneOf(rnd, []int{0, 0, 1, 2}))
	o.With = oneOf(rnd, clientSets)
	// The control node needs all calls cleared after a gap, so runs without it let a call meet several. Without
	// CSTA, only it checks the content of events.
	o.Control = oneIn(2) || !o.speaksCSTA()
	if rnd.IntN(100) < hotPercent || o.has(OwnSubscriptions) {
		o.Traits = slices.DeleteFunc(o.Traits, Trait.preventsHotStandby)
	}
	switch {
	case o.Protocol == XML && oneIn(8):
		o.useProfile(oneOf(rnd, VendorTraits()))
	case o.Protocol != BroadWorks && oneIn(16):
		o.useIsland()
	case protocols[o.Protocol].channels && oneIn(4):
		o.Traits = append(o.Traits, Servers)
	case oneIn(6):
		o.Witness = true
	case oneIn(6):
		o.Nodes = 5
	}
	o.LongLog = oneIn(3)
	return o
}

// addTraits adds to the drawn traits. As in a drawn layout, OwnSubscriptions displaces those that prevent hot standby.
func (o *Options) addTraits(traits []Trait) {
	for _, t := range traits {
		if !slices.Contains(o.Traits, t) {
			o.Traits = append(o.Traits, t)
		}
	}
	if slices.Contains(traits, OwnSubscriptions) {
		o.Traits = slices.DeleteFunc(o.Traits, Trait.preventsHotStandby)
	}
}

// useProfile leaves the switch only its product's habits. The other clients know no vendor's device names.
func (o *Options) useProfile(vendor Trait) {
	o.Traits = []Trait{vendor}
	o.Control, o.With = false, nil
}

// useIsland leaves out what needs a standby on another node, and the clients whose checks know no island.
func (o *Options) useIsland() {
	o.Island, o.Control = true, false
	o.Traits = slices.DeleteFunc(o.Traits, func(t Trait) bool { return t != Relayed })
	o.With = slices.DeleteFunc(slices.Clone(o.With), func(k ClientKind) bool { return k != AppClient && k != Router })
}

// Kinds lists the kinds of fault that random runs draw for the layout. A kind is listed once for each share.
func (o *Options) Kinds() []Kind {
	all := slices.DeleteFunc(slices.Sorted(maps.Keys(kinds)), func(k Kind) bool { return kinds[k].apart })
	all = append(all, LinkReset, SlowResponse, QuorumLoss, Bandwidth, Comeback, Blip, PacketLoss, HostPause, ProcessStall)
	if o.links() > 1 {
		all = append(all, LinkDrop, LinkMute, LinkRefuses, LinkStopsEvents)
	}
	if o.links() > 1 && o.speaksCSTA() && o.hot() {
		all = append(all, LinkHole)
	}
	if o.has(Sites) {
		all = append(all, SiteReset, SiteReset, SiteSilent, SiteSilent)
	}
	if o.Protocol == BroadWorks {
		all = append(all, ChannelFault, ChannelFault, ChannelFault)
	} else {
		all = append(all, SwitchPause, SwitchPause, SwitchUnreachable, SwitchUnreachable, SwitchFirewall)
	}
	if o.Protocol != BroadWorks && o.LongLog {
		all = append(all, SwitchSiteCut, SwitchSiteCut, SwitchSiteCut)
	}
	if o.has(Restarts) {
		all = append(all, SwitchRestart, SwitchRestart)
	}
	return all
}

// generator draws the episodes of one run.
type generator struct {
	*rand.Rand
	o    *Options
	from []Kind
	// leftOut counts the faults that an exception to promise.Drawn has rejected, by its name.
	leftOut map[string]int
}

// DrawEpisodes sets the episodes of a run, with faults of the given kinds. It returns how often each exception
// has kept a fault out.
func (o *Options) DrawEpisodes(count int, from []Kind) (leftOut map[string]int) {
	g := generator{rand.New(rand.NewPCG(o.Seed, 1)), o, from, make(map[string]int)}
	for len(o.Episodes) < count {
		if e := g.episode(o.hot() && g.IntN(100) < promisedPercent); len(e) > 0 {
			o.Episodes = append(o.Episodes, e)
			if g.hasAftermath(e) {
				o.Episodes = append(o.Episodes, quietEpisode())
				count++
			}
		}
	}
	return g.leftOut
}

// quietEpisode returns an episode without a fault, in which the cluster makes its automatic moves. No exception
// allows it a gap, whatever the layout.
func quietEpisode() Episode { return Episode{{Kind: Nothing, For: int(aftermath.Milliseconds())}} }

// hasAftermath draws whether quietEpisode follows an episode. It is likeliest where a failback could be a gap.
func (g generator) hasAftermath(e Episode) bool {
	strikesLink := g.o.links() > 1 && slices.ContainsFunc(e, plan{o: g.o}.strikesAnyLink)
	switch {
	case strikesLink && (!g.o.hot() || g.o.limited()):
		return g.IntN(2) == 0
	case strikesLink:
		return g.IntN(8) == 0
	}
	return g.IntN(32) == 0
}

// episode draws up to twelve overlapping faults. Most strike a minority of the nodes, which usually has the leader.
func (g generator) episode(promised bool) (e Episode) {
	victims := g.Perm(g.o.Nodes)
	if g.IntN(3) > 0 {
		victims = append([]int{0}, slices.DeleteFunc(victims, func(n int) bool { return n == 0 })...)
	}
	if promised || g.IntN(2) == 0 {
		victims = victims[:g.o.Nodes/2]
	}
	for range oneOf(g.Rand, []int{1, 2, 3, 6, 9, 12, 12}) {
		for range attempts {
			longer := append(slices.Clone(e), g.fault(victims, len(e)))
			slices.SortStableFunc(longer, func(a, b Fault) int { return a.At - b.At })
			if g.accepts(longer, promised) {
				e = longer
				break
			}
		}
	}
	return e
}

// fault draws the one that follows so many others in its episode.
func (g generator) fault(victims []int, earlier int) Fault {
	f := Fault{Kind: oneOf(g.Rand, g.from), Node: oneOf(g.Rand, victims), At: g.IntN(1 + 500*earlier), Variant: g.IntN(100)}
	f.For = 100 + g.IntN(oneOf(g.Rand, []int{500, 2000, 5000, 5000, 15000}))
	if earlier == 0 {
		f.prolong(g.Rand)
	}
	if earlier == 0 && f.isBrokenLine() && g.IntN(2) == 0 {
		f.For = 6000 + g.IntN(19001) // it outlasts requests and several retransmissions
	}
	if f.Kind == QuorumLoss {
		f.For += int(longQuorumLoss.Milliseconds())
	}
	if kinds[f.Kind].harmless {
		f.Node = g.IntN(g.o.Nodes)
	}
	return f
}

func (f *Fault) isBrokenLine() bool {
	return f.Kind == SwitchUnreachable || f.Kind == SwitchSiteCut || f.Kind == SwitchFirewall
}

// prolong makes one fault in ten last 15 to 60 s, which outlasts the keepalives and linger.
func (f *Fault) prolong(rnd *rand.Rand) {
	if rnd.IntN(10) == 0 {
		f.For = 15000 + rnd.IntN(45001)
	}
}

// accepts reports whether an episode may be drawn, whichever node leads by then. For the promise, it assumes
// that the first node leads. The run decides by the real leader and links.
func (g generator) accepts(e Episode, promised bool) bool {
	for leader := range g.o.Nodes {
		s := &situation{o: g.o, e: e, leader: leader}
		if i := slices.IndexFunc(undrawn, func(x exception) bool { return x.when(s) }); i >= 0 {
			g.leftOut[undrawn[i].name]++
			return false
		}
	}
	links := g.o.usualLinks()
	return !promised || plan{o: g.o, e: e, links: links, matureLinks: links}.isPromised()
}

// usualLinks is plan.links of a cluster with hot standby whose second node uses the second link.
func (o *Options) usualLinks() [][]int {
	links := slices.Repeat([][]int{{0}}, o.Nodes)
	links[1] = []int{o.links() - 1}
	return links
}
