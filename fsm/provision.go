package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Provisioning changes the provisioned part of an object and never its state.

// maxName bounds the length of a name or a device ID, in bytes.
const maxName = 256

// provisioning is what operators set up: switches, links, nodes, devices, clients, limits.
type provisioning struct{ *txn }

// goodName tells whether a text can name an object: the keys of the tables are
// joined with NUL.
func goodName(s string) bool {
	return s != "" && len(s) <= maxName && !strings.Contains(s, sep)
}

func badName(what, s string) Result {
	return refuse("operation", "invalidParameterValue", "%s name %.40q: give 1 to %d bytes without NUL", what, s, maxName)
}

func (t provisioning) bootstrap(c *fsmpb.Bootstrap) (Result, error) {
	if t.clusterID != "" {
		t.seeding = t.seeding && c.Seeding
		return Result{}, nil
	}
	if !goodName(c.ClusterId) {
		return badName("cluster", c.ClusterId), nil
	}
	full, err := withDefaults(c.Settings)
	if err != nil {
		return refuse("operation", "valueOutOfRange", "bootstrap: %v", err), nil
	}
	if c.Level > t.level {
		if err := knows(c.Level); err != nil {
			return Result{}, err
		}
		t.level, t.formed = c.Level, c.Level
	}
	t.clusterID, t.State.settings, t.seeding = c.ClusterId, full, c.Seeding
	return Result{}, nil
}

// options sorts a copy of an object's own settings by name; false if two have
// one name.
func options(o []*fsmpb.Option) ([]*fsmpb.Option, bool) {
	var out []*fsmpb.Option
	for _, x := range o {
		if x != nil {
			out = append(out, &fsmpb.Option{Name: x.Name, Value: x.Value})
		}
	}
	slices.SortStableFunc(out, func(a, b *fsmpb.Option) int { return cmp.Compare(a.Name, b.Name) })
	single := slices.CompactFunc(slices.Clone(out), func(a, b *fsmpb.Option) bool { return a.Name == b.Name })
	return out, len(single) == len(out)
}

func (t provisioning) putSwitch(c *fsmpb.PutSwitch) Result {
	in := c.Switch
	if !goodName(in.GetName()) {
		return badName("switch", in.GetName())
	}
	own, ok := options(in.Settings)
	if !ok {
		return refuse("operation", "invalidParameterValue", "switch %s: a setting is given twice", in.Name)
	}
	if t.level >= LevelSites && in.Island != "" && !c.Seed && t.nodes.at(in.Island) == nil {
		return refuse("operation", "objectNotKnown", "switch %s: its island is to be node %.40q, which the cluster doesn't have", in.Name, in.Island)
	}
	s, exists := t.switches.get(in.Name)
	was := s
	switch {
	case exists && c.Seed:
		return Result{}
	case exists:
		s = proto.CloneOf(s)
	default:
		s = &Switch{Name: in.Name, Status: "disabled", SinceMs: t.timeMS}
	}
	s.Protocol, s.Settings = in.Protocol, own
	if t.level >= LevelSites {
		s.Site = in.Site
		t.nameIsland(s, in.Island)
	}
	if t.level >= LevelCisco {
		s.PeripheralId = in.PeripheralId
	}
	t.switches.put(s)
	t.devices.followMonitorAll(was, s)
	t.relay.configure(t.switches.at(s.Name))
	return Result{}
}

func (t provisioning) putLink(c *fsmpb.PutLink) Result {
	in := c.Link
	if !goodName(in.GetName()) {
		return badName("link", in.GetName())
	}
	if _, ok := t.switches.get(in.Switch); !ok {
		return refuse("operation", "objectNotKnown", "link %s: no switch %.40q; add it first", in.Name, in.Switch)
	}
	own, ok := options(in.Settings)
	if !ok {
		return refuse("operation", "invalidParameterValue", "link %s: a setting is given twice", in.Name)
	}
	l, exists := t.links.get(in.Name)
	switch {
	case exists && c.Seed:
		return Result{}
	case exists && l.Switch != in.Switch:
		return refuse("operation", "invalidParameterValue", "link %s belongs to switch %s: delete it there before you add it to %s", in.Name, l.Switch, in.Switch)
	case exists:
		l = proto.CloneOf(l)
	default:
		l = &Link{Name: in.Name, Switch: in.Switch, SinceMs: t.timeMS}
	}
	l.Address, l.Priority, l.Disabled, l.Settings = in.Address, in.Priority, in.Disabled, own
	t.links.put(l)
	return Result{}
}

