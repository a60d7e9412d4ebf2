package main

import (
	"errors"
	"fmt"
	"net"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// vendor applies --vendor. A BER product sets --encoding and --framing.
func vendor(c *cli.Context, o *cstaface.Options) error {
	p, ok := cstaface.ProductOf(c.String("vendor"))
	switch {
	case !c.IsSet("vendor"):
		return nil
	case !ok:
		return fmt.Errorf("--vendor %q: want one of %s", c.String("vendor"), strings.Join(cstaface.Products(), ", "))
	case c.String("protocol") != "csta" || c.IsSet("encoding") || c.IsSet("framing") || c.IsSet("edition"):
		return errors.New("--vendor needs --protocol csta, and replaces --encoding, --framing and --edition")
	}
	p.CallRecords = o.Vendor.CallRecords
	if p.Apply(o); p.Framing == "" {
		return nil
	}
	return errors.Join(c.Set("encoding", "ber"), c.Set("framing", p.Framing))
}

// encoding returns the translation of CSTA connections that the flags select; nil for XML.
// Unlike the simulator's XML, its BER comes from Holdline's own codec.
func encoding(c *cli.Context) (func(net.Conn) net.Conn, error) {
	switch name := c.String("encoding"); {
	case name != "xml" && name != "ber":
		return nil, fmt.Errorf("--encoding %q: want xml or ber", name)
	case name == "xml" && (c.IsSet("framing") || c.IsSet("device-numbers") || c.IsSet("ber-login")):
		return nil, errors.New("--framing, --device-numbers and --ber-login need --encoding ber")
	case name == "xml":
		return nil, nil
	case c.String("protocol") != "csta":
		return nil, errors.New("--encoding ber needs --protocol csta")
	}
	framing, numbers := cstaber.Framing(c.String("framing")), c.Bool("device-numbers")
	if !framing.Valid() {
		return nil, fmt.Errorf("--framing %q: want length, hipath or none", framing)
	}
	user, password, ok := strings.Cut(c.String("ber-login"), ":")
	if c.IsSet("ber-login") && !ok {
		return nil, errors.New("--ber-login: want NAME:PASSWORD")
	}
	return func(conn net.Conn) net.Conn {
		return cstaber.Accept(conn, &cstaber.Endpoint{Framing: framing, DeviceNumbers: numbers}, user, password)
	}, nil
}
