package oracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// Fidelity is how closely a client's events follow the switch's.
type Fidelity int

const (
	// Modelled events have the switch's type, subject and order.
	Modelled Fidelity = iota
	// Relayed events equal the switch's element by element.
	Relayed
)

// Verdict is the result of a review.
type Verdict struct {
	Problems []string
	Compared int  // events that equal the switch's
	Lost     bool // events were lost or reconstructed
	Notices  int  // messagesLost
	// Accept makes the next review start after these events. Call it before any further event, and only if
	// there are no problems.
	Accept func()
}

// Judge checks one client against one switch. It follows events only, never snapshots.
type Judge struct {
	// Lag is how far one monitor's events may be behind another's. A call can then have ended on one monitor
	// while it goes on at another, so IDs are compared within each review only.
	Lag time.Duration

	fidelity Fidelity
	began    time.Time
	devices  []string

	mu                       sync.Mutex
	monitors                 map[string]*monitor
	identities               identities
	pairing                  pairing
	spans                    []span
	notices                  []time.Time // of messagesLost
	noticeOn                 int         // the connection of the last one
	sentCount, receivedCount int
	// At the last check:
	checkedNotices, checkedConnection int
}

// monitor is one device's events on both sides.
type monitor struct {
	truth, belief *view                // belief: at the last check
	lives         map[string]*lifetime // of the device's connections at the switch, by call
	known         []receipt            // up to the last check, without replays
	connection    int                  // of the last event
	resumed       time.Time            // when that connection brought its first
	repeatsLogons bool                 // the switch itself sends AgentLoggedOn or AgentLoggedOff twice
	// Since the last check:
	sent     []*message
	received []receipt
}

// lifetime is the last stay of a device in a call.
type lifetime struct {
	from, to time.Time
	returned bool // after an earlier stay, whose end a client may receive late
}

// overlaps reports whether the device was in both calls at once. Either lifetime may be nil.
func (l *lifetime) overlaps(o *lifetime) bool {
	return l != nil && o != nil && !l.endedBefore(o.from) && !o.endedBefore(l.from)
}

func (l *lifetime) endedBefore(t time.Time) bool { return !l.to.IsZero() && l.to.Before(t) }

// NewJudge returns a Judge for a client that monitors devices without calls.
func NewJudge(devices []string, f Fidelity) *Judge {
	j := &Judge{
		fidelity: f, began: time.Now(), devices: devices, monitors: map[string]*monitor{},
		identities: newIdentities(), pairing: pairing{},
	}
	for _, d := range devices {
		j.monitors[d] = &monitor{truth: newView(d), belief: newView(d), lives: map[string]*lifetime{}}
	}
	return j
}

// Begin discards the events so far. The agents at the given devices are ready.
func (j *Judge) Begin(agents []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, device := range agents {
		j.monitors[device].truth.settings[agent] = "Ready"
	}
	for _, m := range j.monitors {
		m.belief, m.known, m.sent, m.received = m.truth.clone(), m.received, nil, nil
	}
	j.checkedNotices = len(j.notices)
}

// Sent takes an event that is due on a device's monitors. Its call IDs must never be reused.
func (j *Judge) Sent(device string, body []byte) {
	m := j.monitors[device]
	if m == nil {
		return
	}
	e := parseMessage(body)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.sentCount++
	j.identities.learn(device, e)
	m.send(e)
}

// Restarted notes that the switch has lost all calls and agent logons.
func (j *Judge) Restarted() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, m := range j.monitors {
		if len(m.truth.began) > 0 || m.truth.settings[agent] != "" {
			m.send(&message{name: restart, at: time.Now()})
		}
	}
}

func (m *monitor) send(e *message) {
	before := slices.Collect(maps.Keys(m.truth.began))
	if illegal := m.truth.apply(e); illegal != "" && e.setting == agent {
		m.repeatsLogons = true
	}
	m.sent = append(m.sent, e)
	for _, call := range before {
		m.lives[call].to = e.at
	}
	for call := range m.truth.began {
		if !slices.Contains(before, call) {
			m.lives[call] = &lifetime{from: e.at, returned: m.lives[call] != nil}
		}
		m.lives[call].to = time.Time{}
	}
}

// Received takes an event of the client. Its connections are numbered from 1.
func (j *Judge) Received(device string, connection int, body []byte) {
	e := parseMessage(body)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.receivedCount++
	if len(j.spans) == 0 || j.spans[len(j.spans)-1].connection != connection {
		j.spans = append(j.spans, span{connection: connection, first: e.at})
	}
	j.spans[len(j.spans)-1].last = e.at
	m := j.monitors[device]
	if m.connection != connection {
		m.connection, m.resumed = connection, e.at
	}
	m.received = append(m.received, receipt{e, len(j.notices), connection, e.at, j.noticeOn != connection || e.at.Equal(m.resumed)})
}

