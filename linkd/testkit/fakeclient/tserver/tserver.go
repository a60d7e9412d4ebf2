package tserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// Options of a model T-Server.
type Options struct {
	Name string
	// Address is the one that it connects from, if it has one of its own.
	Address string
	// Links are the addresses of its configured links, in order of preference.
	Links []string
	// HA, if set, makes it one of a pair that selects links by Priorities. The first to be made is the primary.
	HA *HA
	// Priorities has each link's priority, by its address. A higher one is preferred.
	Priorities map[string]int
	// Devices are the numbers that it monitors.
	Devices []string
	// PerDevice says that the switch keeps the order of one device's events only: what
	// a caller did may be told after what the called one made of it.
	PerDevice bool
	// Rejoins says that the switch can add a device to a call without ringing it, also to a call that it has left.
	Rejoins bool
	// Pair is shared with the T-Server beside it on one host, if there is one.
	Pair *Pair
	// Journal keeps every call event that was told, repetitions included.
	Journal bool
	// Gaps turns the checks of event order off.
	Gaps bool
	// NoSnapshots takes one snapshot per device, at the start, and relies on events from then on.
	NoSnapshots bool
	// Stays keeps an open link whatever status it reports.
	Stays bool
	// Tap, if set, gets every event as it was received, and the number of the connection.
	Tap func(device string, connection int, event []byte)
	// TapLost, if set, is called for each messagesLost, with the number of the connection.
	TapLost func(connection int)
	// Router, if set, makes it a router too.
	Router *Router
	// Patience is how long a link may say nothing before it is asked, and then before it is
	// left; 0: for ever.
	Patience time.Duration
	// Dial opens a link. Nil: TCP, from Address.
	Dial   func(ctx context.Context, address string) (net.Conn, error)
	Logger hclog.Logger
}

const (
	connectTimeout = 2 * time.Second        // of one round of opening links: T-Server's connect-tout
	retry          = 100 * time.Millisecond // between two rounds
	snapshotRetry  = time.Second            // after a refusal
)

// Pair is what two T-Servers on one host have in common: nothing tells which of them
// comes back, so one may get the monitors that the other had.
type Pair struct {
	mu    sync.Mutex
	xrefs map[string]bool
}

// had notes a device's cross reference ID, and tells whether one of the two had it before.
func (p *Pair) had(device, xref string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.xrefs == nil {
		p.xrefs = map[string]bool{}
	}
	known := p.xrefs[device+" "+xref]
	p.xrefs[device+" "+xref] = true
	return known
}

// TServer is one running model.
type TServer struct {
	o Options

	mu       iolock.Mutex
	monitors map[string]*monitor // by device
	byXref   map[string]*monitor
	journal  map[string][]Entry // by device
	report   Report
	ready    bool // all monitors are up on the present link
	link     *link
	received uint64 // call events, repetitions included
	previous string // the address of the last link, in an HA
	links    int    // so many were used
	changed  chan struct{}
	lastCall time.Time // when a call event last came; a node that is cut off is silent long before its link ends
	lastNew  time.Time // when an event came that was no repetition
}

// Entry is one call event as it was told on a device's monitor.
type Entry struct {
	Event, Subject string
	Link           int // which of the T-Server's links it came on: a new one repeats what the last may not have brought
}

// Report is what a model T-Server saw.
type Report struct {
	Events  uint64        // told and new
	Repeats uint64        // told again, inside the replay window
	Oldest  time.Duration // longest time before a lost link's last event that a repeated event was heard at
	Lost    uint64        // messagesLost told
	Faults  []string      // what an exact reader complains about; bounded
	FaultN  uint64
}

// New makes a model; Run starts it.
func New(o Options) *TServer {
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Dial == nil {
		o.Dial = dialFrom(o.Address)
	}
	t := &TServer{o: o, monitors: map[string]*monitor{}, byXref: map[string]*monitor{}, journal: map[string][]Entry{}, changed: make(chan struct{})}
	for _, d := range o.Devices {
		t.monitors[d] = newMonitor(d)
		t.monitors[d].perDevice, t.monitors[d].rejoins = o.PerDevice, o.Rejoins
	}
	if o.HA != nil {
		o.HA.join(t)
	}
	return t
}

