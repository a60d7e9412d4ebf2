package centre

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"time"
)

// Options are the size and load of one switch.
type Options struct {
	Agents int
	Idle   int       // the last agents, who get no calls
	Rate   float64   // new calls per second
	Desks  int       // the first agents, whose events are recorded for Desk
	Began  time.Time // from which marks count
	Seed   uint64
}

// agentsPerQueue decides the number of queues.
const agentsPerQueue = 200

// Queues is the number of queues of a switch with so many agents. Their slots follow the agents'.
func Queues(agents int) int { return (agents + agentsPerQueue - 1) / agentsPerQueue }

// firstNumber is the number of the device in slot 0.
const firstNumber = 100000

// Number is the number of the device in a slot.
func Number(slot int) string { return strconv.Itoa(firstNumber + slot) }

type device struct {
	slot     int
	number   string
	agent    string // its state; empty: it is a queue
	calls    []*call
	events   uint32
	desk     []string // the names of its events, if it is a desk
	monitors map[*link]string
}

// Switch is a running switch.
type Switch struct {
	o        Options
	listener net.Listener
	stop     context.CancelFunc
	work     sync.WaitGroup

	mu      sync.Mutex
	rng     *rand.Rand
	devices []*device
	free    []*device // agents who are ready, longest idle first
	live    map[uint64]*call
	agenda  agenda
	clock   time.Duration // of the traffic; it stands still during a pause
	running bool
	calls   uint64
	events  uint64
	links   map[*link]bool
	refs    int
}

// Start serves links on the listener. The switch has its usual number of live calls at once,
// and is paused.
func Start(listener net.Listener, o Options) *Switch {
	s := &Switch{o: o, listener: listener, rng: rand.New(rand.NewPCG(o.Seed, 1)), live: make(map[uint64]*call), links: make(map[*link]bool)}
	for slot := range o.Agents + Queues(o.Agents) {
		d := &device{slot: slot, number: Number(slot), monitors: make(map[*link]string)}
		if s.devices = append(s.devices, d); slot < o.Agents {
			d.agent = "agentReady"
		}
		if slot < o.Agents-o.Idle {
			s.free = append(s.free, d)
		}
	}
	s.after(0, s.arrive)
	s.advance(3 * s.callLength())
	for _, d := range s.devices {
		d.events, d.desk = 0, nil
	}
	s.events = 0
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.work.Go(s.accept)
	s.work.Go(func() { s.run(ctx) })
	return s
}

// tick is the resolution of the traffic.
const tick = 5 * time.Millisecond

func (s *Switch) run(ctx context.Context) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for last := time.Now(); ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		now := time.Now()
		s.mu.Lock()
		if s.running {
			s.advance(now.Sub(last))
		}
		s.mu.Unlock()
		last = now
	}
}

// advance runs the traffic for a time.
func (s *Switch) advance(by time.Duration) {
	end := s.clock + by
	for s.agenda[0].due <= end {
		next := heap.Pop(&s.agenda).(step)
		s.clock = next.due
		next.do()
	}
	s.clock = end
}

func (s *Switch) after(d time.Duration, do func()) { heap.Push(&s.agenda, step{s.clock + d, do}) }

type step struct {
	due time.Duration
	do  func()
}

// agenda is a heap of steps.
type agenda []step

func (a agenda) Len() int           { return len(a) }
func (a agenda) Less(i, j int) bool { return a[i].due < a[j].due }
func (a agenda) Swap(i, j int)      { a[i], a[j] = a[j], a[i] }
func (a *agenda) Push(x any)        { *a = append(*a, x.(step)) }
func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}

// Run starts or pauses the traffic.
func (s *Switch) Run(on bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = on
}

// Address is where links connect.
func (s *Switch) Address() string { return s.listener.Addr().String() }

// Devices is the number of agents and queues.
func (s *Switch) Devices() int { return len(s.devices) }

// Totals returns the number of events so far, counting each monitored device's copy, and of live calls.
func (s *Switch) Totals() (events uint64, live int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.events, len(s.live)
}

// Desk lists the names of a desk's events about its own connections and agent.
func (s *Switch) Desk(slot int) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.devices[slot].desk
}

// RefuseLinks ends all links, and each new one at once. The switch keeps its port.
func (s *Switch) RefuseLinks() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for l := range s.links {
		l.conn.Close()
	}
	s.links = nil
}

// Close ends all links and waits until nothing runs.
func (s *Switch) Close() {
	s.stop()
	s.listener.Close()
	s.RefuseLinks()
	s.work.Wait()
}
