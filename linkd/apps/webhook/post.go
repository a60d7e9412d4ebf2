package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

const (
	maxResponse       = 4 << 10 // bytes that are read of a response
	longestRetryAfter = 5 * time.Minute
)

// response is the result of one attempt.
type response struct {
	err        error // nil: delivered
	status     int   // 0: there was no response
	duplicate  bool  // Zammad has the call already
	specific   bool  // the receiver has shown that it works, so the failure is this message's
	retryAfter time.Duration
}

// unavailable reports whether a failure is probably the receiver's, whatever the message.
func (r response) unavailable() bool {
	switch r.status {
	case http.StatusRequestTimeout, http.StatusGone, http.StatusTooManyRequests:
		return true
	}
	return r.err != nil && r.status < http.StatusBadRequest || r.status >= http.StatusBadGateway
}

func (s *sender) newClient() *http.Client {
	return &http.Client{
		Timeout:       s.o.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext: s.dial, DialTLSContext: s.dialTLS,
			MaxIdleConnsPerHost: s.o.Concurrency, IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
		},
	}
}

// dial has a time-out of its own, because a Transport goes on dialling after its request has failed.
func (s *sender) dial(ctx context.Context, _, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return s.d.Dial(ctx, address)
}

// dialTLS reads the CA for each connection, so that a changed file needs no restart.
func (s *sender) dialTLS(ctx context.Context, network, address string) (_ net.Conn, err error) {
	conf := &tls.Config{MinVersion: tls.VersionTLS12}
	if conf.ServerName, _, _ = net.SplitHostPort(address); s.o.CA != "" {
		if conf.RootCAs, err = tlsfiles.Authorities(s.o.CA); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	plain, err := s.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	c := tls.Client(plain, conf)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = plain.Close()
		return nil, err
	}
	return c, nil
}

// post sends a message once. Each attempt is signed again, because receivers reject old timestamps.
func (s *sender) post(ctx context.Context, client *http.Client, m message) response {
	keys, err := s.o.keys()
	if err != nil {
		return response{err: err}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.o.URL, bytes.NewReader(m.body))
	if err != nil {
		return response{err: errors.New("the URL is invalid")}
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "Holdline")
	sign(req.Header, m, time.Now(), keys)
	res, err := client.Do(req)
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // without the URL
	}
	if err != nil {
		return response{err: err}
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, maxResponse))
	r := response{status: res.StatusCode, duplicate: zammadDuplicate(body)}
	if r.status/100 != 2 {
		r.err, r.retryAfter = fmt.Errorf("HTTP status %d", r.status), retryAfter(res.Header, time.Now())
	}
	return r
}

// retryAfter reads Retry-After, which is seconds or a date (RFC 9110, 10.2.3). A date counts from the
// response's own, because the receiver's clock may differ.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	seconds, _ := strconv.ParseUint(text, 10, 16)
	wait := time.Duration(seconds) * time.Second
	if at, err := http.ParseTime(text); err == nil {
		if sent, err := http.ParseTime(h.Get("Date")); err == nil {
			now = sent
		}
		wait = at.Sub(now)
	}
	return min(max(wait, 0), longestRetryAfter)
}

// sign adds the headers of Standard Webhooks, with one signature per key.
func sign(h http.Header, m message, now time.Time, keys [][]byte) {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	h.Set("Webhook-Id", m.id)
	h.Set("Webhook-Timestamp", timestamp)
	var signatures []string
	for _, key := range keys {
		mac := hmac.New(sha256.New, key)
		fmt.Fprintf(mac, "%s.%s.%s", m.id, timestamp, m.body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	if len(signatures) > 0 {
		h.Set("Webhook-Signature", strings.Join(signatures, " "))
	}
}
