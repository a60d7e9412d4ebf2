package registrar

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/emiago/sipgo/sip"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// Desk brings into the log who is registered; see package signon.
type Desk interface {
	On(who signon.Who, life time.Duration)
	Off(who signon.Who)
	Heard(who signon.Who, life time.Duration, heard func())
}

// Deps are what a listener works with.
type Deps struct {
	Node    string // this node's ID; empty: a proxied registration depends only on its site
	Host    string // by which phones and PBXs reach this node
	Key     []byte // for what only nodes may write; nil: one that lasts until this one ends
	Desk    Desk
	State   func() *fsm.State
	Live    func() bool // State is of now
	Notices *connlimit.Notices
	Metrics prometheus.Registerer
	Logger  hclog.Logger
}

// Listener is a port for SIP.
type Listener struct {
	o         Options
	d         Deps
	registrar netip.AddrPort // not valid: there is none
	port      *sipnet.Port
	count     *count
	history   *history
	own       []string // how others may write this node's host
	plain     int      // the ports
	secure    int
}

// New makes a listener on open sockets, which it closes when it ends.
func New(o Options, sockets *sipnet.Sockets, d Deps) (*Listener, error) {
	l := &Listener{o: o, d: d, history: newHistory(), own: []string{d.Host}, plain: portOf(sockets.TCP)}
	if d.Key == nil {
		l.d.Key = []byte(rand.Text())
	}
	l.registrar, _ = netip.ParseAddrPort(o.Registrar)
	if sockets.TLS != nil {
		l.secure = portOf(sockets.TLS)
	}
	secured, err := o.TLS.follow(d.Logger)
	if err != nil {
		return nil, fmt.Errorf("sip_listener %q: %w", o.Name, err)
	}
	if l.count, err = newCount(d.Metrics, o.Name); err != nil {
		return nil, fmt.Errorf("sip_listener %q: set up metrics: %w", o.Name, err)
	}
	addresses, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("sip_listener %q: list this host's addresses: %w", o.Name, err)
	}
	for _, a := range addresses {
		if one, err := netip.ParsePrefix(a.String()); err == nil {
			l.own = append(l.own, one.Addr().Unmap().String())
		}
	}
	l.port = sipnet.New(sockets, sipnet.Options{Receive: l.receive, Bad: l.bad, TLS: secured})
	return l, nil
}

func portOf(l net.Listener) int { return l.Addr().(*net.TCPAddr).Port }

// Serve serves until ctx ends. Any other end is an error.
func (l *Listener) Serve(ctx context.Context) error { return l.port.Serve(ctx) }

// bad counts what can't be dealt with, and says it once for each host and reason.
func (l *Listener) bad(from sipnet.Peer, reason string, err error) {
	l.count.bad.WithLabelValues(reason).Inc()
	l.say(from, reason, "invalid SIP input; repeats are only counted", fmt.Sprintf("%.150q", err.Error())) // it may quote what came
}

func (l *Listener) say(from sipnet.Peer, reason, text, why string) {
	if l.d.Notices.Due(from.Address.String(), reason) {
		l.d.Logger.Warn(text, "from", from, "reason", reason, "why", why)
	}
}

// isOwn tells whether a URI leads to this port.
func (l *Listener) isOwn(u *sip.Uri) bool {
	port := u.Port
	if port == 0 {
		port = 5060
		if t, _ := param(u, "transport"); u.IsEncrypted() || strings.EqualFold(t, "tls") {
			port = 5061
		}
	}
	return l.isOwnHost(u.Host) && (port == l.plain || port == l.secure)
}

func (l *Listener) isOwnHost(host string) bool {
	host = strings.Trim(host, "[]")
	for _, own := range l.own {
		if strings.EqualFold(own, host) {
			return true
		}
	}
	return false
}

// answer answers a request itself.
func (l *Listener) answer(r *sip.Request, to sipnet.Peer, code int, reason string, more ...sip.Header) {
	if r.IsAck() {
		return
	}
	a := sip.NewResponseFromRequest(r, code, reason, nil)
	for _, h := range more {
		a.AppendHeader(h)
	}
	_ = l.port.Send(to, a) // whoever hears nothing asks again
}