// MessagesLost notes that the client has received that status.
func (j *Judge) MessagesLost(connection int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.receivedCount++
	j.notices, j.noticeOn, j.identities.lastGap = append(j.notices, time.Now()), connection, time.Now()
}

// Counts returns how many events the switch has sent, and how many events and messagesLost the client has received.
func (j *Judge) Counts() (sent, received int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.sentCount, j.receivedCount
}

// Review judges the events since the last accepted verdict. None may be in flight.
func (j *Judge) Review(terms *promise.Terms, gaps Gaps) Verdict {
	j.mu.Lock()
	defer j.mu.Unlock()
	rv := reviewer{j, terms, gaps}
	v := Verdict{Notices: len(j.reports())}
	if v.Notices > 0 && !terms.AllowsReport() {
		v.Problems = append(v.Problems, "messagesLost under the promise, at "+j.clock(j.reports()[0]))
	}
	var reviews []*review
	paired := j.pairing
	for _, device := range j.devices {
		r := rv.bestReview(j.monitors[device], paired)
		reviews = append(reviews, r)
		paired = r.paired
		v.Compared += r.compared
		v.Lost = v.Lost || r.lost
		if r.problem != "" {
			v.Problems = append(v.Problems, device+": "+r.problem+j.excerpt(r.monitor, r.problemAt))
		}
	}
	if j.fidelity == Relayed && !v.Lost && j.Lag == 0 {
		v.Problems = append(v.Problems, changedIDs(reviews)...)
	} else {
		v.Problems = append(v.Problems, rv.sameIDs(reviews)...)
	}
	v.Problems = append(v.Problems, j.sameState(reviews)...)
	v.Accept = func() { j.accept(reviews, paired) }
	return v
}

// sameState checks that the events lead to the switch's calls, agent states and features.
func (j *Judge) sameState(reviews []*review) (problems []string) {
	var truth, belief []*view
	for _, r := range reviews {
		truth = append(truth, r.truth)
		belief = append(belief, r.view)
	}
	missing, stuck := difference(describe(truth), describe(belief))
	if len(missing)+len(stuck) == 0 {
		return nil
	}
	text := fmt.Sprintf("stuck or missing calls or states: only the switch has %q, only the client %q", missing, stuck)
	if i := slices.IndexFunc(reviews, func(r *review) bool { return !r.inStep() }); i >= 0 {
		text += "\n" + reviews[i].view.device + ":" + j.excerpt(reviews[i].monitor, time.Now())
	}
	return []string{text}
}

func (j *Judge) accept(reviews []*review, paired pairing) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range reviews {
		m := r.monitor
		m.belief, m.known = r.view, r.events
		m.sent, m.received = nil, nil
	}
	j.pairing = paired
	j.checkedNotices = len(j.notices)
	if len(j.spans) > 0 {
		j.checkedConnection = j.spans[len(j.spans)-1].connection
	}
}

// changedIDs checks that call IDs correspond one to one in complete relayed streams.
func changedIDs(reviews []*review) []string {
	o := Oracle{clientID: map[string]string{}, switchID: map[string]string{}}
	for _, r := range reviews {
		for got, sent := range r.matches {
			for i, id := range sent.calls {
				o.pair(r.view.device, id, got.calls[i])
			}
		}
	}
	return o.result.Problems[:min(1, len(o.result.Problems))]
}

// difference returns the items that only a has, and those that only b has, counting repeated ones.
func difference[T comparable](a, b []T) (onlyA, onlyB []T) {
	onlyB = slices.Clone(b)
	for _, item := range a {
		if i := slices.Index(onlyB, item); i >= 0 {
			onlyB = slices.Delete(onlyB, i, i+1)
		} else {
			onlyA = append(onlyA, item)
		}
	}
	return onlyA, onlyB
}

func (j *Judge) clock(t time.Time) string { return fmt.Sprintf("%.3f", t.Sub(j.began).Seconds()) }

// excerpt lists a monitor's events on both sides around a time.
func (j *Judge) excerpt(m *monitor, at time.Time) string {
	const before, after = 26, 14
	type line struct {
		at   time.Time
		text string
	}
	var lines []line
	for _, e := range m.sent {
		lines = append(lines, line{e.at, "switch    " + e.String()})
	}
	for _, r := range slices.Concat(m.known[max(0, len(m.known)-4):], m.received) {
		lines = append(lines, line{r.at, fmt.Sprintf("    client, connection %d: %s", r.connection, r.message)})
	}
	for _, t := range j.reports() {
		lines = append(lines, line{t, "    client: messagesLost"})
	}
	slices.SortStableFunc(lines, func(a, b line) int { return a.at.Compare(b.at) })
	i, _ := slices.BinarySearchFunc(lines, at, func(l line, t time.Time) int { return l.at.Compare(t) })
	var text strings.Builder
	for _, l := range lines[max(0, i-before):min(len(lines), i+after)] {
		fmt.Fprintf(&text, "\n  %9s %s", j.clock(l.at), l.text)
	}
	return text.String()
}
