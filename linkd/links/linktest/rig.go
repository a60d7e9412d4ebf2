package linktest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/asterisk"
	"github.com/holdline/holdline/linkd/drivers/broadworks"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/raftnet/pipenet"
	"github.com/holdline/holdline/transport/switchsim"
)

// Drivers are those of every node.
var Drivers = driver.Protocols{cstalink.Protocol(), broadworks.Protocol(), asterisk.Protocol()}

// Rig is a cluster without Raft: a log that every node applies at once, so that
// what the tests see is the links' own doing. It lives in a bubble.
type Rig struct {
	T       *testing.T
	Context context.Context
	Net     *pipenet.Network
	Log     *grouptest.Log
	Sim     *switchsim.Switch
	xsi     bool // the switch is a BroadWorks
	AMI     bool // the switch is an Asterisk

	mu    sync.Mutex
	Nodes map[string]*Node
	Seq   uint64 // of sessions' commands

	allowsTransfers, allowsTunnels bool
	transfers                      []string

	Work sync.WaitGroup
	stop context.CancelFunc
}

// bareRig is a cluster without a switch, not started.
func bareRig(t *testing.T, nodes ...string) *Rig {
	ctx, stop := context.WithCancel(context.Background())
	r := &Rig{T: t, Context: ctx, stop: stop, Net: pipenet.New(), Log: grouptest.New(clock.Monotonic()), Nodes: make(map[string]*Node)}
	for _, id := range nodes {
		n := &Node{Rig: r, ID: id, Member: r.Log.Join(func(err error) { t.Errorf("node %s: %v", id, err) })}
		r.Nodes[id] = n
		r.Work.Go(func() { n.Run(ctx) })
	}
	return r
}

// New makes a cluster of nodes and a simulated switch with two links.
func New(t *testing.T, change func(*switchsim.Options), nodes ...string) *Rig {
	r := NewUnstarted(t, change, nodes...)
	for _, id := range nodes {
		r.Nodes[id].Start()
	}
	return r
}

// NewUnstarted is New, with nodes that are not started.
func NewUnstarted(t *testing.T, change func(*switchsim.Options), nodes ...string) *Rig {
	return NewUnstartedAt(t, fsm.MaxLevel, change, nodes...)
}

// NewUnstartedAt is NewUnstarted at a feature level.
func NewUnstartedAt(t *testing.T, level uint32, change func(*switchsim.Options), nodes ...string) *Rig {
	r := bareRig(t, nodes...)
	r.Raise(level)
	o := switchsim.Options{Seed: 7, Agents: 12, Queues: 2, Manual: 10}
	for i := range 2 {
		l, err := r.Net.Listen(fmt.Sprintf("switch:%d", i+1))
		if err != nil {
			t.Fatal(err)
		}
		o.CSTA.Links = append(o.CSTA.Links, l)
	}
	if change != nil {
		change(&o)
	}
	if r.xsi = o.Xsi.Domain != ""; r.xsi {
		o.Xsi.XSPs, o.CSTA.Links = o.CSTA.Links, nil
	}
	if r.AMI = o.AMI.User != ""; r.AMI {
		o.AMI.Ports, o.CSTA.Links = o.CSTA.Links, nil
	}
	var err error
	if r.Sim, err = switchsim.New(o); err != nil {
		t.Fatal(err)
	}
	if r.xsi {
		r.unkind()
	}
	r.Work.Go(func() {
		if err := r.Sim.Run(r.Context); err != nil {
			t.Errorf("switch: %v", err)
		}
	})
	r.seed()
	r.Raise(level)
	return r
}

// Close ends everything.
func (r *Rig) Close() {
	for _, n := range r.Nodes {
		if n.Resign != nil {
			n.Resign()
		}
	}
	r.stop()
	r.Work.Wait()
}

func (r *Rig) seed() {
	devices := []*fsmpb.DeviceSetup{}
	for _, d := range r.Sim.Truth().Devices {
		kind := fsmpb.DeviceKind_STATION
		switch d.Kind {
		case "queue":
			kind = fsmpb.DeviceKind_ACD
		case "routePoint":
			kind = fsmpb.DeviceKind_ROUTE_POINT
		}
		devices = append(devices, &fsmpb.DeviceSetup{Id: d.ID, Kind: kind})
	}
	settings := fsm.DefaultSettings()
	settings.IntentMs = 4000
	option := func(name, value string) *fsmpb.Option { return &fsmpb.Option{Name: name, Value: value} }
	protocol, options := "csta", []*fsmpb.Option{option("requests_per_second", "0"), option("resync_rate", "1000"), option("edition", "6")}
	if r.xsi {
		protocol, options = r.seedXsi(options)
	}
	if r.AMI {
		protocol, options = "asterisk", append(options, option("ami_user", "cti"))
	}
	for _, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: settings}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
			Name: "sw", Protocol: protocol, Settings: options,
		}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "sw", Address: "switch:1", Priority: 2}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l2", Switch: "sw", Address: "switch:2", Priority: 1}}}},
		{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: devices}}},
		{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "sw", Identity: "ts", Name: "ts", Edition: 4, LifeMs: 1 << 40}}},
		{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: 1, Node: "ts", Nonce: "x", Edition: 4}}},
	} {
		if res := r.Apply(c); res.Err != nil {
			r.T.Fatalf("seed: %v", res.Err)
		}
	}
}

