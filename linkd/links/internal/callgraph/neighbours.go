package callgraph

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/setting"
)

// Neighbours finds the owners of names among the switches that have a link to the same address. Its
// methods return NoSide if the switch has no such neighbour, and on a nil receiver.
type Neighbours struct {
	state     clusterState
	contextOf func(settings []*fsmpb.Option) string
	cached    atomic.Pointer[neighbourhood]
}

// clusterState is a driver.State that returns the whole state, and the name of its switch.
type clusterState interface {
	Cluster() (v *fsm.State, sw string)
}

// neighbourhood has the tenants of one server, for one version of the configuration.
type neighbourhood struct {
	version uint64
	own     tenant
	others  []tenant
}

type tenant struct {
	sw, context    string
	numbers        []string
	sharesDialplan bool // it is this switch, and all others have its context
}

// NewNeighbours returns the neighbours of a state's switch. contextOf reads a switch's dialplan context.
func NewNeighbours(state driver.State, contextOf func(settings []*fsmpb.Option) string) *Neighbours {
	cluster, ok := state.(clusterState)
	if !ok {
		return nil
	}
	return &Neighbours{state: cluster, contextOf: contextOf}
}

// OfContext returns the side that has a dialplan context to itself.
func (n *Neighbours) OfContext(context string) Side {
	return n.find(NoSide, func(_ *fsm.State, t tenant) bool { return t.context == context })
}

// OfNumber returns the side that has a public number.
func (n *Neighbours) OfNumber(number string) Side {
	return n.find(OwnSide, func(_ *fsm.State, t tenant) bool {
		return slices.ContainsFunc(t.numbers, func(numbers string) bool { return setting.HasNumber(numbers, number) })
	})
}

// OfName returns the side that has provisioned a phone, queue or route point under a name. Any client
// can start a monitor, so that counts only between switches that share their dialplan.
func (n *Neighbours) OfName(name string) Side {
	return n.find(OwnSide, func(v *fsm.State, t tenant) bool {
		d, ok := v.Device(t.sw, name)
		return ok && (d.Provisioned || t.sharesDialplan) && d.Kind != fsmpb.DeviceKind_TRUNK
	})
}

// find returns the side that has something, or ifBoth.
func (n *Neighbours) find(ifBoth Side, has func(*fsm.State, tenant) bool) Side {
	if n == nil {
		return NoSide
	}
	v, sw := n.state.Cluster()
	all := n.cached.Load()
	if all == nil || all.version != v.Counters().Provisioned {
		all = n.read(v, sw)
		n.cached.Store(all)
	}
	own := len(all.others) > 0 && has(v, all.own)
	foreign := slices.ContainsFunc(all.others, func(t tenant) bool { return has(v, t) })
	switch {
	case own && foreign:
		return ifBoth
	case own:
		return OwnSide
	case foreign:
		return ForeignSide
	}
	return NoSide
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
	all := &neighbourhood{version: v.Counters().Provisioned}
	for s := range v.Switches() {
		if s.Name == sw {
			all.own = n.tenantOf(s)
		} else if shares[s.Name] {
			all.others = append(all.others, n.tenantOf(s))
		}
	}
	all.own.sharesDialplan = !slices.ContainsFunc(all.others, func(t tenant) bool { return t.context != all.own.context })
	return all
}

func (n *Neighbours) tenantOf(s *fsm.Switch) tenant {
	public := setting.Of[struct {
		Numbers setting.List `option:"public_numbers"`
	}](s.Settings)
	return tenant{sw: s.Name, context: n.contextOf(s.Settings), numbers: public.Numbers.Items()}
}
