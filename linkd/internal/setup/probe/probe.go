package probe

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/relay"
	"github.com/holdline/holdline/linkd/links/cstalink"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// maxSnapshots is the number of devices whose snapshots are tried.
const maxSnapshots = 50

// Options of a probe.
type Options struct {
	Switch *config.Switch
	Nodes  int           // of the cluster
	Listen time.Duration // how long events are collected
	DNs    int           // monitors per association at most; 0: every configured DN
	Dial   func(ctx context.Context, address string) (net.Conn, error)
}

// Report is what a probe found.
type Report struct {
	o        Options
	settings cstalink.Settings // that worked
	devices  []string
	attempts []*association // the first is on the best link that works, if any does
	standbys int            // attempts after the first that stand for followers
	spares   int            // attempts after those that stand for spares
}

// association is one attempt to use a link. It is the sink of its connection.
type association struct {
	link config.Link
	conn *cstalink.Conn // nil: see err
	err  error
	info driver.Info
	// wanted is the number of monitors that it tried to start.
	wanted int

	mu              sync.Mutex
	facts           uint64
	monitored       []string
	refusal         string // of the first monitor that failed
	events          int
	calls, linked   int // call events and snapshot calls; those with a linkage ID
	snapshots       int
	snapshotRefusal string
	details         int // calls that SnapshotCall described
	listed          int // calls that SnapshotDevice listed
	agents          bool
	callID          string // of any call
}

func (a *association) Last() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.facts
}

func (a *association) Settled(f func(bool)) { f(true) }

func (a *association) Fact(f *fsmpb.Fact) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.facts++
	call := func(id, linkage string) {
		a.callID = cmp.Or(a.callID, id)
		if a.calls++; linkage != "" {
			a.linked++
		}
	}
	switch b := f.Body.(type) {
	case *fsmpb.Fact_Monitor:
		if m := b.Monitor; m.Up {
			a.monitored = append(a.monitored, m.Device)
		} else if m.Value != "" {
			a.refusal = cmp.Or(a.refusal, m.Device+": "+m.Category+"/"+m.Value)
		}
	case *fsmpb.Fact_DeviceSnapshot:
		s := b.DeviceSnapshot
		if s.CallsKnown {
			a.snapshots++
		}
		a.snapshotRefusal, a.agents, a.listed = cmp.Or(a.snapshotRefusal, s.Error), a.agents || s.AgentsKnown, a.listed+len(s.Calls)
		for _, c := range s.Calls {
			if call(c.Call, c.Linkage); c.Detailed {
				a.details++
			}
		}
	case *fsmpb.Fact_Call:
		a.events++
		call(b.Call.GetSubject().GetCall(), b.Call.Linkage)
	case *fsmpb.Fact_Agent, *fsmpb.Fact_Feature, *fsmpb.Fact_Private:
		a.events++
	}
}

// Run probes a switch. All monitors and associations are released when it returns.
func Run(ctx context.Context, o Options) *Report {
	r := &Report{o: o, settings: *o.Switch.CSTA()}
	for _, dn := range o.Switch.InOrder() {
		if dn.Kind != "route_point" && (o.DNs == 0 || len(r.devices) < o.DNs) {
			r.devices = append(r.devices, dn.Number)
		}
	}
	links := slices.DeleteFunc(slices.Clone(o.Switch.Links), func(l config.Link) bool { return l.Disabled })
	slices.SortStableFunc(links, func(a, b config.Link) int { return b.Priority - a.Priority })
	var failed []*association
	for ; len(links) > 0 && len(r.attempts) == 0; links = links[1:] {
		a := r.first(ctx, links[0])
		if a.conn != nil {
			r.attempts = append(r.attempts, a)
		} else if failed = append(failed, a); errors.Is(a.err, driver.ErrDenied) {
			break
		}
	}
	if len(r.attempts) > 0 {
		r.use(ctx, links)
	}
	r.attempts = append(r.attempts, failed...)
	return r
}

// first opens the first association. Without a login or protocol version it lets the switch choose
// the edition, and also tries the other kind of association, the other encoding and the other framings.
// A BER login is tried with the other framings until the switch understands it.
func (r *Report) first(ctx context.Context, link config.Link) *association {
	configured := r.settings
	if configured.LoginFile == "" && configured.ProtocolVersion == "" {
		r.settings.Edition = 0
	}
	a := r.open(ctx, link)
	explicitOnly := configured.ProtocolVersion != "" && configured.Encoding != relay.BER
	refused := func(a *association) bool { return configured.LoginFile != "" && errors.Is(a.err, driver.ErrDenied) }
	if a.conn != nil || refused(a) || explicitOnly || isDialError(a.err) {
		return a
	}
	for _, r.settings = range alternatives(r.settings) {
		if configured.LoginFile != "" && (configured.Encoding != relay.BER || r.settings.Encoding != relay.BER) {
			break
		}
		if other := r.open(ctx, link); other.conn != nil || refused(other) {
			return other
		}
	}
	r.settings = configured
	return a
}

