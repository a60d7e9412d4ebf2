package servers

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Connection is a driver's connection to one server.
type Connection = driver.Server

var _ driver.Conn = (*Conn)(nil)

// Options give a Conn access to its node.
type Options struct {
	Switch string
	Limits driver.Limits
	// Grace is how long a server may be without a connection before it is reported lost.
	Grace  time.Duration
	Logger hclog.Logger
	View   func() *fsm.State
	// Connections returns the open connections by link, and a channel that is closed when they may have changed.
	Connections func() (map[string]Connection, <-chan struct{})
	// Consult moves leadership to a node that has a server's missing events, if there is one. It reports
	// whether this node still leads.
	Consult func(link string) bool
	// Joined is called when Reads has become true for a connection.
	Joined func()
}

// ErrNoServer ends a Conn whose last server is lost.
var ErrNoServer = errors.New("no server of the switch is connected")

// Conn is a driver.Conn and a driver.Buffer for all servers of a switch. Locks are taken in this order: a
// member's turn, the turn of Line, mu.
type Conn struct {
	*driver.Base
	o        Options
	monitors *driver.Monitors
	wake     chan struct{} // of supervise; it has one slot
	remnants []remnant     // only for supervise

	mu      sync.Mutex
	members map[string]*member // by link
	epoch   *epoch             // nil: the connection stands by
	halted  bool
}

// New returns a connection that lasts while any server is connected.
func New(o Options) *Conn {
	c := &Conn{
		Base: driver.NewBase(o.Limits), o: o, monitors: driver.NewMonitors(),
		wake: make(chan struct{}, 1), members: make(map[string]*member),
	}
	c.updateMembers()
	c.Go(c.supervise)
	return c
}

// server returns the replicated state of a link's server, or nil.
func (c *Conn) server(link string) *fsmpb.Server {
	sw, _ := c.o.View().Switch(c.o.Switch)
	return fsm.ServerNamed(sw, link)
}

// SetSink implements driver.Conn. The servers join in the background, because a dead one may still seem connected.
func (c *Conn) SetSink(sink driver.Sink) {
	c.WithEventLock(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.Sink, c.epoch = sink, nil
		if sink != nil {
			c.epoch = newEpoch()
		}
	})
	c.poke()
}

// Halt implements driver.Conn. No further server joins.
func (c *Conn) Halt() { c.setHalted(true, Connection.Halt) }

// Resume implements driver.Conn.
func (c *Conn) Resume() { c.setHalted(false, Connection.Resume) }

func (c *Conn) setHalted(halted bool, each func(Connection)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.halted = halted
	for _, m := range c.members {
		each(m.Connection)
	}
	c.poke()
}

// Capabilities names the optional interfaces of the connection, for package links.
func (c *Conn) Capabilities() driver.Capabilities {
	return driver.Capabilities{Buffer: c, ReportsGaps: true}
}

// Close implements driver.Conn. It closes the servers' connections, which cannot stand by again.
func (c *Conn) Close() {
	c.End(driver.ErrClosed)
	for _, m := range c.all() {
		m.End(driver.ErrClosed)
	}
	c.Wait()
}

// Redelivers implements driver.Conn.
func (c *Conn) Redelivers() bool { return true }

// Overlapped implements driver.Buffer. A server without a connection does not count, because it may be dead.
func (c *Conn) Overlapped() bool {
	return !slices.ContainsFunc(c.all(), func(m *member) bool { return c.server(m.link).GetReachable() && !m.continues() })
}

// Uncommitted implements driver.Buffer.
func (c *Conn) Uncommitted() (oldest time.Time) {
	for _, m := range c.all() {
		at := m.Uncommitted()
		if at.IsZero() || !c.server(m.link).GetReachable() {
			continue
		}
		if oldest.IsZero() || at.Before(oldest) {
			oldest = at
		}
	}
	return oldest
}

// Continued lists the links whose servers this connection reads, or could read without a gap.
func (c *Conn) Continued() (links []string) {
	for _, m := range c.all() {
		if m.continues() && !m.isSilent() {
			links = append(links, m.link)
		}
	}
	return links
}

// Reads reports whether the events of a server's connection are being committed.
func (c *Conn) Reads(conn driver.Conn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if m.Connection == conn {
			return m.read.Load()
		}
	}
	return false
}

// RequestStatus implements driver.Conn. The response of any server will do.
func (c *Conn) RequestStatus(passed func()) {
	if passed == nil {
		return
	}
	passed = sync.OnceFunc(passed)
	limit := c.After(c.o.Limits.RequestTimeout, passed)
	for _, m := range c.all() {
		m.RequestStatus(func() {
			if m.Err() == nil {
				limit.Stop()
				passed()
			}
		})
	}
}

// StartMonitor implements driver.Conn. The servers report every device without a monitor.
func (c *Conn) StartMonitor(device string, done func(answered bool)) {
	c.WithEventLock(func() {
		c.monitors.Put(device, device)
		c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true}))
		done(true)
	})
}

// StopMonitor implements driver.Conn.
func (c *Conn) StopMonitor(device string, done func()) {
	for _, m := range c.all() {
		m.StopMonitor(device, func() {})
	}
	c.WithEventLock(func() {
		c.monitors.Remove(device)
		c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
		done()
	})
}

// HasMonitor implements driver.Conn.
func (c *Conn) HasMonitor(device string) bool { return c.monitors.HasMonitor(device) }

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.Base.Info()
	n.Monitors = c.monitors.Len()
	return n
}

// Snapshot implements driver.Conn. A snapshot without a server follows the servers' own, and verifies the device.
func (c *Conn) Snapshot(device string, ask driver.SnapshotOptions, done func(ok bool)) {
	c.Go(func() {
		ok := true
		for _, m := range c.awaitCurrent() {
			answered := c.snapshot(m, device, ask)
			ok = ok && (answered || c.isLost(m))
		}
		c.WithEventLock(func() {
			ok = ok && c.Err() == nil
			if ok {
				c.Emit(driver.SnapshotFact(&fsmpb.DeviceSnapshot{Device: device, CallsKnown: true, Began: c.LastOrdinal()}))
			}
			done(ok)
		})
	})
}

// snapshot commits one server's view of a device, and reports whether that has succeeded.
func (c *Conn) snapshot(m *member, device string, ask driver.SnapshotOptions) bool {
	ask.Continuous = ask.Continuous && !c.server(m.link).GetGap()
	ok := c.awaitUnlessLost(m, func(done func(bool)) { m.Snapshot(device, ask, done) })
	if ok {
		m.StartMonitor(device, func(bool) {}) // which reports its service state
	}
	return ok
}
