package xsi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"reflect"
	"strconv"
	"time"
)

const maxRedirects = 5

// server is the far end of requests: one name, or one address of it.
type server struct {
	opt     *Options
	base    *url.URL
	http    *http.Transport
	cookies *cookies
}

// request is one request before it is sent.
type request struct {
	method, path string // path as it is sent, escaped
	query        url.Values
	body         Document
	// setsState is true if carrying it out twice has the same effect as once.
	setsState bool
}

// send sends a request, follows redirects with the same method and body, and
// returns the last response, whatever its status, and the address that it came
// from. sent reports whether the request may have reached a server.
func (s *server) send(ctx context.Context, q request) (r *http.Response, peer net.Addr, sent bool, err error) {
	if err := s.opt.Throttle.admit(ctx, q); err != nil {
		return nil, nil, false, err
	}
	u, err := url.Parse(s.base.String() + q.path)
	if err != nil {
		return nil, nil, false, err
	}
	u.RawQuery = q.query.Encode()
	var body []byte
	if q.body != nil {
		if body, err = Append(nil, q.body); err != nil {
			return nil, nil, false, err
		}
	}
	trace := &httptrace.ClientTrace{GotConn: func(i httptrace.GotConnInfo) { peer, sent = i.Conn.RemoteAddr(), true }}
	ctx = httptrace.WithClientTrace(ctx, trace)
	renewed := false
	for range maxRedirects + 1 {
		sent = false // what was redirected wasn't obeyed
		h, err := s.newRequest(ctx, q.method, u, body)
		if err != nil {
			return nil, nil, false, err
		}
		s.opt.Trace(true, q.method+" "+u.RequestURI(), body)
		if r, err = s.http.RoundTrip(h); err != nil {
			return nil, nil, sent, err
		}
		s.cookies.take(u, r)
		if wait := s.opt.Throttle.note(q.class(ctx), r); wait > 0 && s.opt.Throttled != nil {
			s.opt.Throttled(q.class(ctx), wait)
		}
		if r.StatusCode == http.StatusUnauthorized && s.opt.Unauthorized != nil {
			s.opt.Unauthorized()
		}
		if !renewed && r.StatusCode == http.StatusUnauthorized && s.credentialsChanged(ctx, h) {
			renewed = true // a token was replaced while the request was on its way
			r.Body.Close()
			continue
		}
		next, err := redirected(u, r)
		if next == nil && err == nil {
			return r, peer, sent, nil
		}
		r.Body.Close()
		if err != nil {
			return nil, nil, false, err
		}
		u = next
	}
	return nil, nil, false, fmt.Errorf("%w: more than %d in a row", ErrRedirect, maxRedirects)
}

// credentialsChanged reports whether a request would now be sent with other credentials.
func (s *server) credentialsChanged(ctx context.Context, h *http.Request) bool {
	if s.opt.Credentials == nil {
		return false
	}
	value, err := s.opt.Credentials(ctx)
	return err == nil && value != h.Header.Get("Authorization")
}

func (s *server) newRequest(ctx context.Context, method string, u *url.URL, body []byte) (*http.Request, error) {
	h, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	h.Header.Set("Accept", "application/xml")
	if len(body) > 0 {
		h.Header.Set("Content-Type", "application/xml; charset=UTF-8")
	}
	if v := s.opt.ProtocolVersion; v != "" {
		h.Header.Set("X-BroadWorks-Protocol-Version", v)
	}
	if s.opt.Credentials != nil {
		value, err := s.opt.Credentials(ctx)
		if err != nil {
			return nil, fmt.Errorf("credentials: %w", err)
		}
		h.Header.Set("Authorization", value)
	}
	s.cookies.give(h)
	return h, nil
}

// redirected returns where a response sends the request, nil if nowhere. The
// credentials go along, so it never leaves TLS.
func redirected(from *url.URL, r *http.Response) (*url.URL, error) {
	switch r.StatusCode {
	case http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect:
	default:
		return nil, nil
	}
	to, err := from.Parse(r.Header.Get("Location"))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrRedirect, err)
	case r.Header.Get("Location") == "":
		return nil, fmt.Errorf("%w: the Location header is missing", ErrRedirect)
	case to.Scheme != "https" && (to.Scheme != "http" || from.Scheme == "https"):
		return nil, fmt.Errorf("%w: from %s to %s", ErrRedirect, from.Scheme, to.Scheme)
	}
	if to.RawQuery == "" {
		to.RawQuery = from.RawQuery
	}
	return to, nil
}

