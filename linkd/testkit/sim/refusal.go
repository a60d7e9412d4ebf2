package sim

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// LinkRefuses has the server of one of two links lose its switch. It stays connected and accepts logins, but
// sends no events and refuses all work. Even variants strike the first link.
const LinkRefuses Kind = "link-refuses"

// refusalGap covers the heartbeats or probes by which a link without monitors of its own is found to refuse work.
const refusalGap = 5 * time.Second

// refusals are a CSTA server's responses while it lacks the switch. The last one is none at all.
var refusals = []string{"systemResourceAvailibility/resourceOutOfService", "operation/generic", "operation/invalidDeviceID", "none"}

func refuseWork(ctx context.Context, m *machine, variant int) {
	end, _ := ctx.Deadline()
	link, servers := variant%2, len(m.w.servers)
	f := switchsim.Fault{Kind: "detach", Link: 1 + link/servers, Seconds: time.Until(end).Seconds(), Error: refusals[variant/2%len(refusals)]}
	if err := m.w.servers[link%servers].Break(f); err != nil {
		m.w.fail("have a link refuse work: %v", err)
	}
	<-ctx.Done()
	if !m.w.protocol.csta && m.w.o.hot() {
		m.w.awaitReconnect(link)
	}
}

// reconnectLimit is the longest pause between two attempts on a link, with its jitter.
const reconnectLimit = 13 * time.Second

// awaitReconnect waits until a node uses a link again. Without monitors to count, the cluster would
// pass for whole while all its standbys share the other link.
func (w *world) awaitReconnect(link int) {
	connected := false
	for end := time.Now().Add(reconnectLimit); !connected && time.Now().Before(end); {
		time.Sleep(step)
		connected = slices.ContainsFunc(w.machines, func(m *machine) bool { return m.connectedTo(link) })
	}
}

func (m *machine) connectedTo(link int) bool { return m.connectedToAddress(m.w.linkAddress(link)) }

func (m *machine) connectedToAddress(address string) (connected bool) {
	m.w.net.each([]route{{switchIP, m.ip}}, func(c *conn) {
		connected = connected || c.broken == nil && c.far.broken == nil && c.far.at.String() == address
	})
	return connected
}
