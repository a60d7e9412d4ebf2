package cstalink

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/csta"
)

// pulse is what is known of how the switch does: the status that it told, whether it
// answers, and whether it lost what it had to say.
type pulse struct {
	*wire
	monitors  *monitors
	routers   *routers
	snapshots *snapshots

	began  time.Time
	heard  atomic.Int64 // last frame, after began
	asks   atomic.Int64 // the first question since then, if it is later
	lively atomic.Bool  // events came since the last question

	tells      bool            // it told its status when it was asked
	device     bool            // it doesn't: it is asked about a device
	missed     bool            // it left a question unanswered, and has not spoken since
	unanswered map[string]bool // services of which it left a client's last request unanswered
	polled     bool            // status is from a response, which may have overtaken the switch's own report of it
	lost       time.Time       // when events were last taken for lost

	mu     sync.Mutex
	status string
	news   chan struct{} // closed when status changes
	spoke  chan struct{} // closed at the first status
}

func newPulse(w *wire, m *monitors, r *routers, s *snapshots) *pulse {
	return &pulse{
		wire: w, monitors: m, routers: r, snapshots: s, began: time.Now(), unanswered: make(map[string]bool),
		news: make(chan struct{}), spoke: make(chan struct{}),
	}
}

// Status implements driver.Conn.
func (p *pulse) Status() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.status
}

// StatusChanged implements driver.Conn.
func (p *pulse) StatusChanged() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.news
}

// Usable implements driver.Conn: the switch does its work as it says itself.
func (p *pulse) Usable() bool {
	s := csta.SystemStatusValue(p.Status())
	return p.Err() == nil && s != csta.StatusDisabled && s != csta.StatusInitializing
}

// setStatus notes the switch's status. An empty one is a heartbeat, and messages
// are lost at a moment: what the switch said before still stands.
func (p *pulse) setStatus(s string) {
	if s == "" {
		return
	}
	s = strings.Clone(s)
	is := csta.SystemStatusValue(s)
	p.mu.Lock()
	was := p.status
	if is != csta.StatusMessagesLost || was == "" {
		p.status = s
		p.Overload(is == csta.StatusOverloadReached)
	}
	if was == "" {
		close(p.spoke)
	}
	if was != s {
		close(p.news)
		p.news = make(chan struct{})
	}
	p.mu.Unlock()
	polled := p.polled
	if p.polled = false; was == s && is == csta.StatusEnabled && !polled {
		// Another restart. The state machine would take the same status for a heartbeat.
		was = string(csta.StatusNormal)
		p.Tell(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: was}}})
	}
	if was != s && is != csta.StatusNormal {
		clear(p.snapshots.detailed) // events may be missing since those snapshots
	}
	if was != s && (is == csta.StatusEnabled || is == csta.StatusDisabled) {
		// After a restart no monitor is outstanding (ECMA-269, SystemStatus).
		p.monitors.Forget()
		p.routers.forget()
		p.sessionDevices.forgetAll()
	}
	p.Tell(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: s}}})
}

// question asks the switch whether it is there, and for its status. Any answer
// proves that it is. Some switches don't know RequestSystemStatus: they refuse it,
// perhaps past the events that they still have to send, or say nothing. Those are
// asked about a device, which every switch knows, and whose answer has its place
// among the events.
type question struct {
	*pulse
	passed func()
	other  driver.Timer // asks in the other way
	over   bool
}

// AskStatus implements driver.Conn. The answer is taken like a status that the switch
// tells by itself.
func (p *pulse) AskStatus(passed func()) {
	q := &question{pulse: p, passed: passed}
	q.put(func() (m csta.Message, err error) {
		p.InTurn(func() { m = q.first() })
		return m, nil
	})
}

// first is the message to begin with.
func (q *question) first() csta.Message {
	if q.asks.Load() <= q.heard.Load() {
		q.asks.Store(max(q.now(), q.heard.Load()+1))
	}
	if q.device {
		if m := q.aboutDevice(); m != nil {
			return m
		}
	}
	if !q.tells {
		q.other = q.After(statusWait, func() {
			q.InTurn(func() {
				if !q.over {
					q.askDevice()
				}
			})
		})
	}
	return new(csta.RequestSystemStatus)
}

func (q *question) put(build func() (csta.Message, error)) {
	q.ask(&request{class: driver.Urgent, build: build, answered: q.answer, late: func(m csta.Message) {
		q.missed = false // it was slow: nothing was lost
		q.answer(m, nil)
	}})
}

