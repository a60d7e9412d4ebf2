package sim

import (
	"context"
	"slices"
	"time"
)

// Faults in which a switch falls silent, but ends no connection. Its calls go on.
const (
	// SwitchPause stops the data of all links, while the switch's kernel acknowledges it and accepts connections.
	SwitchPause Kind = "switch-pause"
	// SwitchUnreachable drops the packets of all links, as Blip does. Of four variants, the last two drop only
	// those to the switch, and only those from it.
	SwitchUnreachable Kind = "switch-unreachable"
	// SwitchSiteCut partitions the node and the switch from the other nodes, with TCP's back-off.
	SwitchSiteCut Kind = "switch-site-cut"
	// SwitchFirewall makes the open connections to the switch carry nothing more. New ones work.
	SwitchFirewall Kind = "switch-firewall"
	// ServerSilent takes the active one of two links, or the first of separate servers, off the network. Its connections do not return.
	ServerSilent Kind = "server-silent"
)

// softswitchTolerance is how long the leader reads on a silent Asterisk or FreeSWITCH while another link works.
const softswitchTolerance = 5 * time.Second

// longestSilence is how long it does so while no link works, over a path with a delay.
func longestSilence(delay time.Duration) time.Duration {
	return min(30*time.Second+127*2*delay, 40*time.Second)
}

// switchRoutes spares the control node.
func (m *machine) switchRoutes() []route { return both(switchIP, append(m.peers(), m.ip, plainIP)...) }

func pauseSwitch(ctx context.Context, m *machine, _ int) {
	n := m.w.net
	defer n.adjust(m.switchRoutes(), func(r route, sign int) { n.stalls[r] += sign })()
	<-ctx.Done()
}

func cutOffSwitch(ctx context.Context, m *machine, variant int) {
	routes := slices.DeleteFunc(m.switchRoutes(), func(r route) bool {
		return variant%4 == 2 && r.from == switchIP || variant%4 == 3 && r.to == switchIP
	})
	m.w.net.dropPackets(ctx, routes)
}

func cutOffSwitchSite(ctx context.Context, m *machine, _ int) {
	m.w.net.dropPackets(ctx, slices.Concat(both(m.ip, m.peers()...), both(switchIP, m.peers()...)))
}

// dropPackets cuts routes until ctx ends, and returns when TCP has retransmitted on the links that are left.
func (n *network) dropPackets(ctx context.Context, routes []route) {
	heal := n.cut(routes...)
	<-ctx.Done()
	n.backOff(routes)
	heal()
	var backlog time.Duration
	n.each(routes, func(c *conn) {
		if c.owner.ip == switchIP || c.far.owner.ip == switchIP {
			backlog = max(backlog, time.Until(c.retransmission))
		}
	})
	time.Sleep(backlog)
}

func forgetSwitchConnections(ctx context.Context, m *machine, _ int) {
	defer m.w.net.silence(m.switchRoutes()...)()
	<-ctx.Done()
}

// resetsHost reports whether a variant of SwitchRestart closes no connection.
func (o *Options) resetsHost(variant int) bool { return variant%4 == 2 && o.Protocol != BroadWorks }

// resetHost takes the switch, or the first of separate servers, off the network until ctx ends. Its old
// connections are rejected only at TCP's next retransmission. restart is called while it is away.
func (w *world) resetHost(ctx context.Context, restart func()) {
	endpoints := []string{w.linkAddress(0)}
	if w.o.links() > 1 && !w.o.has(Servers) {
		endpoints = append(endpoints, w.linkAddress(1))
	}
	began := time.Now()
	lost, boot := w.net.hide(silent, endpoints)
	restart()
	<-ctx.Done()
	boot()
	down := time.Since(began)
	time.Sleep(retransmittedAfter(down, retransmit) - down)
	w.net.reject(lost)
}

func silenceServer(ctx context.Context, m *machine, _ int) {
	link := 0
	if v := m.w.leadersView(); v != nil && !m.w.o.has(Servers) {
		if sw, _ := v.Switch(firstSwitch); sw.Link == m.w.linkName(1) {
			link = 1
		}
	}
	defer m.w.net.remove(silent, []string{m.w.linkAddress(link)})()
	<-ctx.Done()
}

func (e Episode) silencesSwitch() bool { return e.has(SwitchPause, SwitchUnreachable, SwitchSiteCut) }

// silentFor is how long an episode's silences leave a busy link without a response. TCP's retransmissions
// prolong an outage, over a path with a delay.
func (e Episode) silentFor(delay time.Duration) time.Duration {
	return e.silence(func(outage time.Duration) time.Duration { return retransmittedAfter(outage, retransmit+2*delay) })
}

// heldFor bounds how long they can delay an event on any connection. One that was sent late in an outage can
// wait for as long again.
func (e Episode) heldFor() time.Duration {
	return e.silence(func(outage time.Duration) time.Duration { return 2*outage + inFlight })
}

// silence is the time from the start of the first silence to the end of the last one.
func (e Episode) silence(prolong func(outage time.Duration) time.Duration) time.Duration {
	var starts, ends []time.Duration
	for _, f := range e {
		held := milliseconds(f.For)
		switch f.Kind {
		case SwitchPause:
		case SwitchUnreachable, SwitchSiteCut:
			held = prolong(held)
		default:
			continue
		}
		starts = append(starts, milliseconds(f.At))
		ends = append(ends, milliseconds(f.At)+held)
	}
	if len(starts) == 0 {
		return 0
	}
	return slices.Max(ends) - slices.Min(starts)
}

// retransmittedAfter bounds when a packet gets through that was sent early in an outage. TCP doubles its timeout.
func retransmittedAfter(outage, timeout time.Duration) (wait time.Duration) {
	for ; wait < outage; timeout *= 2 {
		wait += timeout
	}
	return wait + min(outage, requestEvery)
}
