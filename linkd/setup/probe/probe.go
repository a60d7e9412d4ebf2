package probe

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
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
	TestDN string        // shows whether a new monitor ends an older one; empty: the first DN does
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
	older    olderMonitor
	listened time.Duration // in all
}

// Run probes a switch. All monitors and associations are released when it returns.
func Run(ctx context.Context, o Options) *Report {
	r := &Report{o: o, settings: *o.Switch.CSTA()}
	if CanMonitor(o.Switch, o.TestDN) {
		r.devices = append(r.devices, o.TestDN)
	}
	for _, dn := range o.Switch.InOrder() {
		if dn.Kind != "route_point" && dn.Number != o.TestDN && (o.DNs == 0 || len(r.devices) < o.DNs) {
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

// CanMonitor reports whether a probe monitors a DN of a switch.
func CanMonitor(sw *config.Switch, number string) bool {
	for _, dn := range sw.InOrder() {
		if dn.Number == number {
			return sw.CSTA() != nil && dn.Kind != "route_point"
		}
	}
	return false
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
	a, sw := &association{link: link, streams: make(map[string]*stream)}, r.o.Switch
	limit, cancel := context.WithTimeout(ctx, 2*sw.ConnectTimeout)
	defer cancel()
	nc, err := r.o.Dial(limit, link.Address)
	if a.err = err; err != nil {
		return a
	}
	a.conn, a.err = cstalink.Connect(limit, nc, link.Address, cstalink.Options{
		State: driver.EmptyState{},
		Link:  link.Name, Settings: r.settings, ApplicationID: sw.Application, Logger: hclog.NewNullLogger(),
		Associate: sw.ConnectTimeout, RequestTimeout: sw.RequestTimeout, WriteTimeout: sw.RequestTimeout, Stall: sw.RequestTimeout,
		MaxOutstanding: sw.MaxOutstanding, PerSecond: float64(sw.RequestsPerSecond),
	})
	if a.conn != nil {
		a.conn.SetSink(a)
	}
	return a
}

// edition is the number of the edition that the active association speaks.
func (r *Report) edition() string { return strings.TrimPrefix(r.attempts[0].info.Edition, "ed") }
