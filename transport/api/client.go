package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// ClientConfig says whom a Client asks and how long it waits.
type ClientConfig struct {
	// Endpoints are the nodes' API addresses: the path of a socket on this host, host,
	// host:port, or either of these behind http:// or https://. At least one.
	Endpoints []string
	TLS       *tls.Config   // nil: plain HTTP, unless an endpoint says https://, or there is a token
	Token     Token         // shown over TLS only; the zero value: none
	Timeout   time.Duration // for one request over all endpoints; 0: 10 s
	Dialer    Dialer        // nil: the operating system's network
}

// Client asks a cluster through whichever of its nodes answers. It may be used
// by several goroutines at once. Its errors are *Error.
type Client struct {
	secure  bool
	timeout time.Duration
	dialer  Dialer
	http    *http.Client

	mu        sync.Mutex
	endpoints []endpoint // the one that answered last comes first
}

// NewClient checks the endpoints; it doesn't connect yet.
func NewClient(cfg ClientConfig) (*Client, error) {
	if cfg.Timeout == 0 {
		cfg.Timeout = 10 * time.Second
	}
	if cfg.Dialer == nil {
		cfg.Dialer = &net.Dialer{Timeout: min(cfg.Timeout, 3*time.Second)}
	}
	shows := cfg.Token.Secret != nil
	c := &Client{secure: cfg.TLS != nil || shows, timeout: cfg.Timeout, dialer: cfg.Dialer}
	for _, s := range cfg.Endpoints {
		e, err := parseEndpoint(s, c.secure)
		if err != nil {
			return nil, err
		}
		if shows && !e.secure && !e.socket() {
			return nil, fmt.Errorf("endpoint %q: a token is never sent without TLS: remove http://", s)
		}
		if !slices.Contains(c.endpoints, e) {
			c.endpoints = append(c.endpoints, e)
		}
	}
	if len(c.endpoints) == 0 {
		return nil, errors.New("no endpoint given: name at least one node's API address as host:port")
	}
	var way http.RoundTripper = newTransport(cfg.Dialer, cfg.TLS, cfg.Timeout)
	if shows {
		way = shown{newTransport(cfg.Dialer, cfg.Token.pinned(cfg.TLS), cfg.Timeout), cfg.Token}
	}
	c.http = &http.Client{
		Transport: way,
		// A redirect is no answer of a node's.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// newTransport speaks HTTP/2 only: its pings notice a node that accepts
// connections and does nothing more, even on a stream that is rightly silent.
func newTransport(d Dialer, conf *tls.Config, timeout time.Duration) *http.Transport {
	t := &http.Transport{
		DialContext:         dial(d),
		TLSClientConfig:     conf.Clone(),
		TLSHandshakeTimeout: min(timeout, 3*time.Second),
		IdleConnTimeout:     time.Minute,
		HTTP2:               &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: 5 * time.Second},
		Protocols:           new(http.Protocols),
	}
	t.Protocols.SetUnencryptedHTTP2(true)
	t.Protocols.SetHTTP2(true)
	return t
}

// Plain gives an HTTP client for nodes' APIs without TLS. Without a way of its own to connect it
// is for URLs of URL.
func Plain(way func(ctx context.Context, network, address string) (net.Conn, error)) *http.Client {
	if way == nil {
		way = dial(new(net.Dialer))
	}
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Client{Transport: &http.Transport{Protocols: protocols, DialContext: way, IdleConnTimeout: time.Minute}}
}

// Close drops the idle connections. Streams end with their contexts.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Endpoints lists the addresses as host:port, in the order they are asked.
func (c *Client) Endpoints() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	addrs := make([]string, len(c.endpoints))
	for i, e := range c.endpoints {
		addrs[i] = e.addr
	}
	return addrs
}

func (c *Client) order() []endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.endpoints)
}

// answered moves e to the front, if it is one of ours: a leader that a node
// named is asked once more only because a node names it again.
func (c *Client) answered(e endpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.Index(c.endpoints, e); i > 0 {
		c.endpoints = slices.Insert(slices.Delete(c.endpoints, i, i+1), 0, e)
	}
}

func (c *Client) operator(e endpoint) apipbconnect.OperatorClient {
	options := []connect.ClientOption{connect.WithReadMaxBytes(64 << 20)}
	if e.socket() { // compression would only cost the node CPU time
		options = append(options, connect.WithAcceptCompression("gzip", nil, nil))
	}
	return NewNodeClient(c.http, e.url(), options...)
}
