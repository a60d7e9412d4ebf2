package callgraph

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// Neighbours finds the owners of names among the switches that have a link to the same address. Its
// methods return NoSide if the switch has no such neighbour, and on a nil receiver.
type Neighbours struct {
	state     driver.State
	contextOf func(settings []*fsmpb.Option) string
	cached    atomic.Pointer[neighbourhood]
}

// neighbourhood has the tenants of one server, for one version of the configuration.
type neighbourhood struct {
	version        uint64
	own, others    tenants
	sharesDialplan bool // all others have this switch's context

	mu     sync.Mutex
	owners map[string]Side // the results of ownerOf
}

// maxOwners bounds neighbourhood.owners, which is emptied when it is full.
const maxOwners = 1 << 10

// ownerOf returns the side that has provisioned a name. A trunk's name would take a search of every tenant.
func (all *neighbourhood) ownerOf(v *fsm.State, name string) Side {
	all.mu.Lock()
	defer all.mu.Unlock()
	side, known := all.owners[name]
	switch {
	case known:
		return side
	case all.own.hasDevice(v, name, false):
		side = OwnSide
	case all.others.hasDevice(v, name, false):
		side = ForeignSide
	}
	if len(all.owners) >= maxOwners {
		clear(all.owners)
	}
	all.owners[strings.Clone(name)] = side
	return side
}

// tenants are the switches of one side.
type tenants struct {
	switches []string
	contexts map[string]bool
	numbers  map[string]bool // the entries of public_numbers
	patterns []string        // those that are ranges or prefixes

	lastOwner atomic.Int32 // the index of the switch that is searched first: a call's devices come together
}

func (t *tenants) add(s *fsm.Switch, context string) {
	if t.switches == nil {
		t.contexts, t.numbers = make(map[string]bool), make(map[string]bool)
	}
	t.switches, t.contexts[context] = append(t.switches, s.Name), true
	public := setting.Of[struct {
		Numbers setting.List `option:"public_numbers"`
	}](s.Settings)
	for _, entry := range public.Numbers.Items() {
		t.numbers[entry] = true
		if strings.ContainsAny(entry, "*-") {
			t.patterns = append(t.patterns, entry)
		}
	}
}

func (t *tenants) hasNumber(number string) bool {
	return t.numbers[number] || slices.ContainsFunc(t.patterns, func(pattern string) bool { return setting.HasNumber(pattern, number) })
}

// hasDevice reports whether a name is that of a provisioned device, or with orMonitored that of any.
func (t *tenants) hasDevice(v *fsm.State, name string, orMonitored bool) bool {
	first := int(t.lastOwner.Load())
	for n := range t.switches {
		i := (first + n) % len(t.switches)
		d, ok := v.Device(t.switches[i], name)
		if ok && (d.Provisioned || orMonitored) && d.Kind != fsmpb.DeviceKind_TRUNK {
			t.lastOwner.Store(int32(i))
			return true
		}
	}
	return false
}

// NewNeighbours returns the neighbours of a state's switch. contextOf reads a switch's dialplan context.
func NewNeighbours(state driver.State, contextOf func(settings []*fsmpb.Option) string) *Neighbours {
	cluster := state
	if v, _ := cluster.Cluster(); v == nil {
		return nil
	}
	return &Neighbours{state: cluster, contextOf: contextOf}
}

// OfContext returns the side that has a dialplan context to itself.
func (n *Neighbours) OfContext(context string) Side {
	switch _, all := n.current(); {
	case all == nil, all.own.contexts[context] == all.others.contexts[context]:
		return NoSide
	case all.own.contexts[context]:
		return OwnSide
	}
	return ForeignSide
}

// OfNumber returns the side that has a public number.
func (n *Neighbours) OfNumber(number string) Side {
	switch _, all := n.current(); {
	case all == nil:
	case all.own.hasNumber(number):
		return OwnSide
	case all.others.hasNumber(number):
		return ForeignSide
	}
	return NoSide
}

// OfName returns the side that has provisioned a phone, queue or route point under a name. Any client
// can start a monitor, so that counts only between switches that share their dialplan.
func (n *Neighbours) OfName(name string) Side {
	switch v, all := n.current(); {
	case all == nil, name == "":
		return NoSide
	case all.sharesDialplan && all.own.hasDevice(v, name, true):
		return OwnSide
	default:
		return all.ownerOf(v, name)
	}
}

// current returns the state and its neighbourhood, which is nil if the switch has no neighbour.
func (n *Neighbours) current() (*fsm.State, *neighbourhood) {
	if n == nil {
		return nil, nil
	}
	v, sw := n.state.Cluster()
	all := n.cached.Load()
	if all == nil || all.version != v.Counters().Provisioned {
		all = n.read(v, sw)
		n.cached.Store(all)
	}
	if len(all.others.switches) == 0 {
		return v, nil
	}
	return v, all
}

func (n *Neighbours) read(v *fsm.State, sw string) *neighbourhood {
	addresses, shares := make(map[string]bool), make(map[string]bool)
	for l := range v.Links() {
		if l.Switch == sw {
			addresses[strings.ToLower(l.Address)] = true
		}
	}
	for l := range v.Links() {
		if addresses[strings.ToLower(l.Address)] {
			shares[l.Switch] = true
		}
	}
	all := &neighbourhood{version: v.Counters().Provisioned, owners: make(map[string]Side)}
	for s := range v.Switches() {
		if s.Name == sw {
			all.own.add(s, n.contextOf(s.Settings))
		} else if shares[s.Name] {
			all.others.add(s, n.contextOf(s.Settings))
		}
	}
	all.sharesDialplan = maps.Equal(all.own.contexts, all.others.contexts)
	return all
}
