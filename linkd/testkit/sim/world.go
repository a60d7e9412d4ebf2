package sim

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim"
)

const (
	clientIP = "10.0.0.200"
	// islandVoter is the index of the island's node.
	islandVoter = 0
	// patience is the model T-Server's keepalive interval.
	patience = time.Second
)

// Options of a run. Only Dir must be set.
type Options struct {
	Seed     uint64
	Nodes    int // default 3
	Episodes []Episode
	Dir      string // for the data directories; a RAM disk is fastest
	// Protocol is the switch's; default XML.
	Protocol Protocol
	// Second adds a switch of that protocol, with default settings and a T-Server of its own.
	Second Protocol
	// With lists further kinds of client of the first switch.
	With []ClientKind
	// Stepwise has a Desk take one step between two episodes.
	Stepwise bool
	// Settings are added to the switch block of the nodes' configuration.
	Settings string
	// Delay is added to each way between two nodes, and between the switch and all nodes but n1.
	Delay time.Duration
	// Witness drains the last node and takes its path to the switch away.
	Witness bool
	// Island names n1 as the switch's island. The client then takes no snapshots after its first.
	Island bool
	// Relay turns the relay on, adds a second link, and compares events element by element.
	Relay bool
	// Traits are further settings and habits of the switch.
	Traits []Trait
	// Gaps says that Settings cannot prevent lost events, so that a loss only needs messagesLost.
	Gaps bool
	// Switch adjusts the simulated switch.
	Switch func(*switchsim.Options)
	// Script replaces the random calls of the first switch, which must speak CSTA. It runs in each episode.
	Script []Cue
	// Hurried starts each episode as soon as the standbys' monitors have been up for a second.
	Hurried bool
	// Strict withdraws the exception every-standby-young.
	Strict bool
	// Brief keeps what clients and the edge do in an episode to about a second, which saves CPU time.
	Brief bool
	// LongLog keeps as much of the Raft log as a real node does. Otherwise a node that is away for seconds needs a
	// Raft snapshot, which ends its standby's cover.
	LongLog bool
	// CiscoHabit is Steady, Slow or Away, for the Cisco clients in every episode. By default the seed draws it.
	CiscoHabit Habit
	// Clients are further clients, which are slow or away at times.
	Clients []Client
	// Control adds a control node, with whose clients those of the first switch are compared. It
	// needs random calls, no island and no vendor's habits.
	Control bool
	// Measured fills in Result.Edge and Result.Plain. It needs the trait Edge, and spares the edge its own faults.
	Measured bool
	// Planted are defects in the daemons that the run should detect.
	Planted daemon.Faults
	// Trace adds the first switch's changes and the feed's records to the history.
	Trace    bool
	LogLevel hclog.Level // of the nodes' lines in the history; default info
}

// Result is the outcome of a run.
type Result struct {
	Violations    []string               // of the first episode that had any; the run ends there
	History       []string               // faults and log lines
	Log           []LogEntry             // all committed entries, including those that the nodes have compacted
	Network       uint32                 // checksum of all bytes sent, in order
	LastEpisode   int                    // where that episode begins in History
	Injected      map[Kind]int           // faults by kind
	InTraffic     map[Kind]int           // those that struck while calls were in progress
	UnderPromise  int                    // faults of episodes in which no event may be lost
	Takeovers     int                    // claims of a link in those episodes
	BeyondPromise int                    // the other faults
	Needed        map[string]int         // episodes that would have failed without an exception, by its name
	Promised      int                    // episodes that status had promised to survive
	Failovers     int                    // changes of term
	Events        int                    // compared one by one with the switch's
	Resynced      int                    // episodes with a loss and messagesLost
	Gaps          int                    // that the cluster has listed
	Needless      int                    // episodes with messagesLost although nothing was lost
	ClientEvents  int                    // of further clients, compared with the feed's
	Responses     int                    // compared with the switch's request log
	Unknown       int                    // those responses that left the outcome open
	Steps         int                    // requests of a Desk that had their effect
	Routed        int                    // callers who reached the Router's destination
	Votes         int                    // found on their voter's disk
	CiscoEvents   int                    // checked by the Cisco client
	EdgeEvents    int                    // that the edge's client received exactly once
	Visits        int                    // to queues, in figures that equal the control node's; summed over the checks
	AppEvents     int                    // of calls, equal in the stream and the webhook
	Controlled    int                    // messages that equal the control node's
	Duplicates    int                    // those that a client received again
	Requests      int                    // that reached the switch
	Edge, Plain   Service                // with Options.Measured
	LongestPause  map[Kind]time.Duration // in the event flow, by the most disruptive kind of an episode
}

// world is everything in one run.
type world struct {
	*domain     // the first switch
	domains     []*domain
	o           Options
	began       time.Time
	net         *network
	machines    []*machine // the voters
	edge        *machine   // nil without the trait Edge
	control     *control   // nil without one
	meter       *meter     // nil unless Options.Measured
	trueClock   clock.Clock
	oracle      oracle
	settled     atomic.Pointer[time.Time]  // when the last episode was checked; nil during one
	lastEpisode atomic.Pointer[episodeRun] // of the last episode that has begun
	// previousTerms are those of the last episode that was checked, at previousCheck.
	previousTerms *promise.Terms
	previousCheck time.Time
	// islandFormed says that the island's node has been partitioned since the last check.
	islandFormed atomic.Bool
	// islandRestarted says that it has started a new process since then, which ends its clients' sessions too.
	islandRestarted atomic.Bool
	// islandServed says that it has led an island since then.
	islandServed atomic.Bool
	draining     atomic.Bool
	clients      []*extraClient
	attached     []attachment
	hotDesk      *hotDesk // one of attached; may be nil
	router       *router  // nil without that client
	feed         feedEvents
	lost         lostHistory // of a Restore

	mu         sync.Mutex
	result     Result
	deviations []deviation // since the last check
}