// Raise takes the cluster to a feature level.
func (r *Rig) Raise(level uint32) {
	for id := range r.Nodes {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: id, Level: fsm.MaxLevel}}}})
	}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}})
}

// Begin has a node lead, and a client monitor every device.
func (r *Rig) Begin(node string) {
	r.T.Helper()
	r.Nodes[node].Lead()
	r.Await(5*time.Second, "link up", func(v *fsm.State) bool { sw, _ := v.Switch("sw"); return sw.LinkUp })
	for _, d := range r.Sim.Truth().Devices {
		res := r.Client(&fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: d.ID, Filter: ^uint64(0)}}})
		if res.Err != nil {
			r.T.Fatal(res.Err)
		}
	}
	r.Await(5*time.Second, "monitors up", func(v *fsm.State) bool {
		for range v.Unwatched("sw") {
			return false
		}
		return Ready(v)
	})
}

// Client puts a client's command into the log.
func (r *Rig) Client(c *fsmpb.ClientCommand) fsm.Result {
	r.mu.Lock()
	r.Seq++
	c.Session, c.Ordinal = 1, r.Seq
	r.mu.Unlock()
	s, ok := r.State().Session(1)
	if !ok {
		r.T.Fatal("no session")
	}
	c.Attachment = s.Attachment
	return r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: c}})
}

// Apply puts one command into the log.
func (r *Rig) Apply(c *fsmpb.Command) fsm.Result { return r.Log.Put(c)[0] }

// State is the state of any node.
func (r *Rig) State() *fsm.State {
	for _, n := range r.Nodes {
		return n.View()
	}
	return nil
}

// Await waits, in virtual time, until ok says yes to the state.
func (r *Rig) Await(limit time.Duration, what string, ok func(*fsm.State) bool) {
	r.T.Helper()
	for range int(limit/(10*time.Millisecond)) + 1 {
		if ok(r.State()) {
			return
		}
		synctest.Sleep(10 * time.Millisecond)
	}
	r.T.Fatalf("not within %v: %s", limit, what)
}

// Settle waits until the state has what the switch said: log entries begin a few milliseconds apart.
func (r *Rig) Settle() {
	synctest.Sleep(10 * time.Millisecond)
}

// Ready tells whether the switch is ready and everything verified.
func Ready(v *fsm.State) bool {
	sw, _ := v.Switch("sw")
	return sw.LinkUp && sw.Ready && v.UnverifiedCount() == 0
}

// ServedBy returns a test for a ready switch whose active link is on a node.
func ServedBy(node string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		active, _ := v.Link(sw.Link)
		return active.GetNode() == node && Ready(v)
	}
}

// Configure changes a setting of the switch, and returns when every running node has read it.
// Connections without monitors are reopened at once.
func (r *Rig) Configure(name, value string) {
	sw, _ := r.State().Switch("sw")
	settings := slices.DeleteFunc(slices.Clone(sw.Settings), func(o *fsmpb.Option) bool { return o.Name == name })
	settings = append(settings, &fsmpb.Option{Name: name, Value: value})
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Protocol: sw.Protocol, Settings: settings}}}})
	synctest.Sleep(10 * time.Millisecond)
}

// Epoch returns the switch's epoch.
func (r *Rig) Epoch() uint64 {
	sw, _ := r.State().Switch("sw")
	return sw.Epoch
}

// Must applies a command that can't be refused.
func (r *Rig) Must(c *fsmpb.Command) {
	r.T.Helper()
	if res := r.Apply(c); res.Err != nil {
		r.T.Fatal(res.Err)
	}
}

// LinkUp returns a test for an active link.
func LinkUp(name string) func(*fsm.State) bool {
	return func(v *fsm.State) bool {
		sw, _ := v.Switch("sw")
		return sw.Link == name && sw.LinkUp && Ready(v)
	}
}
