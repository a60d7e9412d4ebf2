package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drivers/broadworks"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// XSP tests the login at one link of a BroadWorks with a single request, which opens no channel and changes
// nothing. secret is the password or the token. A rejection is a driver.ErrDenied.
func XSP(ctx context.Context, o Options, l config.Link, secret string) error {
	client, err := xspClient(o, l, secret)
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

// StandbyTrial describes the subscriptions that some nodes need for hot standby on a BroadWorks without route points.
func StandbyTrial(sw *config.Switch, nodes []string) broadworks.StandbyTrial {
	t := broadworks.StandbyTrial{Settings: sw.BroadWorks(), Application: sw.Application, Nodes: nodes}
	for _, dn := range sw.InOrder() {
		user := dn.Number + "@" + strings.TrimPrefix(t.Settings.Domain, "@")
		if dn.Kind == "acd" {
			t.Queues = append(t.Queues, user)
		} else {
			t.Stations = append(t.Stations, user)
		}
	}
	return t
}

// HotStandby runs a trial at one link.
func HotStandby(ctx context.Context, o Options, l config.Link, secret string, t broadworks.StandbyTrial) error {
	client, err := xspClient(o, l, secret)
	if err != nil {
		return err
	}
	defer client.Close()
	return t.Run(ctx, client)
}

func xspClient(o Options, l config.Link, secret string) (*xsi.Client, error) {
	own := o.Switch.BroadWorks()
	secure, err := o.Switch.SharedTLS(l)
	if err != nil {
		return nil, err
	}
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
	return xsi.NewClient(options)
}