// deleteSwitch takes a switch out with all that belongs to it. Clients must have
// gone first: their sessions would have nothing to be about.
func (t provisioning) deleteSwitch(name string) Result {
	if _, ok := t.switches.get(name); !ok {
		return Result{}
	}
	if t.step { // whoever accepted the plan knows that clients leave
		for _, s := range ofSwitch(t.Sessions(), name) {
			t.sessions.end(s.Id, "the switch was taken out")
		}
	}
	if n := len(ofSwitch(t.Sessions(), name)); n > 0 {
		return refuse("operation", "requestIncompatibleWithObject", "delete switch %s: %d sessions are open; disconnect its clients and wait until their sessions end", name, n)
	}
	for _, r := range ofSwitch(t.Routes(), name) {
		t.routes.drop(r.Id)
	}
	for _, i := range t.intents.of(name) {
		t.intents.delete(i.Id)
		t.clearDeadline(fsmpb.DeadlineKind_INTENT, decimal(i.Id))
	}
	for _, c := range ofSwitch(t.Calls(), name) {
		t.calls.delete(c.Id)
		t.clearDeadline(fsmpb.DeadlineKind_TOMBSTONE, decimal(c.Id))
	}
	t.relay.forget(name)
	for _, b := range ofSwitch(values(t.tombstones.all()), name) {
		t.calls.forget(b.Call)
	}
	for _, d := range slices.Collect(t.Devices(name)) {
		t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, deviceKey(name, d.Id))
		t.signOns.endAll(d)
		t.devices.delete(deviceKey(name, d.Id))
	}
	for _, l := range ofSwitch(t.Links(), name) {
		t.links.delete(l.Name)
	}
	t.clearDeadline(fsmpb.DeadlineKind_LINGER, name)
	t.clearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, name)
	t.switches.delete(name)
	t.emit(&Record{Switch: name, Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{Status: "disabled", Reason: "switch deleted"}}})
	return Result{}
}

// deleteLink takes a link out. The one in use must be let go first.
func (t provisioning) deleteLink(name string) Result {
	l, ok := t.links.get(name)
	if !ok {
		return Result{}
	}
	if s, ok := t.switches.get(l.Switch); ok && s.Link == name && s.LinkUp {
		return refuse("operation", "requestIncompatibleWithObject", "delete link %s: switch %s is driven through it; disable it first", name, s.Name)
	}
	t.links.delete(name)
	return Result{}
}

// Bounds of what is said of clients.
const (
	maxClients     = 1000
	maxClientItems = 1000 // of one list of a client
)

// Identity is what a client is told apart by, and must lead to this one alone: of
// applications, certificates and addresses the first that is given. The others only narrow
// it down.
func Identity(c *Client) (what string, of []string) {
	switch {
	case len(c.GetApplications()) > 0:
		return "application", c.Applications
	case len(c.GetCertificates()) > 0:
		return "certificate", c.Certificates
	}
	return "address", c.GetAddresses()
}

// CheckClient says why a client would be refused as it is; nil: it would be stored. Forms
// of addresses and numbers are for the one who asks: what can't be read fits nobody.
func CheckClient(s *State, c *fsmpb.PutClient) *Refusal {
	return newTxn(s).provisioning.checkClient(c).Err
}

