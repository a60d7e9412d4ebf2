package scale

import (
	"context"
	"errors"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/measure"
	"github.com/holdline/holdline/cmd/bench/traffic/centre"
	"github.com/holdline/holdline/cmd/bench/traffic/tserver"
	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

// tServer monitors every device of one switch, and checks what it receives.
type tServer struct {
	port  int // index into Node.Extra
	peer  *tServer
	say   func(format string, args ...any)
	began time.Time
	node  atomic.Pointer[holdline.Node]

	mu       sync.Mutex
	ready    time.Time // when all its monitors were up; zero: they are not
	attached time.Duration
	seen     []uint32          // by slot
	callIDs  map[uint64]uint64 // the switch's call ID → hash of the one that the client received
	seed     maphash.Seed
	received uint64
	faults   Faults
	times    measure.Times // nil: latency is not recorded
	outage   outage
}

// outage follows a crash. Its backlog is all that the switch sent before delivery resumed.
type outage struct {
	crash, resumed, delivered time.Duration
	over                      bool          // a later event has followed the backlog
	worst                     time.Duration // the highest latency since the crash
}

// inFlight is how long after SIGKILL an event might still get through the dying process.
const inFlight = 5 * time.Millisecond

// retryPause is the time between two attempts to connect.
const retryPause = 100 * time.Millisecond

func newTServer(port, devices int, began time.Time) *tServer {
	return &tServer{port: port, began: began, seen: make([]uint32, devices), callIDs: make(map[uint64]uint64), seed: maphash.MakeSeed()}
}

// run stays connected until ctx ends. After a loss it goes to the node that its peer does not use.
func (t *tServer) run(ctx context.Context, nodes []*holdline.Node) {
	for ctx.Err() == nil {
		was := t.node.Load()
		served := t.serve(ctx, was.Extra[t.port])
		t.locked(func() { t.ready = time.Time{} })
		if !served && was.Running() {
			_ = sleep(ctx, retryPause)
			continue
		}
		for _, n := range nodes {
			if n != was && n != t.peer.node.Load() {
				t.node.Store(n)
			}
		}
	}
}

// serve reads one connection to its end, and reports whether the node was normal.
func (t *tServer) serve(ctx context.Context, address string) bool {
	line, err := tserver.Open(ctx, address)
	if err != nil {
		return false
	}
	var work sync.WaitGroup
	defer work.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, line.Close)
	if line.Status != tserver.Normal {
		return false
	}
	t.locked(func() { t.attached = time.Since(t.began); t.faults.Reconnects++ })
	work.Go(func() {
		devices := make([]string, len(t.seen))
		for slot := range devices {
			devices[slot] = centre.Number(slot)
		}
		if errors.Join(line.Register(), line.Monitor(devices)) != nil {
			return
		}
		select {
		case <-line.Ready():
			t.locked(func() { t.ready = time.Now() })
		case <-ctx.Done():
		}
	})
	err = line.Run(tserver.Handlers{Body: t.event, Status: func(status string) error {
		if status == "messagesLost" {
			t.locked(func() { t.faults.MessagesLost++ })
		}
		return nil
	}})
	if errors.Is(err, tserver.ErrRefused) {
		t.say("a T-Server leaves %s: %v", address, err)
	}
	return true
}

func (t *tServer) locked(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

func (t *tServer) event(body []byte, at time.Time) {
	m, ok := centre.MarkOf(body)
	now := at.Sub(t.began)
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case !ok || m.Slot >= len(t.seen):
		t.faults.Synthesised++
		return
	case m.N <= t.seen[m.Slot]:
		if m.Sent > t.attached { // earlier events are the documented replay
			t.faults.Duplicated++
		}
		return
	}
	t.seen[m.Slot] = m.N
	t.received++
	if m.Call != 0 {
		id := maphash.Bytes(t.seed, wire.Value(body, "callID"))
		if was, known := t.callIDs[m.Call]; known && was != id {
			t.faults.Renamed++
		}
		t.callIDs[m.Call] = id
	}
	if t.times != nil {
		t.times = append(t.times, now-m.Sent)
	}
	o := &t.outage
	o.worst = max(o.worst, now-m.Sent)
	if o.crash != 0 && o.resumed == 0 && m.Sent > o.crash+inFlight {
		o.resumed = now
	}
	if m.Sent <= o.resumed {
		o.delivered = now
	}
	o.over = o.resumed != 0 && m.Sent > o.resumed
}

func sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
