package signon

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A DN whose service state does not come from its switch is in service while it has a sign-on that
// counts (owner.go). A refresh does not make a sign-on newer, so a DN with two phones does not move
// back and forth.

const (
	// maxLife bounds the time for which a sign-on lasts without a refresh, in ms.
	maxLife = 24 * state.Hour
	// MaxSignOns bounds the sign-ons of one DN; the oldest is dropped.
	MaxSignOns = 16
	// Grace is how long a disconnected client's DNs stay in service.
	Grace = 15 * state.Second
)

// SignOns changes the sign-ons, and the service state and site of their DNs.
type SignOns struct {
	*state.Txn
	table   state.Writer[string, *fsmpb.SignOn]
	devices *callmodel.Devices
}

// New returns the sign-on layer.
func New(txn *state.Txn, table state.Writer[string, *fsmpb.SignOn], devices *callmodel.Devices) *SignOns {
	return &SignOns{Txn: txn, table: table, devices: devices}
}

// Apply starts, refreshes or ends sign-ons. It ignores a DN that takes its service state from
// another source.
func (t *SignOns) Apply(c *fsmpb.SignOns) state.Result {
	if t.Level < state.LevelSites {
		return state.Refuse("operation", "serviceNotSupported", "sign on for DNs: the cluster is at feature level %d and that needs %d; install the newer release on all nodes first", t.Level, state.LevelSites)
	}
	for _, i := range c.Items {
		d, ok := t.Device(i.GetSwitch(), i.GetDevice())
		accepted := ok && d.ServiceFrom != fsmpb.ServiceFrom_FROM_SWITCH && d.ServiceFrom == i.From
		if !accepted || !state.ValidName(i.By) || !state.ValidName(i.Site) {
			continue
		}
		o := &fsmpb.SignOn{Switch: d.Switch, Device: d.Id, By: i.By, Site: i.Site, DueMs: t.TimeMS + min(i.LifeMs, maxLife)}
		if old := t.SignOns.At(state.SignOnKey(o)); i.Extends && old == nil {
			continue
		} else if i.Extends {
			o.Site = old.Site
		}
		if t.Level >= state.LevelReachableSignOns && state.ValidName(i.Node) {
			o.Node = i.Node
		}
		if i.LifeMs > 0 {
			t.refresh(o)
		} else {
			t.End(state.SignOnKey(o))
		}
	}
	return state.Result{}
}

// refresh starts or extends a sign-on.
func (t *SignOns) refresh(o *fsmpb.SignOn) {
	key := state.SignOnKey(o)
	old := t.SignOns.At(key)
	o.SaidMs = t.TimeMS
	if o.Order = old.GetOrder(); old.GetSite() != o.Site {
		t.Counters.SignOn++
		o.Order = t.Counters.SignOn
	}
	t.keepFormerSite(old, o)
	t.table.Put(o)
	if o.DueMs != 0 {
		t.SetDeadline(fsmpb.DeadlineKind_SIGN_ON, key, min(o.DueMs, cmp.Or(o.FormerDueMs, o.DueMs)))
	}
	if old.GetOrder() != o.Order || old.GetNode() != o.Node {
		all := slices.SortedFunc(t.SignOnsOf(t.Devices.At(state.DeviceKey(o.Switch, o.Device))), byOrder)
		if len(all) > MaxSignOns {
			t.drop(state.SignOnKey(all[0]))
		}
		t.UpdateService(o.Switch, o.Device)
	}
}

// keepFormerSite notes in o the other site that has reported the same third-party registration. A phone
// that registers with the PBXs of two sites may use one contact for both.
func (t *SignOns) keepFormerSite(old, o *fsmpb.SignOn) {
	switch {
	case t.Level < state.LevelReachableSignOns || old == nil || !isThirdParty(o):
	case old.Site == o.Site:
		o.FormerSite, o.FormerDueMs = old.FormerSite, old.FormerDueMs
	default:
		o.FormerSite, o.FormerDueMs = old.Site, old.DueMs
	}
}

// Expire handles a sign-on's deadline, which ends the sign-on or only its former site's report.
func (t *SignOns) Expire(key string) {
	o := t.SignOns.At(key)
	if o.GetFormerSite() == "" || o.DueMs <= t.TimeMS {
		t.End(key)
		return
	}
	t.table.Edit(o, func(o *fsmpb.SignOn) { o.FormerSite, o.FormerDueMs = "", 0 })
	t.SetDeadline(fsmpb.DeadlineKind_SIGN_ON, key, o.DueMs)
	t.UpdateService(o.Switch, o.Device)
}

func byOrder(a, b *fsmpb.SignOn) int { return cmp.Compare(a.Order, b.Order) }

func (t *SignOns) drop(key string) {
	t.table.Delete(key)
	t.ClearDeadline(fsmpb.DeadlineKind_SIGN_ON, key)
}

func (t *SignOns) End(key string) {
	if o, ok := t.SignOns.Get(key); ok {
		t.drop(key)
		t.UpdateService(o.Switch, o.Device)
	}
}

// EndAll removes all sign-ons of a device.
func (t *SignOns) EndAll(d *fsmpb.Device) {
	for _, o := range slices.Collect(t.SignOnsOf(d)) {
		t.drop(state.SignOnKey(o))
	}
}