func (t provisioning) checkClient(p *fsmpb.PutClient) Result {
	c := p.Client
	if !goodName(c.GetName()) {
		return badName("client", c.GetName())
	}
	what, own := Identity(c)
	_, exists := t.clients.get(c.Name)
	switch {
	case t.level < LevelOperators:
		return refuse("operation", "serviceNotSupported", "client %s: the cluster is at feature level %d and clients need %d; install the newer release on all nodes first", c.Name, t.level, LevelOperators)
	case len(own) == 0:
		return refuse("operation", "invalidParameterValue", "client %s can't be told apart: give it addresses, certificates or applications", c.Name)
	case !exists && t.clients.len() >= maxClients:
		return refuse("systemResourceAvailibility", "resourceLimitExceeded", "client %s: there are %d already, and no more are allowed", c.Name, maxClients)
	}
	for _, list := range [][]string{c.Addresses, c.Applications, c.Certificates, c.May, c.Dns} {
		if i := slices.IndexFunc(list, func(s string) bool { return !goodName(s) }); i >= 0 {
			return refuse("operation", "invalidParameterValue", "client %s has %.40q: give 1 to %d bytes without NUL", c.Name, list[i], maxName)
		}
		if len(list) > maxClientItems {
			return refuse("operation", "invalidParameterValue", "client %s has a list of %d: %d are allowed; use ranges or prefixes", c.Name, len(list), maxClientItems)
		}
	}
	mine := make(map[string]bool, len(own))
	for _, id := range own {
		mine[id] = true
	}
	for o := range t.Clients() {
		kind, theirs := Identity(o)
		if i := slices.IndexFunc(theirs, func(id string) bool { return mine[id] }); i >= 0 && kind == what && o.Name != c.Name {
			return refuse("operation", "invalidParameterValue", "client %s has the %s %.40q of client %s: it must lead to one client", c.Name, what, theirs[i], o.Name)
		}
	}
	return Result{}
}

func (t provisioning) putClient(c *fsmpb.PutClient) Result {
	if r := t.checkClient(c); r.Err != nil {
		return r
	}
	if _, exists := t.clients.get(c.Client.Name); exists && c.Seed {
		return Result{}
	}
	t.clients.put(proto.CloneOf(c.Client))
	t.clientsChanged = t.index
	return Result{}
}

func (t provisioning) deleteClient(name string) Result {
	if _, ok := t.clients.get(name); ok {
		t.clients.delete(name)
		t.clientsChanged = t.index
		if t.level >= LevelCisco {
			t.sessions.disown("client:" + name)
		}
	}
	return Result{}
}

func (t provisioning) putNode(n *Node) Result {
	if !goodName(n.GetId()) {
		return badName("node", n.GetId())
	}
	was, _ := t.nodes.get(n.Id)
	n = proto.CloneOf(n)
	n.Drained, n.DrainedMs, n.SinceMs = was.GetDrained(), was.GetDrainedMs(), was.GetSinceMs() // the first is the operators' to say
	n.CutOff, n.IslandTakenIn = was.GetCutOff() && t.level >= LevelSites, was.GetIslandTakenIn()
	if t.level >= levelCuts {
		n.Cuts = was.GetCuts()
	}
	if t.level >= LevelMembers && was.GetBootId() != n.BootId {
		n.SinceMs = t.timeMS
	}
	before, site := t.cutOffSites(), t.SiteOfNode(n.Id)
	t.nodes.put(n)
	t.signOns.renamed(site, t.SiteOfNode(n.Id), was != nil)
	t.sitesChanged(before)
	if was.GetBootId() != n.BootId {
		t.dropParts(n.Id)
	}
	if t.level >= levelMended && was.GetBootId() != "" && was.GetBootId() != n.BootId {
		t.sessions.restarted(n.Id)
	}
	return Result{}
}

func (t provisioning) deleteNode(id string) Result {
	before := t.cutOffSites()
	t.nodes.delete(id)
	t.dropParts(id)
	t.sitesChanged(before)
	if t.level >= LevelMembers {
		t.sessions.restarted(id)
	}
	return Result{}
}

func (t provisioning) drainNode(c *fsmpb.DrainNode) Result {
	n, ok := t.nodes.get(c.Id)
	if !ok {
		return refuse("operation", "objectNotKnown", "drain node %.40q: it is no member", c.Id)
	}
	n = proto.CloneOf(n)
	if !c.Drained {
		n.DrainedMs = 0
	} else if !n.Drained && t.level >= levelDrainTime {
		n.DrainedMs = t.timeMS
	}
	n.Drained = c.Drained
	t.nodes.put(n)
	return Result{}
}

// CheckDevices says why the devices would be refused as they are; nil: they would
// be stored.
func CheckDevices(s *State, c *fsmpb.PutDevices) *Refusal {
	_, r := newTxn(s).provisioning.checkDevices(c)
	return r.Err
}

