package failover

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Kind is why a node took over.
type Kind string

// The kinds.
const (
	Crash   Kind = "crash"   // a majority found that the leader's process had ended
	Planned Kind = "planned" // the leader handed over
	Silence Kind = "silence" // the leader was not heard of for its time
	Start   Kind = "start"   // there was no leader before, or none for longer than fresh
)

// Step is what was reached.
type Step string

// The steps in their usual order. Those of a switch come once for each.
const (
	LastHeard   Step = "old leader last heard"
	StreamEnded Step = "stream ended"
	FoundDead   Step = "process found ended"
	Standing    Step = "majority agreed" // that it has ended or is silent; this node stands for election
	Asked       Step = "asked to lead"   // by the old leader
	Elected     Step = "elected"
	Applied     Step = "log applied"
	Chosen      Step = "link chosen"
	Overlapped  Step = "links overlapped" // the old leader's link has delivered events until now
	Claimed     Step = "link claimed"
	MonitorsUp  Step = "monitors up"
	Normal      Step = "normal"
	Attached    Step = "session attached"
	Told        Step = "event told"
	Verified    Step = "all verified"
)

// Mark is a step that was reached.
type Mark struct {
	Step   Step
	Switch string // empty: of the node
	At     time.Time
}

// Trace is one takeover.
type Trace struct {
	Term  uint64
	Kind  Kind
	Marks []Mark // in the order in which they came; the first is when it began
	Gaps  []Gap  // of each switch's first claim

	Previous  string    // the leader before; empty: unknown
	Succeeded time.Time // when this node learned of the next leader; zero: it has not
}

// ElectedAt returns when the node was elected. It is the first mark's time if the beginning is unknown.
func (t Trace) ElectedAt() time.Time {
	for _, m := range t.Marks {
		if m.Step == Elected {
			return m.At
		}
	}
	return time.Time{}
}

// Gap is the number of devices that a claim of a switch left with a gap in their events.
type Gap struct {
	Switch  string
	Devices int
}

// fresh is how old the signs of an old leader's end may be to belong to an
// election.
const fresh = 10 * time.Second

// inFlight is how long after a sign of its end a leader's last message may still be read.
const inFlight = 100 * time.Millisecond

// maxMarks bounds a trace: a cluster may have many switches.
const maxMarks = 512

// maxEarlier bounds the traces before the last, which a leader may yet have to copy to the history.
const maxEarlier = 16

// Recorder makes the traces of one node.
type Recorder struct {
	steps *prometheus.HistogramVec

	// open says that a takeover's first told event is still to come: it is looked
	// at for each event.
	open atomic.Bool

	mu    sync.Mutex
	signs []Mark // before the election
	kind  Kind   // that they tell of
	last  Trace
	seen  map[[2]string]bool // steps of last, by step and switch

	contact contact
	earlier []Trace // oldest first
	leader  string  // the last other leader since this node's election; empty: none
}

// New makes a Recorder. metrics may be nil.
func New(metrics prometheus.Registerer) (*Recorder, error) {
	r := &Recorder{steps: prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: "holdline", Subsystem: "failover", Name: "step_seconds",
		Help:    "Time from the first sign of the old leader's failure to each step of a failover to this node.",
		Buckets: prometheus.ExponentialBuckets(0.001, 2, 16),
	}, []string{"kind", "step"})}
	if metrics == nil {
		return r, nil
	}
	return r, metrics.Register(r.steps)
}

// Sign notes what came before an election that may follow, and what kind it would
// be; an empty kind leaves that open. Only the first sign of each step counts, but a request to lead
// shows that the leader has outlived all earlier signs.
func (r *Recorder) Sign(step Step, kind Kind, at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if step == Asked || len(r.signs) > 0 && time.Since(r.signs[len(r.signs)-1].At) > fresh {
		r.signs, r.kind = nil, ""
	}
	if step == LastHeard { // the leader has outlived those
		r.signs = slices.DeleteFunc(r.signs, func(m Mark) bool { return at.Sub(m.At) > inFlight })
	}
	if kind != "" {
		r.kind = kind
	}
	if !slices.ContainsFunc(r.signs, func(m Mark) bool { return m.Step == step }) {
		r.signs = append(r.signs, Mark{Step: step, At: at})
	}
}

