package subscriber

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"google.golang.org/protobuf/proto"
)

const (
	maxDevices  = fsm.MaxSubscriptions / 2 // that a node's streams and webhooks hold
	maxOfClient = maxDevices / 2
	deviceLife  = 5 * time.Minute // a device stays monitored after its last stream, which may return
	checkEvery  = time.Second
	proposeFor  = 10 * time.Second
)

// Subscriber proposes a node's subscriptions whenever the state has others.
type Subscriber struct {
	node    string
	fixed   Needs
	log     proposer.Log
	state   replica.Changing
	logger  hclog.Logger
	changed chan struct{}

	mu      sync.Mutex
	devices map[device]*hold
	held    map[string]int // devices, by their client
}

type device struct{ sw, id string }

type hold struct {
	client   string // that held it first
	streams  int
	released time.Time
}

// Needs returns new subscriptions for a node's file, which depend on the cluster's switches.
type Needs func(*fsm.State) []*fsmpb.Subscription

// New returns the Subscriber of a node. fixed is nil if its file asks for nothing.
func New(node string, fixed Needs, log proposer.Log, state replica.Changing, logger hclog.Logger) *Subscriber {
	return &Subscriber{node: node, fixed: fixed, log: log, state: state, logger: logger, changed: make(chan struct{}, 1), devices: make(map[device]*hold), held: make(map[string]int)}
}

// Hold has a device monitored until some time after release is called. ok is false if the node
// holds too many, in all or for the client.
func (s *Subscriber) Hold(client, sw, id string) (release func(), ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.devices[device{sw, id}]
	if h == nil {
		if len(s.devices) >= maxDevices || s.held[client] >= maxOfClient {
			return nil, false
		}
		h = &hold{client: client}
		s.held[client]++
		s.devices[device{sw, id}] = h
		s.Refresh()
	}
	h.streams++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		h.streams, h.released = h.streams-1, time.Now()
	}, true
}

// Refresh has the subscriptions checked at once.
func (s *Subscriber) Refresh() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Run keeps the subscriptions until ctx ends. Call it once the node is registered.
func (s *Subscriber) Run(ctx context.Context) {
	_, err := replica.WaitFor(ctx, s.state, func(v *fsm.State) bool { return !v.Seeding() })
	tick := time.NewTicker(checkEvery)
	defer tick.Stop()
	for err == nil {
		s.propose(ctx, s.state.View())
		select {
		case <-s.changed:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// propose commits the node's subscriptions, unless the state has them.
func (s *Subscriber) propose(ctx context.Context, v *fsm.State) {
	want := s.wanted(v)
	if slices.EqualFunc(want, v.Subscriptions(s.node).GetItems(), func(a, b *fsmpb.Subscription) bool { return proto.Equal(a, b) }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, proposeFor)
	defer cancel()
	_, err := s.log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: s.node, Items: want}}})
	if err != nil {
		s.logger.Debug("application subscriptions not committed yet", "error", err)
	}
}

// wanted lists the subscriptions to the switches that exist.
func (s *Subscriber) wanted(v *fsm.State) []*fsmpb.Subscription {
	s.mu.Lock()
	defer s.mu.Unlock()
	for d, h := range s.devices {
		if h.streams == 0 && time.Since(h.released) > deviceLife {
			delete(s.devices, d)
			if s.held[h.client]--; s.held[h.client] == 0 {
				delete(s.held, h.client)
			}
		}
	}
	var all []*fsmpb.Subscription
	if s.fixed != nil {
		all = s.fixed(v)
	}
	for _, d := range slices.SortedFunc(maps.Keys(s.devices), func(a, b device) int { return cmp.Or(cmp.Compare(a.sw, b.sw), cmp.Compare(a.id, b.id)) }) {
		all = append(all, &fsmpb.Subscription{Switch: d.sw, Device: v.DeviceID(d.sw, d.id)})
	}
	return slices.DeleteFunc(all, func(x *fsmpb.Subscription) bool {
		_, ok := v.Switch(x.Switch)
		return !ok
	})
}