// checkDevices gives the devices that are to be stored. It changes nothing.
func (t provisioning) checkDevices(c *fsmpb.PutDevices) (put []*fsmpb.DeviceSetup, r Result) {
	if _, ok := t.switches.get(c.Switch); !ok {
		return nil, refuse("operation", "objectNotKnown", "devices: no switch %.40q; add it first", c.Switch)
	}
	batch := make(map[string]bool, len(c.Devices))
	for _, in := range c.Devices {
		if !goodName(in.GetId()) {
			return nil, badName("device", in.GetId())
		}
		if batch[in.Id] {
			return nil, refuse("operation", "invalidParameterValue", "device %s is given twice", in.Id)
		}
		if d, ok := t.devices.find(c.Switch, in.Id); ok && d.Provisioned && c.Seed {
			continue
		}
		batch[in.Id] = true
		put = append(put, in)
	}
	return put, t.checkAliases(c.Switch, put, batch)
}

// putDevices provisions devices, all of them or none.
func (t provisioning) putDevices(c *fsmpb.PutDevices) Result {
	put, r := t.checkDevices(c)
	if r.Err != nil {
		return r
	}
	for _, in := range put {
		d, ok := t.devices.find(c.Switch, in.Id)
		if !ok {
			d = &Device{Switch: c.Switch, Id: in.Id}
		}
		t.devices.setUp(d, true, in)
	}
	return Result{}
}

// checkAliases refuses a name that would lead to two devices of the switch. A
// device of the batch gives up the aliases that it has now.
func (t provisioning) checkAliases(sw string, put []*fsmpb.DeviceSetup, batch map[string]bool) Result {
	taken := func(name, by, other string) Result {
		return refuse("operation", "invalidParameterValue", "device %s of switch %s: the name %.40q already leads to device %s; take it from there first", by, sw, name, other)
	}
	owner := make(map[string]string)
	for _, in := range put {
		if to, ok := t.aliases.get(deviceKey(sw, in.Id)); ok && !batch[to] {
			return taken(in.Id, in.Id, to)
		}
		for _, a := range in.Aliases {
			if !goodName(a) {
				return badName("alias", a)
			}
			if to, ok := t.aliases.get(deviceKey(sw, a)); ok && to != in.Id && !batch[to] {
				return taken(a, in.Id, to)
			}
			if _, ok := t.devices.find(sw, a); ok || batch[a] {
				return taken(a, in.Id, a)
			}
			if to, ok := owner[a]; ok {
				return taken(a, in.Id, to)
			}
			owner[a] = in.Id
		}
	}
	return Result{}
}

// deleteDevices takes devices out of the provisioning. One that clients still
// watch, or that has a part in a call, stays until that is over.
func (t provisioning) deleteDevices(c *fsmpb.DeleteDevices) Result {
	for _, id := range c.Devices {
		if d, ok := t.devices.find(c.Switch, id); ok && d.Provisioned {
			t.devices.reap(t.devices.setUp(d, false, new(fsmpb.DeviceSetup)))
		}
	}
	return Result{}
}

// SetupOf is what operators say of a device.
func SetupOf(d *Device) *fsmpb.DeviceSetup {
	return &fsmpb.DeviceSetup{
		Id: d.Id, Kind: d.Kind, Aliases: d.Aliases, ServiceFrom: d.ServiceFrom, OwnerClients: d.OwnerClients, Site: d.Site,
		DefaultRoute: d.DefaultRoute, FurtherRoutes: d.FurtherRoutes, DialledAs: d.DialledAs,
	}
}

// setUp stores a device with what operators say of it.
func (t devices) setUp(d *Device, provisioned bool, as *fsmpb.DeviceSetup) *Device {
	was := d
	d = t.edit(d, func(d *Device) {
		d.Provisioned, d.Kind, d.ServiceFrom, d.Site, d.DefaultRoute = provisioned, as.Kind, as.ServiceFrom, as.Site, as.DefaultRoute
		d.Aliases, d.OwnerClients = slices.Clone(as.Aliases), slices.Clone(as.OwnerClients)
		if t.level >= LevelSites {
			d.FurtherRoutes, d.DialledAs = slices.Clone(as.FurtherRoutes), slices.Clone(as.DialledAs)
		}
	})
	if t.level >= LevelSites {
		return t.servedAnew(was, d)
	}
	return d
}
