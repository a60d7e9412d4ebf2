package cstaserver

import (
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// A client can reverse the meaning of its filter with invertFilter in private data. Holdline applies
// clients' filters itself, so the element concerns that client's monitor and not the shared one.

// invertedBit marks an inverted filter in a monitor's raw filter, above the bits of csta.FilterBits.
const invertedBit = 1 << 63

// clientFilter is a monitor's filter as its client gave it.
type clientFilter struct {
	csta.MonitorFilter
	inverted   bool
	extensions *csta.Extensions
}

func filterOf(f csta.MonitorFilter, e *csta.Extensions) clientFilter {
	return clientFilter{f, cstamap.InversionOf(e).Inverted, e}
}

// changedFilter keeps a monitor's inversion unless the request states it.
func (c *conn) changedFilter(m *csta.ChangeMonitorFilter) clientFilter {
	f := filterOf(m.RequestedFilterList, m.Extensions)
	for _, own := range c.Session.Monitors() {
		if raw, _ := own.Filter(); own.ID == m.MonitorCrossRefID && !cstamap.InversionOf(m.Extensions).Stated {
			f.inverted = raw&invertedBit != 0
		}
	}
	return f
}

// inverted returns the polarity of a filter on a listener with polarity p.
func (p Polarity) inverted(inverted bool) Polarity {
	if inverted {
		return Wanted
	}
	return p
}

func (f *clientFilter) passing(p Polarity) uint64 {
	return passing(&f.MonitorFilter, p.inverted(f.inverted))
}

func (f *clientFilter) raw() uint64 {
	if f.inverted {
		return uint64(f.Set) | invertedBit
	}
	return uint64(f.Set)
}

// responseData is the private data of a response that repeats the filter: the switch's, unless that
// gives the filter another meaning.
func (f *clientFilter) responseData(switchs *csta.Extensions) *csta.Extensions {
	switch {
	case cstamap.InversionOf(switchs).Inverted == f.inverted:
		return switchs
	case f.inverted:
		return f.extensions
	}
	return nil
}

// monitorData is the private data for the monitor at the switch. With invertFilter, other private data
// only adds the vendor's events, so clients without any can share that monitor.
func (c *conn) monitorData(m *csta.MonitorStart) (data []byte, adds bool) {
	inversion := cstamap.InversionOf(m.Extensions)
	// A switch that is configured for true_passes may get that meaning from its clients' invertFilter.
	needed := !inversion.Alone || inversion.Inverted && c.switchOption("filter") == "wanted"
	if data = cstamap.Pack(m.Extensions); data != nil && needed {
		return data, inversion.Inverted
	}
	return nil, false
}
