package links

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/linkd/proposer"
	"github.com/holdline/holdline/transport/switchsim"
)

func deliveredAt(device string, epoch uint64) *fsmpb.Fact {
	return &fsmpb.Fact{Link: "l1", Epoch: epoch, Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: device, Subject: &fsmpb.SwitchConn{Call: "7", Device: device},
	}}}
}

// makeOverdue commits an event of a device, and discards its credit before a copy has arrived.
func makeOverdue(m *mirror.Mirror, device string, epoch uint64) {
	m.Commit(deliveredAt(device, epoch))
	m.Forget()
}

// deviceStream records the monitored device of each call event that is sent.
type deviceStream struct {
	proposer.Stream
	devices []string
}

func (s *deviceStream) Err() error { return nil }

func (s *deviceStream) Send(_ context.Context, build func(uint64) *fsmpb.Command, _ []byte) error {
	s.devices = append(s.devices, build(1).GetFact().GetCall().GetVia())
	return nil
}

func TestOverdueCopiesAreDroppedUntilTheFence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, nil, "a")
		defer r.close()
		r.nodes["a"].start()
		synctest.Wait() // a sink needs a running manager
		s, sent := newFactSink(r.nodes["a"].links, "l1", Settings{}), new(deviceStream)
		defer s.cancel()
		m := &mirrored{Mirror: mirror.New("l1", 100), sink: s}
		s.buffer = m
		m.Keep(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "1905", Up: true}}})
		time.Sleep(mirror.Quiet)
		makeOverdue(m.Mirror, "1905", 1)
		s.stream, s.cover.reported = sent, true
		close(s.opened)
		s.Fact(deliveredAt("1905", 0))
		s.Fact(deliveredAt("1906", 0))
		s.fence()
		s.Fact(deliveredAt("1905", 0))
		if want := []string{"1906", "1905"}; !slices.Equal(sent.devices, want) {
			t.Errorf("sent events of %v, want %v", sent.devices, want)
		}
	})
}

// A claim is followed by a Lost fact exactly if events may be missing.
func TestGapsAreReported(t *testing.T) {
	crash := func(r *rig) { r.nodes["a"].kill() }
	switchover := func(r *rig) { r.nodes["a"].resign() }
	for name, test := range map[string]struct {
		standby Standby
		change  func(*rig)
		want    int32
	}{
		"crash with a complete standby": {Hot, crash, 0},
		"crash with a standby that lacks a monitor": {Hot, func(r *rig) {
			l := r.nodes["b"].links.link("l1")
			l.mu.Lock()
			h := l.standby
			l.mu.Unlock()
			h.cancel() // or it would restart the monitor
			h.work.Wait()
			h.conn.Unwatch("1905", func() {})
			synctest.Wait()
			crash(r)
		}, 1},
		"crash long after a copy went missing": {Hot, func(r *rig) {
			l := r.nodes["b"].links.link("l1")
			l.mu.Lock()
			h := l.standby
			l.mu.Unlock()
			h.sink.withMirror(func(m *mirrored) { makeOverdue(m.Mirror, "1905", r.epoch()) })
			time.Sleep(3 * mirror.Quiet)
			crash(r)
		}, 0},
		"crash with warm standby":      {Warm, crash, 1},
		"switchover with warm standby": {Warm, switchover, 0},
		"switchover whose monitors do not come up in time": {Warm, func(r *rig) {
			r.configure("requests_per_second", "1")
			time.Sleep(time.Second) // the standby is reopened
			switchover(r)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, func(o *switchsim.Options) { o.Agents = 40 }, "a", "b")
				defer r.close()
				r.configure("standby", string(test.standby))
				for _, n := range r.nodes {
					n.adjust = func(o *Options) {
						o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
							return r.nodes[node].links.Surveyed(ctx, request)
						}
					}
					n.start()
				}
				r.begin("a")
				time.Sleep(2 * mirror.Quiet)
				var lost atomic.Int32
				defer r.nodes["b"].WatchFacts(func(f *fsmpb.Fact) {
					if f.GetLost() != nil {
						lost.Add(1)
					}
				})()
				test.change(r)
				r.nodes["b"].lead()
				r.await(time.Minute, "the claim", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" })
				r.settle()
				if got := lost.Load(); got != test.want {
					t.Errorf("%d Lost facts, want %d", got, test.want)
				}
			})
		})
	}
}
