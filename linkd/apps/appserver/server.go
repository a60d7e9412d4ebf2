package appserver

import (
	"context"
	"crypto/tls"
	_ "embed" // the OpenAPI description and the client
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/agentpage"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/apps/wallboard"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
)

// Options are one listener's settings.
type Options struct {
	clients.Place `hcl:",inline"`
	// Switches are served in place of Place.Switch, to the clients that have switches.
	Switches []string `hcl:"switches" form:"switch" instead:"switch"`
	// URL is where browsers reach this node's listener; empty: at its advertised address.
	URL string `hcl:"url" form:"origin"`
	// Strangers says whether clients that match no client block may read.
	Strangers clients.Strangers `hcl:"strangers" oneof:"refuse|serve" default:"refuse"`
	// HostNames are the names by which clients without a token may address a listener without TLS.
	HostNames           []string      `hcl:"host_names" form:"text"`
	MaxStreams          int           `hcl:"max_streams" range:"1..20000" default:"4000"`
	MaxStreamsPerClient int           `hcl:"max_streams_per_client" range:"1..20000" default:"2000"`
	RequestsPerSecond   int           `hcl:"requests_per_second" range:"1..10000" default:"100"`     // of one client
	DataPerSecond       int           `hcl:"data_per_second" range:"1024..16777216" default:"16384"` // bytes, of one client
	WriteTimeout        time.Duration `hcl:"write_timeout" range:"100ms..5m" default:"10s"`
	TLS                 *clients.TLS  `hcl:"tls,block"`
}

// Served lists the listener's switches. It may have auth.AllSwitches.
func (o Options) Served() []string {
	if o.Switches != nil {
		return o.Switches
	}
	return []string{o.Switch}
}

// Limits that are no setting.
const (
	maxBody          = 64 << 10 // bytes
	maxHeader        = 16 << 10
	otherConnections = 1000 // beside the streams
	ratedClients     = 4096
)

// Replica is the node's copy of the state.
type Replica interface {
	View() *fsm.State
	Changed() <-chan struct{}
	NowMS() int64
}

// Log is the node's way into the Raft log. Its methods are those of proposer.Proposer.
type Log interface {
	Propose(context.Context, *fsmpb.Command) (fsm.Result, error)
	ProposeWithSecret(context.Context, *fsmpb.Command, []byte) (fsm.Result, error)
}

// Deps is what a Server needs of its node.
type Deps struct {
	Node    string
	Replica Replica
	Log     Log
	Live    func() bool // the node's state is current
	// Hold has an unprovisioned device monitored: see subscriber.Subscriber.Hold.
	Hold      func(client, sw, device string) (release func(), ok bool)
	Known     []auth.Known // the clients of this node's file
	Protocols auth.Protocols
	Secrets   tokensecret.Secrets
	Shares    *Shares
	Indexes   *report.Indexes
	Activity  *activity.Register // may be nil
	Notices   *connlimit.Notices
	Metrics   prometheus.Registerer
	Logger    hclog.Logger
}

// Server serves one switch or several at one address.
type Server struct {
	o     Options
	d     Deps
	log   hclog.Logger
	known []*fsm.Client
	tls   *tlsfiles.Latest[*tls.Config] // nil: plain HTTP
	rates *lru.Cache[rated, *rate.Limiter]

	connections *connections

	sources *sources
	reports chan struct{} // has an item for each report that is being computed

	mu      sync.Mutex
	streams map[string][]*stream // open ones, by client, oldest first
	open    int

	requests *prometheus.CounterVec
	dropped  prometheus.Counter
}

//go:embed openapi.json
var description []byte

//go:embed client.mjs
var clientModule []byte

//go:embed client.d.mts
var clientDeclarations []byte

