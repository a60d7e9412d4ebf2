package clients

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Sessions do not cross between the cluster's log and an island's, so nothing records what a
// returning client last received. It may take no snapshots either. Each node therefore remembers
// the calls that existed at a crossing, or in an event that a client may not have read. For a while,
// a new monitor receives ConnectionCleared for those that its device has left, the device's present
// connections, service, agents and features, and messagesLost.
// A client that had them right receives events that change nothing.

const (
	// crossingLife is how long after a crossing new monitors are repaired: the default session life.
	crossingLife = 3 * time.Minute
	// maxCrossed bounds the calls that are remembered per device. The oldest are dropped.
	maxCrossed = 64
)

// Crossings remembers what clients may believe of switches that have an island. There is one per
// process, shared by the listeners of the cluster and of the island. The zero value is ready.
type Crossings struct {
	mu       sync.Mutex
	switches map[string]*crossing
	cluster  Replica    // nil before Watch
	seen     *fsm.State // the cluster's crossings up to this state have been noted
}

type crossing struct {
	at    time.Time
	open  bool                  // the island's node is cut off, so more is to come
	calls map[string][]uint64   // by device
	out   map[string]bool       // devices that were out of service
	had   map[string]featureSet // by device
}

func (c *crossing) add(device string, call uint64) {
	if known := c.calls[device]; !slices.Contains(known, call) {
		c.calls[device] = append(known[max(0, len(known)+1-maxCrossed):], call)
	}
}

// Cross notes a state that a node leaves or enters when its island forms or ends.
func (x *Crossings) Cross(v *fsm.State, node string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for sw := range v.AloneOn(node) {
		x.note(sw.Name, v, v, false)
	}
}

// Watch notes the crossings that the cluster's log shows, until ctx ends.
func (x *Crossings) Watch(ctx context.Context, r Replica) {
	x.mu.Lock()
	x.cluster, x.seen = r, r.View()
	x.mu.Unlock()
	for {
		changed := r.Changed()
		x.mu.Lock()
		x.catchUp()
		if !hasIsland(x.seen) { // most clusters: do not wake for every entry
			changed = nil
		}
		x.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-ctx.Done():
			return
		}
	}
}

// catchUp notes the crossings up to the cluster's present state. The caller holds the lock.
func (x *Crossings) catchUp() {
	if x.cluster == nil {
		return
	}
	before, now := x.seen, x.cluster.View()
	x.seen = now
	for sw := range now.Switches() {
		if sw.Island != "" && hasCrossed(before, now, sw) {
			x.note(sw.Name, before, now, isCutOff(now, sw.Island))
		}
	}
	for was := range before.Switches() {
		sw, _ := now.Switch(was.Name)
		if was.Island != "" && was.Island != sw.GetIsland() && isCutOff(before, was.Island) {
			x.note(was.Name, before, now, isCutOff(now, sw.GetIsland())) // that node's return will not end it
		}
	}
}

// hasCrossed reports whether a switch's island may have formed or ended between two states. Any number of
// entries can lie between them: a node that catches up sees the start and end of a cut together, and one that
// starts without a Raft snapshot sees the whole log at once.
func hasCrossed(before, now *fsm.State, sw *fsmpb.Switch) bool {
	was, known := before.Node(sw.Island)
	is, _ := now.Node(sw.Island)
	switch {
	case was.GetCutOff() != is.GetCutOff(), was.GetCuts() != is.GetCuts():
		return true
	case was.GetIslandTakenIn() != is.GetIslandTakenIn(), before.Arriving(sw.Name) != now.Arriving(sw.Name):
		return true
	case known: // a process that has been replaced may have been an island
		return was.BootId != is.GetBootId()
	default: // there is no boot ID to compare, but a restart ends the node's sessions
		return is != nil && hasEndedSession(now, sw)
	}
}

// hasEndedSession reports whether the feed has the end of a switch's session on its island's node.
func hasEndedSession(v *fsm.State, sw *fsmpb.Switch) (found bool) {
	feed := v.Feed()
	_ = feed.Scan(feed.Floor(), func(i fsm.FeedItem) bool {
		r := i.Record()
		found = r.Switch == sw.Name && r.GetSession().GetKind() == fsmpb.SessionChange_ENDED && r.GetSession().Node == sw.Island
		return !found
	})
	return found
}

