package ivr

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/prometheus/client_golang/prometheus"
)

// Options are one listener's settings.
type Options struct {
	clients.Place `hcl:",inline"`
	// Strangers: whether clients that nobody named are answered, too.
	Strangers clients.Strangers `hcl:"strangers" oneof:"refuse|serve" default:"refuse"`
	// MaxConnections at once; each open channel is one.
	MaxConnections int          `hcl:"max_connections" range:"10..10000" default:"1000"`
	TLS            *clients.TLS `hcl:"tls,block"`
}

// URL is where a listener answers that others reach at an address.
func (o Options) URL(address string) string {
	if o.TLS != nil {
		return "https://" + address
	}
	return "http://" + address
}

// Role is what the node knows of leadership.
type Role interface {
	clients.Role
	Leader() string // its ID; empty: none is known
}

// Phones asks a SIP URI whether it is there.
type Phones interface {
	// Answers tells somebody whether it answered, and if not, why. It returns within seconds.
	Answers(ctx context.Context, who, uri string) (ok bool, why string)
}

// Deps is what a Server needs of its node.
type Deps struct {
	Node     string // this node's ID
	Replica  clients.Replica
	Role     Role
	Log      signon.Log
	Desk     *signon.Desk
	Phones   Phones       // nil: no SIP URI is asked
	Known    []auth.Known // clients that this node's file names
	Failover func() (failover.Trace, bool)
	Notices  *connlimit.Notices // of peers that were refused
	Metrics  prometheus.Registerer
	Logger   hclog.Logger
	Activity *activity.Register // may be nil
}

// Server answers at one address about one switch.
type Server struct {
	o        Options
	d        Deps
	log      hclog.Logger
	known    []*fsm.Client
	tls      *tlsfiles.Latest[*tls.Config] // nil: plain HTTP
	requests *prometheus.CounterVec
	channels prometheus.Gauge
}

// New makes a Server. Serve it.
func New(o Options, d Deps) (*Server, error) {
	labels := prometheus.Labels{"listener": o.Name}
	s := &Server{
		o: o, d: d, log: d.Logger.With("listener", o.Name, "switch", o.Switch),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "holdline", Subsystem: "ivr", Name: "requests_total", ConstLabels: labels, Help: "Requests of IVRs and load balancers, by HTTP status.",
		}, []string{"question", "status"}),
		channels: prometheus.NewGauge(prometheus.GaugeOpts{
			Namespace: "holdline", Subsystem: "ivr", Name: "channels", ConstLabels: labels, Help: "Open agent channels.",
		}),
	}
	if err := errors.Join(d.Metrics.Register(s.requests), d.Metrics.Register(s.channels)); err != nil {
		return nil, fmt.Errorf("metrics of ivr_listener %q: %w", o.Name, err)
	}
	for _, k := range d.Known {
		s.known = append(s.known, k.Setup())
	}
	if o.TLS != nil {
		var err error
		if s.tls, err = o.TLS.Follow(s.log); err != nil {
			return nil, fmt.Errorf("ivr_listener %q: %w", o.Name, err)
		}
	}
	return s, nil
}

// ReadTLS looks now whether the TLS files changed; else that happens at the next handshake.
func (s *Server) ReadTLS() {
	if s.tls != nil {
		s.tls.Now()
	}
}

// patient is a listener whose connections end soon after their far end is gone.
type patient struct{ net.Listener }

func (p patient) Accept() (net.Conn, error) {
	c, err := p.Listener.Accept()
	if err == nil {
		giveUpAfter(c, patience)
	}
	return c, err
}

// Serve answers until ctx ends. It closes l.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	l = s.o.Proxies.Wrap(patient{l}, func(peer string, err error) {
		if s.d.Notices.Due(peer, "PROXY header") {
			s.log.Warn("proxy connection rejected", "peer", peer, "error", err)
		}
	})
	l = connlimit.Bounded(l, s.o.MaxConnections)
	if s.tls != nil {
		l = tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.tls.Now(), nil }})
	}
	base, end := context.WithCancelCause(context.WithoutCancel(ctx))
	defer end(nil)
	server := &http.Server{
		Handler:           http.NewCrossOriginProtection().Handler(s.questions()), // an agent's browser may be led here by any page
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		WriteTimeout:      30 * time.Second,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(l) }()
	select {
	case err := <-ended:
		return fmt.Errorf("ivr_listener %s: %w", s.o.Name, err)
	case <-ctx.Done():
	}
	end(errStopping) // which open channels hear
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	if server.Shutdown(last) != nil {
		_ = server.Close()
	}
	<-ended
	return nil
}

