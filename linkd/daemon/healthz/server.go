package healthz

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// maxConnections at once: each takes a descriptor, and a node without one can't write
// its log.
const maxConnections = 100

const collectWithin = 10 * time.Second

// Server answers health requests on one address.
type Server struct {
	http *http.Server
	mux  *http.ServeMux
	addr net.Addr
	wg   sync.WaitGroup
}

// Answer is the body of /livez and /readyz.
type Answer struct {
	OK      bool     `json:"ok"`
	Reasons []string `json:"reasons"` // why not; empty if OK
}

// Start begins to answer on a listener, which it owns; Close ends it. ready gives the
// reasons why the node is not ready; none: it is. It is called for each request and must
// return at once.
func Start(l net.Listener, ready func() []string, metrics prometheus.Gatherer, log hclog.Logger) *Server {
	mux := http.NewServeMux()
	mux.Handle("GET /livez", judge(func() []string { return nil })) // it lives while it answers
	mux.Handle("GET /readyz", judge(ready))
	// TimeoutHandler keeps the answer until it is whole: who reads slowly takes no place of the 4.
	mux.Handle("GET /metrics", http.TimeoutHandler(promhttp.HandlerFor(metrics, promhttp.HandlerOpts{
		ErrorHandling:       promhttp.ContinueOnError, // one bad series doesn't hide the others
		MaxRequestsInFlight: 4,
	}), collectWithin, "metrics collection timed out"))
	s := &Server{
		addr: l.Addr(),
		mux:  mux,
		http: &http.Server{
			Handler:           mux,
			ReadHeaderTimeout: 5 * time.Second,
			ReadTimeout:       10 * time.Second,
			WriteTimeout:      30 * time.Second,
			IdleTimeout:       time.Minute,
			MaxHeaderBytes:    16 << 10,
			ErrorLog:          log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		},
	}
	s.wg.Go(func() {
		if err := s.http.Serve(connlimit.Bounded(l, maxConnections)); !errors.Is(err, http.ErrServerClosed) {
			log.Error("health and metrics server stopped", "address", s.addr, "error", err)
		}
	})
	return s
}

// Serving adds /servez, the health check for proxies. reasons is like Start's ready.
func (s *Server) Serving(reasons func() []string) { s.mux.Handle("GET /servez", judge(reasons)) }

// Close finishes requests in progress, for up to 2 s, and stops listening.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = errors.Join(err, s.http.Close())
	}
	s.wg.Wait()
	if err != nil {
		return fmt.Errorf("close the health and metrics server at %s: %w", s.addr, err)
	}
	return nil
}

// judge answers 200 without reasons and 503 with them.
func judge(ask func() []string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		reasons := append([]string{}, ask()...) // [] in JSON, not null
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if len(reasons) > 0 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		json.NewEncoder(w).Encode(Answer{OK: len(reasons) == 0, Reasons: reasons}) // fails only if the client is gone
	}
}
