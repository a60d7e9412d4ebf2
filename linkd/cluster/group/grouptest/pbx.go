package grouptest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// PBX is a switch and its link, as a group knows them. It is the group's first member, too,
// and stands for all nodes.
type PBX struct {
	*Member
	T       testing.TB
	Log     *Log
	Epoch   uint64   // of the link
	Ordinal uint64   // of the last fact
	Secrets [][]byte // of the requests that were done
}

// Names of the switch and its link.
const (
	Switch = "pbx"
	Link   = "pbx-1"
)

// NewPBX has a link that is up and in service, in a cluster that was formed at a feature level and is
// at another one now. 0: it was formed by an older release.
func NewPBX(t testing.TB, formed, level uint32, devices ...string) *PBX {
	p := &PBX{T: t, Log: New(clock.Monotonic())}
	p.Member = p.Log.Join(func(err error) { t.Error(err) })
	ctx, stop := context.WithCancel(context.Background())
	var run sync.WaitGroup
	run.Go(func() { p.Run(ctx) })
	t.Cleanup(func() { stop(); run.Wait() })
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: &fsmpb.Settings{}, Level: formed}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: level}}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: Switch, Protocol: "csta"}}}})
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: Link, Switch: Switch, Address: "a:1"}}}})
	var setup []*fsmpb.DeviceSetup
	for _, d := range devices {
		setup = append(setup, &fsmpb.DeviceSetup{Id: d})
	}
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: Switch, Devices: setup}}})
	p.Claim()
	p.Ready()
	return p
}

// Must puts a command into the log, and gives the ID that it brings.
func (p *PBX) Must(c *fsmpb.Command) uint64 {
	p.T.Helper()
	r := p.Log.Put(c)[0]
	if r.Err != nil {
		p.T.Fatalf("%v: %v", c, r.Err)
	}
	return r.ID
}

// Claim begins a new epoch of the link.
func (p *PBX) Claim() {
	p.Epoch = p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: Switch, Link: Link, Node: "n1", Term: 1}}})
	p.Ordinal = 0
}

// Lose has the link lost. The time in which another link may replace it expires as under a leader.
func (p *PBX) Lose() {
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: Link, Epoch: p.Epoch, Closed: true, Reason: "gone"}}})
	due := &fsmpb.Expire{Kind: fsmpb.DeadlineKind_FAILOVER, Key: Switch, DueMs: p.View().TimeMS() + time.Second.Milliseconds()}
	timer := time.AfterFunc(time.Second, func() { p.Log.Put(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: due}}) })
	p.T.Cleanup(func() { timer.Stop() })
}

// Ready ends the takeover.
func (p *PBX) Ready() {
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: Switch, Epoch: p.Epoch}}})
}

// Fact says something on the link.
func (p *PBX) Fact(f *fsmpb.Fact) {
	p.T.Helper()
	p.Ordinal++
	f.Link, f.Epoch, f.Ordinal = Link, p.Epoch, p.Ordinal
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

// Watch brings the upstream monitors up and settles the devices, as the link driver does.
func (p *PBX) Watch(devices ...string) {
	p.T.Helper()
	for _, d := range devices {
		p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: d, Up: true, Existing: true}}})
		p.Snapshot(d)
	}
}

// Snapshot settles a device with these calls.
func (p *PBX) Snapshot(device string, calls ...*fsmpb.SnapshotCall) {
	p.T.Helper()
	p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
		Device: device, Began: p.Ordinal, Calls: calls, CallsKnown: true, AgentsKnown: true, DndKnown: true, ForwardingKnown: true,
	}}})
}

// Done is the switch's answer to the request that waits; it fails without one.
func (p *PBX) Done(o *fsmpb.Outcome) *fsmpb.Request {
	p.T.Helper()
	var i *fsm.Intent
	p.Wait("an intent", func(v *fsm.State) bool {
		for i = range v.Intents() {
			return true
		}
		return false
	})
	if secret, ok := p.Take(i.Session, i.Attachment, i.Ordinal); ok {
		p.Secrets = append(p.Secrets, secret)
	}
	o.Intent = i.Id
	p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: o}})
	return i.Request
}

// Wait waits for the state.
func (p *PBX) Wait(what string, ok func(*fsm.State) bool) {
	p.T.Helper()
	limit := time.After(10 * time.Second)
	for {
		changed := p.Changed()
		if ok(p.View()) {
			return
		}
		select {
		case <-changed:
		case <-limit:
			p.T.Fatalf("timed out waiting for %s", what)
		}
	}
}
