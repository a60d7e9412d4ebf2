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
	// ServerSilent takes the active one of two links, or the first of separate servers, off the network. Its connections do not return.
	ServerSilent Kind = "server-silent"
)

const (
	// longestSilence is how long the leader reads on while no link works.
	longestSilence = 30 * time.Second
	// softswitchTolerance is how long it does so on Asterisk and FreeSWITCH while another link works.
	softswitchTolerance = 5 * time.Second
	// briefOutage is how long an outage may last, and yet end before a lost leader's successor has claimed a link.
	briefOutage = 2500 * time.Millisecond
	// timelyRequest is the longest outage after which TCP delivers a request within requestLife.
	timelyRequest = 6 * time.Second
)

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
	heal := m.w.net.cut(routes...)
	<-ctx.Done()
	m.w.net.backOff(routes)
	heal()
	var backlog time.Duration
	m.w.net.each(routes, func(c *conn) { backlog = max(backlog, time.Until(c.retransmission)) })
	time.Sleep(backlog)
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

func (e Episode) silencesSwitch() bool { return e.has(SwitchPause, SwitchUnreachable) }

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
		case SwitchUnreachable:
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