// New makes a Server.
func New(o Options, d Deps) (*Server, error) {
	labels := prometheus.Labels{"listener": o.Name}
	s := &Server{
		o: o, d: d, log: d.Logger.With("listener", o.Name, "switch", strings.Join(o.Served(), ",")), streams: make(map[string][]*stream),
		sources: newSources(d.Replica, d.Indexes), reports: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "holdline", Subsystem: "app", Name: "requests_total", ConstLabels: labels, Help: "Requests of applications, by HTTP status.",
		}, []string{"status"}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "holdline", Subsystem: "app", Name: "streams_dropped_total", ConstLabels: labels, Help: "Event streams that were closed because their reader stalled.",
		}),
	}
	open := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "holdline", Subsystem: "app", Name: "streams", ConstLabels: labels, Help: "Open event streams.",
	}, func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return float64(s.open)
	})
	s.connections = newConnections(o, func(share string) { s.reached(share, connectionLimit) })
	s.rates, _ = lru.New[rated, *rate.Limiter](ratedClients) // fails only for a size of 0
	for _, k := range d.Known {
		s.known = append(s.known, k.Setup())
	}
	err := errors.Join(d.Metrics.Register(s.requests), d.Metrics.Register(s.dropped), d.Metrics.Register(open))
	if err == nil && o.TLS != nil {
		s.tls, err = o.TLS.Follow(s.log)
	}
	if err != nil {
		return nil, fmt.Errorf("set up app_listener %q: %w", o.Name, err)
	}
	return s, nil
}

type connKey struct{}

