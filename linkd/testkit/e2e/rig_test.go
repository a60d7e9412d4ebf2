package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// rig is a cluster beside a switch in which nobody acts on their own at
// 1900 to 1919.
type rig struct {
	*drill.Scene
	leader  *drill.Process
	counts  map[string]int // requests executed, by service, that were looked at
	clients []*client      // that the current step opened
}

// start starts a cluster whose every node serves clients: on a test bed, or if that is nil on real processes.
func start(t *testing.T, bed *testbed.Bed, o drill.SceneOptions) *rig {
	t.Helper()
	if bed == nil {
		short.Skip(t)
	}
	dir := t.TempDir()
	if bed != nil {
		dir, o.Platform = bed.Dir, bed
	}
	o.Linkd, o.Dir, o.Serve, o.Listeners = linkd, dir, "any", []string{"tserver1", "tserver2"}
	if o.Agents == 0 {
		o.Agents = 10
	}
	scene, err := drill.NewScene(o)
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{Scene: scene, counts: map[string]int{}}
	t.Cleanup(func() {
		r.noteSwitch()
		for _, n := range scene.Cluster.Nodes {
			n.Kill() // how nodes stop is tested elsewhere
		}
		scene.Close()
		if t.Failed() {
			r.keepLogs(t, dir)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	if err := scene.Start(ctx); err != nil {
		t.Fatal(err)
	}
	r.findLeader(t)
	return r
}

type step struct {
	name string
	run  func(*testing.T)
}

// step runs part of a test and closes the clients that it opened. A synctest bubble has no subtests.
func (r *rig) step(t *testing.T, name string, run func(*testing.T)) {
	t.Helper()
	t.Log("step:", name)
	r.clients = nil
	run(t)
	for _, c := range r.clients {
		c.close()
	}
}

// connect opens a connection from a loopback address: clients are told apart by it.
func (r *rig) connect(t testing.TB, address, from string) net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	conn, err := r.Cluster.Platform.Dialer(from).DialContext(ctx, "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// keepLogs shows the nodes' logs.
func (r *rig) keepLogs(t *testing.T, dir string) {
	logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, name := range logs {
		text, err := os.ReadFile(name)
		if err == nil {
			t.Logf("%s:\n%s", filepath.Base(name), text)
		}
	}
}

// findLeader waits for a leader that has claimed a link. The winner of an election may
// transfer leadership before its claim, and a thawed node briefly reports that it still leads.
func (r *rig) findLeader(t testing.TB) *drill.Process {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	eventually(t, "a leader with an active link", func() bool {
		n, err := r.Cluster.Leader(ctx)
		if err != nil {
			t.Fatal(err)
		}
		r.leader = n
		return r.established(ctx, n)
	})
	return r.leader
}

// established reports whether all running nodes follow n, and n has the active link.
func (r *rig) established(ctx context.Context, n *drill.Process) bool {
	for id, o := range r.Cluster.Operators() {
		status, err := o.Status(ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
		if err != nil || status.Msg.Leader != n.ID {
			return false
		}
		if id != n.ID {
			continue
		}
		links, err := o.Links(ctx, connect.NewRequest(&apipb.LinksRequest{Local: true}))
		if err != nil || len(status.Msg.Switches) == 0 || !slices.ContainsFunc(links.Msg.Links, func(l *apipb.LinkInfo) bool {
			return l.State == "active" && l.Epoch == status.Msg.Switches[0].Epoch
		}) {
			return false
		}
	}
	return n.Running()
}

// follower gives the nodes that don't lead.
func (r *rig) followers() []*drill.Process {
	var out []*drill.Process
	for _, n := range r.Cluster.Nodes {
		if n != r.leader && n.Running() {
			out = append(out, n)
		}
	}
	return out
}

// do makes a move at a phone.
func (r *rig) do(t testing.TB, m switchsim.Move) string {
	t.Helper()
	done, err := r.Switch.Do(m)
	if err != nil {
		t.Fatal(err)
	}
	return done.Call
}

// executed counts the requests for a service that the switch carried out.
func (r *rig) executed(service string) int {
	n := 0
	for _, q := range r.Switch.Requests() {
		if q.Service == service && q.Executed {
			n++
		}
	}
	return n
}

// once fails unless the switch carried out exactly one more request for the
// service since it was last asked about that.
func (r *rig) once(t testing.TB, service string) {
	t.Helper()
	n := r.executed(service)
	if n != r.counts[service]+1 {
		t.Errorf("the switch carried out %s %d times, not once", service, n-r.counts[service])
	}
	r.counts[service] = n
}

// noViolations fails if a node broke the standard towards the switch.
func (r *rig) noViolations(t testing.TB) {
	t.Helper()
	for _, v := range r.Switch.Violations() {
		t.Errorf("towards the switch: %s: %s", v.Reason, v.Bytes)
	}
}

// compare compares the three truths.
func (r *rig) compare(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	v, err := drill.Compare(ctx, r.Sides())
	if err != nil {
		t.Fatal(err)
	}
	t.Log(v)
	if err := v.Err(); err != nil {
		t.Errorf("%v\n%s", err, v.Summary(10))
	}
	for _, s := range r.TServers {
		for _, f := range s.Report().Faults {
			t.Error(f)
		}
	}
}

// eventually waits until ok.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(patience)
	for !ok() {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("still waiting for %s", what)
		}
	}
}

// conn writes a ConnectionID.
func conn(element, call, device string) string {
	return fmt.Sprintf("<%s><callID>%s</callID><deviceID>%s</deviceID></%s>", element, call, device, element)
}
