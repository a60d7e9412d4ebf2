package appserver

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const (
	// refreshEvery keeps the indexes warm, because decoding a full journal takes longer than a request should.
	refreshEvery = 5 * time.Second
	// livePoll is how soon after a node's start the indexes are built.
	livePoll = 100 * time.Millisecond
)

// sources has what a listener derives from each switch's journal, until stop.
type sources struct {
	replica Replica
	shared  *report.Indexes
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	hubs    map[string]*hub
	indexes map[string]*report.Index
}

func newSources(replica Replica, shared *report.Indexes) *sources {
	ctx, cancel := context.WithCancel(context.Background())
	return &sources{replica: replica, shared: shared, ctx: ctx, cancel: cancel, hubs: make(map[string]*hub), indexes: make(map[string]*report.Index)}
}

// hub returns a switch's hub, and starts it if it is new.
func (s *sources) hub(sw string) *hub {
	s.mu.Lock()
	defer s.mu.Unlock()
	h, ok := s.hubs[sw]
	if !ok {
		h = newHub(sw, s.replica)
		if s.hubs[sw] = h; s.ctx.Err() == nil {
			s.running.Go(func() { h.run(s.ctx) })
		}
	}
	return h
}

// index returns a switch's index.
func (s *sources) index(sw string) *report.Index {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, ok := s.indexes[sw]
	if !ok {
		x = s.shared.Open(sw)
		if s.indexes[sw] = x; s.ctx.Err() != nil { // a request has outlasted the listener
			s.shared.Close(x)
		}
	}
	return x
}

// keepWarm has the indexes of some switches follow their journals until ctx ends. It fills one at a time,
// and only while the node is live, so that it delays neither the node's start nor its events. It
// pauses during a restore, each part of which makes an index start again.
func (s *sources) keepWarm(ctx context.Context, served []string, live func() bool) {
	restored := lastRestore(s.replica.View())
	for {
		earlier := restored
		restored = lastRestore(s.replica.View())
		pause := refreshEvery
		switch {
		case !live():
			pause = livePoll
		case restored == earlier:
			s.refresh(ctx, served)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// lastRestore is the index of the last Raft log entry that renumbered any journal's ended calls, or 0.
func lastRestore(v *fsm.State) (index uint64) {
	for sw := range v.Switches() {
		j, _ := v.Journal(sw.Name)
		index = max(index, j.GetEndedEpoch())
	}
	return index
}

func (s *sources) refresh(ctx context.Context, served []string) {
	switches := auth.SwitchesIn(s.replica.View(), served)
	s.mu.Lock()
	for sw := range s.indexes { // that of a removed switch is emptied
		switches = append(switches, sw)
	}
	s.mu.Unlock()
	slices.Sort(switches)
	for _, sw := range slices.Compact(switches) {
		s.index(sw).Refresh(ctx, s.replica.View())
	}
}

// stop ends the hubs, waits for them, and releases the indexes.
func (s *sources) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel()
	s.running.Wait()
	for _, x := range s.indexes {
		s.shared.Close(x)
	}
}
