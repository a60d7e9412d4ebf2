package footprint

import (
	"context"
	"fmt"
	"runtime"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/report"
)

const (
	agents = 20 // of each tenant
	queue  = "7000"
)

// site is a state machine whose switches have a journal and a report index.
type site struct {
	t        testing.TB
	machine  *fsm.Machine
	index    uint64
	nowMS    int64
	tenants  []*tenant
	userData int // bytes that each call carries
}

type tenant struct {
	name           string
	epoch, ordinal uint64
	calls          int
	reports        *report.Index
}

func station(i int) string { return fmt.Sprint(1000 + i%agents) }

func newSite(t testing.TB, tenants int, limits *fsmpb.Settings) *site {
	s := &site{t: t, machine: fsm.New(), nowMS: 1_800_000_000_000}
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: limits, Level: fsm.MaxLevel}}})
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	for i := range tenants {
		s.addTenant(fmt.Sprint("tenant", i))
	}
	return s
}

// apply applies one entry, and returns the ID that its first command gives.
func (s *site) apply(commands ...*fsmpb.Command) uint64 {
	s.index++
	results, err := s.machine.ApplyEntry(s.index, 1, &fsmpb.Entry{TimeMs: s.nowMS, Level: 1, Commands: commands})
	if err != nil {
		s.t.Fatal(err)
	}
	for i, r := range results {
		if r.Err != nil {
			s.t.Fatalf("%v: %v", commands[i], r.Err)
		}
	}
	return results[0].ID
}

func (s *site) addTenant(name string) {
	devices := []*fsmpb.DeviceSetup{{Id: queue, Kind: fsmpb.DeviceKind_ACD}}
	for i := range agents {
		devices = append(devices, &fsmpb.DeviceSetup{Id: station(i)})
	}
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: name, Protocol: "csta"}}}})
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: name, Switch: name, Address: name + ":1"}}}})
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: name, Devices: devices}}})
	x := &tenant{name: name, reports: new(report.Indexes).Open(name)}
	x.epoch = s.apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: name, Link: name, Node: "n1", Term: 1}}})
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: name, Epoch: x.epoch}}})
	s.tenants = append(s.tenants, x)
	s.subscribe()
	for _, d := range devices {
		s.apply(x.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: d.Id, Up: true, Existing: true}}}))
		idle := &fsmpb.DeviceSnapshot{Device: d.Id, Began: x.ordinal, CallsKnown: true, AgentsKnown: true, DndKnown: true, ForwardingKnown: true}
		s.apply(x.fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: idle}}))
	}
}

// subscribe gives every tenant a journal, and the first a webhook for each backlog. They deliver nothing.
func (s *site) subscribe(backlogs ...uint32) {
	var all []*fsmpb.Subscription
	for _, x := range s.tenants {
		all = append(all, &fsmpb.Subscription{Switch: x.name})
	}
	for i, backlog := range backlogs {
		all = append(all, &fsmpb.Subscription{Switch: s.tenants[0].name, Webhook: fmt.Sprint("crm", i), Backlog: backlog})
	}
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: all}}})
}

// addArchive gives the first tenant an archive that reads nothing.
func (s *site) addArchive(backlog uint32) {
	client := &fsm.Client{Name: "archive", Tokens: []string{"archive"}, May: []string{"archive"}}
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: client}}})
	progress := &fsmpb.ArchiveProgress{Client: client.Name, Switch: s.tenants[0].name, Backlog: backlog}
	s.apply(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: progress}})
}

func (x *tenant) fact(f *fsmpb.Fact) *fsmpb.Command {
	x.ordinal++
	f.Link, f.Epoch, f.Ordinal = x.name, x.epoch, x.ordinal
	return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
}

// call returns the facts of a new caller's call, which is queued, answered and cleared.
func (x *tenant) call(userData int) []*fsmpb.Command {
	x.calls++
	id, caller, dn := fmt.Sprint(770_000+x.calls), fmt.Sprint("+4930", 10_000_000+x.calls), station(x.calls)
	party := func(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }
	event := func(typ fsmpb.EventType, device string) *fsmpb.Command {
		return x.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: typ, Via: device, Subject: &fsmpb.SwitchConn{Call: id, Device: device}, Cause: "normal", Linkage: "00001" + id + "180000000",
			Device: party(device), Calling: party(caller), Called: party(queue),
			DataPresent: userData > 0, Data: &fsmpb.CallData{UserData: make([]byte, userData)},
		}}})
	}
	agent := func(typ fsmpb.EventType) *fsmpb.Command {
		return x.fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: typ, Via: dn, Device: dn, AgentId: "4" + dn, Group: queue}}})
	}
	return []*fsmpb.Command{
		event(fsmpb.EventType_QUEUED, queue), event(fsmpb.EventType_DELIVERED, dn), event(fsmpb.EventType_CONNECTION_CLEARED, queue),
		event(fsmpb.EventType_ESTABLISHED, dn), agent(fsmpb.EventType_AGENT_BUSY_EVENT),
		event(fsmpb.EventType_CONNECTION_CLEARED, dn), agent(fsmpb.EventType_AGENT_READY_EVENT),
	}
}

// run gives each tenant some calls, one a second. Each has its own entry, because a deleted row keeps
// some memory for a number of entries.
func (s *site) run(calls int) {
	for range calls / agents {
		s.nowMS += agents * 1000
		for _, x := range s.tenants {
			var commands []*fsmpb.Command
			for _, d := range fsm.Due(s.machine.View(), s.nowMS) {
				commands = append(commands, &fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
			}
			for range agents {
				s.apply(append(commands, x.call(s.userData)...)...)
				commands = nil
			}
			x.reports.Refresh(context.Background(), s.machine.View())
		}
	}
}

// restore gives each tenant copies of a call's record, which is much faster than run.
func (s *site) restore(calls int) {
	s.run(agents)
	id := uint64(1 << 30)
	for _, x := range s.tenants {
		part := &fsmpb.Restore{Switch: x.name}
		v := s.machine.View()
		for i := range calls {
			id++
			c, _ := v.EndedCall(x.name, uint64(1+i%agents))
			c.Id, c.Calling = id, fmt.Sprint("+4940", 10_000_000+i)
			encoded, _ := c.MarshalVT()
			part.Calls = append(part.Calls, encoded)
		}
		s.apply(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: part}})
	}
}

func (s *site) estimate() Heap { return Estimate(s.machine.View()) }

func liveHeap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
