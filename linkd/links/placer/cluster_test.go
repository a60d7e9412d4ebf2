package placer_test

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer"
)

// successor is a new leader that has selected its only link, and has not claimed it.
type successor struct {
	state    *fsm.State
	linkLost atomic.Bool
}

func (s *successor) View() *fsm.State     { return s.state }
func (*successor) LogMS() int64           { return 0 }
func (*successor) Busy() bool             { return false }
func (*successor) SlowDisk() bool         { return false }
func (*successor) Expected() []string     { return nil }
func (*successor) Apply(placement.Survey) {}
func (*successor) Retry(string)           {}

func (s *successor) Links([]string) placer.Links {
	status := health.Status{Stage: health.Working, Role: health.Selected}
	if s.linkLost.Load() {
		status = health.Status{Stage: health.Down}
	}
	return placer.Links{"l1": {Switch: "sw", Status: status}}
}

// predecessor is the only peer, and reports an old hot standby.
type predecessor struct{ returned atomic.Bool }

func (*predecessor) Survey(context.Context, string, []byte) ([]byte, error) {
	return json.Marshal(placement.Report{"sw": {Standby: time.Hour}})
}

func (p *predecessor) TransferLeadership(context.Context, string) error {
	p.returned.Store(true)
	return nil
}

func (*predecessor) IsVoter(string) bool   { return true }
func (*predecessor) Advancing(string) bool { return false }
func (*predecessor) Detoured(string) bool  { return false }
func (*predecessor) Ended(string) bool     { return false }
func (*predecessor) Unheard(string) bool   { return false }

// Node a has given leadership to b, and has the only other link, whose standby is the better one.
func TestSwitchoverReturnsOnlyIfTheSuccessorLosesItsLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.AllowTransfers()
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("a")
		b := &successor{state: r.State()}

		a := new(predecessor)
		p := placer.New(placer.Options{NodeID: "b", Local: b, Peers: a, Tasks: new(work.Tasks), Logger: hclog.NewNullLogger()})
		ctx, cancel := context.WithCancel(t.Context())
		wait := p.Lead(ctx, 100)
		defer wait()
		defer cancel()

		sw, _ := b.state.Switch("sw")
		if err := p.Consult(ctx, sw, true, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if a.returned.Load() {
			t.Fatal("leadership returned although the successor had a link")
		}
		b.linkLost.Store(true)
		time.Sleep(10 * time.Second)
		if !a.returned.Load() {
			t.Error("leadership stayed on a node without a link")
		}
	})
}
