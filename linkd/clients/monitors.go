package clients

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Monitor is one of the client's monitors, as it was at the position that the
// session has come to.
type Monitor struct {
	Xref   uint64
	ID     string // Xref, as it is written in each event
	Device string // empty: it monitors a call, or everything
	Call   uint64
	typ    fsmpb.MonitorType
	filter uint64
	raw    uint64
}

// Filter is the client's own filter, as its dialect gave it, and whether events that the filter
// cannot name pass.
func (m *Monitor) Filter() (raw uint64, others bool) { return m.raw, m.filter&1 != 0 }

func newMonitor(m *fsmpb.Monitor) *Monitor {
	return &Monitor{Xref: m.Xref, ID: strconv.FormatUint(m.Xref, 10), Device: m.Device, Call: m.Call, typ: m.Type, filter: m.Filter, raw: m.RawFilter}
}

// Everything tells whether the monitor hears every event of its switch, once.
func (m *Monitor) Everything() bool { return m.typ == fsmpb.MonitorType_EVERYTHING }

// bounded reports whether the monitor's events all come from one device's monitor at the switch.
func (m *Monitor) bounded() bool { return m.typ == fsmpb.MonitorType_DEVICE_TYPE }

func (m *Monitor) passes(t fsmpb.EventType) bool {
	return t == fsmpb.EventType_EVENT_UNKNOWN || m.filter&(1<<t) != 0 // the dialect filters unknown events
}

// Hearer is a monitor that hears an event, and its own device's state.
type Hearer struct {
	Monitor *Monitor
	State   fsmpb.ConnectionState
}

// monitors is the session's table of monitors.
type monitors struct {
	hearing   []Hearer // of the last call of hearers
	byXref    map[uint64]*Monitor
	byDevice  map[string][]*Monitor    // by cross reference ID; those on everything under ""
	unbounded int                      // monitors that follow calls, or everything
	name      func(xref uint64) string // gives a monitor another ID than its number; may be nil
}

func newMonitors() monitors {
	return monitors{byXref: make(map[uint64]*Monitor), byDevice: make(map[string][]*Monitor)}
}

func (t *monitors) put(m *Monitor) {
	t.drop(m.Xref)
	if t.name != nil {
		m.ID = t.name(m.Xref)
	}
	t.byXref[m.Xref] = m
	if !m.bounded() {
		t.unbounded++
	}
	if m.Device != "" || m.Everything() {
		t.byDevice[m.Device] = append(t.byDevice[m.Device], m)
		slices.SortFunc(t.byDevice[m.Device], byXref)
	}
}

func (t *monitors) drop(xref uint64) bool {
	m, ok := t.byXref[xref]
	if !ok {
		return false
	}
	delete(t.byXref, xref)
	if !m.bounded() {
		t.unbounded--
	}
	list := slices.DeleteFunc(t.byDevice[m.Device], func(o *Monitor) bool { return o == m })
	if len(list) == 0 {
		delete(t.byDevice, m.Device)
	} else {
		t.byDevice[m.Device] = list
	}
	return true
}

// sorted gives the monitors by cross reference ID.
func (t *monitors) sorted() []*Monitor {
	return slices.SortedFunc(maps.Values(t.byXref), byXref)
}

func byXref(a, b *Monitor) int { return cmp.Compare(a.Xref, b.Xref) }

// hearers gives the type of a record's event and the monitors that are to hear
// it, whatever their filter: those on everything, device-type ones by device, call-type
// ones by call. The slice is valid until the next call. Device-type monitors of a dialect
// that relays get the switch's own events in place of the model's.
func (t *monitors) hearers(r *fsm.Record, relays bool) (fsmpb.EventType, []Hearer) {
	t.hearing = t.hearing[:0]
	if len(t.byXref) == 0 {
		return 0, nil
	}
	device := func(id string, state fsmpb.ConnectionState) {
		for _, m := range t.byDevice[id] {
			if m.typ == fsmpb.MonitorType_DEVICE_TYPE && !(relays && r.ModelOnly) {
				t.hearing = append(t.hearing, Hearer{m, state})
			}
		}
	}
	const none = fsmpb.ConnectionState_STATE_UNKNOWN
	if k := r.GetRelayed(); k != nil {
		if relays && k.Rebuilt != nil {
			device(k.Device, k.Rebuilt.State)
		} else if relays {
			device(k.Device, none)
		}
		return k.Type, t.hearing
	}
	for _, m := range t.byDevice[""] {
		t.hearing = append(t.hearing, Hearer{m, none})
	}
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		for _, h := range k.Call.Heard {
			device(h.Device, h.State)
		}
		for _, xref := range k.Call.Followers {
			if m, ok := t.byXref[xref]; ok && m.typ == fsmpb.MonitorType_CALL_TYPE {
				t.hearing = append(t.hearing, Hearer{m, ownState(k.Call, m.Device)})
			}
		}
		return k.Call.Type, t.hearing
	case *fsmpb.Record_Agent:
		device(k.Agent.Device, none)
		return k.Agent.Type, t.hearing
	case *fsmpb.Record_Feature:
		device(k.Feature.Device, none)
		return k.Feature.Type, t.hearing
	case *fsmpb.Record_Private:
		device(k.Private.Via, none)
		return fsmpb.EventType_PRIVATE_EVENT, t.hearing
	}
	return 0, nil
}

// ownState is the state of a call-type monitor's device in the call; unknown if
// it monitors a call or the device has no part in it.
func ownState(c *fsmpb.CallChange, device string) fsmpb.ConnectionState {
	for _, h := range c.Heard {
		if device != "" && h.Device == device {
			return h.State
		}
	}
	return fsmpb.ConnectionState_STATE_UNKNOWN
}
