package anchor

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
)

// maxSpareTexts bounds the text buffers that are kept for reuse.
const maxSpareTexts = 1024

// Buffer holds the facts of a connection that is not active, and pairs its events with those in
// the Raft log. It is not safe for concurrent use.
type Buffer struct {
	// Record counts the committed events by their copies. It may be nil.
	Record *evidence.Record
	// Omissions receives the events that have no copy. It may be nil. The caller gives it the committed facts.
	Omissions *Omissions

	sw, link string
	limit    int           // of size
	lag      time.Duration // the agreement that covers a device

	streams   map[string]*stream // by device: those with a monitor on this connection
	searching map[string]*stream // those without a final anchor
	monitors  fsm.Tally          // of streams
	others    []event            // facts that have no copy in the Raft log
	routes    openRoutes
	size      int // of others, and of all streams' events on both sides
	seq       uint64
	texts     [][]byte
	// backlogged has every stream with own events, and some that no longer have any.
	backlogged []*stream
	// unreviewed has each device's last committed snapshot, until ReviewSnapshots has seen its effect.
	unreviewed map[string]*fsmpb.Fact
	// lacking is a wanted device that had no monitor on this connection at the last call of Covers.
	lacking string
	running *runningMonitors // may be nil

	stamps     stamps
	ids        *callIDs
	earlierIDs *callIDs // of the previous active link; may be nil
	round      *Round   // under way; nil: none
	lastLogged time.Time
	// reachedAt is the arrival of the newest own call event that the Raft log has too.
	reachedAt  time.Time
	mismatches uint64
	delivery   delivery
	// activeLacked is for how long rounds have shown the active link to lack an event. Its next event resets it.
	activeLacked time.Duration
	// assumesStopped is true from AssumeStopped until that event.
	assumesStopped bool

	reordered, overtaken, delayed Anomaly
}

// stamps describe the connection whose facts were last committed: its epoch and link, and the
// epochs under which the state has its monitors and call IDs.
type stamps struct {
	epoch           uint64
	link            string
	monitors, names uint64
}

// New returns a buffer for a connection of a link to sw. It is full at limit events. lag is how
// far the switch's monitors are known to lag, up to MaxLag.
func New(sw *fsm.Switch, link string, limit int, lag time.Duration) *Buffer {
	b := &Buffer{
		sw: sw.GetName(), link: link, limit: limit, lag: max(lag, MinAgreement),
		streams: make(map[string]*stream), searching: make(map[string]*stream), unreviewed: make(map[string]*fsmpb.Fact),
	}
	b.follow(sw)
	return b
}

// SetLag replaces the lag of New. A longer one voids the bounds that rest on the shorter.
func (b *Buffer) SetLag(lag time.Duration) {
	if lag > b.lag {
		for _, s := range b.searching {
			s.search.bounds, s.search.witnessed = lagBounds{}, nil
		}
	}
	b.lag = max(lag, MinAgreement)
}

func (b *Buffer) follow(sw *fsm.Switch) {
	b.stamps = stamps{epoch: sw.GetEpoch(), link: sw.GetLink(), monitors: fsm.MonitorEpoch(sw), names: fsm.NameEpoch(sw)}
}

// Add takes the next fact of the standby's connection.
func (b *Buffer) Add(f *fsmpb.Fact) {
	b.seq++
	e := event{At: time.Now(), Device: evidence.Device(f), fact: f, seq: b.seq}
	switch status := f.GetStatus().GetStatus(); {
	case e.Device != "":
		b.routes.noteEvent(f.GetCall(), e.Device)
		b.addEvent(e)
	case f.GetRouteRequested() != nil:
		b.routes.open(e)
	case f.GetRouteEnded() != nil:
		b.routes.noteProgress(f.GetRouteEnded())
	case f.GetMonitor() != nil:
		b.setMonitor(f)
	case status == fsm.StatusEnabled, status == fsm.StatusDisabled: // the monitors are gone
		b.Forget()
		b.monitors = fsm.Tally{}
		clear(b.streams)
		clear(b.searching)
	case f.GetLost().GetDevice() != "":
		b.restart(f.GetLost().Device)
	case status == fsm.StatusMessagesLost, f.GetLost() != nil:
		b.Forget()
	case f.GetStatus() == nil: // the claim commits the present status
		b.others = append(b.others, e)
		b.size++
	}
}

