package xsp

import (
	"context"
	"errors"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// TestLogin tests a password with one request, outside any session. It returns driver.ErrDenied for a wrong one.
// Of the options, it needs only those that reach the XSP, and User.
func TestLogin(ctx context.Context, o *Options, password string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	options := o.clientOptions(ctx, o.Servers[o.Self])
	options.Credentials, options.Throttle = xsi.Basic(o.User, password), o.Throttle
	client, err := xsi.NewClient(options)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = client.ChannelSet(ctx, "holdline:login-test") // no cluster has this set
	switch {
	case errors.Is(err, xsi.ErrUnauthorized):
		return driver.ErrDenied
	case errors.Is(err, xsi.ErrNotFound), errors.Is(err, xsi.ErrChannelSetGone):
		return nil
	}
	return err
}
