package xsilink

import (
	"context"
	"errors"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/setting"
	"github.com/holdline/holdline/transport/xsi"
)

// testLogin implements driver.Protocol.TestLogin.
func testLogin(ctx context.Context, l *driver.Link) error {
	if l.TokenFile != "" { // the open connection uses a new token at once
		return nil
	}
	o := Options{Settings: setting.Of[Settings](l.Options), Limits: l.Limits, Dial: l.Dial}
	var err error
	if o.Password, err = l.Password(); err != nil {
		return err
	}
	if o.TLSConfig, err = l.TLS(o.TLS, ""); err != nil {
		return err
	}
	o.Servers = []string{o.urlOf(l.Address)}
	return (&link{o: o}).logIn(ctx, o.Password)
}

// logIn tests a password with one request, outside any session. It reads a channel set that no cluster has.
func (l *link) logIn(ctx context.Context, password string) error {
	options := l.clientOptions(l.o.Self)
	options.Credentials = xsi.Basic(l.o.User, password)
	options.Trace, options.Throttled, options.Unauthorized = nil, nil, nil
	client, err := xsi.NewClient(options)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = client.ChannelSet(ctx, "holdline:login-test")
	switch {
	case errors.Is(err, xsi.ErrUnauthorized):
		return driver.ErrDenied
	case errors.Is(err, xsi.ErrNotFound), errors.Is(err, xsi.ErrChannelSetGone):
		return nil
	}
	return err
}

// urlOf returns the URL of the XSP at an address.
func (o *Options) urlOf(address string) string {
	if o.TLSConfig != nil {
		return "https://" + address
	}
	return "http://" + address
}
