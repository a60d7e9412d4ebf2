package probe

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/holdline/holdline/linkd/config"
)

// Login tests the credentials of any switch, and starts no monitor. A CSTA
// switch has them in its login file. Login skips unreachable links, and stops at the first rejection, so that
// it locks no account. Each of several separate servers is tested. Of o it uses Switch and Dial.
func Login(ctx context.Context, o Options, password string) error {
	accepted := false
	untested := errors.New("the switch has no enabled link")
	for _, l := range o.Switch.Links {
		if l.Disabled {
			continue
		}
		err := loginOn(ctx, o, l, password)
		switch {
		case isDialError(err):
			untested = fmt.Errorf("link %s: %w", l.Name, err)
		case err != nil:
			return fmt.Errorf("link %s: %w", l.Name, err)
		case o.Switch.SeparateServers:
			accepted = true
		default:
			return nil
		}
	}
	if accepted {
		return nil
	}
	return untested
}

func loginOn(ctx context.Context, o Options, l config.Link, password string) (err error) {
	switch {
	case o.Switch.Asterisk() != nil:
		_, err = readLists(ctx, o, l, password)
	case o.Switch.FreeSWITCH() != nil:
		_, err = readTenant(ctx, o, l, password)
	case o.Switch.BroadWorks() != nil:
		err = XSP(ctx, o, l, password)
	default:
		r := &Report{o: o, settings: *o.Switch.CSTA()}
		a := r.open(ctx, l)
		err = a.err
		release(ctx, a)
	}
	return err
}

func isDialError(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}
