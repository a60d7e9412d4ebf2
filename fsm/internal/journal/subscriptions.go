package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Each node states what its listeners and webhooks need. That creates journals and webhook queues. A mistake
// in a node's file must delete neither, so a journal lasts as long as its switch, and a queue outlasts its
// last subscription by unusedWebhookLife.

const unusedWebhookLife = 24 * 60 * state.Minute

// Limits of a node's subscriptions.
const (
	MaxSubscriptions = 4096
	maxBacklog       = 4_000_000
)

// Subscribe replaces a node's subscriptions.
func (t *Journals) Subscribe(c *fsmpb.Subscriptions) state.Result {
	switch {
	case t.Level < state.LevelJournal:
		return state.Refuse("operation", "serviceNotSupported", "subscribe: it needs feature level %d; upgrade all nodes first", state.LevelJournal)
	case t.Nodes.At(c.Node) == nil:
		return state.Refuse("operation", "objectNotKnown", "subscribe: node %.40q is no member", c.Node)
	case len(c.Items) > MaxSubscriptions:
		return state.Refuse("operation", "valueOutOfRange", "subscribe: node %s has more than %d subscriptions", c.Node, MaxSubscriptions)
	}
	for _, x := range c.Items {
		valid := (x.Device == "" || state.ValidName(x.Device)) && (x.Webhook == "" || state.ValidName(x.Webhook)) && x.Backlog <= maxBacklog
		if !valid || t.Switches.At(x.Switch) == nil {
			return state.Refuse("operation", "invalidParameterValue", "subscribe to switch %.40q: it is unknown, or the subscription is invalid", x.Switch)
		}
	}
	t.replace(proto.CloneOf(c))
	t.match()
	if t.Level < state.LevelOwnBacklogs {
		t.sizeByNewestFile(c)
	}
	return state.Result{}
}

// replace stores a node's subscriptions, and monitors their devices in place of the earlier ones'.
func (t *Journals) replace(c *fsmpb.Subscriptions) {
	was, now := deviceKeys(t.Subscriptions.At(c.Node)), deviceKeys(c)
	for _, x := range c.Items {
		if key := state.DeviceKey(x.Switch, x.Device); now[key] && !was[key] {
			t.devices.Watch(x.Switch, x.Device, fsmpb.DeviceKind_STATION)
			was[key] = true
		}
	}
	for _, x := range t.Subscriptions.At(c.Node).GetItems() {
		if key := state.DeviceKey(x.Switch, x.Device); was[key] && !now[key] {
			t.devices.Unwatch(x.Switch, x.Device)
			was[key] = false
		}
	}
	if len(c.Items) == 0 {
		t.tables.Subscriptions.Delete(c.Node)
	} else {
		t.tables.Subscriptions.Put(c)
	}
}

// deviceKeys is the set of the devices that subscriptions name. It is never ranged over.
func deviceKeys(c *fsmpb.Subscriptions) map[string]bool {
	keys := make(map[string]bool)
	for _, x := range c.GetItems() {
		if x.Device != "" {
			keys[state.DeviceKey(x.Switch, x.Device)] = true
		}
	}
	return keys
}

// dropStale removes the subscriptions of deleted nodes, and those to deleted switches.
func (t *Journals) dropStale() {
	before, changed := t.Feed.Last(), false
	for _, c := range slices.Collect(t.Subscriptions.Values()) {
		kept := slices.DeleteFunc(slices.Clone(c.Items), func(x *fsmpb.Subscription) bool {
			return t.Nodes.At(c.Node) == nil || t.Switches.At(x.Switch) == nil
		})
		if len(kept) < len(c.Items) {
			t.replace(&fsmpb.Subscriptions{Node: c.Node, Items: kept})
			changed = true
		}
	}
	lacksSwitch := func(j *fsmpb.Journal) bool { return t.Switches.At(j.Switch) == nil }
	if changed || t.Level >= state.LevelLastingJournals && state.Any(t.Journals.Values(), lacksSwitch) {
		t.match()
		t.Follow(before) // calls end with their last monitor
	}
}

// match creates and deletes journals and queues according to the subscriptions.
func (t *Journals) match() {
	var all []*fsmpb.Subscription
	for c := range t.Subscriptions.Values() {
		all = append(all, c.Items...)
	}
	if t.Level >= state.LevelLastingJournals {
		t.retireUnused(all)
	} else {
		t.deleteUnsubscribed(all)
	}
	for _, x := range all {
		t.open(x.Switch)
		if x.Webhook != "" && t.Webhooks.At(x.Webhook) == nil {
			t.tables.Webhooks.Put(&fsmpb.Webhook{Name: x.Webhook, Switch: x.Switch, Backlog: x.Backlog, Position: t.Journals.At(x.Switch).Events.Last})
		}
	}
	if t.Level >= state.LevelOwnBacklogs {
		for _, w := range slices.Collect(t.Webhooks.Values()) {
			t.fitQueue(w, all)
		}
	}
}

