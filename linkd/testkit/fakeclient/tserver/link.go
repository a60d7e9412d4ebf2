package tserver

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/transport/lib/iolock"
)

// namespace is that of the CSTA edition that the model speaks.
const namespace = "http://www.ecma-international.org/standards/ecma-323/csta/ed4"

// link is one open connection to a CSTA listener.
type link struct {
	address string
	conn    net.Conn
	in      *bufio.Reader
	heard   atomic.Bool // something, since hurry last looked

	mu      iolock.Mutex
	last    int                       // invoke ID of a request
	waiting map[string]func(*element) // by invoke ID
}

// dialFrom dials over TCP from a local IP address, or from any if that is empty.
func dialFrom(ip string) func(context.Context, string) (net.Conn, error) {
	var d net.Dialer
	if ip != "" {
		d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(ip)}
	}
	return func(ctx context.Context, address string) (net.Conn, error) { return d.DialContext(ctx, "tcp", address) }
}

// openLink connects and goes through the implicit association: the server says
// SystemStatus first. greet reads that.
func openLink(ctx context.Context, dial func(context.Context, string) (net.Conn, error), address string, greet func(*link) error) (*link, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	l := &link{address: address, conn: conn, in: bufio.NewReaderSize(conn, 64<<10), waiting: map[string]func(*element){}}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	err = greet(l)
	if err == nil {
		err = l.registerForStatus()
	}
	if !stop() || err != nil {
		conn.Close()
		return nil, errors.Join(err, context.Cause(ctx))
	}
	return l, nil
}

var errNotNormal = errors.New("the link reports system status")

// awaitNormal reads each status until one is normal.
func (l *link) awaitNormal() error {
	for {
		err := l.expectNormal()
		if !errors.Is(err, errNotNormal) {
			return err
		}
	}
}

// expectNormal reads one status, and fails unless that is normal.
func (l *link) expectNormal() error {
	invoke, e, err := readFrame(l.in)
	if err != nil {
		return err
	}
	if e.name() != "SystemStatus" {
		return fmt.Errorf("received %s, but expected SystemStatus first", e.name())
	}
	if err := l.respond(invoke, "SystemStatusResponse"); err != nil {
		return err
	}
	if s := e.at("systemStatus").text(); s != "normal" {
		return fmt.Errorf("%w %s", errNotNormal, s)
	}
	return nil
}

func (l *link) registerForStatus() error {
	if err := l.request("SystemRegister", "<requestTypes><systemStatus>true</systemStatus><requestSystemStatus>false</requestSystemStatus></requestTypes>", nil); err != nil {
		return err
	}
	for {
		_, e, err := readFrame(l.in)
		if err != nil || e.name() == "SystemRegisterResponse" || e.name() == "CSTAErrorCode" {
			return err
		}
		if s := e.at("systemStatus").text(); e.name() == "SystemStatus" && s == "disabled" { // it overtook the response
			return fmt.Errorf("the link reports system status %s", s)
		}
	}
}

// invokeIDs is how many requests can be outstanding. An ID is reused only after its response.
const invokeIDs = 8999

// request sends a request; answer is called by the reader with the response.
func (l *link) request(name, children string, answer func(*element)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) >= invokeIDs {
		return fmt.Errorf("%s: all %d invoke IDs are in use", name, invokeIDs)
	}
	var invoke string
	for invoke == "" || l.waiting[invoke] != nil {
		l.last = l.last%invokeIDs + 1
		invoke = fmt.Sprintf("%04d", l.last)
	}
	if answer != nil {
		l.waiting[invoke] = answer
	}
	return l.write(invoke, name, children)
}

func (l *link) respond(invoke, name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.write(invoke, name, "")
}

// write is called with the lock held.
func (l *link) write(invoke, name, children string) error {
	_, err := l.conn.Write(frame(invoke, `<?xml version="1.0" encoding="UTF-8"?><`+name+` xmlns="`+namespace+`">`+children+`</`+name+`>`))
	return err
}

// hurry closes a link that says nothing though it was asked, until stop is called.
func (l *link) hurry(patience time.Duration) (stop func()) {
	if patience == 0 {
		return func() {}
	}
	done, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		tick := time.NewTicker(patience)
		defer tick.Stop()
		for asked := false; ; {
			select {
			case <-tick.C:
			case <-done:
				return
			}
			switch {
			case l.heard.Swap(false):
				asked = false
			case asked:
				l.conn.Close()
				return
			default:
				asked = l.request("RequestSystemStatus", "", nil) == nil
			}
		}
	}()
	return func() { close(done); <-over }
}

// read hands out what comes until the connection ends or the link is no longer
// normal.
func (l *link) read(t *TServer) error {
	for {
		invoke, e, err := readFrame(l.in)
		if err != nil {
			return err
		}
		l.heard.Store(true)
		switch {
		case invoke == "9999":
			t.event(e)
		case e.name() == "RouteRequest":
			t.route(l, e)
		case e.name() == "RouteRegisterAbort":
			t.register(l)
		case e.name() == "RouteEnd", e.name() == "ReRoute", e.name() == "RouteUsed": // their invoke IDs are the server's
		case e.name() == "SystemStatus":
			if err := l.respond(invoke, "SystemStatusResponse"); err != nil {
				return err
			}
			switch s := e.at("systemStatus").text(); s {
			case "messagesLost":
				t.messagesLost(l)
			case "disabled", "initializing", "partiallyDisabled":
				if !t.o.Stays {
					return fmt.Errorf("the link reports system status %s", s)
				}
			}
		default:
			l.mu.Lock()
			answer := l.waiting[invoke]
			delete(l.waiting, invoke)
			l.mu.Unlock()
			if answer != nil {
				answer(e)
			}
		}
	}
}
