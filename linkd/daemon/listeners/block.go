package listeners

import (
	"fmt"
	"net"
	"reflect"
	"slices"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/clients/registrar"
	"github.com/holdline/holdline/linkd/config"
)

// Block is a listener of any kind in a node's file.
type Block struct {
	Kind, Name string
	Switches   []string
	Options    any // of the kind's server, such as cstaserver.Options

	addresses []string
	tls       *clients.TLS
}

// Blocks lists the listeners of a file.
func Blocks(c *config.Config) (all []Block) {
	add := func(kind string, options any, at clients.Place, tls *clients.TLS, switches ...string) {
		all = append(all, Block{Kind: kind, Name: at.Name, Switches: switches, Options: options, addresses: []string{at.Address}, tls: tls})
	}
	for _, o := range c.Listeners {
		add("csta_listener", o, o.Place, o.TLS, o.Switch)
	}
	for _, o := range c.Cisco {
		add("cisco_listener", o, o.Place, o.TLS, o.Switch)
	}
	for _, o := range c.IVRs {
		add("ivr_listener", o, o.Place, o.TLS, o.Switch)
	}
	for _, o := range c.Apps {
		add("app_listener", o, o.Place, o.TLS, o.Served()...)
	}
	for _, o := range c.SIP {
		b := Block{Kind: "sip_listener", Name: o.Name, Switches: []string{o.Switch}, Options: o, addresses: []string{o.Address}}
		if o.TLS != nil {
			b.addresses = append(b.addresses, o.Secure())
		}
		all = append(all, b)
	}
	return all
}

func (b Block) String() string { return fmt.Sprintf("%s %q", b.Kind, b.Name) }

// CheckFiles fails if a certificate or a login file of the listener cannot be used.
func (b Block) CheckFiles() (err error) {
	switch o := b.Options.(type) {
	case cstaserver.Options:
		_, err = o.CheckFiles()
	case registrar.Options:
		if o.TLS != nil {
			err = o.TLS.Check()
		}
	}
	if err == nil && b.tls != nil {
		err = b.tls.Check()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", b, err)
	}
	return nil
}

func (b Block) isCTI() bool { return b.Kind == "csta_listener" || b.Kind == "cisco_listener" }

func (b Block) equal(o Block) bool { return reflect.DeepEqual(b.Options, o.Options) }

func (b Block) usesPort(port string) bool {
	return slices.ContainsFunc(b.addresses, func(address string) bool {
		_, own, _ := net.SplitHostPort(address)
		return own == port
	})
}