// Run keeps an active link until ctx ends.
func (t *TServer) Run(ctx context.Context) {
	for ctx.Err() == nil {
		l, err := t.selectLink(ctx)
		if err != nil {
			select {
			case <-time.After(retry):
			case <-ctx.Done():
			}
			continue
		}
		err = t.use(ctx, l)
		l.conn.Close()
		if ctx.Err() != nil {
			return
		}
		t.o.Logger.Info("link lost", "link", l.address, "error", err)
		t.linkLost()
		if t.o.HA != nil {
			t.o.HA.demote(t)
		}
	}
}

func (t *TServer) linkLost() {
	t.update(func() {
		t.ready, t.link = false, nil
		for _, m := range t.monitors {
			if m.up {
				m.up, m.lost = false, t.lastCall
			}
		}
	})
}

// selectLink opens all links at once and takes the first that says normal; the
// others are closed, as a T-Server does.
func (t *TServer) selectLink(ctx context.Context) (*link, error) {
	if t.o.HA != nil {
		return t.selectByPriority(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	found := make(chan *link)
	var tries sync.WaitGroup
	for _, a := range t.o.Links {
		tries.Go(func() {
			l, err := openLink(ctx, t.o.Dial, a, (*link).expectNormal)
			if err != nil {
				t.o.Logger.Debug("link not usable", "link", a, "error", err)
				return
			}
			select {
			case found <- l:
			case <-ctx.Done():
				l.conn.Close()
			}
		})
	}
	go func() { tries.Wait(); close(found) }()
	l, ok := <-found
	cancel()
	for other := range found {
		other.conn.Close()
	}
	if !ok {
		return nil, errors.New("no link reports status normal")
	}
	return l, nil
}

// use monitors every device on the link and listens until it ends.
func (t *TServer) use(ctx context.Context, l *link) error {
	stop := context.AfterFunc(ctx, func() { l.conn.Close() })
	defer stop()
	if t.o.HA != nil {
		defer t.adopt(l)()
	}
	defer l.hurry(t.o.Patience)()
	t.update(func() { clear(t.byXref); t.link, t.links = l, t.links+1 })
	for _, d := range t.o.Devices {
		if err := l.request("MonitorStart", "<monitorObject><deviceObject>"+d+"</deviceObject></monitorObject><monitorType>device</monitorType>",
			func(e *element) { t.monitorStarted(l, d, e) }); err != nil {
			return err
		}
	}
	if t.o.Router != nil {
		t.register(l)
	}
	return l.read(t)
}

func (t *TServer) monitorStarted(l *link, device string, e *element) {
	xref := e.at("monitorCrossRefID").text()
	if e.name() != "MonitorStartResponse" || xref == "" {
		t.update(func() { t.fault("MonitorStart %s answered by %s %s", device, e.name(), e.at("*").text()) })
		return
	}
	var snapshot bool
	t.update(func() {
		m := t.monitors[device]
		known := t.o.Pair.had(device, xref)
		switch {
		case m.xref == xref, m.xref != "" && known:
			t.found(m.resume(m.lost))
		case m.xref == "":
			snapshot = true
		default:
			t.fault("monitor of %s had cross reference ID %s and has %s after the link came back", device, m.xref, xref)
			m.synced, snapshot = false, true
		}
		snapshot = snapshot || !m.synced // a lost link never answered
		snapshot = snapshot && (m.xref == "" || !t.o.NoSnapshots)
		m.xref, m.up = xref, true
		t.byXref[xref] = m
		t.ready = len(t.byXref) == len(t.monitors)
	})
	if snapshot {
		t.askSnapshot(l, device)
	}
}

// messagesLost has every device looked at again, those that aren't monitored yet when they are.
func (t *TServer) messagesLost(l *link) {
	var again []string
	t.update(func() {
		if t.report.Lost++; t.o.TapLost != nil {
			t.o.TapLost(t.links)
		}
		for device, m := range t.monitors {
			if m.synced = false; m.up && !t.o.NoSnapshots {
				again = append(again, device)
			}
		}
	})
	for _, device := range again {
		t.askSnapshot(l, device)
	}
}

// askSnapshot asks for a device's calls until it gets them or the link ends. After messagesLost, only
// the response to a later request counts.
func (t *TServer) askSnapshot(l *link, device string) {
	losses := func() uint64 {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.report.Lost
	}
	before := losses()
	_ = l.request("SnapshotDevice", "<snapshotObject>"+device+"</snapshotObject>", func(e *element) {
		if losses() != before && !t.o.NoSnapshots {
			return
		}
		if e.name() == "SnapshotDeviceResponse" {
			t.snapshot(device, e)
			return
		}
		t.o.Logger.Debug("no snapshot", "device", device, "answer", e.name())
		time.AfterFunc(snapshotRetry, func() { t.askSnapshot(l, device) })
	})
}

// snapshot takes an answer: it comes in order with the events, so it must say
// what they said.
func (t *TServer) snapshot(device string, e *element) {
	parts := map[string]string{}
	for _, info := range e.at("crossRefIDorSnapshotData", "snapshotData").Children {
		state := info.at("localCallState", "simpleCallState").text()
		if c := info.at("localCallState", "compoundCallState"); len(c.Children) > 0 {
			state = c.Children[0].text()
		}
		parts[info.at("connectionIdentifier", "callID").text()] = cmp.Or(state, "unknown")
	}
	t.update(func() {
		m := t.monitors[device]
		t.found(m.settled()) // the snapshot includes the events in doubt
		m.window = false     // any replay is over
		if m.synced {
			for call, state := range parts {
				if m.parts[call] != state {
					t.fault("snapshot of %s: call %s is %s, but events reported %q", device, call, state, m.parts[call])
				}
			}
			for call, state := range m.parts {
				if _, ok := parts[call]; !ok {
					t.fault("snapshot of %s: call %s is absent, but events reported %q", device, call, state)
				}
			}
		}
		m.parts, m.synced = parts, true
	})
}

// event takes one event frame.
func (t *TServer) event(e *element) {
	xref := e.at("monitorCrossRefID").text()
	h := heard{event: e.name(), local: e.at("localConnectionInfo").text()}
	if conn := connectionOf(e); conn != nil {
		h.call, h.subject = conn.at("callID").text(), conn.at("deviceID").text()
	}
	t.update(func() {
		m := t.byXref[xref]
		if m == nil {
			t.fault("%s with unknown cross reference ID %q", e.name(), xref)
			return
		}
		if t.o.Tap != nil {
			t.o.Tap(m.device, t.links, e.body)
		}
		if h.call == "" {
			t.report.Events++
			return // agent and feature events have no call
		}
		t.lastCall = time.Now()
		if t.received++; t.o.Journal {
			t.journal[m.device] = append(t.journal[m.device], Entry{Event: e.name(), Subject: h.subject, Link: t.links})
		}
		if merges(e.name()) {
			for _, c := range mergedParts(e, h, m.device) {
				t.hear(m, c)
			}
			return
		}
		t.hear(m, h)
	})
}

func (t *TServer) hear(m *monitor, h heard) {
	doubtful := len(m.doubt)
	repeats, faults := m.hear(h)
	t.found(repeats, faults)
	if repeats > 0 {
		t.report.Oldest = max(t.report.Oldest, m.lost.Sub(m.oldest))
	}
	if !m.window {
		// Not in doubt: new, with all that was wrongly taken for a repetition.
		t.report.Events += uint64(1 + doubtful - repeats)
		t.lastNew = time.Now()
	}
}

// found counts what came to light on a monitor.
func (t *TServer) found(repeats int, faults []string) {
	t.report.Repeats += uint64(repeats)
	if t.o.Gaps {
		return
	}
	for _, f := range faults {
		t.fault("%s", f)
	}
}

func (t *TServer) fault(format string, args ...any) {
	t.report.FaultN++
	if len(t.report.Faults) < 50 {
		t.report.Faults = append(t.report.Faults, fmt.Sprintf(t.o.Name+": "+format, args...))
	}
	t.o.Logger.Warn(fmt.Sprintf(format, args...))
}

func (t *TServer) update(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
	close(t.changed)
	t.changed = make(chan struct{})
}
