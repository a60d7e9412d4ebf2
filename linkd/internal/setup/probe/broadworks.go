package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// XSP tests the login at one link of a BroadWorks with a single request, which opens no channel and changes
// nothing. secret is the password or the token. A rejection is a driver.ErrDenied.
func XSP(ctx context.Context, o Options, l config.Link, secret string) error {
	options, err := xspOptions(o, l, secret)
	if err != nil {
		return err
	}
	client, err := xsi.NewClient(options)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = client.Subscriptions(ctx, xsi.SubscriptionQuery{ApplicationID: "holdline:login-test"})
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	switch {
	case errors.Is(err, xsi.ErrUnauthorized):
		return fmt.Errorf("%w of user %s: check the password before you try again, because BroadWorks can lock the account", driver.ErrDenied, o.Switch.BroadWorks().User)
	case errors.Is(err, xsi.ErrNotFound):
		return fmt.Errorf("%w: check that this server runs Xsi-Events", err)
	case notTLS:
		return fmt.Errorf("%w: use the HTTPS port, or turn TLS off", err)
	}
	return err
}

func xspOptions(o Options, l config.Link, secret string) (xsi.Options, error) {
	own := o.Switch.BroadWorks()
	secure, err := o.Switch.SharedTLS(l)
	options := xsi.Options{
		URL: "http://" + l.Address, TLS: secure, Credentials: xsi.Basic(own.User, secret), ProtocolVersion: own.Version,
		Dial: func(ctx context.Context, _, address string) (net.Conn, error) { return o.Dial(ctx, address) },
	}
	if secure != nil || own.TLS {
		options.URL = "https://" + l.Address
	}
	if own.TokenFile != "" {
		options.Credentials = func(context.Context) (string, error) { return "Bearer " + secret, nil }
	}
	return options, err
}