// do is doOnce, repeated as WithResend describes.
func (s *server) do(ctx context.Context, q request) (Document, error) {
	again, _ := ctx.Value(resend{}).(func(error) bool)
	isQuery, inDoubt := q.method == http.MethodGet, false
	for {
		d, err := s.doOnce(ctx, q)
		if err == nil {
			if note, ok := ctx.Value(obeyed{}).(func()); ok && !isQuery {
				note()
			}
			return d, nil
		}
		hadNoEffect := isQuery || NotObeyed(err)
		mayRepeat := errors.Is(err, ErrOverload) && (hadNoEffect || q.setsState)
		if mayRepeat && again != nil && again(err) {
			inDoubt = inDoubt || !hadNoEffect
			continue
		}
		if inDoubt {
			err = fmt.Errorf("%w: %w", ErrRepeated, err)
		}
		return nil, err
	}
}

// doOnce sends a request and reads the answer, nil if it is empty, within the timeout.
// The error is a *StatusError or a *RequestError.
func (s *server) doOnce(ctx context.Context, q request) (Document, error) {
	ctx, cancel := context.WithTimeout(ctx, s.opt.Timeout)
	defer cancel()
	r, _, sent, err := s.send(ctx, q)
	if Withheld(err) {
		return nil, err
	}
	if err != nil {
		return nil, &RequestError{q.method, q.path, sent, err}
	}
	defer r.Body.Close()
	doc, err := s.readBody(q, r)
	if r.StatusCode/100 != 2 {
		return nil, refusal(q, r, doc)
	}
	if err != nil {
		return nil, &RequestError{q.method, q.path, true, fmt.Errorf("read the response: %w", err)}
	}
	return doc, nil
}

// readBody reads the document in the response to a request, nil if it is empty.
func (s *server) readBody(q request, r *http.Response) (Document, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, int64(s.opt.MaxDocument)+1))
	s.opt.Trace(false, fmt.Sprintf("%d %s %s", r.StatusCode, q.method, q.path), body)
	switch {
	case err != nil:
		return nil, err
	case len(body) > s.opt.MaxDocument:
		return nil, fmt.Errorf("%w: more than %d bytes", ErrDocumentTooLarge, s.opt.MaxDocument)
	case len(bytes.TrimSpace(body)) == 0:
		return nil, nil
	}
	doc, _, err := Decode(body)
	return doc, err
}

func refusal(q request, r *http.Response, doc Document) error {
	info, _ := doc.(*ErrorInfo)
	return &StatusError{
		Method: q.method, Path: q.path, Status: r.StatusCode, Info: info, RetryAfter: parseRetryAfter(r.Header.Get("Retry-After")),
	}
}

// parseRetryAfter reads seconds or a date (RFC 9110 10.2.3); 0 if it is neither.
func parseRetryAfter(value string) time.Duration {
	if n, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(n) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, time.Until(at))
	}
	return 0
}

// ask sends a request and returns the document in the answer.
func ask[D Document](ctx context.Context, s *server, q request) (D, error) {
	var none D
	doc, err := s.do(ctx, q)
	if err != nil {
		return none, err
	}
	if d, ok := doc.(D); ok {
		return d, nil
	}
	got := "empty"
	if doc != nil {
		got = "a " + rootOf(doc)
	}
	wrong := fmt.Errorf("the response is %s, want a %s", got, reflect.TypeFor[D]().Elem().Name())
	return none, &RequestError{q.method, q.path, true, wrong}
}

// tell sends a request whose answer says nothing but yes or no.
func (s *server) tell(ctx context.Context, q request) error {
	_, err := s.do(ctx, q)
	if _, unread := errors.AsType[*SyntaxError](err); unread {
		return nil // a yes with something in it that nobody needs
	}
	return err
}
