package daemon

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// probeTime bounds a probe, and is how long its result is reused.
	probeTime = time.Second
	// maxProbes bounds the remembered addresses, which accumulate as members move.
	maxProbes = 100
)

// prober checks that members respond on their Raft ports. Callers share a recent probe, so that
// frequent status requests do not use up a port's handshakes.
type prober struct {
	identify func(ctx context.Context, address string) (id string, err error)

	mu     sync.Mutex
	latest map[raft.ServerAddress]*probeAttempt
}

type probeAttempt struct {
	began time.Time
	done  chan struct{}
	err   error // valid once done is closed
}

func newProber(identify func(ctx context.Context, address string) (id string, err error)) *prober {
	return &prober{identify: identify, latest: make(map[raft.ServerAddress]*probeAttempt)}
}

// probe returns nil if the member itself responds at its address.
func (p *prober) probe(ctx context.Context, m raft.Server) error {
	a, isNew := p.attempt(m.Address)
	if isNew {
		a.err = p.check(context.WithoutCancel(ctx), m) // other callers wait for it too
		close(a.done)
		return a.err
	}
	select {
	case <-a.done:
		return a.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// attempt returns a recent attempt, or a new one that the caller must complete.
func (p *prober) attempt(address raft.ServerAddress) (a *probeAttempt, isNew bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a = p.latest[address]
	if a != nil && time.Since(a.began) <= probeTime {
		return a, false
	}
	if len(p.latest) > maxProbes {
		clear(p.latest)
	}
	a = &probeAttempt{began: time.Now(), done: make(chan struct{})}
	p.latest[address] = a
	return a, true
}

func (p *prober) check(ctx context.Context, m raft.Server) error {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	id, err := p.identify(ctx, string(m.Address))
	if err == nil && id != string(m.ID) {
		return fmt.Errorf("node %s responds at that address", id)
	}
	return err
}
