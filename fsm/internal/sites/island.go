package sites

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/clients/signon"
	"github.com/holdline/holdline/fsm/internal/journal"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// An island is a partitioned node that serves its own switches alone. Its log starts from the node's
// last applied state with a BeginIsland. When the partition heals, its calls on those switches
// replace the cluster's, which no other node could change (healing.go).

// The lower bits of an island's index hold its number and the second in which it began. An island
// never needs 4096 IDs or entries per second.
const (
	IslandNumbers = 1 << 9
	islandSeconds = 1 << 31
	IslandIDs     = 1 << 12
	islandEpoch   = 1_767_225_600 // 2026-01-01, from which the seconds count
)

// Islands starts an island's state, and imports it into the cluster's afterwards.
type Islands struct {
	*state.Txn
	partTable    state.Writer[string, *fsmpb.IslandPart]
	nodeTable    state.Writer[string, *fsmpb.Node]
	switchTable  state.Writer[string, *fsmpb.Switch]
	linkTable    state.Writer[string, *fsmpb.Link]
	clientTables []interface{ Clear() }
	calls        *callmodel.Calls
	devices      *callmodel.Devices
	relay        *streams.Relay
	signOns      *signon.SignOns
	intents      *requests.Intents
	sessions     *sessions.Sessions
	links        *links.Links
	journals     *journal.Journals
	sites        *Sites
}

// Begin turns the state into an island's. Its clients must associate and start their monitors again.
func (t *Islands) Begin(c *fsmpb.BeginIsland) state.Result {
	if !state.OfIsland(t.Index) || t.Island != nil {
		return state.Refuse("operation", "requestIncompatibleWithObject", "begin an island: that is done in a log of its own")
	}
	t.Generation++
	t.Island = &fsmpb.Island{Node: c.Node, SinceMs: t.TimeMS, SignOn: t.Counters.SignOn}
	n := t.Counters
	for _, id := range []*uint64{&n.Call, &n.Xref, &n.Session, &n.Attachment, &n.Epoch, &n.Intent, &n.Registration, &n.Route} {
		*id = t.Index
	}
	before := t.sites.Reach()
	for _, o := range slices.Collect(t.Nodes.Values()) {
		t.nodeTable.Edit(o, func(o *fsmpb.Node) { o.CutOff = o.Id != c.Node })
	}
	t.sites.Changed(before)
	t.discardClients(c)
	for _, s := range slices.Collect(t.Switches.Values()) {
		if s.Island == c.Node {
			t.awaitLink(s, c.Behind)
		} else {
			t.disableSwitch(s)
		}
	}
	t.ResetFeed()
	return state.Result{ID: t.Index}
}

// discardClients silently drops the cluster's sessions, monitors and requests. The calls stay.
func (t *Islands) discardClients(c *fsmpb.BeginIsland) {
	for s := range t.Sessions.Values() {
		t.signOns.ClientLeft(s) // an owner client may reconnect here
	}
	t.sessions.ExpireMonitors()
	for _, table := range t.clientTables {
		table.Clear()
	}
	for _, d := range slices.Collect(t.Deadlines.Values()) {
		switch d.Kind {
		case fsmpb.DeadlineKind_SESSION, fsmpb.DeadlineKind_UNCLAIMED_MONITORS, fsmpb.DeadlineKind_INTENT, fsmpb.DeadlineKind_ROUTE,
			fsmpb.DeadlineKind_MONITOR_RELEASE, fsmpb.DeadlineKind_COMPARISON:
			t.ClearDeadline(d.Kind, d.Key)
		}
	}
	for _, s := range slices.Collect(t.Switches.Values()) {
		t.relay.Discard(s.Name)
		if t.Level >= state.LevelIslandFeatures && s.Island == c.Node && !c.Behind {
			for _, call := range state.OfSwitch(t.Calls.Values(), s.Name) {
				t.relay.Adopt(call) // the clients' corrections report the model's calls, so the streams start from them
			}
		}
		if s.Watched && !t.MonitorsAll(s) {
			t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Watched = false })
		}
	}
	for _, d := range slices.Collect(t.DevicesOf("")) {
		if d.Monitors > 0 || d.MonitoredEpoch != 0 || d.ReleaseMs != 0 {
			d = t.devices.Edit(d, func(d *fsmpb.Device) {
				d.Monitors, d.MonitoredEpoch, d.VerifiedEpoch, d.ReleaseMs, d.Compared = 0, 0, 0, 0, false
			})
		}
		hasFeatures := len(d.Agents)+len(d.Forwarding) > 0 || d.Dnd
		if t.Level >= state.LevelIslandFeatures && hasFeatures && !d.Provisioned && t.Switches.At(d.Switch).GetIsland() == c.Node {
			// Its client may return, and no snapshot may show them.
			t.SetDeadline(fsmpb.DeadlineKind_MONITOR_RELEASE, state.DeviceKey(d.Switch, d.Id), t.TimeMS+t.Settings.TombstoneMs)
		} else {
			t.devices.Reap(d)
		}
	}
}

// awaitLink makes a switch wait for the island's link, and its calls for their clients.
func (t *Islands) awaitLink(s *fsmpb.Switch, behind bool) {
	t.disconnect(s, state.StatusPartiallyDisabled)
	if behind {
		t.discardCalls(s.Name)
	}
	for _, c := range state.OfSwitch(t.Calls.Values(), s.Name) {
		t.calls.Edit(c, func(c *fsmpb.Call) { c.Epoch, c.Followers = 0, nil })
		t.calls.ExpireIn(c.Id, t.Settings.TombstoneMs)
	}
	if links.Linger(s) != 0 {
		t.links.StartLinger(s)
	}
}

// disableSwitch takes a switch that the island does not serve out of service.
func (t *Islands) disableSwitch(s *fsmpb.Switch) {
	t.disconnect(s, state.StatusDisabled)
	t.ClearDeadline(fsmpb.DeadlineKind_LINGER, s.Name)
	for _, l := range state.OfSwitch(t.Links.Values(), s.Name) {
		t.linkTable.Edit(l, func(l *fsmpb.Link) { l.Disabled = true })
	}
	t.discardCalls(s.Name)
	t.devices.EditEach(s.Name, func(d *fsmpb.Device) bool { return d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH }, func(d *fsmpb.Device) {
		d.Service = fsmpb.ServiceState_SERVICE_OUT
	})
}

func (t *Islands) disconnect(s *fsmpb.Switch, status string) {
	const why = "this node is cut off from the others"
	for _, l := range state.OfSwitch(t.Links.Values(), s.Name) {
		t.links.SetUp(l, false, why)
	}
	s = proto.CloneOf(s)
	s.LinkUp, s.Ready, s.LinkStatus, s.DownReason = false, false, "", why
	t.links.PutStatus(s, status)
}

// discardCalls silently drops a switch's calls.
func (t *Islands) discardCalls(sw string) {
	for _, c := range state.OfSwitch(t.Calls.Values(), sw) {
		t.calls.Discard(c)
	}
}
