package driver

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/trace"
)

// Link has everything that a driver needs to open one connection. The driver may keep it, but must not
// change it. A simple driver uses only the first group of fields.
type Link struct {
	// Name and Switch are the configured names of the link and of its switch.
	Name, Switch string
	// Address is the link's host:port.
	Address string
	// Dial opens a TCP connection, directly or through another node. A driver must not dial by other means.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Password returns the password of the switch's user. It must never be logged or traced.
	Password func() (string, error)
	// Options has the settings of the switch, overridden by those of the link.
	Options []*fsmpb.Option
	Limits
	// State is never nil.
	State  State
	Logger hclog.Logger
	// Trace records the link's messages for linkctl trace. The driver must leave credentials out.
	Trace *trace.Source
	// CountAnomaly counts a message that the driver has tolerated or skipped. kind is a metric's label.
	CountAnomaly func(kind string)

	// Cluster is the cluster's ID.
	Cluster string
	// Application is the name under which Holdline identifies itself to the switch.
	Application string
	// Addresses has the addresses of all links of the switch, in the same order on all nodes.
	Addresses []string
	// Own is the index of this link in Addresses.
	Own int
	// Via is the node through which Dial tunnels, or "" if it connects directly.
	Via string
	// Files has the paths from this node's own configuration of the switch, by setting.
	Files map[string]string
	// TokenFile is the path of this node's Bearer token, or "" if the password is to be used.
	TokenFile string
	// MayObserve reports whether a client may listen to a call of some devices, or record it if listens is false.
	MayObserve func(client string, listens bool, devices []string) bool
	// Observations returns the successful requests to record or listen to live calls, for a switch that
	// cannot store which client has made them.
	Observations func() []*Request

	// Each of the remaining fields may be nil.

	// Memory outlives the connection. Each Open of one link on one node receives the same map.
	Memory *sync.Map
	// Shared is the same map for all links of this node, for a driver whose links share a connection.
	Shared *sync.Map
	// Reached must be called when a shared connection reaches the switch without this link's Dial.
	Reached func()
	// Siblings returns this node's open connections on the switch's other links.
	Siblings func() []Conn
	// Alternatives returns the addresses of the switch's other enabled links. Unlike Addresses, it follows
	// changes of the configuration.
	Alternatives func() []string
	// LoggedIn receives the result of the login of Protocol.Discover. A driver calls it through ReportLogin.
	LoggedIn func(error)
	// WrapTLS runs the loading of the link's TLS configuration. A driver calls it through [Link.TLS].
	WrapTLS func(load func() (*tls.Config, error)) (*tls.Config, error)
	// Relay lets the driver pass the switch's own messages to clients.
	Relay Relay
}

// ReportLogin passes the result of a login to LoggedIn. rejection is the protocol's error for wrong
// credentials, which is reported as ErrDenied.
func (l *Link) ReportLogin(err, rejection error) {
	if errors.Is(err, rejection) {
		err = ErrDenied
	}
	if l.LoggedIn != nil {
		l.LoggedIn(err)
	}
}

// Limits are the settings that apply to every driver. [Base] enforces the last three.
type Limits struct {
	// Associate limits the time from the TCP connection to the end of the login.
	Associate time.Duration
	// RequestTimeout limits the wait for a response.
	RequestTimeout time.Duration
	// WriteTimeout limits the writing of one message.
	WriteTimeout time.Duration
	// MaxOutstanding limits the requests that await a response. It must be positive.
	MaxOutstanding int
	// PerSecond limits the rate of all requests but heartbeats. 0 means no limit.
	PerSecond float64
	// Stall is how long the sink may block before the connection ends. 0 means no limit.
	Stall time.Duration
}

// Relay supports a driver that passes the switch's messages to clients verbatim.
type Relay interface {
	// Enabled reports whether the switch's setting relay is in effect now.
	Enabled() bool
	// Active reports whether this link is the active one.
	Active() bool
	// MonitorData returns the private data that a device's clients have sent in MonitorStart.
	MonitorData(device string) []byte
	// Answered reports whether the state has a call, and whether that has been answered.
	Answered(call string) (known, answered bool)
	// StoreSecrets keeps values in memory, outside the Raft log, and returns the reference for a fact.
	StoreSecrets(secrets []byte) *fsmpb.SecretRef
}