// alternatives are the other ways to associate, those in the configured encoding first.
func alternatives(configured cstalink.Settings) (all []cstalink.Settings) {
	var xml []cstalink.Settings
	ber := configured.Encoding == relay.BER
	for _, association := range []string{"implicit", "explicit"} {
		if s := configured; ber || association != s.Association {
			if s.Association = association; ber {
				s.Encoding, s.Framing, s.DeviceIDs, s.ProtocolVersion = relay.XML, "", "", ""
			}
			xml = append(xml, s)
		}
	}
	for _, framing := range []cstaber.Framing{cstaber.FramingLength, cstaber.FramingHiPath, cstaber.FramingNone} {
		if s := configured; !ber || framing != cmp.Or(s.Framing, cstaber.FramingLength) {
			s.Encoding, s.Framing, s.Association = relay.BER, framing, "implicit"
			all = append(all, s)
		}
	}
	if ber {
		return append(all, xml...)
	}
	return append(xml, all...)
}

func (r *Report) open(ctx context.Context, link config.Link) *association {
	a, sw := &association{link: link}, r.o.Switch
	limit, cancel := context.WithTimeout(ctx, 2*sw.ConnectTimeout)
	defer cancel()
	nc, err := r.o.Dial(limit, link.Address)
	if a.err = err; err != nil {
		return a
	}
	a.conn, a.err = cstalink.Connect(limit, nc, link.Address, cstalink.Options{
		Link: link.Name, Settings: r.settings, ApplicationID: sw.Application, Logger: hclog.NewNullLogger(),
		Limits: driver.Limits{
			Associate: sw.ConnectTimeout, RequestTimeout: sw.RequestTimeout, WriteTimeout: sw.RequestTimeout, Stall: sw.RequestTimeout,
			MaxOutstanding: sw.MaxOutstanding, PerSecond: float64(sw.RequestsPerSecond),
		},
	})
	if a.conn != nil {
		a.conn.Lead(a)
	}
	return a
}

// use holds what a cluster with this configuration would, exercises it and releases it. Then it tries
// the remaining links one at a time.
func (r *Report) use(ctx context.Context, others []config.Link) {
	active, sw := r.attempts[0], r.o.Switch
	r.monitor(ctx, active)
	var held []config.Link
	if sw.Standby != "cold" {
		spares := min(sw.Spares, len(others))
		held, others = append(slices.Repeat([]config.Link{active.link}, max(r.o.Nodes-1, 0)), others[:spares]...), others[spares:]
	}
	for i, link := range held {
		a := r.open(ctx, link)
		if r.attempts = append(r.attempts, a); i < r.o.Nodes-1 {
			r.standbys++
		} else {
			r.spares++
		}
		if errors.Is(a.err, driver.ErrDenied) {
			others = nil
			break
		}
		if sw.Standby == "hot" {
			r.monitor(ctx, a)
		}
	}
	some := active.watched()
	active.each(ctx, some[:min(len(some), maxSnapshots)], func(device string, done func(bool)) {
		active.conn.Snapshot(device, driver.Ask{Agents: true}, done)
	})
	clock.Sleep(ctx, r.o.Listen)
	release(ctx, r.attempts...)
	for _, link := range others {
		a := r.open(ctx, link)
		r.attempts = append(r.attempts, a)
		if release(ctx, a); errors.Is(a.err, driver.ErrDenied) {
			break
		}
	}
}

// releaseTime bounds the wait for the responses to MonitorStop.
const releaseTime = 30 * time.Second

// release records how associations have fared, stops their monitors and closes them, also after an interrupt.
func release(ctx context.Context, all ...*association) {
	all = slices.DeleteFunc(slices.Clone(all), func(a *association) bool { return a.conn == nil })
	for _, a := range all {
		a.info, a.err = a.conn.Info(), a.conn.Err() // some switches end the older association instead of refusing a new one
	}
	limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTime)
	defer cancel()
	for _, a := range all {
		a.each(limit, a.watched(), func(device string, done func(bool)) { a.conn.Unwatch(device, func() { done(true) }) })
		a.conn.Close()
	}
}

func (a *association) watched() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.monitored)
}

func (r *Report) monitor(ctx context.Context, a *association) {
	if a.conn != nil && a.conn.Usable() {
		a.wanted = len(r.devices)
		a.each(ctx, r.devices, a.conn.Watch)
	}
}

// each makes a request for each device, in batches. It gives up after a batch without any success.
func (a *association) each(ctx context.Context, devices []string, request func(device string, done func(bool))) {
	for batch := range slices.Chunk(devices, maxSnapshots) {
		done, any := make(chan bool, len(batch)), false
		for _, device := range batch {
			request(device, func(ok bool) { done <- ok })
		}
		for range batch {
			select {
			case ok := <-done:
				any = any || ok
			case <-a.conn.Done():
				return
			case <-ctx.Done():
				return
			}
		}
		if !any {
			return
		}
	}
}

// edition is the number of the edition that the active association speaks.
func (r *Report) edition() string { return strings.TrimPrefix(r.attempts[0].info.Edition, "ed") }
