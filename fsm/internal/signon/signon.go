package signon

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A DN whose service doesn't come from its switch is in service while somebody is signed on
// for it: its phone is registered, an owner client monitors it, an agent's channel is open.
// The site of the newest sign-on owns the DN; that one goes on or comes again changes
// nothing, so a DN doesn't move to and fro between two phones.

const (
	// maxLife bounds the time for which a sign-on lasts without a refresh, in ms.
	maxLife = 24 * state.Hour
	// MaxSignOns bounds the sign-ons of one DN; the oldest goes.
	MaxSignOns = 16
	// Grace is how long the DNs of a client stay in service without its connection.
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

// Apply takes in what began, goes on or ended. What is said of a DN that takes its service
// from elsewhere changes nothing.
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
		if i.LifeMs > 0 {
			t.refresh(o)
		} else {
			t.End(state.SignOnKey(o))
		}
	}
	return state.Result{}
}

// refresh begins a sign-on, or has it go on.
func (t *SignOns) refresh(o *fsmpb.SignOn) {
	key := state.SignOnKey(o)
	old := t.SignOns.At(key)
	o.SaidMs = t.TimeMS
	if o.Order = old.GetOrder(); old.GetSite() != o.Site {
		t.Counters.SignOn++
		o.Order = t.Counters.SignOn
	}
	t.table.Put(o)
	if o.DueMs != 0 {
		t.SetDeadline(fsmpb.DeadlineKind_SIGN_ON, key, o.DueMs)
	}
	if old.GetOrder() != o.Order {
		all := slices.SortedFunc(t.SignOnsOf(t.Devices.At(state.DeviceKey(o.Switch, o.Device))), byOrder)
		if len(all) > MaxSignOns {
			t.drop(state.SignOnKey(all[0]))
		}
		t.UpdateService(o.Switch, o.Device)
	}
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

// EndAll ends what keeps a device in service: it is no longer theirs to say.
func (t *SignOns) EndAll(d *fsmpb.Device) {
	for _, o := range slices.Collect(t.SignOnsOf(d)) {
		t.drop(state.SignOnKey(o))
	}
}

// SignsOn tells whether a client's monitor on a DN puts it into service. T-Servers monitor all
// DNs, so only those do that the DN names.
func SignsOn(d *fsmpb.Device, identity string) bool {
	return d.GetServiceFrom() == fsmpb.ServiceFrom_FROM_CLIENT &&
		slices.ContainsFunc(d.OwnerClients, func(name string) bool { return "client:"+name == identity })
}

// MonitorStarted puts a DN into service if the monitor is that of an owner client. Its site is that of
// the node that the client is connected to.
func (t *SignOns) MonitorStarted(m *fsmpb.Monitor) {
	s := t.Sessions.At(m.Session)
	if d, ok := t.DeviceByID(m.Switch, m.Device); ok && t.Level >= state.LevelSites && SignsOn(d, t.ClientOf(s.GetIdentity())) {
		t.refresh(&fsmpb.SignOn{Switch: d.Switch, Device: d.Id, By: s.Identity, Site: t.SiteOfNode(s.Node)})
	}
}

// MonitorEnded takes a DN out of service if the monitor was the last one of an owner client. A
// client is one, however many sessions it has.
func (t *SignOns) MonitorEnded(m *fsmpb.Monitor) {
	by := t.Sessions.At(m.Session).GetIdentity()
	key := state.DeviceKey(m.Switch, m.Device) + state.Sep + by
	if o, ok := t.SignOns.Get(key); ok && !t.holds(m.Switch, m.Device, by) {
		t.End(key)
	} else if ok {
		t.followClient(o)
	}
}

// followClient has a DN go to where its client has a connection left, if it has none at the DN's site.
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

// holds tells whether a connected client monitors a device.
func (t *SignOns) holds(sw, device, identity string) bool {
	return state.Any(t.MonitorsOn(sw, device), func(m *fsmpb.Monitor) bool {
		s := t.Sessions.At(m.Session)
		return s.GetAttachment() != 0 && s.Identity == identity && !t.Nodes.At(s.Node).GetCutOff()
	})
}

// ClientLeft gives a client without a connection its time to come back.
func (t *SignOns) ClientLeft(s *fsmpb.Session) {
	if state.Any(state.Keys(state.Under(&t.SignOnsByOwner, s.Identity+state.Sep)), func(string) bool { return true }) {
		t.SetDeadline(fsmpb.DeadlineKind_CLIENT_GONE, s.Identity, t.TimeMS+Grace)
	}
}

// ClientExpired takes the DNs out of service that a client kept there and doesn't monitor any more: a part
// of them, if there are many.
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

// SiteRenamed has those follow who signed on at a site that has another name now: its last node says so.
func (t *SignOns) SiteRenamed(from, to string, known bool) {
	if t.Level < state.LevelSites || !known || from == to || state.Any(t.Nodes.Values(), func(n *fsmpb.Node) bool { return t.SiteOfNode(n.Id) == from }) {
		return
	}
	for _, o := range slices.Collect(t.SignOns.Values()) {
		if o.Site == from {
			t.table.Edit(o, func(o *fsmpb.SignOn) { o.Site = to })
			t.UpdateService(o.Switch, o.Device)
		}
	}
}

// ImportFromIsland takes over a sign-on of an island, unless somebody signed on for the DN elsewhere since the cut,
// after the sign-on with the number since.
func (t *SignOns) ImportFromIsland(o *fsmpb.SignOn, since uint64) {
	d, ok := t.DeviceByID(o.Switch, o.Device)
	expired := o.DueMs != 0 && o.DueMs <= t.TimeMS
	moved := func(x *fsmpb.SignOn) bool { return x.Order > since && x.Site != o.Site }
	if !ok || d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH || expired || state.Any(t.SignOnsOf(d), moved) {
		return
	}
	if t.SignOns.At(state.SignOnKey(o)) == nil && o.Order <= since { // it ended here, and went on there: it is as old as it was
		t.table.Put(&fsmpb.SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, DueMs: o.DueMs, Order: o.Order})
		t.UpdateService(o.Switch, o.Device)
	}
	t.refresh(&fsmpb.SignOn{Switch: o.Switch, Device: o.Device, By: o.By, Site: o.Site, DueMs: o.DueMs})
	if o.DueMs == 0 { // its client has its time to come back
		t.SetDeadline(fsmpb.DeadlineKind_CLIENT_GONE, o.By, t.TimeMS+Grace)
	}
}
