package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	streams "github.com/holdline/holdline/linkd/internal/oracle"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	switchIP   = "10.0.0.100"
	switchPort = switchIP + ":7001"
	secondPort = switchIP + ":7002"
	agents     = 6
	queue      = "7000"
)

// makeSwitch makes the switch, its judge, and the settings that go with its traits.
func (w *world) makeSwitch() (err error) {
	for i := range agents {
		w.devices = append(w.devices, fmt.Sprint(1000+i))
	}
	if w.monitored = w.devices; w.o.has(BusyQueue) {
		w.monitored = append(slices.Clone(w.devices), queue)
		w.o.Settings += fmt.Sprintf("\ndn %q { kind = \"acd\" }", queue)
	}
	o := switchsim.Options{Options: model.Options{Seed: w.o.Seed, Agents: agents, Queues: 1, Rate: 1}}
	for _, at := range []string{switchPort, secondPort}[:w.o.links()] {
		port, err := (&stack{network: w.net, ip: switchIP}).listen(at)
		if err != nil {
			return err
		}
		o.CSTA.Links = append(o.CSTA.Links, port)
	}
	if w.o.links() > 1 {
		w.o.Settings += fmt.Sprintf("\nlink \"b\" { address = %q }", secondPort)
	}
	if w.o.Switch != nil {
		w.o.Switch(&o)
	}
	w.applyTraits(&o.CSTA)
	fidelity := streams.Modelled
	switch w.lag = o.CSTA.Variety.LateMonitors; {
	case w.o.has(Relayed):
		fidelity, o.CSTA.TapEdition = streams.Relayed, 6
		w.o.Settings += "\nrelay = true\nedition = 6"
	case w.lag > 0 || o.CSTA.Variety.MonitorLag > 0:
		fidelity = streams.Unordered
	}
	w.judge = streams.NewJudge(w.monitored, fidelity)
	o.CSTA.Tap = w.judge.Sent
	if w.pbx, err = switchsim.New(o); err == nil {
		w.pbx.Locked(w.pbx.Model.Pause) // until the client has its monitors
	}
	return err
}

func (w *world) applyTraits(o *cstaface.Options) {
	rnd := rand.New(rand.NewPCG(w.o.Seed, 6))
	for _, t := range w.o.Traits {
		switch t {
		case Warm, Cold:
			w.o.Settings += fmt.Sprintf("\nstandby = %q", t)
		case OneAssociation:
			o.MaxAssociations = 1
		case OneMonitor:
			o.MaxDeviceMonitors = 1
		case TwoMonitors:
			o.MaxDeviceMonitors = 2
		case FewMonitors:
			o.MaxTotalMonitors = len(w.monitored) + 2
		case CountedIDs:
			o.Numbering = cstaface.NumberingCounted
		case LowestIDs:
			o.Numbering = cstaface.NumberingLowest
		case LinkIDs:
			o.Rename = []host.Rename{host.RenameDistinct, host.RenameSwapped}[w.o.Seed%2]
		case NoLinkage:
			o.NoLinkage = true
		case LateMonitors:
			// A warm standby's monitors are always young, and those are assumed to lag by less than 250 ms.
			if o.Variety.LateMonitors = 100 * time.Millisecond; w.o.has(Relayed) && !w.o.has(Warm) {
				o.Variety.LateMonitors *= []time.Duration{1, 5, 15, 30}[w.o.Seed%4]
			}
		}
	}
	o.BeforeRequest = func(r *host.Request) {
		if w.o.has(BusyQueue) && (strings.HasSuffix(r.Service, "SystemStatus") || slices.Contains(r.Devices, queue)) {
			w.abandonInQueue()
		}
		if w.o.has(Races) && !w.pbx.Model.Paused() && rnd.IntN(3) == 0 {
			w.race(r, w.devices[rnd.IntN(agents)])
		}
	}
}

// abandonInQueue lets a caller enter the queue and hang up. The caller holds the switch.
func (w *world) abandonInQueue() {
	if moved, err := w.pbx.Model.Do(model.Move{Action: "inbound", To: queue}); err == nil {
		_, _ = w.pbx.Model.Do(model.Move{Action: "clearcall", Call: moved.Call}) // it is queued
	}
}

// race changes the object of a snapshot request: a device's call moves on, or a call ends and
// one to another device may take its ID. The caller holds the switch.
func (w *world) race(r *host.Request, other string) {
	m := w.pbx.Model
	if len(r.Devices) == 0 || !slices.Contains(w.devices, r.Devices[0]) {
		return
	}
	switch calls := m.Calls.At(r.Devices[0]); {
	case len(calls) != 1:
	case r.Service == "SnapshotDevice" && calls[0].State(r.Devices[0]) == model.Alerting:
		_, _ = m.Do(model.Move{Action: "answer", Device: r.Devices[0]}) // a refusal changes nothing
	case r.Service == "SnapshotCall":
		m.Calls.ClearAll(calls[0], "", "normalClearing")
		w.pbx.Tell()
		m.CallIn(other)
	}
}

// monitoring lists the associations that have all monitors.
func (w *world) monitoring() []cstaface.Association {
	return slices.DeleteFunc(w.pbx.CSTA.Associations(), func(a cstaface.Association) bool { return a.Monitors < len(w.monitored) })
}

// dropLink has the switch close all associations of one of its links.
func dropLink(_ context.Context, m *machine, variant int) {
	if err := m.w.pbx.Break(switchsim.Fault{Kind: "drop", Link: 1 + variant%2, Orderly: variant%4 < 2}); err != nil {
		m.w.fail("drop a link: %v", err)
	}
}

func muteLink(ctx context.Context, m *machine, _ int) {
	first := func(c *conn) bool {
		return slices.ContainsFunc([]net.Addr{c.LocalAddr(), c.RemoteAddr()}, func(a net.Addr) bool { return a.String() == switchPort })
	}
	defer m.w.net.silenceIf(first, both(switchIP, append(m.peers(), m.ip)...)...)()
	<-ctx.Done()
}

// restartSwitch keeps the associations in odd variants.
func restartSwitch(ctx context.Context, m *machine, variant int) {
	end, _ := ctx.Deadline()
	faults := []host.Fault{{Kind: "crash", Seconds: time.Until(end).Seconds()}, {Kind: "restart"}}
	if variant%2 == 1 {
		faults = []host.Fault{{Kind: "restart", Seconds: time.Until(end).Seconds()}}
	}
	m.w.pbx.Locked(func() {
		for _, f := range faults {
			if _, err := m.w.pbx.CSTA.Cause(f); err != nil {
				m.w.fail("restart the switch: %v", err)
			}
		}
		m.w.judge.Restarted()
	})
	<-ctx.Done()
}