func (s *Server) questions() http.Handler {
	mux := http.NewServeMux()
	for pattern, q := range map[string]struct {
		name string
		may  auth.Right
		ask  func(http.ResponseWriter, *asked)
	}{
		"GET /active":                {"active", auth.MayMonitor, s.active},
		"GET /available/{dn}":        {"available", auth.MayMonitor, s.available},
		"POST /agent/{dn}":           {"channel", auth.MayControl, s.channel},
		"PUT /agent/{dn}":            {"agent", auth.MayControl, s.agent},
		"POST /agent/{dn}/heartbeat": {"heartbeat", auth.MayControl, s.heartbeat},
		"/":                          {"unknown", auth.MayMonitor, unknown},
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			counted := &counted{ResponseWriter: w, status: http.StatusOK}
			if a, refused := s.admit(r, q.may); refused != nil {
				refused.answer(counted)
			} else {
				q.ask(counted, a)
			}
			s.requests.WithLabelValues(q.name, strconv.Itoa(counted.status)).Inc()
		})
	}
	return mux
}

func unknown(w http.ResponseWriter, a *asked) {
	no(http.StatusNotFound, "unknown request %s %s: use GET /active, GET /available/DN, POST /agent/DN or POST /agent/DN/heartbeat", a.r.Method, a.r.URL.Path).answer(w)
}

// counted remembers how a request was answered.
type counted struct {
	http.ResponseWriter
	status int
}

func (c *counted) WriteHeader(status int) { c.status = status; c.ResponseWriter.WriteHeader(status) }

// Unwrap is for http.ResponseController.
func (c *counted) Unwrap() http.ResponseWriter { return c.ResponseWriter }

// Refused is the answer of a node that doesn't or can't tell.
type Refused struct {
	OK     bool   `json:"ok"` // false
	Why    string `json:"why"`
	status int
}

func no(status int, why string, args ...any) *Refused {
	return &Refused{Why: fmt.Sprintf(why, args...), status: status}
}

func (f *Refused) answer(w http.ResponseWriter) {
	if f.status == http.StatusForbidden {
		w.Header().Set("Connection", "close")
	}
	say(w, f.status, f)
}

func say(w http.ResponseWriter, status int, answer any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // fails only if the client is gone
}

type connKey struct{}

// asked is a request of somebody who may ask.
type asked struct {
	r   *http.Request
	v   *fsm.State
	who auth.Client
	dn  *fsm.Device // that it is about, if the path names one
	sip string      // the URI by which the path names it; empty: it has the number
}

// admit says who asks and about what, or why that is refused.
func (s *Server) admit(r *http.Request, may auth.Right) (*asked, *Refused) {
	if host, _, _ := net.SplitHostPort(r.Host); r.Header.Get("Origin") != "" && net.ParseIP(host) == nil {
		return nil, s.forbid(r, "request from the web page %.60q refused, to prevent DNS rebinding: use this node's IP address", r.Header.Get("Origin"))
	}
	if !s.d.Role.Live() {
		return nil, no(http.StatusServiceUnavailable, "%s is partitioned or starting: try another node", s.d.Node)
	}
	peer := auth.Peer{Listener: s.o.Name, Switch: s.o.Switch}
	if from, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		peer.Address = from.Addr().Unmap()
	}
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		peer.Certificates = tlsfiles.Names(r.TLS.PeerCertificates[0])
	}
	v := s.d.Replica.View()
	a := &asked{r: r, v: v, who: auth.Recognise(v, s.known, peer)}
	listed := activity.Client{Kind: activity.IVR, Name: a.who.Name, Configured: a.who.Setup != nil}
	s.d.Activity.Served(listed, r.RemoteAddr, s.o.Name)
	forbid := func(reason string) *Refused {
		s.d.Activity.Rejected(listed, r.RemoteAddr, reason)
		return s.forbid(r, "%s", reason)
	}
	if a.who.Stranger && s.o.Strangers != clients.ServeStrangers {
		return nil, forbid(fmt.Sprintf("unknown client %s; %s", peer.Address, peer.HowNamed()))
	}
	if c, ok := r.Context().Value(connKey{}).(net.Conn); ok {
		connlimit.Keep(c)
	}
	name := r.PathValue("dn")
	if name == "" {
		if refusal := a.who.May(v, s.o.Switch, may); refusal != nil {
			return nil, forbid(refusal.Text)
		}
		return a, nil
	}
	if user, ok := userOf(name); ok {
		a.sip = name
		if _, alias := v.Device(s.o.Switch, name); !alias {
			name = user
		}
	}
	if refusal := a.who.May(v, s.o.Switch, may, auth.Object{Device: name}); refusal != nil {
		return nil, forbid(refusal.Text)
	}
	var ok bool
	if a.dn, ok = v.Device(s.o.Switch, name); !ok {
		return nil, no(http.StatusNotFound, "switch %s has no DN %.40s", s.o.Switch, name)
	}
	return a, nil
}

func (s *Server) forbid(r *http.Request, why string, args ...any) *Refused {
	f := no(http.StatusForbidden, why, args...)
	if s.d.Notices.Due(r.RemoteAddr, f.Why) {
		s.log.Warn("client refused; repeats are only counted", "peer", r.RemoteAddr, "why", f.Why)
	}
	return f
}
