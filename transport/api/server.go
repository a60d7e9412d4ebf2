package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/connlimit"
)

// ServerConfig says how the API is served. The zero value serves plain HTTP to everybody.
type ServerConfig struct {
	// TLS is what a new connection to the port must speak; nil, or nil of it: plain HTTP/1.1
	// and HTTP/2 (h2c).
	TLS            func() *tls.Config
	Ways           []net.Listener        // further ones, where who calls is known: a Socket, an Inbox
	Admit          Admit                 // nil: everybody may ask everything
	Interceptors   []connect.Interceptor // around what is answered
	Pages          http.Handler          // for browsers, at all other paths; nil: nothing
	MaxConnections int                   // connections at once, see crowd.Bounded; 0: 1,000
	WriteStall     time.Duration         // a reader that takes nothing for so long is cut off; 0: 30 s
	Drain          time.Duration         // time that requests have to finish on shutdown; 0: 5 s
	Logger         hclog.Logger          // nil: silent
}

func (c ServerConfig) withDefaults() ServerConfig {
	if c.MaxConnections == 0 {
		c.MaxConnections = 1000
	}
	if c.WriteStall == 0 {
		c.WriteStall = 30 * time.Second
	}
	if c.Drain == 0 {
		c.Drain = 5 * time.Second
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	return c
}

// Serve answers the API on ln until ctx ends; then streams end with Unavailable
// ("the node is shutting down"), other requests get Drain to finish, and Serve
// returns nil once everything has ended. It closes ln and the further ways.
func Serve(ctx context.Context, ln net.Listener, svc Service, cfg ServerConfig) error {
	cfg = cfg.withDefaults()
	streams, endStreams := context.WithCancel(context.Background())
	defer endStreams()

	options := connect.WithInterceptors(append(cfg.Interceptors, leaving{streams})...)
	srv := newServer(withPages(guard(NewHandler(svc, options), cfg.Admit), cfg.Pages), cfg)
	all := append([]net.Listener{secured{connlimit.Bounded(ln, cfg.MaxConnections), cfg.TLS}}, cfg.Ways...)
	served := make(chan error, len(all))
	for _, l := range all {
		go func() { served <- srv.Serve(l) }()
	}
	var failed error
	select {
	case err := <-served:
		failed = fmt.Errorf("serve the operator API on %s: %w", ln.Addr(), err)
		served <- nil
	case <-ctx.Done():
	}

	endStreams()
	drain, cancel := context.WithTimeout(context.Background(), cfg.Drain)
	defer cancel()
	err := srv.Shutdown(drain)
	if errors.Is(err, context.DeadlineExceeded) {
		err = srv.Close() // requests that hang longer are cut
	}
	for range all {
		<-served
	}
	return errors.Join(failed, err)
}

// secured has new connections speak TLS, if that is wanted when they come.
type secured struct {
	net.Listener
	conf func() *tls.Config
}

func (s secured) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if err != nil || s.conf == nil {
		return c, err
	}
	conf := s.conf()
	if conf == nil {
		return c, nil
	}
	conf = conf.Clone()
	conf.NextProtos = []string{"h2", "http/1.1"}
	return tls.Server(c, conf), nil // the server shakes hands, apart from others
}

// newServer bounds what a peer can hold: headers, silence, streams.
func newServer(h http.Handler, cfg ServerConfig) *http.Server {
	srv := &http.Server{
		Handler:           cutStalled(h, cfg.WriteStall),
		ReadHeaderTimeout: 5 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: 100,
			SendPingTimeout:      10 * time.Second,
			PingTimeout:          10 * time.Second,
		},
		Protocols:   new(http.Protocols),
		ConnContext: noteCaller,
		ErrorLog: cfg.Logger.StandardLogger(&hclog.StandardLoggerOptions{
			ForceLevel: hclog.Debug, // a peer's doing: it must not fill the log
		}),
	}
	srv.Protocols.SetHTTP1(true)
	srv.Protocols.SetHTTP2(true)
	srv.Protocols.SetUnencryptedHTTP2(true)
	return srv
}