// AddUnread is Add for an event that has not been parsed. It reports false if it needs the fact.
func (b *Buffer) AddUnread(u driver.RawEvent) bool {
	if s := b.streams[u.Device]; s == nil || s.search != nil || len(b.routes[u.Device]) > 0 {
		return false
	}
	var text []byte
	if n := len(b.texts); n > 0 {
		text, b.texts = b.texts[n-1], b.texts[:n-1]
	}
	u.Text = append(text, u.Text...)
	b.seq++
	b.addEvent(event{RawEvent: u, seq: b.seq})
	return true
}

func (b *Buffer) addEvent(e event) {
	if s := b.streams[e.Device]; s != nil {
		b.noteArrival(e.Device, s)
		s.own = append(s.own, e)
		b.noteBacklog(s)
		b.size++
		b.advance(e.Device, s, e.fact)
		b.recordIfIsolated(s)
	}
}

func (b *Buffer) setMonitor(f *fsmpb.Fact) {
	m := f.GetMonitor()
	if s := b.streams[m.Device]; s != nil {
		was := s.monitor.GetMonitor()
		if m.Up && bytes.Equal(was.Data, m.Data) {
			return
		}
		b.discard(s, len(s.own), len(s.logged))
		s.dueSince = time.Time{}
		b.monitors.Remove(was.Device, was.Data)
		delete(b.streams, m.Device)
		delete(b.searching, m.Device)
	}
	if m.Up {
		b.monitors.Add(m.Device, m.Data)
		b.streams[m.Device] = &stream{monitor: f, overdue: b.delivery.eventless}
		b.restart(m.Device)
	}
}

// Commit takes the next fact of the switch that the state machine has applied; nil if the state
// was replaced by a Raft snapshot.
func (b *Buffer) Commit(f *fsmpb.Fact) {
	if f == nil {
		b.stamps = stamps{}
		b.Forget()
		return
	}
	if f.Epoch != b.stamps.epoch {
		b.stamps = stamps{epoch: f.Epoch, link: f.Link, monitors: f.Epoch, names: f.Epoch}
	}
	switch body := f.Body.(type) {
	case *fsmpb.Fact_Inheritance:
		if h := body.Inheritance; fsm.Inherits(h, f.Ordinal) {
			b.stamps.monitors, b.stamps.names = cmp.Or(h.MonitorEpoch, f.Epoch), cmp.Or(h.NameEpoch, f.Epoch)
		}
	case *fsmpb.Fact_Probe:
		b.probed(body.Probe.Round)
	case *fsmpb.Fact_DeviceSnapshot:
		b.noteSnapshot(f)
	case *fsmpb.Fact_Monitor:
		if m := body.Monitor; !m.Unanswered && (!m.Stood || m.Incomplete) {
			b.restart(m.Device)
		}
	case *fsmpb.Fact_Lost:
		if body.Lost.Device == "" {
			b.Forget()
		} else if !body.Lost.Unrepaired {
			b.restart(body.Lost.Device)
		}
	case *fsmpb.Fact_Status:
		if body.Status.Status == fsm.StatusMessagesLost {
			b.Forget()
		}
	default:
		b.commitEvent(f)
	}
}

func (b *Buffer) commitEvent(f *fsmpb.Fact) {
	device := evidence.Device(f)
	if device != "" {
		b.lastLogged = time.Now()
		b.activeLacked, b.assumesStopped = 0, false
	}
	s := b.streams[device]
	if s == nil {
		return
	}
	if b.Full() { // the standby's connection has stalled
		b.Forget()
	}
	if changesConnection(f) {
		s.lastChange = f
	}
	b.expectCopy(s, f)
	if s.overdue {
		b.Record.Mismatch(f, nil)
		s.keepUnpaired(f)
		return
	}
	s.logged = append(s.logged, f)
	b.size++
	b.advance(device, s, f)
}

// advance evaluates a stream after event f was added to either side.
func (b *Buffer) advance(device string, s *stream, f *fsmpb.Fact) {
	q, ids := s.search, b.callIDs()
	if q == nil {
		b.pair(device, s)
		return
	}
	if own, logged, ok := s.uniquePair(f, ids); ok {
		b.noteIfDelayed(device, s, logged-own)
		b.settle(device, s, logged-own)
		return
	}
	if q.found && s.lastPairDiffers(q.offset, ids) {
		q.refute()
	}
	if q.bounds.found && s.lastPairDiffers(q.bounds.offset, ids) {
		q.bounds.found = false
	}
}