// fitQueue gives a queue the largest backlog and all the events that its subscriptions ask for, so that one
// node's file cannot drop what the others want.
func (t *Journals) fitQueue(w *fsmpb.Webhook, all []*fsmpb.Subscription) {
	var backlog uint32
	var types [][]fsmpb.JournalEvent_Type
	var dns [][]string
	for _, x := range all {
		if x.Webhook == w.Name && x.Switch == w.Switch {
			backlog = max(backlog, x.Backlog)
			types, dns = append(types, x.Filter.GetTypes()), append(dns, x.Filter.GetDns())
		}
	}
	if len(types) == 0 {
		return
	}
	w = copyQueue(w)
	w.Backlog, w.Filter = backlog, &fsmpb.EventFilter{Types: union(types), Dns: union(dns)}
	if len(w.Filter.Types)+len(w.Filter.Dns) == 0 {
		w.Filter = nil
	}
	t.tables.Webhooks.Put(w)
}

// union joins the lists of several filters. An empty list selects everything.
func union[T cmp.Ordered](lists [][]T) []T {
	if slices.ContainsFunc(lists, func(list []T) bool { return len(list) == 0 }) {
		return nil
	}
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// open gives a switch a journal, unless it has one.
func (t *Journals) open(sw string) {
	if t.HasJournal(sw) {
		return
	}
	down := t.Switches.At(sw).Epoch != 0 && !t.LinkUp(sw)
	events, ended := emptySpan(&t.JournalEntries, sw), emptySpan(&t.EndedCalls, sw)
	t.tables.Journals.Put(&fsmpb.Journal{Switch: sw, Epoch: t.Index, Events: events, Ended: ended, Down: down})
	t.devices.WatchAll(sw)
	t.begin(sw)
	t.adoptCalls(sw)
}

// retireUnused deletes the journals and queues of deleted switches, and lets a queue without a
// subscription expire.
func (t *Journals) retireUnused(all []*fsmpb.Subscription) {
	for _, w := range slices.Collect(t.Webhooks.Values()) {
		switch {
		case t.Switches.At(w.Switch) == nil:
			t.DeleteWebhook(w.Name)
		case subscribesTo(all, w), w.Archive != nil:
			t.ClearDeadline(fsmpb.DeadlineKind_UNUSED_WEBHOOK, w.Name)
		case !t.HasDeadline(fsmpb.DeadlineKind_UNUSED_WEBHOOK, w.Name):
			t.SetDeadline(fsmpb.DeadlineKind_UNUSED_WEBHOOK, w.Name, t.TimeMS+unusedWebhookLife)
		}
	}
	for _, j := range slices.Collect(t.Journals.Values()) {
		if t.Switches.At(j.Switch) == nil {
			t.close(j)
		}
	}
}

func subscribesTo(all []*fsmpb.Subscription, w *fsmpb.Webhook) bool {
	return slices.ContainsFunc(all, func(x *fsmpb.Subscription) bool { return x.Webhook == w.Name && x.Switch == w.Switch })
}

// DeleteWebhook deletes a webhook's queue.
func (t *Journals) DeleteWebhook(name string) {
	backlog := t.Webhooks.At(name).GetKept()
	t.tables.Webhooks.Delete(name)
	if backlog != nil {
		t.Sweep(backlog.Key)
	}
	t.ClearDeadline(fsmpb.DeadlineKind_UNUSED_WEBHOOK, name)
}

func (t *Journals) close(j *fsmpb.Journal) {
	for _, c := range t.at(j.Switch, "") {
		t.tables.CallRecords.Delete(c.Id)
		t.ClearDeadline(fsmpb.DeadlineKind_SUSPENDED_RECORD, state.Decimal(c.Id))
	}
	for _, call := range slices.Collect(t.JoinedCalls.Values()) {
		if call.Record.Switch == j.Switch {
			t.deleteJoined(call.Record.Id)
		}
	}
	t.tables.Journals.Delete(j.Switch)
	inJournal := func(d *fsmpb.Device) bool { return d.JournalStart != 0 || len(d.JournalAgents) > 0 }
	t.devices.EditEach(j.Switch, inJournal, func(d *fsmpb.Device) {
		d.JournalStart, d.JournalAgents = 0, nil
		d.HadQueueCall, d.WrapUpWait = false, nil
	})
	t.Sweep(j.Switch)
	t.ClearDeadline(fsmpb.DeadlineKind_JOURNAL_GAP, j.Switch)
	if t.Switches.At(j.Switch) != nil {
		t.devices.ReleaseAllLater(j.Switch)
	}
}
