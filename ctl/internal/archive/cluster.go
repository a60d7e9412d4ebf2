package archive

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/time/rate"
)

const (
	maxResponse = 32 << 20 // bytes; a page has about 1 MB
	// requestEvery keeps two archives within a client's default share of a node.
	requestEvery = 20 * time.Millisecond
)

// cluster is a client of the JSON API. It stays with a node until that fails.
type cluster struct {
	Options
	http *http.Client
	pace *rate.Limiter
	node int // in URLs
}

func newCluster(o Options) (*cluster, error) {
	for _, text := range o.URLs {
		u, err := url.Parse(text)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, fmt.Errorf("%q is no URL of an app_listener, such as http://10.0.0.1:8480", text)
		}
	}
	return &cluster{Options: o, pace: rate.NewLimiter(rate.Every(requestEvery), 10), http: &http.Client{
		Transport:     &http.Transport{TLSClientConfig: o.TLS},
		Timeout:       o.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// page is a response of /v1/archive/records. Only the database decodes its records.
type page struct {
	Cursor string
	More   bool
	Gaps   []struct{ Reason, From, To string }
	body   []byte
}

func (c *cluster) switches(ctx context.Context) ([]string, error) {
	var list struct{ Switches []string }
	_, err := c.request(ctx, http.MethodGet, "/v1/archive", nil, &list)
	return list.Switches, err
}

func (c *cluster) read(ctx context.Context, sw, after string) (p page, err error) {
	p.body, err = c.request(ctx, http.MethodGet, "/v1/archive/records?"+url.Values{"switch": {sw}, "after": {after}}.Encode(), nil, &p)
	return p, err
}

func (c *cluster) acknowledge(ctx context.Context, sw, cursor string) error {
	body, _ := json.Marshal(map[string]any{"cursor": cursor, "backlog": c.Backlog}) // these types cannot fail
	_, err := c.request(ctx, http.MethodPut, "/v1/archive/cursor?switch="+url.QueryEscape(sw), body, new(struct{}))
	return err
}

// request tries each node once. It decodes the response into result, and also returns it.
func (c *cluster) request(ctx context.Context, method, path string, body []byte, result any) ([]byte, error) {
	if err := c.pace.Wait(ctx); err != nil {
		return nil, err
	}
	var failures []error
	for range c.URLs {
		base := strings.TrimSuffix(c.URLs[c.node], "/")
		response, err := c.send(ctx, method, base+path, body)
		if err == nil {
			err = json.Unmarshal(response, result)
		}
		if err == nil {
			return response, nil
		}
		failures = append(failures, fmt.Errorf("%s: %w", base, err))
		c.node = (c.node + 1) % len(c.URLs)
	}
	return nil, errors.Join(failures...)
}

func (c *cluster) send(ctx context.Context, method, address string, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+c.Token)
	req.Header.Set("Content-Type", "application/json")
	res, err := c.http.Do(req)
	if err != nil {
		return nil, errors.Unwrap(err) // a *url.Error would repeat the URL
	}
	defer res.Body.Close()
	response, err := io.ReadAll(io.LimitReader(res.Body, maxResponse))
	if err != nil || res.StatusCode == http.StatusOK {
		return response, err
	}
	problem := struct{ Detail string }{"the response is not an app_listener's"}
	_ = json.Unmarshal(response, &problem)
	err = fmt.Errorf("status %d: %s", res.StatusCode, problem.Detail)
	if res.StatusCode < http.StatusInternalServerError && res.StatusCode != http.StatusTooManyRequests {
		return nil, setupError{err}
	}
	return nil, err
}
