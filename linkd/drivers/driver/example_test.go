package driver_test

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// The toy switch has a protocol of lines. A request begins with a number, which its response repeats:
//
//	1 PING                 1 OK
//	2 MONITOR 1000         2 OK
//	3 UNMONITOR 1000       3 OK
//	4 RINGING 1000         4 OK c7 c9      (the calls that ring at the device)
//	5 CLEAR 1000 c7        5 ERROR
//
// An event begins with an asterisk: "* DELIVERED 1000 c7" or "* CLEARED 1000 c7".
var toyProtocol = driver.Protocol{Name: "toy", Open: openToy}

type toyConn struct {
	*driver.Base
	*driver.Monitors
	link   *driver.Link
	socket net.Conn

	// The event lock guards lastID and pending.
	lastID  int
	pending map[string]responseHandler
}

// responseHandler receives the words of a response, or an error. It runs with the event lock held.
type responseHandler func(words []string, err error)

func openToy(ctx context.Context, l *driver.Link) (driver.Conn, error) {
	socket, err := l.Dial(ctx, l.Address)
	if err != nil {
		return nil, err
	}
	c := &toyConn{
		Base: driver.NewBase(l.Limits), Monitors: driver.NewMonitors(),
		link: l, socket: socket, pending: make(map[string]responseHandler),
	}
	context.AfterFunc(c.Context(), func() { _ = socket.Close() })
	c.Go(c.read)
	c.Go(c.ServeQueue)
	c.Go(func() {
		for range c.Every(time.Second) {
			c.RequestStatus(nil)
		}
	})
	return c, nil
}

func (c *toyConn) Close() {
	c.End(driver.ErrClosed)
	c.Wait()
}

// read handles the switch's messages in order. When the connection ends, it fails the pending requests.
func (c *toyConn) read() {
	lines := bufio.NewScanner(c.socket)
	for lines.Scan() {
		c.HandleMessage(func() { c.dispatch(strings.Fields(lines.Text())) })
	}
	c.End(io.ErrUnexpectedEOF)
	c.WithEventLock(func() {
		for id := range c.pending {
			c.complete(id, nil, driver.ErrTimeout)
		}
	})
}

func (c *toyConn) dispatch(words []string) {
	switch {
	case len(words) == 4 && words[0] == "*":
		c.Emit(toyEvent(words[1], words[2], words[3]))
	case len(words) >= 2 && c.pending[words[0]] != nil:
		c.complete(words[0], words[1:], nil)
	default:
		c.link.CountAnomaly("unknown message")
	}
}

func (c *toyConn) complete(id string, words []string, err error) {
	handle := c.pending[id]
	delete(c.pending, id)
	handle(words, err)
}

// toyEvent returns the fact of an event, or nil if the event is unknown.
func toyEvent(name, device, call string) *fsmpb.Fact {
	e := &fsmpb.CallEvent{
		Via:      device, // The monitor of this device has reported the event.
		Subject:  &fsmpb.SwitchConn{Call: call, Device: device},
		Device:   &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device},
		HasLocal: true,
	}
	switch name {
	case "DELIVERED":
		e.Type, e.Local = fsmpb.EventType_DELIVERED, fsmpb.ConnectionState_ALERTING
	case "CLEARED":
		e.Type, e.Local = fsmpb.EventType_CONNECTION_CLEARED, fsmpb.ConnectionState_NULL
	default:
		return nil
	}
	return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
}

// send queues a request. build returns its text just before it is sent, and handle is called exactly once.
// Both run with the event lock held. A missing response ends the connection, so that none arrives late.
func (c *toyConn) send(priority driver.Priority, build func() (string, error), handle responseHandler) {
	run := func() {
		var line string
		c.WithEventLock(func() { line = c.register(priority, build, handle) })
		if line == "" {
			return
		}
		_ = c.socket.SetWriteDeadline(time.Now().Add(c.link.WriteTimeout))
		if _, err := fmt.Fprintln(c.socket, line); err != nil {
			c.End(err)
		}
	}
	c.Enqueue(priority, run, func(err error) { handle(nil, err) })
}

// register makes a request pending and returns its line. It returns "" if the request must not be sent.
func (c *toyConn) register(priority driver.Priority, build func() (string, error), handle responseHandler) string {
	text, err := build()
	if c.Err() != nil {
		err = driver.ErrNotSent
	}
	if err != nil {
		c.Release(priority)
		handle(nil, err)
		return ""
	}
	c.lastID++
	id := strconv.Itoa(c.lastID)
	timeout := c.AwaitResponse(c.link.RequestTimeout, func() { c.End(driver.ErrSilent) })
	c.pending[id] = func(words []string, err error) {
		timeout.Stop()
		c.Release(priority)
		handle(words, err)
	}
	c.CountRequest()
	return id + " " + text
}

func fixed(text string) func() (string, error) {
	return func() (string, error) { return text, nil }
}

func (c *toyConn) RequestStatus(done func()) {
	c.send(driver.PriorityUrgent, fixed("PING"), func([]string, error) {
		if done != nil {
			done()
		}
	})
}

func (c *toyConn) StartMonitor(device string, done func(answered bool)) {
	if c.AddWaiter(device, done) {
		return
	}
	if c.HasMonitor(device) {
		c.WithEventLock(func() { c.monitorStarted(device, true) })
		return
	}
	c.send(driver.PriorityMonitor, fixed("MONITOR "+device), func(words []string, err error) {
		if err != nil {
			c.NotifyWaiters(device, false)
			return
		}
		c.monitorStarted(device, words[0] == "OK")
	})
}