func isCutOff(v *fsm.State, node string) bool {
	n, _ := v.Node(node)
	return n.GetCutOff()
}

func hasIsland(v *fsm.State) bool {
	for sw := range v.Switches() {
		if sw.Island != "" {
			return true
		}
	}
	return false
}

// note remembers a switch's calls in two states, and in the events that a client may not have read.
// The caller holds the lock.
func (x *Crossings) note(sw string, before, now *fsm.State, open bool) {
	c := x.recent(sw)
	if c == nil {
		c = &crossing{calls: make(map[string][]uint64), out: make(map[string]bool), had: make(map[string]featureSet)}
		if x.switches == nil {
			x.switches = make(map[string]*crossing)
		}
		x.switches[sw] = c
	}
	c.at, c.open = time.Now(), open
	from := before.OldestUnread(sw)
	for _, v := range []*fsm.State{before, now} {
		feed := v.Feed()
		if from.Before(feed.Floor()) { // nothing earlier is known
			from = feed.Floor()
		}
		_ = feed.Scan(from, func(i fsm.FeedItem) bool {
			if i.Of(sw) && i.ReplyTo() == 0 {
				c.noteEvent(i.Record())
			}
			return true
		})
		from = feed.Last()
		for d := range v.Devices(sw) {
			c.noteDevice(d)
		}
	}
}

func (c *crossing) noteDevice(d *fsm.Device) {
	for _, call := range d.Calls {
		c.add(d.Id, call)
	}
	if d.Service == fsmpb.ServiceState_SERVICE_OUT {
		c.out[d.Id] = true
	}
	if f := c.had[d.Id].with(d); f.any() {
		c.had[d.Id] = f
	}
}

// noteEvent remembers what a client believes before or after an event.
func (c *crossing) noteEvent(r *fsm.Record) {
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		for _, h := range k.Call.Heard {
			for _, call := range []uint64{k.Call.Call, k.Call.SecondaryCall, k.Call.ResultCall} {
				if call != 0 {
					c.add(h.Device, call)
				}
			}
		}
	case *fsmpb.Record_Agent:
		c.noteDevice(&fsm.Device{Id: k.Agent.Device, Agents: []*fsmpb.Agent{{AgentId: k.Agent.AgentId, Group: k.Agent.Group}}})
	case *fsmpb.Record_Feature:
		d := &fsm.Device{Id: k.Feature.Device, Dnd: k.Feature.Type == fsmpb.EventType_DO_NOT_DISTURB}
		if k.Feature.Forward != nil {
			d.Forwarding = append(d.Forwarding, k.Feature.Forward)
		}
		if t := k.Feature.Type; t == fsmpb.EventType_OUT_OF_SERVICE || t == fsmpb.EventType_BACK_IN_SERVICE {
			d.Service = fsmpb.ServiceState_SERVICE_OUT
		}
		c.noteDevice(d)
	}
}

// recent returns a switch's crossing if it still counts. The caller holds the lock.
func (x *Crossings) recent(sw string) *crossing {
	maps.DeleteFunc(x.switches, func(_ string, c *crossing) bool { return !c.open && time.Since(c.at) > crossingLife })
	return x.switches[sw]
}

