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
	// longestSilence is the longest of these faults that must cost no event.
	longestSilence = 25 * time.Second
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

// outlastsSilence reports whether an episode with a silent switch must cost no event. It may have one
// failover too, if a hot standby covers that.
func (d *domain) outlastsSilence(e Episode) bool {
	silence, rest := e[0], e[1:]
	length := time.Duration(silence.For) * time.Millisecond
	covered := d.o.hot() && d.lag == 0 && len(d.w.machines) > 1 && !d.o.Hurried
	switch {
	case !e[:1].silencesSwitch(), length > longestSilence, d.o.Protocol == BroadWorks, d.o.Island:
		return false
	case len(rest) > 0:
		return covered && rest.only(Crash, Restart, Isolation, Transfer)
	}
	return covered || silence.Kind == SwitchPause || length <= timelyRequest // a late request resets the active link
}

// mayLeaveNoLink reports whether a silent switch may lose its active link, which no new one can replace.
func (e Episode) mayLeaveNoLink() bool { return e.silencesSwitch() && !e.only(SwitchPause) }

// withdrawsRequests reports whether no request may reach the switch after its client has received an error.
func (d *domain) withdrawsRequests(e Episode) bool {
	return e.only(SwitchUnreachable) && d.o.Protocol != BroadWorks && !d.o.has(Edge)
}

// heldFor bounds how long an episode's silences and narrow lines delay an event, with TCP's backoff.
func (e Episode) heldFor() (d time.Duration) {
	for _, f := range e {
		switch length := time.Duration(f.For) * time.Millisecond; f.Kind {
		case SwitchPause, Bandwidth:
			d += length
		case SwitchUnreachable:
			d += 2*length + retransmit
		}
	}
	return d
}
