package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// This file has the habits and the faults of the switch.

func (d *domain) applyTraits(o *cstaface.Options) {
	rnd := rand.New(rand.NewPCG(d.o.Seed, 6))
	for _, t := range d.o.Traits {
		switch t {
		case Warm, Cold:
			d.o.Settings += fmt.Sprintf("\nstandby = %q", t)
		case OneAssociation:
			o.MaxAssociations = 1
		case OneMonitor:
			o.MaxDeviceMonitors = 1
		case TwoMonitors:
			o.MaxDeviceMonitors = 2
		case FewMonitors:
			o.MaxTotalMonitors = len(d.monitored) + 2
		case CountedIDs:
			o.Numbering = cstaface.NumberingCounted
		case LowestIDs:
			o.Numbering = cstaface.NumberingLowest
		case LinkIDs:
			o.Rename = []host.Rename{host.RenameDistinct, host.RenameSwapped}[d.o.Seed%2]
		case NoLinkage:
			o.NoLinkage = true
		case LateMonitors:
			fromModel := slices.ContainsFunc(d.o.With, func(k ClientKind) bool { return k == CiscoClient || k == CiscoDesktop || k == AppClient })
			if o.Variety.LateMonitors = 100 * time.Millisecond; d.o.has(Relayed) && d.o.Seed%4 > 0 && !fromModel {
				o.Variety.LateMonitors *= []time.Duration{5, 15, 30}[d.o.Seed%4-1]
				d.o.Settings += fmt.Sprintf("\nmonitor_lag = %q", o.Variety.LateMonitors+step)
			}
		}
	}
	o.BeforeRequest = func(r *host.Request) {
		d.triggerCue(r)
		if d.o.has(BusyQueue) && (strings.HasSuffix(r.Service, "SystemStatus") || slices.Contains(r.Devices, queue)) {
			d.abandonInQueue()
		}
		if d.o.has(Races) && !d.pbx.Model.Paused() && rnd.IntN(3) == 0 {
			d.race(r, d.devices[rnd.IntN(agents)])
		}
	}
}

// abandonInQueue lets a caller enter the queue and hang up. The caller holds the switch.
func (d *domain) abandonInQueue() {
	if moved, err := d.pbx.Model.Do(model.Move{Action: "inbound", To: queue}); err == nil {
		_, _ = d.pbx.Model.Do(model.Move{Action: "clearcall", Call: moved.Call}) // it is queued
	}
}

// race changes the object of a snapshot request: a device's call moves on, or a call ends and
// one to another device may take its ID. The caller holds the switch.
func (d *domain) race(r *host.Request, other string) {
	m := d.pbx.Model
	if len(r.Devices) == 0 || !slices.Contains(d.devices, r.Devices[0]) {
		return
	}
	switch calls := m.Calls.At(r.Devices[0]); {
	case len(calls) != 1, paceLeft(m, calls) > 0:
	case r.Service == "SnapshotDevice" && calls[0].State(r.Devices[0]) == model.Alerting:
		_, _ = m.Do(model.Move{Action: "answer", Device: r.Devices[0]}) // a refusal changes nothing
	case r.Service == "SnapshotCall":
		m.Calls.ClearAll(calls[0], "", "normalClearing")
		d.pbx.Tell()
		m.CallIn(other)
	}
}

// dropLink has the switch close all associations of one of its links.
func dropLink(_ context.Context, m *machine, variant int) {
	link, servers := variant%2, len(m.w.servers)
	if err := m.w.servers[link%servers].Break(switchsim.Fault{Kind: "drop", Link: 1 + link/servers, Orderly: variant%4 < 2}); err != nil {
		m.w.fail("drop a link: %v", err)
	}
}

func closeLink(ctx context.Context, m *machine, variant int) {
	defer m.w.net.remove(resetting, []string{m.w.linkAddress(variant % 2)})()
	<-ctx.Done()
}

func resetLinks(_ context.Context, m *machine, _ int) { m.w.net.reset(both(m.ip, switchIP)...) }

func muteLink(ctx context.Context, m *machine, _ int) {
	first := func(c *conn) bool {
		return slices.ContainsFunc([]net.Addr{c.LocalAddr(), c.RemoteAddr()}, func(a net.Addr) bool { return a.String() == m.w.linkAddress(0) })
	}
	defer m.w.net.silenceIf(first, both(switchIP, append(m.peers(), m.ip)...)...)()
	<-ctx.Done()
}

func restartSwitch(ctx context.Context, m *machine, variant int) {
	restart := func() {
		end, _ := ctx.Deadline()
		if err := m.w.protocol.restart(m.w.domain, time.Until(end), variant); err != nil {
			m.w.fail("restart the switch: %v", err)
		}
	}
	if m.w.o.resetsHost(variant) {
		m.w.resetHost(ctx, restart)
		return
	}
	restart()
	<-ctx.Done()
}

var channelFaults = []host.Fault{
	{Kind: "losenumbers", Percent: 20},
	{Kind: "double", Percent: 50},
	{Kind: "loseacks", Percent: 20},
	{Kind: "answer", Services: []string{"eventresponse"}, HTTPStatus: 503},
	{Kind: "terminate", Reason: "Expired"},
	{Kind: "terminate", Reason: "ExplicitDelete"},
	{Kind: "forgetset"},
	{Kind: "forgetset", Alive: true},
}

func disturbChannels(ctx context.Context, m *machine, variant int) {
	w, f := m.w, channelFaults[variant%len(channelFaults)]
	err := w.pbx.Break(f)
	<-ctx.Done()
	if f.Percent > 0 || f.HTTPStatus > 0 {
		err = errors.Join(err, w.pbx.Break(host.Fault{Kind: f.Kind}))
	}
	if f.Kind == "losenumbers" { // only a later event shows that a user's last one is lost
		err = errors.Join(err, w.pbx.Break(host.Fault{Kind: "resync"}))
	}
	if err != nil {
		w.fail("disturb the channels: %v", err)
	}
}
