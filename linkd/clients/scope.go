package clients

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"google.golang.org/protobuf/proto"
)

// Clients of a listener with scope = "local" hear of their node's site alone: of its devices, and
// of the calls in which one of them has or had a part. A record says which sites it concerned when
// it was written, so all nodes of a site tell the same, in the same order, whenever they tell it.

// here is what the listener's clients are told of a record; nil: nothing.
func (l *Listener) here(r *fsm.Record) *fsm.Record {
	f := r.GetFeature()
	if l.o.Scope != LocalScope {
		if f.GetLeft() != "" {
			return nil // for the cluster it was in service all the time
		}
		return r
	}
	if f.GetLeft() == l.d.Site { // in service elsewhere, which is out of service here
		r = proto.CloneOf(r)
		r.GetFeature().Type = fsmpb.EventType_OUT_OF_SERVICE
		return r
	}
	var ours bool
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		ours = slices.Contains(k.Call.Sites, l.d.Site)
	case *fsmpb.Record_Relayed:
		ours = slices.Contains(k.Relayed.Sites, l.d.Site)
	case *fsmpb.Record_Agent:
		ours = k.Agent.Site == l.d.Site
	case *fsmpb.Record_Feature:
		ours = f.Site == l.d.Site
	case *fsmpb.Record_Private:
		ours = k.Private.Site == l.d.Site
	}
	if !ours {
		return nil
	}
	return r
}

// Hears tells whether the client hears of a call.
func (c *Conn) Hears(v *fsm.State, call *fsm.Call) bool {
	return c.l.o.Scope != LocalScope || slices.Contains(v.SitesOf(call), c.l.d.Site)
}

// HearsDevice reports whether the client receives a device's agent and feature events.
func (c *Conn) HearsDevice(v *fsm.State, d *fsm.Device) bool {
	return c.l.o.Scope != LocalScope || v.SiteOf(d) == c.l.d.Site
}

// outOfScope returns the refusal if one of some objects is beyond the listener's scope, or nil.
func (c *Conn) outOfScope(r auth.Right, objects []auth.Object) *fsm.Refusal {
	for _, o := range objects {
		if refusal := c.outside(r, o); refusal != nil {
			return refusal
		}
	}
	return nil
}

// outside says why something is beyond the listener's scope; nil: it isn't. Any device may be
// monitored: it may come to this site.
func (c *Conn) outside(r auth.Right, o auth.Object) *fsm.Refusal {
	if c.l.o.Scope != LocalScope {
		return nil
	}
	v := c.View()
	if call, ok := v.Call(o.Call); ok && !c.Hears(v, call) {
		return &fsm.Refusal{Category: "operation", Value: "invalidCallID"}
	}
	d, ok := v.Device(c.l.place.Switch, o.Device)
	if !ok || r == auth.MayMonitor || o.Call != 0 || v.SiteOf(d) == c.l.d.Site {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: cmp.Or(o.Denial, "privilegeViolationSpecifiedDevice"), Text: fmt.Sprintf("%s is at site %q, but this listener serves only %s", d.Id, v.SiteOf(d), c.l.d.Site)}
}

// sendServiceState tells a client that began to monitor a device that it is out of service here: clients
// take devices for being in service until they hear otherwise.
func (c *Conn) sendServiceState(m *Monitor, k *fsmpb.MonitorStarted, at *fsm.Record) {
	if k.OutOfService || c.l.o.Scope == LocalScope && k.Site != "" && k.Site != c.l.d.Site {
		told := &fsm.Record{Position: at.Position, TimeMs: at.TimeMs, WallOffsetMs: at.WallOffsetMs, Switch: at.Switch, Kind: &fsmpb.Record_Feature{
			Feature: &fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: m.Device, Site: c.l.d.Site, Reconstructed: true}}}
		c.sendEvent(told, func(o *Monitor) bool { return o == m })
	}
}