// of returns what a client may believe of a device; ok is false without a recent crossing.
func (x *Crossings) of(sw, device string) (calls []uint64, had featureSet, out, ok bool) {
	if x == nil {
		return nil, had, false, false
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.catchUp() // a monitor can start before Watch has woken
	c := x.recent(sw)
	if c == nil {
		return nil, had, false, false
	}
	return slices.Clone(c.calls[device]), c.had[device], c.out[device], true
}

// entering is the event that puts a connection into each state.
var entering = map[fsmpb.ConnectionState]fsmpb.EventType{
	fsmpb.ConnectionState_NULL:         fsmpb.EventType_CONNECTION_CLEARED,
	fsmpb.ConnectionState_INITIATED:    fsmpb.EventType_SERVICE_INITIATED,
	fsmpb.ConnectionState_ALERTING:     fsmpb.EventType_DELIVERED,
	fsmpb.ConnectionState_CONNECTED:    fsmpb.EventType_ESTABLISHED,
	fsmpb.ConnectionState_HOLD:         fsmpb.EventType_HELD,
	fsmpb.ConnectionState_QUEUED_STATE: fsmpb.EventType_QUEUED,
	fsmpb.ConnectionState_FAIL:         fsmpb.EventType_FAILED,
}

// isFirstStart reports whether a position is that of the record that created a monitor. A replay from
// there means that the client may not have read the monitor's corrections, which are not in the feed.
func (c *Conn) isFirstStart(xref uint64, at *fsmpb.Position) bool {
	r, _ := c.View().Feed().At(fsm.PositionOf(at))
	started := r.GetReply().GetMonitor()
	return started.GetXref() == xref && !started.GetResumed()
}

// correctAfterCrossing corrects what a monitor's client may believe from before a crossing. continued
// means that the monitor resumes, and that its client has read everything up to from.
func (c *Conn) correctAfterCrossing(m *Monitor, continued bool, from *fsmpb.Position) {
	sw := c.l.place.Switch
	believed, had, wasOut, ok := c.l.d.Crossings.of(sw, m.Device)
	if !ok || m.Device == "" || continued && !c.isFirstStart(m.Xref, from) {
		return
	}
	c.ledger.StartCorrection()
	c.Present(func(v *fsm.State) {
		c.ledger.EndCorrection()
		d, _ := v.Device(sw, m.Device)
		send := func(r *fsm.Record) {
			r.Position, r.TimeMs, r.Switch = v.Feed().Last().Proto(), v.TimeMS(), sw
			r.WallOffsetMs = v.WallMS(r.TimeMs) - r.TimeMs
			c.sendEvent(r, func(o *Monitor) bool { return o == m })
		}
		believed = slices.DeleteFunc(believed, func(id uint64) bool { return slices.Contains(d.GetCalls(), id) })
		for _, id := range append(believed, d.GetCalls()...) {
			for _, k := range c.connectionEvents(v, id, m) {
				send(&fsm.Record{Kind: &fsmpb.Record_Call{Call: k}})
			}
		}
		// sendServiceState has reported a DN that lacks a sign-on.
		service := &fsmpb.FeatureChange{Type: fsmpb.EventType_BACK_IN_SERVICE, Device: m.Device, Site: v.SiteOf(d), Reconstructed: true}
		out, signsOn := d.GetService() == fsmpb.ServiceState_SERVICE_OUT, d.GetServiceFrom() != fsmpb.ServiceFrom_FROM_SWITCH
		if out {
			service.Type = fsmpb.EventType_OUT_OF_SERVICE
		}
		if signsOn && d.Service == fsmpb.ServiceState_IN_SERVICE || !signsOn && (out || wasOut) {
			send(&fsm.Record{Kind: &fsmpb.Record_Feature{Feature: service}})
		}
		for _, r := range had.corrections(d, service.Site) {
			send(r)
		}
		c.messagesLost("an island formed or healed")
	})
}

// connectionEvents are the events that give a monitor its device's present state in a call.
func (c *Conn) connectionEvents(v *fsm.State, id uint64, m *Monitor) (events []*fsmpb.CallChange) {
	call, _ := v.Call(id)
	states := []fsmpb.ConnectionState{fsmpb.ConnectionState_NULL}
	for _, x := range call.GetConnections() {
		if x.Device == m.Device {
			states[0] = x.State
		}
	}
	if states[0] == fsmpb.ConnectionState_HOLD { // a call cannot begin held
		states = slices.Insert(states, 0, fsmpb.ConnectionState_CONNECTED)
	}
	d, _ := v.Device(c.l.place.Switch, m.Device)
	for _, state := range states {
		typ, ok := entering[state]
		if !ok {
			continue
		}
		k := &fsmpb.CallChange{
			Type: typ, Call: id, Device: m.Device, State: state, Subject: &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: m.Device},
			Heard: []*fsmpb.Hearer{{Device: m.Device, State: state}}, Sites: []string{v.SiteOf(d)}, Reconstructed: true,
		}
		if state != fsmpb.ConnectionState_NULL {
			k.Calling, k.Called, k.LastRedirection, k.Linkage, k.Sites = fsm.CallingOf(call), call.Called, call.LastRedirection, call.Linkage, v.SitesOf(call)
		}
		events = append(events, k)
	}
	return events
}
