package xsilink

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// maxDocument bounds one document, in octets: the list of 20,000 subscriptions.
const maxDocument = 16 << 20

// spareConns are for heartbeats and probes, which must not wait behind a full window of other requests.
const spareConns = 2

// link is what every part of a connection works with: the server, and requests to it.
type link struct {
	*driver.Line
	o        Options
	log      hclog.Logger
	client   *xsi.Client
	users    sync.Map // by device: the user ID under which it is subscribed
	desks    desks
	service  service
	password *password
	opened   atomic.Bool   // Open has succeeded
	unknown  atomic.Uint64 // what was forgiven or skipped
	// readsOwnSet is true if the events come from the node's own subscriptions, which o then names. It never changes.
	readsOwnSet bool
	// standby is the node's own subscriptions, while the connection offers them its path.
	standby atomic.Pointer[standby]
}

// hasStandbys reports whether nodes pair their own events with this connection's facts.
func (l *link) hasStandbys() bool { return l.readsOwnSet || l.standby.Load() != nil }

// clientOptions are those of a client of one of the servers.
func (l *link) clientOptions(server int) xsi.Options {
	o := xsi.Options{
		URL: l.o.Servers[server], Credentials: l.password.credentials, ProtocolVersion: l.o.Version,
		Dial:    l.dial,
		Timeout: l.o.RequestTimeout, Conns: l.o.MaxOutstanding + spareConns, MaxDocument: maxDocument, Trace: l.o.keep, TLS: l.o.TLSConfig,
	}
	if server == l.o.Self {
		o.Throttle, o.Throttled = l.o.Throttle, l.throttled
		o.Unauthorized = l.noteRejection
	}
	if l.o.Credentials != nil {
		o.Credentials, o.Unauthorized = l.o.Credentials, nil
	}
	return o
}

// dial ends with the connection, because net/http lets a dial outlive its request.
func (l *link) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if l.Line == nil { // a test login has no connection
		return l.o.Dial(ctx, address)
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(l.Context(), cancel)
	defer stop()
	return l.o.Dial(ctx, address)
}

// expires is what is asked for, of channels and subscriptions, in seconds.
func (l *link) expires() *int { return new(int(l.o.Expires / time.Second)) }

// later makes one or several requests, one after the other, when it is their turn. drop is
// told if that never is; it may be nil.
func (l *link) later(class driver.Class, run func(ctx context.Context), drop func(err error)) {
	l.Ask(class, func() {
		l.Go(func() {
			run(l.Context())
			l.Answered(class)
		})
	}, drop)
}

// took measures a request, and returns what came of it. If the server doesn't know the
// channel set any more, the connection is over, however alive its channels look.
func (l *link) took(began time.Time, err error) error {
	if errors.Is(err, xsi.ErrChannelSetGone) {
		l.End(err)
	}
	l.service.noteResponse(err)
	if !xsi.Withheld(err) {
		l.Count()
		l.Took(time.Since(began))
	}
	return err
}

// odd counts what was forgiven or skipped.
func (l *link) odd(what string) {
	l.unknown.Add(1)
	if l.o.Odd != nil {
		l.o.Odd(what)
	}
}

// number is the device that an address is: "tel:+15550100777;ext=1" and
// "sip:+15550100777@host;user=phone" are +15550100777, and "sip:alice@host" is alice@host.
func number(a xsi.Address) string {
	n := a.URI
	if scheme, rest, ok := strings.Cut(n, ":"); ok && slices.Contains([]string{"tel", "sip", "sips"}, strings.ToLower(scheme)) {
		n = rest
	}
	if user, host, ok := strings.Cut(n, "@"); ok && (strings.HasPrefix(user, "+") || strings.Contains(strings.ToLower(host), ";user=phone")) {
		if n = user; strings.Contains(n, "%") {
			plain, _ := url.PathUnescape(n)
			n = cmp.Or(plain, n)
		}
	}
	n, _, _ = strings.Cut(n, ";")
	return strings.Clone(n)
}

// deviceOf is the device of a party; empty if it isn't known.
func (l *link) deviceOf(p xsi.Party) string {
	switch {
	case p.UserID != "":
		return l.partyDevice(p.UserID)
	case p.Address.URI != "":
		return number(p.Address)
	}
	return number(p.UserDN)
}

// party is how a fact names a party.
func (l *link) party(p xsi.Party) *fsmpb.Party {
	if d := l.deviceOf(p); d != "" {
		return named(d)
	}
	if p.Privacy {
		return &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	}
	return &fsmpb.Party{Kind: fsmpb.Party_NOT_KNOWN}
}

// withheld lists the far end of a call if BroadWorks identifies it although it asks for privacy. A
// user that dialled the number knows it anyway.
func (l *link) withheld(call *xsi.Call) []string {
	if call == nil || !call.RemoteParty.Privacy || call.Personality == xsi.Originator || call.Personality == xsi.ClickToDial {
		return nil
	}
	if far := l.deviceOf(call.RemoteParty); far != "" {
		return []string{far}
	}
	return nil
}

// named is a device as a party; nil if there is none.
func named(device string) *fsmpb.Party {
	if device == "" {
		return nil
	}
	return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: device}
}