// SignsOn reports whether a client's monitor puts a DN into service. T-Servers monitor all DNs, so
// only the DN's owner clients count.
func SignsOn(d *fsmpb.Device, identity string) bool {
	return d.GetServiceFrom() == fsmpb.ServiceFrom_FROM_CLIENT &&
		slices.ContainsFunc(d.OwnerClients, func(name string) bool { return "client:"+name == identity })
}

// MonitorStarted puts a DN into service if the monitor is an owner client's. Its site is that of the
// client's node.
func (t *SignOns) MonitorStarted(m *fsmpb.Monitor) {
	s := t.Sessions.At(m.Session)
	if d, ok := t.DeviceByID(m.Switch, m.Device); ok && t.Level >= state.LevelSites && SignsOn(d, t.ClientOf(s.GetIdentity())) {
		t.refresh(&fsmpb.SignOn{Switch: d.Switch, Device: d.Id, By: s.Identity, Site: t.SiteOfNode(s.Node)})
	}
}

// MonitorEnded takes a DN out of service if the monitor was an owner client's last, over all its
// sessions.
func (t *SignOns) MonitorEnded(m *fsmpb.Monitor) {
	by := t.Sessions.At(m.Session).GetIdentity()
	key := state.DeviceKey(m.Switch, m.Device) + state.Sep + by
	if o, ok := t.SignOns.Get(key); ok && !t.holds(m.Switch, m.Device, by) {
		t.End(key)
	} else if ok {
		t.followClient(o)
	}
}

// followClient moves a DN to a site where its client is still connected, if the client has left the
// DN's site.
func (t *SignOns) followClient(o *fsmpb.SignOn) {
	var last *fsmpb.Monitor
	for m := range t.MonitorsOn(o.Switch, o.Device) {
		s := t.Sessions.At(m.Session)
		if s.GetAttachment() == 0 || s.Identity != o.By || t.Nodes.At(s.Node).GetCutOff() {
			continue
		}
		if last = m; t.SiteOfNode(s.Node) == o.Site {
			return
		}
	}
	if last != nil {
		t.MonitorStarted(last)
	}
}

// holds reports whether a connected client monitors a device.
func (t *SignOns) holds(sw, device, identity string) bool {
	return state.Any(t.MonitorsOn(sw, device), func(m *fsmpb.Monitor) bool {
		s := t.Sessions.At(m.Session)
		return s.GetAttachment() != 0 && s.Identity == identity && !t.Nodes.At(s.Node).GetCutOff()
	})
}

// ClientLeft starts a disconnected client's Grace time.
func (t *SignOns) ClientLeft(s *fsmpb.Session) {
	if state.Any(state.Keys(state.Under(&t.SignOnsByOwner, s.Identity+state.Sep)), func(string) bool { return true }) {
		t.SetDeadline(fsmpb.DeadlineKind_CLIENT_GONE, s.Identity, t.TimeMS+Grace)
	}
}

// ClientExpired ends a batch of a client's sign-ons for DNs that it no longer monitors.
func (t *SignOns) ClientExpired(identity string) {
	n := 0
	for _, k := range slices.Collect(state.Keys(state.Under(&t.SignOnsByOwner, identity+state.Sep))) {
		key := k[len(identity+state.Sep):]
		o, ok := t.SignOns.Get(key)
		if !ok {
			continue
		}
		if t.holds(o.Switch, o.Device, identity) {
			t.followClient(o)
			continue
		}
		if n++; n > state.BatchLimit {
			t.SetDeadline(fsmpb.DeadlineKind_CLIENT_GONE, identity, t.TimeMS)
			return
		}
		t.End(key)
	}
}

// SiteRenamed moves a site's sign-ons when its last node reports another site name.
func (t *SignOns) SiteRenamed(from, to string, known bool) {
	if t.Level < state.LevelSites || !known || from == to || state.Any(t.Nodes.Values(), func(n *fsmpb.Node) bool { return t.SiteOfNode(n.Id) == from }) {
		return
	}
	for _, o := range slices.Collect(t.SignOns.Values()) {
		switch from {
		case o.Site:
			t.table.Edit(o, func(o *fsmpb.SignOn) { o.Site = to })
		case o.FormerSite:
			t.table.Edit(o, func(o *fsmpb.SignOn) { o.FormerSite = to })
		default:
			continue
		}
		t.UpdateService(o.Switch, o.Device)
	}
}

// ImportFromIsland imports an island's sign-on, unless the DN has a sign-on at another site that is
// newer than number since.
func (t *SignOns) ImportFromIsland(o *fsmpb.SignOn, since uint64) {
	d, ok := t.DeviceByID(o.Switch, o.Device)
	expired := o.DueMs != 0 && o.DueMs <= t.TimeMS
	moved := func(x *fsmpb.SignOn) bool { return x.Order > since && x.Site != o.Site }
	if !ok || d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH || expired || state.Any(t.SignOnsOf(d), moved) {
		return
	}
	if t.SignOns.At(state.SignOnKey(o)) == nil && o.Order <= since { // it expired here but continued there, and keeps its age
		t.table.Put(&fsmpb.SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, Node: o.Node, DueMs: o.DueMs, Order: o.Order})
		t.UpdateService(o.Switch, o.Device)
	}
	t.refresh(&fsmpb.SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, Node: o.Node, DueMs: o.DueMs})
	if o.DueMs == 0 { // a client's sign-on
		t.SetDeadline(fsmpb.DeadlineKind_CLIENT_GONE, o.By, t.TimeMS+Grace)
	}
}
