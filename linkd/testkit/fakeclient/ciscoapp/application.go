package ciscoapp

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// Options of a model application.
type Options struct {
	Name    string
	Sides   [2]string   // the addresses of side A and side B
	Pinned  func() bool // optional: while it reports true, the application does not change sides
	Version uint32      // of the protocol
	Devices []string    // whose parts in calls the switch tells
	Desktop string      // it is an agent's, at this device, and hears of nothing else; empty: it hears of all
	// PerDevice says that the switch keeps the order of one device's events only: what
	// a caller did may be told after what the called one made of it.
	PerDevice bool
	// PerParty says that each party of a call has its own ConnectionDeviceID.
	PerParty bool
	Journal  bool // keep every event of a call
	// Tap, if set, gets every message of an open session, and the number of openings so far.
	Tap    func(opening int, m Message)
	Logger hclog.Logger
	// Dial opens a connection. Nil: a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// What the guide has clients wait.
const (
	openLimit = 30 * time.Second       // for an answer to OPEN_REQ
	retry     = 500 * time.Millisecond // until the other side is tried, if one refuses
	heartbeat = 5 * time.Second
	missed    = 3 // heartbeats without an answer, until the connection is reset
	idle      = 4 * heartbeat
)

// What the application asks for.
const (
	clientEvents  = 0x1 // of its own device
	clientControl = 0x4 // it may ask for snapshots and make calls
	allEvents     = 0x10

	callEvents  = 0x7ffff // up to DEQUEUED
	agentStates = 0x3fff
	nobody      = 0xffffffff // a peripheral or a call that isn't given
)

// Application is one running model.
type Application struct {
	o       Options
	devices map[string]bool

	mu          iolock.Mutex
	conn        net.Conn // nil: it isn't open
	lost        time.Time
	peripherals map[uint32]bool // whether they are online
	calls       map[identity]*call
	agents      map[string]uint32 // their AgentState
	journal     []Entry
	report      Report
	lastNew     time.Time
	changed     chan struct{}

	invoke  uint32              // of the last request
	waiting map[uint32]*request // for an answer
}

// New makes a model; Run starts it.
func New(o Options) *Application {
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Dial == nil {
		o.Dial = (&net.Dialer{Timeout: openLimit}).DialContext
	}
	o.Logger = o.Logger.Named(o.Name)
	a := &Application{
		o: o, devices: map[string]bool{}, peripherals: map[uint32]bool{}, calls: map[identity]*call{}, agents: map[string]uint32{},
		changed: make(chan struct{}), waiting: map[uint32]*request{},
	}
	for _, d := range o.Devices {
		a.devices[d] = true
	}
	return a
}

// Run keeps a session until ctx ends, now at one side and now at the other.
func (a *Application) Run(ctx context.Context) {
	for side := 0; ctx.Err() == nil; {
		err := a.session(ctx, a.o.Sides[side])
		if ctx.Err() != nil {
			return
		}
		a.o.Logger.Info("no session", "side", a.o.Sides[side], "error", err)
		if a.o.Pinned == nil || !a.o.Pinned() {
			side = 1 - side
		}
		if errors.Is(err, errNotOpen) {
			select {
			case <-time.After(retry):
			case <-ctx.Done():
			}
		}
	}
}

var errNotOpen = errors.New("the session was not opened")

// session opens and listens until the connection ends.
func (a *Application) session(ctx context.Context, address string) error {
	conn, err := a.o.Dial(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("%w: %w", errNotOpen, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	in := bufio.NewReaderSize(conn, 64<<10)
	if err := a.begin(conn, in); err != nil {
		return fmt.Errorf("%w: %w", errNotOpen, err)
	}
	defer a.closed()
	done := make(chan struct{})
	var beating sync.WaitGroup
	defer beating.Wait()
	defer close(done)
	beating.Go(func() { a.beat(conn, done) })
	for {
		m, err := readMessage(in, a.o.Version)
		if err != nil {
			if errors.Is(err, errWrong) {
				a.update(func() { a.fault("%v", err) })
			}
			return err
		}
		if m.Name == "FAILURE_EVENT" {
			return fmt.Errorf("the server sent failure status %d", m.Numbers["StatusCode"])
		}
		a.update(func() { a.take(m) })
	}
}

// begin asks for a session.
func (a *Application) begin(conn net.Conn, in *bufio.Reader) error {
	a.mu.Lock()
	a.invoke++
	invoke := a.invoke
	a.mu.Unlock()
	services, fields := uint32(clientControl|allEvents), []Field{Text(tagClientID, a.o.Name), {Tag: tagPassword}}
	if a.o.Desktop != "" {
		services, fields = clientControl|clientEvents, append(fields, Text(tagInstrument, a.o.Desktop))
	}
	frame, err := Message{
		Name: "OPEN_REQ",
		Numbers: map[string]uint32{
			"InvokeID": invoke, "VersionNumber": a.o.Version, "IdleTimeout": uint32(idle / time.Second), "PeripheralID": nobody,
			"ServiceRequested": services, "CallMsgMask": callEvents, "AgentStateMask": agentStates,
		},
		Floating: fields,
	}.encode(a.o.Version)
	if err != nil {
		return err
	}
	if _, err := conn.Write(frame); err != nil {
		return err
	}
	_ = conn.SetReadDeadline(time.Now().Add(openLimit))
	defer conn.SetReadDeadline(time.Time{})
	m, err := readMessage(in, a.o.Version)
	if err != nil {
		return err
	}
	a.update(func() {
		a.exact(m)
		if got := m.Numbers["InvokeID"]; got != invoke {
			a.fault("%s has invoke ID %d, but OPEN_REQ had %d", m.Name, got, invoke)
		}
		if m.Name == "OPEN_CONF" {
			if granted := m.Numbers["ServiceGranted"]; granted != services {
				a.fault("services %#x were granted, but %#x were requested", granted, services)
			}
			if a.conn, a.report.Openings = conn, a.report.Openings+1; !a.lost.IsZero() {
				a.report.Away = max(a.report.Away, time.Since(a.lost))
			}
		}
	})
	if m.Name != "OPEN_CONF" {
		return fmt.Errorf("OPEN_REQ was answered by %s with status %d", m.Name, m.Numbers["StatusCode"])
	}
	a.o.Logger.Info("open", "side", conn.RemoteAddr())
	return nil
}

// closed forgets what was only good for the session: after the next opening the server tells all anew.
func (a *Application) closed() {
	a.update(func() {
		a.conn, a.lost = nil, time.Now()
		clear(a.calls)
		clear(a.peripherals)
		a.forget()
	})
}

// beat keeps the session alive, and asks again for the snapshots that were refused.
func (a *Application) beat(conn net.Conn, done <-chan struct{}) {
	tick := time.NewTicker(retry)
	defer tick.Stop()
	unanswered, last := 0, time.Now()
	for {
		select {
		case <-tick.C:
		case <-done:
			return
		}
		a.mu.Lock()
		for id, c := range a.calls {
			if c.again {
				c.again = false
				a.look(id, c.peripheral)
			}
		}
		if time.Since(last) >= heartbeat {
			if last = time.Now(); unanswered == missed {
				conn.Close()
			}
			unanswered++
			a.send(Message{Name: "HEARTBEAT_REQ"}, func(m Message) {
				if unanswered = 0; m.Name != "HEARTBEAT_CONF" {
					conn.Close() // the server is offline
				}
			})
		}
		a.mu.Unlock()
	}
}

// take takes a message of an open session.
func (a *Application) take(m Message) {
	if a.exact(m); a.o.Tap != nil {
		a.o.Tap(int(a.report.Openings), m)
	}
	peripheral, ofOne := m.Numbers["PeripheralID"]
	switch {
	case strings.HasSuffix(m.Name, "_CONF"):
		a.answered(m)
	case m.Name == "SYSTEM_EVENT":
		a.systemEvent(m)
	case m.Name == "AGENT_STATE_EVENT":
		a.agents[m.text(tagAgent)] = m.Numbers["AgentState"]
	case m.call() != "":
		if _, told := a.peripherals[peripheral]; ofOne && !told && a.o.Desktop == "" {
			a.fault("%s for peripheral %d, which was never announced", m.Name, peripheral)
		}
		subject := a.callEvent(m)
		a.report.Events++
		if m.tells() {
			return
		}
		a.lastNew = time.Now()
		if a.o.Journal {
			a.journal = append(a.journal, Entry{m.Name, m.call(), subject, a.report.Openings})
		}
	}
}

// What SYSTEM_EVENTs say.
const (
	peripheralOnline  = 3
	peripheralOffline = 4
)

func (a *Application) systemEvent(m Message) {
	switch m.Numbers["SystemEventID"] {
	case peripheralOnline:
		a.peripherals[m.Numbers["SystemEventArg1"]] = true
	case peripheralOffline:
		a.peripherals[m.Numbers["SystemEventArg1"]] = false
	}
}

func (a *Application) exact(m Message) {
	for _, c := range m.complaints(a.o.Version) {
		a.fault("%s", c)
	}
}

func (a *Application) fault(format string, args ...any) {
	a.report.FaultN++
	text := fmt.Sprintf(format, args...)
	if len(a.report.Faults) < 50 {
		a.report.Faults = append(a.report.Faults, a.o.Name+": "+text)
	}
	a.o.Logger.Warn(text)
}

func (a *Application) update(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	close(a.changed)
	a.changed = make(chan struct{})
}