// Run simulates a cluster. Call it inside a synctest bubble.
func Run(o Options) Result {
	o.Nodes, o.LogLevel = cmp.Or(o.Nodes, 3), cmp.Or(o.LogLevel, hclog.Info)
	w := &world{o: o, began: time.Now(), net: newNetwork()}
	w.result = Result{Injected: map[Kind]int{}, InTraffic: map[Kind]int{}, Needed: map[string]int{}, LongestPause: map[Kind]time.Duration{}}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	if err := w.start(ctx, &running); err != nil {
		w.fail("start: %v", err)
	} else {
		w.play()
	}
	w.count(w.meter.read)
	var result Result
	w.count(func(r *Result) { result = *r }) // what stopping causes is not part of it
	time.Sleep(step)                         // for watch to collect the last entries
	stop()
	running.Wait()
	result.Log = w.oracle.log()
	result.Network = w.net.checksum()
	time.Sleep(time.Minute) // for goroutines that libraries leave to time out
	return result
}

func (w *world) play() {
	w.settle(nil)
	w.meter.placeLeader()
	for i, e := range w.o.Episodes {
		if i == 0 || !w.o.Hurried || e.has(LinkStopsEvents, LinkHole) { // a standby covers these faults only after 5 s
			time.Sleep(restTime)
			w.requirePromise()
		}
		if w.failed() {
			return
		}
		w.count(func(r *Result) { r.LastEpisode = len(r.History) })
		w.note("episode %d: %v", i+1, e)
		w.episode(e)
	}
	w.requirePromise()
}

func (w *world) start(ctx context.Context, running *sync.WaitGroup) error {
	w.control, w.trueClock = newControl(w), clock.Monotonic()
	err := w.makeDomains()
	if err != nil {
		return err
	}
	for i := range w.o.Nodes {
		m := &machine{w: w, id: fmt.Sprint("n", i+1), ip: voterIP(i), uptime: clock.Monotonic()}
		m.disk = &disk{dir: filepath.Join(w.o.Dir, m.id), written: map[uint64]entry{}}
		w.machines = append(w.machines, m)
	}
	w.layOut()
	w.meter = startMeter(ctx, w, running)
	w.makeClients()
	for _, d := range w.domains {
		d.start(ctx, running)
	}
	for _, m := range w.machines {
		if m.config, err = config.Parse(m.id+".hcl", []byte(w.file(m)+w.clientSettings(m))); err != nil {
			return err
		}
		running.Go(func() { m.supervise(ctx) })
	}
	w.startClients(ctx, running)
	if w.control != nil {
		if err := w.control.start(ctx, running); err != nil {
			return fmt.Errorf("control node: %w", err)
		}
	}
	running.Go(func() { w.watch(ctx) })
	running.Go(func() { w.trace(ctx) })
	return nil
}

func voterIP(voter int) string { return fmt.Sprint("10.0.0.", voter+1) }

// layOut applies the options that describe sites.
func (w *world) layOut() {
	for i, m := range w.machines {
		for _, peer := range m.peers() {
			w.net.slow(w.o.Delay, route{m.ip, peer})
		}
		if i > 0 {
			w.net.slow(w.o.Delay, both(m.ip, switchIP)...)
		}
	}
	if m := w.witness(); m != nil {
		w.net.cut(both(m.ip, switchIP)...)
	}
	if w.o.Island {
		w.o.Settings += "\nisland = \"n1\""
	}
}

// file is a node's configuration.
func (w *world) file(m *machine) string {
	var peers, switches strings.Builder
	for _, d := range w.domains {
		switches.WriteString(d.settings(m))
	}
	for _, p := range w.machines {
		fmt.Fprintf(&peers, "  peer %q { address = \"%s:7400\" }\n", p.id, p.ip)
	}
	return fmt.Sprintf("%scluster {\n%s}\nclient \"tserver\" { addresses = [%q] }\n%s", nodeBlock(m, m.disk.dir), &peers, clientIP, &switches)
}

func nodeBlock(m *machine, dataDir string) string {
	site := ""
	if m.site() != "" {
		site = fmt.Sprintf("site = %q", m.site())
	}
	return fmt.Sprintf(`
node {
  id          = %[1]q
  data_dir    = %[2]q
  raft_listen = "%[3]s:7400"
  api_listen  = "%[3]s:7500"
  http_listen = "%[3]s:7600"
  %[4]s
  insecure    = true
}
`, m.id, dataDir, m.ip, site)
}

// leader returns the machine that leads in the highest term, or nil.
func (w *world) leader() (leader *machine) {
	var term uint64
	for _, m := range w.machines {
		if n := m.running(); n != nil && n.Role().Leading() && n.Raft().CurrentTerm() > term {
			leader, term = m, n.Raft().CurrentTerm()
		}
	}
	return leader
}

func (w *world) note(format string, args ...any) {
	line := fmt.Sprintf("%9.3f ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.result.History = append(w.result.History, line)
}

func (w *world) fail(format string, args ...any) {
	w.note("VIOLATION: "+format, args...)
	w.count(func(r *Result) { r.Violations = append(r.Violations, fmt.Sprintf(format, args...)) })
}

func (w *world) failed() (yes bool) {
	w.count(func(r *Result) { yes = len(r.Violations) > 0 })
	return yes
}

func (w *world) count(change func(*Result)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.result)
}