// askDevice asks in the other way, if there is a device to ask about.
func (q *question) askDevice() bool {
	m := q.aboutDevice()
	if m != nil {
		q.put(just(m))
	}
	return m != nil
}

// answer takes what came of the question.
func (q *question) answer(m csta.Message, err error) {
	switch m := m.(type) {
	case *csta.RequestSystemStatusResponse:
		q.tells, q.device = true, false
		if string(m.SystemStatus) != q.Status() {
			q.setStatus(string(m.SystemStatus))
			q.polled = true
		}
	case *csta.CSTAErrorCode:
		if !q.device && !q.tells {
			q.device = true
			q.other.Stop()
			if !q.over && q.askDevice() {
				return
			}
		}
	case *csta.SnapshotDeviceResponse:
		q.device = !q.tells
		if ref := m.CrossRefIDorSnapshotData.ServiceCrossRefID; ref != "" {
			q.snapshots.dropSegments(ref)
		}
	default:
		if errors.Is(err, driver.ErrTimeout) && !q.over {
			q.tells = false
			q.misses(q.asks.Load())
		}
	}
	if err == nil && q.Status() == "" {
		q.setStatus(string(csta.StatusNormal)) // it does its work and has no word for it
	}
	if !q.over && q.passed != nil {
		q.passed()
	}
	q.over = true
	q.other.Stop()
}

// aboutDevice asks about a device: one that is monitored, if there is any, each time another
// one. It is nil if none is known.
func (p *pulse) aboutDevice() csta.Message {
	d := p.monitors.Some()
	if d == "" && p.o.Device != nil {
		d = p.o.Device()
	}
	if d == "" {
		return nil
	}
	return &csta.SnapshotDevice{SnapshotObject: csta.DeviceID{Value: d}}
}

// misses notes that the switch left unanswered what it was asked at a time.
func (p *pulse) misses(asked int64) {
	p.missed = true
	if asked <= p.heard.Load() {
		p.comesBack() // it has been for a while
	}
}

// missesRequest notes whether the switch answered a client's request in time. One that
// it didn't is as good as a question, but for those from before the last loss, and those
// for a service that it goes on ignoring.
func (p *pulse) missesRequest(r *request, missed bool) {
	before := p.unanswered[r.service]
	p.unanswered[r.service] = missed
	if missed && !before && r.at.After(p.lost) {
		p.misses(int64(r.at.Sub(p.began)) + 1) // later than what it was written after
	}
}

// comesBack is for when the switch speaks after it left a question unanswered. It
// didn't get it, or didn't send the answer: events may have gone the same way.
func (p *pulse) comesBack() {
	p.missed, p.lost = false, time.Now()
	p.snapshots.doubt()
	p.log.Warn("the switch responds again after a silence: events may be lost")
	p.Tell(driver.LostFact("", "the switch did not respond to a keepalive"))
}

func (p *pulse) now() int64 { return int64(time.Since(p.began)) }

// slowAnswer is how long an answer may take before operators hear of a silence.
const slowAnswer = 2 * time.Second

// silent is for how long the switch has said nothing although it was asked; 0: it
// answers, or has time to.
func (p *pulse) silent() time.Duration {
	asked, heard, now := p.asks.Load(), p.heard.Load(), p.now()
	if asked <= heard || time.Duration(now-asked) < slowAnswer {
		return 0
	}
	return time.Duration(now - heard)
}

// lull is the silence after events in which a switch is asked without waiting for the
// keepalive: if it hangs and loses what it has to say, only the missing answer shows it.
const lull = time.Second

// mind asks a silent switch for its status, and gives up on one that stays silent.
func (p *pulse) mind() {
	asked, heard := 0, int64(0) // how many keepalives this silence has had, since when
	for wait := min(p.o.Keepalive, lull); p.Pause(wait); {
		now := p.heard.Load()
		idle := time.Duration(p.now() - now)
		if p.Busy() != 0 {
			idle = 0 // it is we who are slow
		}
		if now != heard {
			heard, asked = now, 0
		}
		due := int(idle / p.o.Keepalive)
		if due > p.o.KeepaliveMisses {
			p.End(driver.ErrSilent)
			return
		}
		if due > asked || idle >= lull && p.lively.Load() {
			asked = due
			p.lively.Store(false)
			p.AskStatus(nil)
		}
		wait = min(lull-idle%lull, p.o.Keepalive-idle%p.o.Keepalive)
	}
}