// Other says that another node leads: what was noted belongs to its takeover.
func (r *Recorder) Other() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.signs, r.kind = nil, ""
}

// Follows is Other with the leader's ID, for the history of failovers.
func (r *Recorder) Follows(leader string) {
	r.Other()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leader = leader
	if r.last.Term != 0 && r.last.Succeeded.IsZero() {
		r.last.Succeeded = time.Now()
	}
}

// Elected begins the trace of a takeover: this node was elected in a term.
func (r *Recorder) Elected(term uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	t := Trace{Term: term, Kind: r.kind, Previous: r.leader}
	for _, m := range r.signs {
		// When it was last heard is the beginning only where nothing else told.
		if now.Sub(m.At) <= fresh && (m.Step != LastHeard || t.Kind == "" || t.Kind == Silence) {
			t.Marks = append(t.Marks, m)
		}
	}
	slices.SortStableFunc(t.Marks, func(a, b Mark) int { return a.At.Compare(b.At) })
	if t.Kind != Planned || len(t.Marks) == 0 {
		t.Marks = r.contact.backdate(t.Marks, now)
	}
	switch {
	case len(t.Marks) == 0 || now.Sub(t.Marks[0].At) > fresh:
		t.Kind = Start
	case t.Kind == "":
		t.Kind = Silence
	}
	if r.last.Term != 0 {
		r.earlier = append(r.earlier, r.last)
	}
	if len(r.earlier) > maxEarlier {
		r.earlier = slices.Delete(r.earlier, 0, 1)
	}
	r.signs, r.kind, r.leader = nil, "", ""
	r.contact = contact{term: term, last: now, steady: now}
	r.last, r.seen = t, make(map[[2]string]bool)
	r.open.Store(true)
	for _, m := range t.Marks {
		r.observe(m)
	}
	r.markLocked(Elected, "", now)
}

// Mark notes a step of the takeover that goes on, for a switch or, if that is
// empty, for the node.
func (r *Recorder) Mark(step Step, sw string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.markLocked(step, sw, time.Now())
}

// Gaps notes the result of a claim, unless the switch has been claimed before in this takeover.
func (r *Recorder) Gaps(sw string, devices int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last.Term != 0 && len(r.last.Gaps) < maxMarks && !slices.ContainsFunc(r.last.Gaps, func(g Gap) bool { return g.Switch == sw }) {
		r.last.Gaps = append(r.last.Gaps, Gap{sw, devices})
	}
}

// Told notes the first event that a client was told after a takeover. It costs
// next to nothing once that was noted.
func (r *Recorder) Told(sw string) {
	if r.open.Load() {
		r.Mark(Told, sw)
		r.open.Store(false)
	}
}

func (r *Recorder) markLocked(step Step, sw string, at time.Time) {
	key := [2]string{string(step), sw}
	if r.last.Term == 0 || r.seen[key] || len(r.last.Marks) >= maxMarks {
		return
	}
	r.seen[key] = true
	m := Mark{step, sw, at}
	r.last.Marks = append(r.last.Marks, m)
	r.observe(m)
}

func (r *Recorder) observe(m Mark) {
	began := m.At
	if len(r.last.Marks) > 0 {
		began = r.last.Marks[0].At
	}
	r.steps.WithLabelValues(string(r.last.Kind), string(m.Step)).Observe(m.At.Sub(began).Seconds())
}

// Last is the trace of this node's last takeover; ok is false if there was none.
func (r *Recorder) Last() (t Trace, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t = r.last
	t.Marks, t.Gaps = slices.Clone(t.Marks), slices.Clone(t.Gaps)
	return t, t.Term != 0
}

// Recent returns the traces of this node's latest takeovers, oldest first. The caller must not change them.
func (r *Recorder) Recent() []Trace {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last.Term == 0 {
		return nil
	}
	return append(slices.Clone(r.earlier), r.last)
}
