package xsi

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Options says how to speak to one server: an XSP, an Application Server, or
// a name that stands for several.
type Options struct {
	// URL has the scheme http or https, a host and perhaps a port, and what
	// stands before "/com.broadsoft…", usually nothing.
	URL string
	// Credentials authorise each request. nil means none.
	Credentials Credentials
	// Unauthorized, if set, is called for each 401. The request is then repeated once if Credentials
	// returns another value.
	Unauthorized func()
	// Dial opens connections. nil means a net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// TLS is for https; nil means Go's defaults. The name in the URL is verified
	// even where a connection goes to a remembered address.
	TLS *tls.Config
	// ProtocolVersion is sent as X-BroadWorks-Protocol-Version, such as "20.0"
	// or "19.sp5". It fixes the format of events. "" leaves it to the server.
	ProtocolVersion string
	// Timeout is for one request with its redirects, and for the opening of a
	// channel up to its first document. Default 10 s.
	Timeout time.Duration
	// Conns limits the connections to the server, and those of each channel
	// beside its stream. Default 8.
	Conns int
	// MaxDocument limits one document in octets. Default MaxDocument.
	MaxDocument int
	// Throttle, if set, withholds requests while the server throttles their class. Throttled, if
	// set, is called when such a period begins, with the first pause.
	Throttle  *Throttle
	Throttled func(class Class, wait time.Duration)
	// Trace is told of each request ("PUT /path?query"), of what it is answered with ("200 PUT
	// /path"), and of what comes on a channel's stream (an empty line), with the document;
	// never of credentials. It is called by several goroutines, and must neither keep nor
	// change the document. nil means that nobody wants to know.
	Trace func(sent bool, line string, document []byte)
}

// Credentials returns the value of a request's Authorization header. It is
// asked for each request, so that tokens can change.
type Credentials func(ctx context.Context) (string, error)

// Basic authenticates with a user's name and password (RFC 7617).
func Basic(user, password string) Credentials {
	value := "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
	return func(context.Context) (string, error) { return value, nil }
}

func (o *Options) setDefaults() (*url.URL, error) {
	base, err := url.Parse(o.URL)
	if err != nil {
		return nil, fmt.Errorf("xsi server: %w", err)
	}
	if base.Scheme != "http" && base.Scheme != "https" || base.Host == "" || base.User != nil || base.RawQuery != "" || base.Fragment != "" {
		return nil, fmt.Errorf("xsi server %q: want http:// or https:// with a host, and no user, query or fragment", base.Redacted())
	}
	base.Path = strings.TrimSuffix(base.Path, "/")
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	if o.Timeout <= 0 {
		o.Timeout = 10 * time.Second
	}
	if o.Conns <= 0 {
		o.Conns = 8
	}
	if o.MaxDocument <= 0 {
		o.MaxDocument = MaxDocument
	}
	if o.Trace == nil {
		o.Trace = func(bool, string, []byte) {}
	}
	return base, nil
}

// transport makes connections with dial. No proxy stands between: the peer's
// address has to be the server's. HTTP/1.1 only: one channel is one connection.
func (o *Options) transport(dial func(ctx context.Context, network, address string) (net.Conn, error)) *http.Transport {
	return &http.Transport{
		DialContext:            dial,
		TLSClientConfig:        o.TLS.Clone(),
		TLSHandshakeTimeout:    o.Timeout,
		DisableCompression:     true,
		MaxConnsPerHost:        o.Conns,
		MaxIdleConnsPerHost:    o.Conns,
		IdleConnTimeout:        90 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		TLSNextProto:           map[string]func(string, *tls.Conn) http.RoundTripper{},
	}
}
