package cstaserver

import (
	"sync"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

// cluster is a switch that says events.
type cluster struct {
	*grouptest.PBX
	next []*fsmpb.Command // goes into the log together with what attaches a session
}

const (
	testSwitch = grouptest.Switch
	testLink   = grouptest.Link
)

// newCluster has a switch with a link that is up and in service.
func newCluster(t testing.TB, devices ...string) *cluster {
	return newClusterOf(t, 0, fsm.MaxLevel, devices...)
}

// newClusterOf is newCluster that was formed at a feature level; 0: by an older release.
func newClusterOf(t testing.TB, formed, level uint32, devices ...string) *cluster {
	cl := &cluster{PBX: grouptest.NewPBX(t, formed, level, devices...)}
	cl.Twice()
	return cl
}

func (cl *cluster) call(e *fsmpb.CallEvent) {
	cl.T.Helper()
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
}

func party(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }

func swConn(call, device string) *fsmpb.SwitchConn {
	return &fsmpb.SwitchConn{Call: call, Device: device}
}

// delivered: calling rings at called; the copy for the monitored device via.
func (cl *cluster) delivered(call, calling, called, via string, local fsmpb.ConnectionState) {
	cl.T.Helper()
	cl.call(&fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: via, Subject: swConn(call, called), Device: party(called), Local: local, HasLocal: true,
		Cause: "newCall", Calling: party(calling), Called: party(called),
	})
}

func (cl *cluster) established(call, calling, called, via string) {
	cl.T.Helper()
	cl.call(&fsmpb.CallEvent{
		Type: fsmpb.EventType_ESTABLISHED, Via: via, Subject: swConn(call, called), Device: party(called),
		Local: fsmpb.ConnectionState_CONNECTED, HasLocal: true, Cause: "normal", Calling: party(calling), Called: party(called),
	})
}

func (cl *cluster) cleared(call, device, via string, local fsmpb.ConnectionState) {
	cl.T.Helper()
	cl.call(&fsmpb.CallEvent{
		Type: fsmpb.EventType_CONNECTION_CLEARED, Via: via, Subject: swConn(call, device), Device: party(device),
		Local: local, HasLocal: true, Cause: "normalClearing",
	})
}

// role is what a node says of leadership.
type role struct {
	mu                   sync.Mutex
	leading, known, live bool
	changed              chan struct{}
}

func newRole(leading, known, live bool) *role {
	return &role{leading: leading, known: known, live: live, changed: make(chan struct{})}
}

func (r *role) set(leading, known, live bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leading, r.known, r.live = leading, known, live
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *role) get(b *bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return *b
}

func (r *role) Leading() bool     { return r.get(&r.leading) }
func (r *role) LeaderKnown() bool { return r.get(&r.known) }
func (r *role) Live() bool        { return r.get(&r.live) }

func (r *role) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}
