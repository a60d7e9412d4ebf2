package cstaface

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
	"github.com/holdline/holdline/transport/switchsim/xmltree"
)

// A replica is what a client knows that believes every event. Full monitors must lead it to the truth.
type replica struct {
	t       *testing.T
	edition int
	refs    map[string]string                 // device by cross reference
	local   map[string]map[string]model.State // call, device: as localConnectionInfo says
	subject map[string]map[string]model.State // call, device: as the events' subjects say
	agents  map[string]string                 // device and group: state
	dnd     map[string]bool
	forward map[string]string // device and type: destination
	events  int
}

func newReplica(t *testing.T, edition int) *replica {
	return &replica{
		t: t, edition: edition, refs: map[string]string{}, local: map[string]map[string]model.State{},
		subject: map[string]map[string]model.State{}, agents: map[string]string{}, dnd: map[string]bool{}, forward: map[string]string{},
	}
}

func set(calls map[string]map[string]model.State, call, device string, s model.State) {
	if calls[call] == nil {
		calls[call] = map[string]model.State{}
	}
	if calls[call][device] = s; s == model.Null {
		delete(calls[call], device)
	}
	if len(calls[call]) == 0 {
		delete(calls, call)
	}
}

var subjectStates = map[string]struct {
	connection string
	state      model.State
}{
	"ServiceInitiatedEvent": {"initiatedConnection", model.Initiated}, "OriginatedEvent": {"originatedConnection", model.Connected},
	"DeliveredEvent": {"connection", model.Alerting}, "EstablishedEvent": {"establishedConnection", model.Connected},
	"HeldEvent": {"heldConnection", model.Hold}, "RetrievedEvent": {"retrievedConnection", model.Connected},
	"QueuedEvent": {"queuedConnection", model.Queued}, "FailedEvent": {"failedConnection", model.Fail},
	"DivertedEvent": {"connection", model.Null}, "ConnectionClearedEvent": {"droppedConnection", model.Null},
	"NetworkReachedEvent": {"outboundConnection", model.Connected},
}

// hear takes one event in.
func (x *replica) hear(body string) {
	n := judgeSent(x.t, x.edition, body)
	device, known := x.refs[n.Value("monitorCrossRefID")]
	if !known {
		x.t.Fatalf("event for an unknown monitor: %s", body)
	}
	x.events++
	switch form, isCall := subjectStates[n.Name]; {
	case isCall:
		x.hearCall(n, device, form.connection, form.state)
	case n.Name == "TransferedEvent":
		x.hearMerge(n, device, "transferredConnections", "transferringDevice", model.Null)
	case n.Name == "ConferencedEvent":
		x.hearMerge(n, device, "conferenceConnections", "conferencingDevice", model.Connected)
	default:
		x.hearDevice(n)
	}
}

func (x *replica) hearCall(n *xmltree.Node, device, connection string, s model.State) {
	call, party := n.Value(connection, "callID"), n.Value(connection, "deviceID")
	if _, known := x.subject[call]; !known {
		if caller := n.Value("callingDevice", "deviceIdentifier"); caller != party && strings.HasPrefix(caller, "+") {
			set(x.subject, call, caller, model.Connected) // a call from outside begins with its first event
		}
	}
	set(x.subject, call, party, s)
	set(x.local, call, device, model.State(n.Value("localConnectionInfo")))
}

func (x *replica) hearMerge(n *xmltree.Node, device, list, subject string, stays model.State) {
	primary, secondary := n.Value("primaryOldCall", "callID"), n.Value("secondaryOldCall", "callID")
	local := model.State(n.Value("localConnectionInfo"))
	kept := ""
	after := map[string]model.State{}
	for _, item := range n.Get(list).Children {
		kept = item.Value("newConnection", "callID")
		party := item.Value("newConnection", "deviceID")
		old := kept
		if item.Has("oldConnection") {
			old = item.Value("oldConnection", "callID")
		}
		if after[party] = x.subject[old][party]; after[party] == "" {
			after[party] = x.subject[kept][party] // a later copy of the same event
		}
		if after[party] == "" {
			after[party] = model.Connected // joined in a single step
		}
	}
	if by := n.Value(subject, "deviceIdentifier"); stays != model.Null {
		after[by] = stays
	}
	for _, old := range []string{primary, secondary} {
		set(x.local, old, device, model.Null)
		delete(x.subject, old)
	}
	x.subject[kept] = after
	set(x.local, kept, device, local)
}

func (x *replica) hearDevice(n *xmltree.Node) {
	agent := n.Value("agentDevice", "deviceIdentifier") + " " + n.Value("acdGroup")
	device := n.Value("device", "deviceIdentifier")
	switch n.Name {
	case "AgentLoggedOnEvent", "AgentNotReadyEvent":
		x.agents[agent] = "agentNotReady"
	case "AgentLoggedOffEvent":
		delete(x.agents, agent)
	case "AgentReadyEvent":
		x.agents[agent] = "agentReady"
	case "AgentBusyEvent":
		x.agents[agent] = "agentBusy"
	case "AgentWorkingAfterCallEvent":
		x.agents[agent] = "agentWorkingAfterCall"
	case "DoNotDisturbEvent":
		x.dnd[device] = n.Value("doNotDisturbOn") == "true"
	case "ForwardingEvent":
		key := device + " " + n.Value("forwardingType")
		if delete(x.forward, key); n.Value("forwardStatus") == "true" {
			x.forward[key] = n.Value("forwardTo")
		}
	}
}

