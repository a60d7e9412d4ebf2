package alarms

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/internal/syslog"
	"github.com/holdline/holdline/transport/api/apipb"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is three nodes, of which one leads at a time, a syslog server, and what is wrong.
type rig struct {
	*testing.T
	log     *grouptest.Log
	nodes   []*Alarms
	led     int
	depose  func() // ends the present leader's duty
	stopAll func()

	mu     sync.Mutex
	status *apipb.StatusResponse
	heard  []syslog.Message
	away   bool   // the syslog server is
	out    func() // called once, when messages are out and the leader doesn't know yet
}

func newRig(t *testing.T) *rig {
	r := &rig{T: t, log: grouptest.New(clock.Monotonic()), depose: func() {}, status: new(apipb.StatusResponse), out: func() {}}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	r.stopAll = func() { r.depose(); stop(); running.Wait() }
	for i := range 3 {
		member := r.log.Join(func(err error) { t.Error(err) })
		running.Go(func() { member.Run(ctx) })
		r.nodes = append(r.nodes, New(Options{
			Node: fmt.Sprintf("n%d", i+1), Replica: member.Replica, Propose: member.Propose, Logger: hclog.NewNullLogger(), Send: r.take,
			Judge: func(context.Context) (*apipb.StatusResponse, error) {
				r.mu.Lock()
				defer r.mu.Unlock()
				return r.status, nil
			},
		}))
	}
	r.put(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}},
		&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: fsm.MaxLevel}}}},
		&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	return r
}

func (r *rig) put(cs ...*fsmpb.Command) {
	r.Helper()
	for i, result := range r.log.Put(cs...) {
		if result.Err != nil {
			r.Fatalf("%v: %v", cs[i], result.Err)
		}
	}
}

// lead has the next node lead, and the present leader die.
func (r *rig) lead() {
	r.depose()
	r.led++
	ctx, cancel := context.WithCancel(r.Context())
	node, term, ended := r.nodes[r.led%3], r.log.NextTerm(), make(chan error, 1)
	go func() { ended <- node.Lead(ctx, term) }()
	r.depose = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			r.Error(err)
		}
	})
	time.Sleep(time.Millisecond) // what the test does next is never at the moment of a look
}

// take is the syslog server.
func (r *rig) take(ctx context.Context, messages ...syslog.Message) (int, error) {
	r.mu.Lock()
	away, out := r.away, r.out
	if !away {
		r.heard = append(r.heard, messages...)
		r.out = func() {}
	}
	r.mu.Unlock()
	if away {
		return 0, errors.New("connection refused")
	}
	out()
	return len(messages), nil
}

// set changes what surrounds the nodes.
func (r *rig) set(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
}

// found is what is wrong from now on.
func (r *rig) found(findings ...*apipb.Finding) {
	r.set(func() { r.status = &apipb.StatusResponse{Findings: findings} })
}

// told lists what the syslog server heard: the kind, the object and the severity.
func (r *rig) told() (all []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, m := range r.heard {
		p := m.Data[0].Params
		all = append(all, fmt.Sprint(m.ID, " ", p[1], " ", p[5]))
	}
	return all
}

// message is one of those that the syslog server heard.
func (r *rig) message(i int) (m syslog.Message) {
	r.set(func() {
		if i < len(r.heard) {
			m = r.heard[i]
		}
	})
	return m
}

// want compares what was told, whatever the order.
func (r *rig) want(what string, want ...string) {
	r.Helper()
	if got := r.told(); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		r.Errorf("%s: told %q, want %q", what, got, want)
	}
}

var linkLost = finding.LinkLost.New(finding.Degraded, "a", "linkctl links", "link a is down")
