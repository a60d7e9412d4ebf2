package admin

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Provisioning changes the configured part of an object, never its live state.

func (t *Provisioning) Bootstrap(c *fsmpb.Bootstrap) (state.Result, error) {
	if t.ClusterID != "" {
		t.Seeding = t.Seeding && c.Seeding
		return state.Result{}, nil
	}
	if !state.ValidName(c.ClusterId) {
		return state.BadName("cluster", c.ClusterId), nil
	}
	full, err := state.WithDefaults(c.Settings)
	if err != nil {
		return state.Refuse("operation", "valueOutOfRange", "bootstrap: %v", err), nil
	}
	if c.Level > t.Level {
		if err := state.CheckLevel(c.Level); err != nil {
			return state.Result{}, err
		}
		t.Level, t.Formed = c.Level, c.Level
	}
	t.ClusterID, t.Seeding = c.ClusterId, c.Seeding
	t.StartCallIDs(c.WallMs, 0)
	t.setSettings(full)
	return state.Result{}, nil
}

// options returns an object's settings sorted by name, or false if a name is repeated.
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

func (t *Provisioning) putSwitch(c *fsmpb.PutSwitch) state.Result {
	in := c.Switch
	if !state.ValidName(in.GetName()) {
		return state.BadName("switch", in.GetName())
	}
	own, ok := options(in.Settings)
	if !ok {
		return state.Refuse("operation", "invalidParameterValue", "switch %s: a setting is given twice", in.Name)
	}
	if t.Level >= state.LevelSites && in.Island != "" && !c.Seed && t.Nodes.At(in.Island) == nil {
		return state.Refuse("operation", "objectNotKnown", "switch %s: its island is to be node %.40q, which the cluster doesn't have", in.Name, in.Island)
	}
	if t.Level >= state.LevelServers && in.Island != "" && state.SeparateServers(in) {
		return state.Refuse("operation", "requestIncompatibleWithObject", "switch %s: separate_servers excludes island, which reaches all servers through one node", in.Name)
	}
	if t.Nodes.At(in.Island).GetEdge() {
		return state.Refuse("operation", "requestIncompatibleWithObject", "switch %s: island names node %s, which is an edge and holds no links: name a voter", in.Name, in.Island)
	}
	s, exists := t.Switches.Get(in.Name)
	was := s
	switch {
	case exists && c.Seed:
		return state.Result{}
	case exists:
		s = proto.CloneOf(s)
	default:
		s = &fsmpb.Switch{Name: in.Name, Status: "disabled", SinceMs: t.TimeMS}
	}
	s.Protocol, s.Settings = in.Protocol, own
	if t.Level >= state.LevelSites {
		s.Site = in.Site
		t.numberIsland(s, in.Island)
	}
	if t.Level >= state.LevelCisco {
		s.PeripheralId = in.PeripheralId
	}
	if t.Level >= state.LevelTrials {
		s.Trial = state.ConfiguredTrial(s)
	}
	t.tables.Switches.Put(s)
	t.devices.ApplyMonitorAll(was, s)
	t.relay.Configure(t.Switches.At(s.Name))
	return state.Result{}
}

func (t *Provisioning) putLink(c *fsmpb.PutLink) state.Result {
	in := c.Link
	if !state.ValidName(in.GetName()) {
		return state.BadName("link", in.GetName())
	}
	if _, ok := t.Switches.Get(in.Switch); !ok {
		return state.Refuse("operation", "objectNotKnown", "link %s: no switch %.40q; add it first", in.Name, in.Switch)
	}
	own, ok := options(in.Settings)
	if !ok {
		return state.Refuse("operation", "invalidParameterValue", "link %s: a setting is given twice", in.Name)
	}
	l, exists := t.Links.Get(in.Name)
	switch {
	case exists && c.Seed:
		return state.Result{}
	case exists && l.Switch != in.Switch:
		return state.Refuse("operation", "invalidParameterValue", "link %s belongs to switch %s: delete it there before you add it to %s", in.Name, l.Switch, in.Switch)
	case exists:
		l = proto.CloneOf(l)
	default:
		l = &fsmpb.Link{Name: in.Name, Switch: in.Switch, SinceMs: t.TimeMS}
	}
	if l.Address != in.Address {
		l.Eventless = nil // the mark was about another server
	}
	l.Address, l.Priority, l.Disabled, l.Settings = in.Address, in.Priority, in.Disabled, own
	t.tables.Links.Put(l)
	return state.Result{}
}