// compare compares the replica with the truth. Calls that no monitored device is in any more can't be known.
func (x *replica) compare(truth model.Truth, name func(id string) string) {
	x.t.Helper()
	want := map[string]map[string]model.State{}
	wantLocal := map[string]map[string]model.State{}
	for _, c := range truth.Calls {
		inside := false
		for _, k := range c.Connections {
			inside = inside || !strings.HasPrefix(k.Device, "+")
		}
		for _, k := range c.Connections {
			if inside {
				set(want, name(c.ID), k.Device, k.State)
			}
			if !strings.HasPrefix(k.Device, "+") {
				set(wantLocal, name(c.ID), k.Device, k.State)
			}
		}
	}
	maps.DeleteFunc(x.subject, func(_ string, parties map[string]model.State) bool {
		return !slices.ContainsFunc(slices.Collect(maps.Keys(parties)), func(d string) bool { return !strings.HasPrefix(d, "+") })
	})
	if diff := cmp.Diff(wantLocal, x.local); diff != "" {
		x.t.Errorf("localConnectionInfo leads away from the truth (-truth +replica):\n%s", diff)
	}
	if diff := cmp.Diff(want, x.subject); diff != "" {
		x.t.Errorf("the events lead away from the truth (-truth +replica):\n%s", diff)
	}
	agents, forward := map[string]string{}, map[string]string{}
	for _, a := range truth.Agents {
		for _, g := range a.Groups {
			agents[a.Device+" "+g.Group] = string(g.State)
		}
	}
	for _, d := range truth.Devices {
		if x.dnd[d.ID] != d.DND {
			x.t.Errorf("do not disturb of %s: replica %v, truth %v", d.ID, x.dnd[d.ID], d.DND)
		}
		for _, f := range d.Forwarding {
			forward[d.ID+" "+f.Type] = f.To
		}
	}
	if diff := cmp.Diff(agents, x.agents); diff != "" {
		x.t.Errorf("the agents' events lead away from the truth (-truth +replica):\n%s", diff)
	}
	if diff := cmp.Diff(forward, x.forward); diff != "" {
		x.t.Errorf("the forwarding events lead away from the truth (-truth +replica):\n%s", diff)
	}
}

func TestReplay_FullMonitorsLeadToTheTruth(t *testing.T) {
	for _, tt := range []struct {
		opt  setup
		link int
	}{
		{setup{Seed: 21}, 1},
		{setup{Seed: 22, MergeID: model.MergePrimary, CSTA: Options{Rename: host.RenameDistinct}}, 2},
		{setup{Seed: 23, MergeID: model.MergeSecondary, CSTA: Options{Rename: host.RenameSwapped}}, 2},
		{setup{Seed: 24, CSTA: Options{Edition: 4, NoLinkage: true}}, 1},
		{setup{Seed: 25, CSTA: Options{Edition: 3, LateResponses: true}}, 1},
	} {
		opt := tt.opt
		t.Run(fmt.Sprintf("seed %d %s %s", opt.Seed, opt.MergeID, opt.CSTA.Rename), func(t *testing.T) {
			opt.Agents, opt.Place.QueueFrames = 40, 100000
			withRig(t, opt, func(r *rig) {
				edition := r.csta.opt.Edition
				x := newReplica(t, edition)
				c := r.dial(tt.link)
				c.take()
				c.monitorAllIn(edition, x)
				r.s.SetRate(10)
				for range 20 {
					time.Sleep(5 * time.Second) // virtual
					for _, body := range c.take() {
						x.hear(body)
					}
					x.compare(r.s.Truth(), func(id string) string {
						return opt.CSTA.Rename.Name(tt.link, model.ParseCallID(id))
					})
					if t.Failed() {
						t.FailNow()
					}
				}
				if x.events < 5000 || len(r.s.Violations()) != 0 {
					t.Errorf("%d events and violations %v, want at least 5000 and none", x.events, r.s.Violations())
				}
			})
		})
	}
}

// monitorAllIn monitors every device in an edition other than the newest.
func (c *client) monitorAllIn(edition int, x *replica) {
	c.send(0, `<SystemStatusResponse xmlns="`+ns(edition)+`"/>`)
	for i, d := range c.r.s.Truth().Devices {
		c.send(i+1, `<MonitorStart xmlns="`+ns(edition)+`"><monitorObject><deviceObject>`+d.ID+`</deviceObject></monitorObject></MonitorStart>`)
		n := judgeSent(c.r.t, edition, c.answer(i+1))
		x.refs[n.Value("monitorCrossRefID")] = d.ID
	}
	for _, a := range c.r.s.Truth().Agents {
		for _, g := range a.Groups {
			x.agents[a.Device+" "+g.Group] = string(g.State)
		}
	}
}
