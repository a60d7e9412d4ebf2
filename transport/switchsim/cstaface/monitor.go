package cstaface

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// A monitor is a client's order for the events of one device, or of calls.
type monitor struct {
	ref      string // monitorCrossRefID
	device   string // the monitored device, "" for a call object
	callType bool
	filter   *xmltree.Node // as it was asked for, nil = none
	filtered map[model.EventKind]bool
}

// setFilter says what the monitor leaves out. In ECMA-269 true means filtered out; an inverting switch means the opposite.
func (m *monitor) setFilter(n *xmltree.Node, invert bool) {
	m.filter, m.filtered = n, map[model.EventKind]bool{}
	if n == nil {
		return
	}
	for _, group := range n.Children {
		for _, bit := range group.Children {
			m.filtered[model.EventKind(bit.Name)] = bit.True() != invert
		}
	}
}

// writeFilter writes the filter that holds now, if there is any.
func (m *monitor) writeFilter(w *writer, name string) {
	if len(m.filtered) == 0 {
		return
	}
	w.within(name, func() {
		for _, group := range m.filter.Children {
			if len(group.Children) > 0 {
				w.within(group.Name, func() {
					for _, bit := range group.Children {
						w.boolean(bit.Name, bit.True())
					}
				})
			}
		}
	})
}

// monitors are those of one association.
type monitors struct {
	byRef    map[string]*monitor
	byDevice map[string][]*monitor
	byCall   map[model.CallID][]*monitor // call-type monitors by the calls that they follow now
}

func newMonitors() monitors {
	return monitors{byRef: map[string]*monitor{}, byDevice: map[string][]*monitor{}, byCall: map[model.CallID][]*monitor{}}
}

func (x *monitors) add(m *monitor) {
	x.byRef[m.ref] = m
	if m.device != "" {
		x.byDevice[m.device] = append(x.byDevice[m.device], m)
	}
}

func (x *monitors) remove(m *monitor) {
	delete(x.byRef, m.ref)
	if m.device != "" {
		x.byDevice[m.device] = model.Without(x.byDevice[m.device], m)
	}
	for id, followers := range x.byCall {
		if x.byCall[id] = model.Without(followers, m); len(x.byCall[id]) == 0 {
			delete(x.byCall, id)
		}
	}
}

// of returns the monitors of a device, "" for all, in the order in which they were started.
func (x *monitors) of(device string) []*monitor {
	all := slices.Collect(maps.Values(x.byRef))
	all = slices.DeleteFunc(all, func(m *monitor) bool { return device != "" && device != m.device })
	slices.SortFunc(all, func(a, b *monitor) int { return cmp.Or(cmp.Compare(len(a.ref), len(b.ref)), cmp.Compare(a.ref, b.ref)) })
	return all
}

// follow lets a call-type monitor hear of a call from now on.
func (x *monitors) follow(m *monitor, id model.CallID) {
	if !slices.Contains(x.byCall[id], m) {
		x.byCall[id] = append(x.byCall[id], m)
	}
}

// hear sends an event on each monitor that is due a copy.
func (x *monitors) hear(ev *model.Event, send func(*monitor, *model.Event, model.State)) {
	if len(x.byRef) == 0 {
		return
	}
	for _, p := range ev.Heard {
		for _, m := range x.byDevice[p.Device] {
			if !m.callType {
				send(m, ev, p.State)
			} else if ev.Conn.Call != 0 {
				x.follow(m, ev.Conn.Call)
			}
		}
	}
	if ev.Conn.Call != 0 && len(x.byCall) > 0 {
		x.hearCall(ev, send)
	}
}

// hearCall sends an event to the call-type monitors that follow its call, and lets them follow that through a merger.
func (x *monitors) hearCall(ev *model.Event, send func(*monitor, *model.Event, model.State)) {
	id := ev.Conn.Call
	if ev.Retired != 0 {
		id = ev.List[0].New.Call
		for _, m := range x.byCall[ev.Retired] {
			x.follow(m, id)
		}
		delete(x.byCall, ev.Retired)
	}
	followers := slices.Clone(x.byCall[id])
	for _, m := range followers {
		send(m, ev, "")
	}
	if ev.Kind != model.EvCallCleared {
		return
	}
	delete(x.byCall, id)
	for _, m := range followers {
		if m.device == "" {
			x.remove(m)
		}
	}
}

// monitorLimit returns the refusal of one more monitor for a device, or nil.
func (a *association) monitorLimit(device string) error {
	total, ofDevice := 0, 0
	for _, l := range a.f.links {
		if exempt := a.f.opt.ExemptLink; l.Number == exempt || a.link.Number == exempt {
			continue
		}
		for _, other := range l.associations {
			total, ofDevice = total+len(other.monitors.byRef), ofDevice+len(other.monitors.byDevice[device])
		}
	}
	switch o := &a.f.opt; {
	case len(a.monitors.byRef) >= o.MaxMonitors, o.MaxTotalMonitors > 0 && total >= o.MaxTotalMonitors:
		return model.NoResource("overallMonitorLimitExceeded")
	case o.MaxDeviceMonitors > 0 && ofDevice >= o.MaxDeviceMonitors:
		return &model.Refusal{Category: "subscribedResourceAvailability", Value: "objectMonitorLimitExceeded"}
	}
	return nil
}

func serveMonitorStart(q *request) error {
	a, object := q.a, q.n.Get("monitorObject")
	if err := a.monitorLimit(object.Value("deviceObject")); err != nil {
		return err
	}
	m, kind := &monitor{device: object.Value("deviceObject")}, q.n.Value("monitorType")
	m.setFilter(q.n.Get("requestedMonitorFilter"), q.inverts())
	var follows []*model.Call
	if object.Has("deviceObject") {
		if q.m.Own(m.device) == nil {
			return model.Operation("invalidMonitorObject")
		}
		if m.callType = kind == "call"; m.callType {
			follows = q.m.Calls.At(m.device)
		}
	} else {
		if kind == "device" {
			return model.Operation("invalidMonitorType")
		}
		c, err := q.call(object.Get("callObject"))
		if err != nil {
			return model.Operation("invalidMonitorObject")
		}
		m.callType, follows = true, []*model.Call{c}
	}
	m.ref = a.nextRef()
	q.log.Made = m.ref
	a.monitors.add(m)
	for _, c := range follows {
		a.monitors.follow(m, c.ID)
	}
	q.w.text("monitorCrossRefID", m.ref)
	m.writeFilter(q.w, "actualMonitorFilter")
	q.w.boolean("monitorExistingCalls", true)
	return nil
}

func serveMonitorStop(q *request) error {
	m := q.a.monitors.byRef[q.n.Value("monitorCrossRefID")]
	if m == nil {
		return model.Operation("invalidMonitorCrossRefID")
	}
	q.a.monitors.remove(m)
	return nil
}

func serveChangeMonitorFilter(q *request) error {
	m := q.a.monitors.byRef[q.n.Value("monitorCrossRefID")]
	if m == nil {
		return model.Operation("invalidMonitorCrossRefID")
	}
	m.setFilter(q.n.Get("requestedFilterList"), q.inverts())
	q.w.wide = true
	m.writeFilter(q.w, "actualFilterList")
	return nil
}

// stopMonitor ends a monitor from the switch's side.
func (a *association) stopMonitor(m *monitor) {
	a.monitors.remove(m)
	a.ask(a.message("MonitorStop", "monitorCrossRefID", m.ref))
}