// deleteSwitch removes a switch with all its objects. It is refused while the switch has sessions,
// except in a plan.
func (t *Provisioning) deleteSwitch(name string) state.Result {
	if _, ok := t.Switches.Get(name); !ok {
		return state.Result{}
	}
	if t.inPlan { // the operator who accepted the plan was warned
		for _, s := range state.OfSwitch(t.Sessions.Values(), name) {
			t.sessions.End(s.Id, "the switch was taken out")
		}
	}
	if n := len(state.OfSwitch(t.Sessions.Values(), name)); n > 0 {
		return state.Refuse("operation", "requestIncompatibleWithObject", "delete switch %s: %d sessions are open; disconnect its clients and wait until their sessions end", name, n)
	}
	for _, r := range state.OfSwitch(t.Routes.Values(), name) {
		t.routes.Drop(r.Id)
	}
	for _, i := range t.intents.OfSwitch(name) {
		t.intents.Drop(i.Id)
	}
	for _, c := range state.OfSwitch(t.Calls.Values(), name) {
		t.calls.Delete(c.Id)
	}
	t.relay.Discard(name)
	for _, b := range state.OfSwitch(t.Tombstones.Values(), name) {
		t.calls.DropTombstone(b.Call)
	}
	for _, d := range slices.Collect(t.DevicesOf(name)) {
		t.signOns.EndAll(d)
		t.devices.Delete(d)
	}
	for _, l := range state.OfSwitch(t.Links.Values(), name) {
		t.tables.Links.Delete(l.Name)
	}
	for _, n := range state.OfSwitch(t.Notes.Values(), name) {
		t.tables.Notes.Delete(state.NoteKey(name, n.Key))
	}
	t.ClearDeadline(fsmpb.DeadlineKind_LINGER, name)
	t.ClearDeadline(fsmpb.DeadlineKind_SERVER_LINGER, name)
	t.ClearDeadline(fsmpb.DeadlineKind_FAILOVER, name)
	t.ClearDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, name)
	t.tables.Switches.Delete(name)
	t.Emit(&fsmpb.Record{Switch: name, Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{Status: "disabled", Reason: "switch deleted"}}})
	return state.Result{}
}

// deleteLink removes a link, unless it is active.
func (t *Provisioning) deleteLink(name string) state.Result {
	l, ok := t.Links.Get(name)
	if !ok {
		return state.Result{}
	}
	if s, ok := t.Switches.Get(l.Switch); ok && s.Link == name && s.LinkUp {
		return state.Refuse("operation", "requestIncompatibleWithObject", "delete link %s: switch %s is driven through it; disable it first", name, s.Name)
	}
	t.tables.Links.Delete(name)
	return state.Result{}
}

func (t *Provisioning) putSettings(s *fsmpb.Settings) state.Result {
	full, err := state.WithDefaults(s)
	if err != nil {
		return state.Refuse("operation", "valueOutOfRange", "change settings: %v", err)
	}
	t.setSettings(full)
	return state.Result{}
}

// setSettings stores settings without the fields that the feature level lacks.
func (t *Provisioning) setSettings(s *fsmpb.Settings) {
	if t.Level < state.LevelSizedLimits {
		s.Fixed = nil
	}
	if t.Level < state.LevelRetention {
		s.CallRetentionMs = 0
	}
	if t.Level < state.LevelRecordLimit {
		s.CallRecords = 0
	}
	t.Settings = s
}

// numberIsland sets a switch's island node, with a unique number if the node changes.
func (t *Provisioning) numberIsland(s *fsmpb.Switch, node string) {
	if s.Island != node && node != "" {
		t.Counters.Island++
		s.IslandNumber = t.Counters.Island
	}
	s.Island = node
}