// Serve serves until ctx ends, and closes l.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	l = s.o.Proxies.Wrap(l, func(peer string, err error) {
		if s.d.Notices.Due(peer, "PROXY header") {
			s.log.Warn("proxy connection rejected", "peer", peer, "error", err)
		}
	})
	l = connlimit.Bounded(l, s.o.MaxStreams+otherConnections)
	if s.tls != nil {
		l = tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			c := s.tls.Now().Clone()
			c.NextProtos = []string{"h2", "http/1.1"} // without HTTP/2 a browser opens six streams at most
			return c, nil
		}})
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer s.sources.stop()
	defer running.Wait()
	defer cancel()
	server := &http.Server{
		Handler:           s.routes(),
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ConnState:         s.connections.track,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       10 * time.Second,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    maxHeader,
		ErrorLog:          s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	running.Go(func() { s.sources.keepWarm(ctx, s.o.Served(), s.d.Live) })
	running.Go(func() {
		<-ctx.Done()
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		if server.Shutdown(last) != nil {
			_ = server.Close()
		}
	})
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// handler answers an admitted request with a body or a problem.
type handler func(*request) (any, *problem)

// endpoints maps each path and method to its handler. neededRight gives the right that each needs.
func (s *Server) endpoints() map[string]map[string]http.HandlerFunc {
	get := func(h handler) map[string]http.HandlerFunc { return map[string]http.HandlerFunc{"GET": s.handle(h)} }
	post := func(b builder) map[string]http.HandlerFunc {
		return map[string]http.HandlerFunc{"POST": s.handle(s.control(single(b)))}
	}
	return map[string]map[string]http.HandlerFunc{
		"/v1/openapi.json":          {"GET": s.publicFile("application/json", description)},
		"/v1/client.mjs":            {"GET": s.publicFile("text/javascript; charset=utf-8", clientModule)},
		"/v1/client.d.mts":          {"GET": s.publicFile("text/plain; charset=utf-8", clientDeclarations)},
		"/v1/nodes":                 get(s.nodes),
		tokensPath:                  {"POST": s.handle(s.createToken)},
		"/v1/events":                {"GET": s.events},
		"/v1/calls":                 {"GET": s.handle(s.calls), "POST": s.handle(s.control(single(makeCall)))},
		"/v1/calls/{id}":            get(s.call),
		"/v1/calls/{id}/answer":     post(answer),
		"/v1/calls/{id}/hold":       post(hold),
		"/v1/calls/{id}/retrieve":   post(retrieve),
		"/v1/calls/{id}/consult":    post(consult),
		"/v1/calls/{id}/transfer":   post(transfer),
		"/v1/calls/{id}/conference": post(onTwoCalls(fsmpb.Service_CONFERENCE_CALL)),
		"/v1/calls/{id}/alternate":  post(onTwoCalls(fsmpb.Service_ALTERNATE_CALL)),
		"/v1/calls/{id}/reconnect":  post(onTwoCalls(fsmpb.Service_RECONNECT_CALL)),
		digitsPath:                  post(sendDigits),
		listenPath:                  post(listen),
		pauseRecordingPath:          post(onRecording(fsmpb.Service_SUSPEND_RECORDING)),
		resumeRecordingPath:         post(onRecording(fsmpb.Service_RESUME_RECORDING)),
		"/v1/calls/{id}/end":        {"POST": s.handle(s.control(end))},
		"/v1/calls/{id}/data":       {"PATCH": s.handle(s.control(single(setData)))},
		"/v1/ended-calls":           get(s.reporting(s.endedCalls)),
		"/v1/queues":                get(s.reporting(s.queues)),
		archivePath:                 get(s.archiveSwitches),
		archivePath + "/records":    get(s.reporting(s.archiveRecords)),
		archivePath + "/cursor":     {"PUT": s.handle(s.acknowledge)},
		"/v1/agents":                get(s.agents),
		"/v1/agents/{dn}":           {"PUT": s.handle(s.control(single(setAgent)))},
	}
}

func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	for path, methods := range s.endpoints() {
		allowed := strings.Join(slices.Sorted(maps.Keys(methods)), ", ")
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			switch h := methods[r.Method]; {
			case h != nil:
				h(w, r)
			case r.Method == http.MethodOptions: // any page may try with a token, which it cannot get from the visitor
				w.Header().Set("Access-Control-Allow-Origin", "*")
				w.Header().Set("Access-Control-Allow-Methods", allowed)
				w.Header().Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Idempotency-Key, Last-Event-ID, Cache-Control, "+cursorHeader)
				w.Header().Set("Access-Control-Max-Age", "600")
				w.WriteHeader(http.StatusNoContent)
			default:
				w.Header().Set("Allow", allowed)
				s.reject(w, fail(http.StatusMethodNotAllowed, "method_not_allowed", "%s takes %s", path, allowed))
			}
		})
	}
	mux.Handle(agentpage.Path, agentpage.Handler())
	mux.Handle(wallboard.Path, wallboard.Handler())
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.reject(w, fail(http.StatusNotFound, "not_found", "unknown path %.80q: see /v1/openapi.json", r.URL.Path))
	})
	return mux
}

func (s *Server) handle(h handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		q, p := s.admit(w, r)
		if p == nil {
			p = s.limitRate(q, requests)
		}
		if p == nil && r.Method == http.MethodGet {
			p = s.awaitSeen(w, q)
		}
		var body any
		if p == nil {
			body, p = h(q)
		}
		if q != nil {
			s.noteOutcome(q, p)
		}
		switch calls, isCSV := body.(callsCSV); {
		case p != nil:
			s.reject(w, p)
		case isCSV:
			s.writeCSV(w, q, calls)
		default:
			s.respond(w, http.StatusOK, "application/json", encode(body))
		}
	}
}

// publicFile serves a file that has no data, so any page may load it without a token.
func (s *Server) publicFile(contentType string, body []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Access-Control-Allow-Origin", "*")
		s.respond(w, http.StatusOK, contentType, body)
	}
}

func (s *Server) respond(w http.ResponseWriter, status int, contentType string, body []byte) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(s.o.WriteTimeout))
	s.begin(w, status, contentType)
	_, _ = w.Write(body) // fails only if the client is gone
}

func (s *Server) begin(w http.ResponseWriter, status int, contentType string) {
	s.requests.WithLabelValues(strconv.Itoa(status)).Inc()
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
}
