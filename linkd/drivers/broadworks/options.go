package broadworks

import (
	"context"
	"crypto/tls"
	"net"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/xsi"
)

func (o *Options) state() driver.State { return o.State }

// Options of a link. Every field must be set, but for those that say otherwise.
type Options struct {
	Link string // its name, for logs
	Settings
	driver.Limits

	// Servers are the URLs of the switch's links, the same on all nodes; this link's
	// is Servers[Self].
	Servers []string
	Self    int
	Dial    func(ctx context.Context, address string) (net.Conn, error)
	// Alternatives is that of driver.Link. Nil: there are none.
	Alternatives func() []string
	// MayObserve and Observations are those of driver.Link. Nil: rights are not checked again.
	MayObserve   func(client string, listens bool, devices []string) bool
	Observations func() []*driver.Request
	// Siblings is that of driver.Link. May be nil.
	Siblings func() []driver.Conn
	// TLSConfig is for https servers; nil: Go's defaults.
	TLSConfig *tls.Config
	// Password of User. It is never logged.
	Password string
	// ReadPassword returns the node's present password. May be nil.
	ReadPassword func() (string, error)
	// Credentials, if set, replace User and Password.
	Credentials xsi.Credentials
	// Throttle is the back-off from this link's server; nil: the connection has its own.
	Throttle *xsi.Throttle

	SetID         string // channel set, the same on all nodes and for ever
	ApplicationID string // unique for each cluster under one user

	// State is the replicated state.
	State driver.State

	// Keep stores collected digits outside the Raft log; nil: they are dropped.
	Keep func(secret []byte) *fsmpb.SecretRef

	Logger hclog.Logger
	Trace  *trace.Source // records the messages; nil: they are not recorded
	// CountAnomaly, if set, counts the messages that were tolerated or skipped, by kind.
	CountAnomaly func(what string)

	// node is driver.Link.Shared.
	node *sync.Map
}

// hasHost reports whether the connection belongs to a node that can have its own subscriptions.
func (o *Options) hasHost() bool { return o.node != nil && o.state().SubscriptionHost() != nil }

// sharedNames are those of the cluster's shared channel set.
func (o *Options) sharedNames() xsp.Names {
	return xsp.Names{SetID: o.SetID, ApplicationID: o.ApplicationID, Controller: o.Controller}
}

// ofXSP returns the options of the connection to the XSP.
func (o *Options) ofXSP(names xsp.Names) xsp.Options {
	return xsp.Options{
		Link: o.Link, Names: names, Limits: o.Limits,
		Servers: o.Servers, Self: o.Self, Dial: o.Dial, Alternatives: o.Alternatives, Siblings: o.siblings,
		TLSConfig: o.TLSConfig, Version: o.Version, Throttle: o.Throttle,
		User: o.User, Password: o.Password, ReadPassword: o.ReadPassword, Credentials: o.Credentials,
		Expires: o.Expires, Heartbeat: o.Heartbeat,
		Logger: o.Logger, Trace: o.traceMessage, CountAnomaly: o.CountAnomaly,
	}
}

// siblings returns the XSPs of this node's other connections to the switch.
func (o *Options) siblings() (others []*xsp.Conn) {
	if o.Siblings == nil {
		return nil
	}
	for _, conn := range o.Siblings() {
		if other, ok := conn.(*Conn); ok {
			others = append(others, other.link.conn)
		}
	}
	return others
}
