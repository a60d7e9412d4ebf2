package setup

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdline/holdline/linkd/internal/setup/probe"
	"github.com/holdline/holdline/linkd/links/driver"
)

// probeXSPs logs in at each XSP, and succeeds if one accepts. It stops at a rejection, so that it locks no account.
func (d *draft) probeXSPs(ctx context.Context) error {
	_, c, err := d.check()
	if err != nil {
		return err
	}
	sw := &c.Switches[0]
	var failures []error
	for _, l := range sw.Links {
		err := probe.XSP(ctx, probe.Options{Switch: sw, Dial: d.sys.dial}, l, d.password)
		if ctx.Err() != nil {
			return errCancelled
		}
		if err == nil {
			d.printf("Login succeeded at %s.\n", l.Address)
			continue
		}
		err = fmt.Errorf("log in to BroadWorks at %s: %w", l.Address, err)
		if errors.Is(err, driver.ErrDenied) {
			return err
		}
		failures = append(failures, err)
	}
	if len(failures) == len(sw.Links) {
		return errors.Join(failures...)
	}
	for _, err := range failures {
		d.printf("Warning: %v\n", err)
	}
	return nil
}
