package xsp

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Names identify a client's channels and subscriptions at the server.
type Names struct {
	SetID, ApplicationID string
	// Controller is the application controller; empty: there is none.
	Controller string
}

// Options describe a connection. All must be set, unless they say otherwise.
type Options struct {
	// Link is the link's name, for logs and errors.
	Link string
	Names
	driver.Limits

	// Servers are the URLs of the switch's links, the same on all nodes. This link's is Servers[Self].
	Servers []string
	Self    int
	Dial    func(ctx context.Context, address string) (net.Conn, error)
	// Alternatives returns the addresses of the switch's other XSPs; nil: there are none.
	Alternatives func() []string
	// Siblings returns this node's other connections to the switch; nil: there are none.
	Siblings func() []*Conn
	// TLSConfig is nil for HTTP.
	TLSConfig *tls.Config
	// Version is X-BroadWorks-Protocol-Version; empty: the server's release.
	Version string
	// Throttle is the back-off from this XSP; nil: the connection has its own.
	Throttle *xsi.Throttle

	User, Password string
	// ReadPassword returns the node's present password. It may be nil.
	ReadPassword func() (string, error)
	// Credentials, if set, replace User and Password.
	Credentials xsi.Credentials

	// Expires is requested for channels and subscriptions.
	Expires time.Duration
	// Heartbeat is the period of a channel's heartbeats.
	Heartbeat time.Duration

	Logger hclog.Logger
	// Trace receives what crosses the wire, and CountAnomaly counts what was forgiven or skipped. Either may be nil.
	Trace        func(sent bool, line string, document []byte)
	CountAnomaly func(what string)
}

// URL returns that of the XSP at an address. config is nil for HTTP.
func URL(address string, config *tls.Config) string {
	if config != nil {
		return "https://" + address
	}
	return "http://" + address
}

const (
	// maxDocument bounds one document, in bytes: the list of 20,000 subscriptions.
	maxDocument = 16 << 20
	// spareConns are for heartbeats and probes, which must not wait behind a full window of other requests.
	spareConns = 2
)

// clientOptions are those of a client without credentials, back-off or trace. Its dials end with life, because
// net/http lets a dial outlive its request.
func (o *Options) clientOptions(life context.Context, url string) xsi.Options {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(life, cancel)
		defer stop()
		return o.Dial(ctx, address)
	}
	return xsi.Options{
		URL: url, ProtocolVersion: o.Version, Dial: dial, TLS: o.TLSConfig,
		Timeout: o.RequestTimeout, Conns: o.MaxOutstanding + spareConns, MaxDocument: maxDocument,
	}
}