func (c *toyConn) monitorStarted(device string, up bool) {
	result := &fsmpb.UpstreamMonitor{Device: device, Up: up}
	if up {
		c.Put(device, device) // The toy switch has no IDs for its monitors.
	} else {
		result.Category, result.Value = "operation", "invalidDeviceID"
	}
	c.Emit(driver.MonitorFact(result))
	c.NotifyWaiters(device, true)
}

func (c *toyConn) StopMonitor(device string, done func()) {
	c.send(driver.PriorityMonitor, fixed("UNMONITOR "+device), func([]string, error) {
		c.Remove(device)
		c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
		done()
	})
}

func (c *toyConn) Snapshot(device string, _ driver.SnapshotOptions, done func(ok bool)) {
	snapshot := &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true}
	build := func() (string, error) {
		snapshot.Began = c.LastOrdinal()
		return "RINGING " + device, nil
	}
	c.send(driver.PrioritySnapshot, build, func(words []string, err error) {
		if err != nil || words[0] != "OK" {
			done(false)
			return
		}
		for _, call := range words[1:] {
			snapshot.Calls = append(snapshot.Calls, &fsmpb.SnapshotCall{Call: call, State: fsmpb.ConnectionState_ALERTING})
		}
		c.Emit(driver.SnapshotFact(snapshot))
		done(true)
	})
}

func (c *toyConn) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error)) {
	refuse := func(value string) {
		c.Emit(driver.OutcomeFact(&fsmpb.Outcome{
			Intent: intent, Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: value,
		}))
		done(nil)
	}
	build := func() (string, error) {
		r, err := prepare()
		switch {
		case err != nil:
			return "", err
		case r.Params.Service != fsmpb.Service_CLEAR_CONNECTION:
			return "", errors.ErrUnsupported
		}
		// A real driver must escape these values, or reject those that its protocol cannot carry.
		return "CLEAR " + r.First.Device + " " + r.First.Call, nil
	}
	c.send(driver.PriorityClient, build, func(words []string, err error) {
		switch {
		case errors.Is(err, errors.ErrUnsupported):
			refuse("serviceNotSupported")
		case err != nil:
			done(err)
		case words[0] != "OK":
			refuse("invalidConnectionID")
		default:
			c.Emit(driver.OutcomeFact(&fsmpb.Outcome{Intent: intent, Result: fsmpb.OutcomeResult_DONE}))
			done(nil)
		}
	})
}

// This example is a minimal driver for a toy switch. The function plays the part of package links.
func Example() {
	conn, err := toyProtocol.Open(context.Background(), &driver.Link{
		Dial: dialToySwitch, State: driver.EmptyState{}, CountAnomaly: func(string) {},
		RequestTimeout: time.Minute, WriteTimeout: time.Minute, MaxOutstanding: 4,
	})
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	conn.SetSink(new(printer))

	done := make(chan bool, 1)
	conn.StartMonitor("1000", func(answered bool) { done <- answered })
	<-done
	conn.Snapshot("1000", driver.SnapshotOptions{}, func(ok bool) { done <- ok })
	<-done
	for i, service := range []fsmpb.Service{fsmpb.Service_HOLD_CALL, fsmpb.Service_CLEAR_CONNECTION} {
		request := &driver.Request{Params: &fsmpb.Request{Service: service}, First: &fsmpb.SwitchConn{Call: "c7", Device: "1000"}}
		conn.Execute(uint64(i+1), func() (*driver.Request, error) { return request, nil }, func(err error) { done <- err == nil })
		<-done
	}
	conn.RequestStatus(func() { done <- true })
	<-done
	// Output:
	// monitor on 1000 is up: true
	// DELIVERED c7 at 1000
	// snapshot of 1000: 1 call
	// intent 1: REFUSED
	// intent 2: DONE
	// CONNECTION_CLEARED c7 at 1000
}

// dialToySwitch connects to a switch at which a call rings as soon as its device is monitored.
func dialToySwitch(context.Context, string) (net.Conn, error) {
	replies := map[string]string{
		"PING":          "OK",
		"MONITOR 1000":  "OK\n* DELIVERED 1000 c7",
		"RINGING 1000":  "OK c7",
		"CLEAR 1000 c7": "OK\n* CLEARED 1000 c7",
	}
	near, far := net.Pipe()
	go func() {
		for lines := bufio.NewScanner(far); lines.Scan(); {
			id, request, _ := strings.Cut(lines.Text(), " ")
			_, _ = fmt.Fprintln(far, id, cmp.Or(replies[request], "ERROR"))
		}
	}()
	return near, nil
}

// printer is a driver.Sink that prints each fact.
type printer struct{ ordinal uint64 }

func (p *printer) LastOrdinal() uint64             { return p.ordinal }
func (*printer) SubmitRaw(driver.RawEvent) bool    { return false }
func (*printer) AfterApplied(f func(applied bool)) { f(true) }

func (p *printer) Submit(f *fsmpb.Fact) {
	p.ordinal++
	switch body := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		fmt.Println("monitor on", body.Monitor.Device, "is up:", body.Monitor.Up)
	case *fsmpb.Fact_Call:
		fmt.Println(body.Call.Type, body.Call.Subject.Call, "at", body.Call.Via)
	case *fsmpb.Fact_DeviceSnapshot:
		fmt.Printf("snapshot of %s: %d call\n", body.DeviceSnapshot.Device, len(body.DeviceSnapshot.Calls))
	case *fsmpb.Fact_Outcome:
		fmt.Printf("intent %d: %s\n", body.Outcome.Intent, body.Outcome.Result)
	}
}
