package archive

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/holdline/holdline/transport/appclient"
)

// requestEvery keeps two archives within a client's default share of a node.
const requestEvery = 20 * time.Millisecond

// cluster finds out which switches each URL serves, and reads each switch from its own listeners.
// Only survey may run beside the other methods.
type cluster struct {
	Options
	pace    *rate.Limiter
	sources map[string]source // by switch

	mu        sync.Mutex
	listeners []listener // one for each of URLs
}

// listener is what the surveys have found out about a URL.
type listener struct {
	switches []string // they stay while it is unreachable
	failing  bool     // its last probe has failed
}

// source is the client of one switch's listeners.
type source struct {
	*appclient.Client
	urls []string
}

func newCluster(o Options) (*cluster, error) {
	c := &cluster{Options: o, pace: rate.NewLimiter(rate.Every(requestEvery), 10), listeners: make([]listener, len(o.URLs))}
	_, err := appclient.New(c.config(o.URLs...))
	return c, err
}

func (c *cluster) config(urls ...string) appclient.Config {
	return appclient.Config{URLs: urls, Token: c.Token, TLS: c.TLS, Timeout: c.Timeout * time.Duration(len(urls))}
}

func (c *cluster) close() {
	for _, s := range c.sources {
		s.Close()
	}
}

// survey requests the switches of all URLs at once, and returns the error of each.
func (c *cluster) survey(ctx context.Context) []error {
	failures := make([]error, len(c.URLs))
	var probes sync.WaitGroup
	for i := range c.URLs {
		probes.Go(func() {
			switches, err := c.probe(ctx, c.URLs[i])
			failures[i] = err
			if ctx.Err() == nil {
				c.note(i, switches, err)
			}
		})
	}
	probes.Wait()
	return failures
}

// probe lists a URL's switches. It waits for a slow node, but retries no other failure.
func (c *cluster) probe(ctx context.Context, address string) ([]string, error) {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var failure error
	config := c.config(address)
	config.OnError = func(err error) {
		failure = err
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			giveUp()
		}
	}
	client, _ := appclient.New(config) // newCluster has checked it
	defer client.Close()
	var list struct{ Switches []string }
	err := client.Get(ctx, "/v1/archive", &list)
	if err != nil {
		return nil, classify(cmp.Or(failure, fmt.Errorf("%s: %w", address, err)))
	}
	return list.Switches, nil
}

// note stores the result of a probe, and logs a failure that is new.
func (c *cluster) note(i int, switches []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.listeners[i]
	if err == nil {
		*l = listener{switches: switches}
		return
	}
	if isSetupError(err) {
		l.switches = nil
	}
	if !l.failing && len(c.URLs) > 1 {
		c.Logger.Warn("app_listener unusable: a switch that only it serves is not archived", "error", err)
	}
	l.failing = true
}

// switches returns the switches that the surveys have found, and gives each a source.
func (c *cluster) switches() []string {
	previous := c.sources
	c.sources = make(map[string]source)
	for sw, urls := range c.urlsBySwitch() {
		if slices.Equal(previous[sw].urls, urls) {
			c.sources[sw] = previous[sw]
			delete(previous, sw)
			continue
		}
		config := c.config(urls...)
		config.Switch = sw
		client, _ := appclient.New(config) // newCluster has checked it
		c.sources[sw] = source{client, urls}
	}
	for _, outdated := range previous {
		outdated.Close()
	}
	return slices.Sorted(maps.Keys(c.sources))
}

func (c *cluster) urlsBySwitch() map[string][]string {
	c.mu.Lock()
	defer c.mu.Unlock()
	urls := make(map[string][]string)
	for i, l := range c.listeners {
		for _, sw := range l.switches {
			urls[sw] = append(urls[sw], c.URLs[i])
		}
	}
	return urls
}

// page is a response of /v1/archive/records. Only the database decodes its records.
type page struct {
	Cursor string
	More   bool
	Gaps   []struct{ Reason, From, To string }
	body   json.RawMessage
}

func (c *cluster) read(ctx context.Context, sw, after string) (p page, err error) {
	if err := c.pace.Wait(ctx); err != nil {
		return p, err
	}
	if err := c.sources[sw].Get(ctx, "/v1/archive/records?after="+url.QueryEscape(after), &p.body); err != nil {
		return p, classify(err)
	}
	err = json.Unmarshal(p.body, &p)
	return p, err
}

func (c *cluster) acknowledge(ctx context.Context, sw, cursor string) error {
	if err := c.pace.Wait(ctx); err != nil {
		return err
	}
	r := appclient.Request{Method: http.MethodPut, Path: "/v1/archive/cursor", Body: map[string]any{"cursor": cursor, "backlog": c.Backlog}}
	return classify(c.sources[sw].Do(ctx, r, nil))
}

// classify makes a node's rejection a setupError.
func classify(err error) error {
	p, ok := errors.AsType[*appclient.Problem](err)
	if ok && p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests {
		return setupError{err}
	}
	return err
}

// isForbidden reports whether an app_listener has refused the archive's client.
func isForbidden(err error) bool {
	p, ok := errors.AsType[*appclient.Problem](err)
	return ok && p.Code == "forbidden"
}
