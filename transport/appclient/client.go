package appclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

const (
	defaultTimeout = 30 * time.Second
	roundTime      = time.Second      // the least time between two attempts on one node
	maxPause       = 10 * time.Second // the most, whatever a proxy asks for
	idleTime       = 30 * time.Second // shorter than a node's, so that the client closes first
)

// Config names a cluster. Only URLs is required.
type Config struct {
	// URLs has one app_listener of each node, such as http://10.0.0.1:8480. All must serve the same switches.
	URLs []string
	// Token is an application's token, from linkctl client add --token.
	Token string
	// TokenFunc, if not nil, supplies the token instead, such as a short-lived one. The client calls it
	// before its first attempt, and again after the nodes have rejected the token. Calls never overlap, and
	// ctx ends after Timeout at the latest. An error counts as a failed attempt.
	TokenFunc func(ctx context.Context) (string, error)
	// Switch selects one switch on a listener of several. Empty selects all of the client's.
	Switch string
	// TLS configures https URLs. Nil trusts the system's roots.
	TLS *tls.Config
	// Timeout bounds one Get or Do with all its attempts. Zero means 30 s.
	Timeout time.Duration
	// OnError, if not nil, receives the error of each failed attempt on a node, for logging. The error
	// names the node, and wraps [os.ErrDeadlineExceeded] if that was silent. OnError runs on the goroutine
	// of the request or the event loop.
	OnError func(error)
}

// Client uses one node until that fails, and then the next. It is safe for concurrent use.
type Client struct {
	config    Config
	transport *http.Transport
	tokens    *tokenSource
	node      atomic.Int32           // the index in config.URLs of the node in use
	seen      atomic.Pointer[string] // the last response's cursorHeader, or nil
}

// New checks a configuration. It does not connect.
func New(config Config) (*Client, error) {
	if len(config.URLs) == 0 {
		return nil, errors.New("no URLs: name the nodes' app_listeners, such as http://10.0.0.1:8480")
	}
	var urls []string
	for _, text := range config.URLs {
		if !isListenerURL(text) {
			return nil, fmt.Errorf("%q is no URL of an app_listener, such as http://10.0.0.1:8480", text)
		}
		urls = append(urls, strings.TrimSuffix(text, "/"))
	}
	config.URLs = urls
	tokens, err := newTokenSource(config)
	if err != nil {
		return nil, err
	}
	if config.Timeout < 0 {
		return nil, errors.New("the timeout is negative")
	}
	config.Timeout = cmp.Or(config.Timeout, defaultTimeout)
	// The transport speaks only HTTP/1.1, so an abandoned attempt closes its connection to a dead host.
	return &Client{config: config, tokens: tokens, transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: defaultTimeout}).DialContext,
		TLSClientConfig:     config.TLS.Clone(),
		TLSHandshakeTimeout: defaultTimeout,
		IdleConnTimeout:     idleTime,
		Protocols:           onlyHTTP1(),
	}}, nil
}

func isListenerURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || strings.ContainsAny(text, "?#") {
		return false
	}
	return u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

func isPrintable(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

func onlyHTTP1() *http.Protocols {
	var p http.Protocols
	p.SetHTTP1(true)
	return &p
}

// Close closes the idle connections. Requests and event loops end with their contexts.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// round calls attempt for each node once, from the one in use, until one returns nil or a final error.
// Otherwise it returns a roundError. It starts no attempt after ctx has ended. It gives m the present token.
func (c *Client) round(ctx context.Context, m *message, attempt func(node string) error) error {
	token, err := c.tokens.get(ctx)
	if err != nil {
		if ctx.Err() == nil {
			c.report(err)
		}
		return roundError{err}
	}
	m.token = token
	var failures roundError
	count := int32(len(c.config.URLs))
	first := c.node.Load()
	for n := range count {
		if ctx.Err() != nil {
			break
		}
		i := (first + n) % count
		err := attempt(c.config.URLs[i])
		if err == nil || isFinal(err) {
			return err
		}
		if ctx.Err() != nil {
			break
		}
		err = fmt.Errorf("%s: %w", c.config.URLs[i], err)
		failures = append(failures, err)
		c.node.CompareAndSwap(i, (i+1)%count)
		c.report(err)
	}
	if failures.hasStatus(http.StatusUnauthorized) {
		c.tokens.discard(token)
	}
	return failures
}

func (c *Client) report(err error) {
	if c.config.OnError != nil {
		c.config.OnError(err)
	}
}

// sleepUntil returns at a time, or when ctx ends.
func sleepUntil(ctx context.Context, t time.Time) {
	select {
	case <-time.After(time.Until(t)):
	case <-ctx.Done():
	}
}