// settle makes an offset final. Pairs up to the last one that differs are discarded.
func (b *Buffer) settle(device string, s *stream, offset int) {
	b.noteWrongOffset(device, s.search.agreedBeside(offset))
	from, to := s.overlap(offset)
	for i := from; i < to; i++ {
		if !evidence.Same(s.logged[i+offset], s.own[i].fact) {
			from = i + 1
		}
	}
	b.recordUnpaired(s.own[:from], s.logged[:from+offset])
	b.discard(s, from, from+offset)
	s.search, s.unpaired, s.settledAt = nil, nil, time.Now()
	delete(b.searching, device)
	b.pair(device, s)
}

// pair cancels the copies at the head of an anchored stream. A pair that differs removes the anchor.
func (b *Buffer) pair(device string, s *stream) {
	for ids := b.callIDs(); len(s.own) > 0 && len(s.logged) > 0; {
		e, logged := &s.own[0], s.logged[0]
		own := logged // if both have the same text
		if e.fact != nil || e.Sum != logged.TextSum {
			if own = e.parse(); own == nil {
				b.discard(s, 1, 0)
				continue
			}
			if !ids.copies(logged, own) {
				b.mismatches++
				b.Record.Mismatch(logged, own)
				b.noteReordered(device)
				b.recordMismatch(s)
				s.keepUnpaired(logged)
				ids.forget(logged.GetCall().GetSubject().GetCall())
				b.discard(s, 1, 1)
				b.startSearch(device, s)
				return
			}
		}
		b.Record.Match()
		if logged.GetCall() != nil && e.At.After(b.reachedAt) {
			b.reachedAt = e.At
		}
		ids.learn(logged, own)
		b.delivery.matched = position{logged.Epoch, logged.Ordinal}
		b.discard(s, 1, 1)
	}
}

// parse returns the event's fact; nil if the driver has no use for the event.
func (e *event) parse() *fsmpb.Fact {
	if e.fact == nil {
		e.fact = e.Parser.Parse(e.Device, e.Text)
		driver.MarkReceived(e.At, e.fact)
		if e.fact != nil && e.fact.Verbatim.GetSecret() == nil && e.fact.GetCall().GetType() != fsmpb.EventType_DIGITS_DIALED {
			e.fact.TextSum = e.Sum // a checksum would give a short secret away
		}
	}
	return e.fact
}

// parseAll parses a stream's own events, and drops those without a fact.
func (b *Buffer) parseAll(s *stream) {
	n := len(s.own)
	for i := range s.own {
		s.own[i].parse()
	}
	s.own = slices.DeleteFunc(s.own, func(e event) bool { return e.fact == nil })
	b.size -= n - len(s.own)
}

// discard drops the first events of both sides.
func (b *Buffer) discard(s *stream, own, logged int) {
	for _, e := range s.own[:own] {
		if e.Text != nil && len(b.texts) < maxSpareTexts {
			b.texts = append(b.texts, e.Text[:0])
		}
	}
	s.own, s.logged = dropFirst(s.own, own), dropFirst(s.logged, logged)
	b.size -= own + logged
}

// dropFirst removes n elements in constant time each. An emptied list reuses its last element.
func dropFirst[T any](list []T, n int) []T {
	clear(list[:n])
	if n > 0 && n == len(list) {
		return list[n-1 : n-1]
	}
	return list[n:]
}

func (b *Buffer) startSearch(device string, s *stream) {
	b.parseAll(s)
	s.dueSince = time.Time{}
	s.search, b.searching[device] = new(search), s
}

// restart drops a device's anchor and events.
func (b *Buffer) restart(device string) {
	if s := b.streams[device]; s != nil {
		s.started = time.Now()
		s.keepUnpaired(s.logged...)
		b.discard(s, len(s.own), len(s.logged))
		b.startSearch(device, s)
	}
}

// Forget drops all anchors and events.
func (b *Buffer) Forget() {
	for device := range b.streams {
		b.restart(device)
	}
	b.others, b.routes, b.size = nil, nil, 0
	if !b.delivery.eventless {
		b.delivery.missed = missedRun{}
	}
}

// Full reports whether the buffer has reached its limit.
func (b *Buffer) Full() bool { return b.size >= b.limit }

// Mismatches counts the pairs that differed.
func (b *Buffer) Mismatches() uint64 { return b.mismatches }

// Monitors reports whether the connection has a monitor on a device, or on any if device is empty.
func (b *Buffer) Monitors(device string) bool {
	return b.streams[device] != nil || device == "" && len(b.streams) > 0
}
