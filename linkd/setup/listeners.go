package setup

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/config"
)

const (
	app   = "app"
	cisco = "cisco"
	ivr   = "ivr"
	sip   = "sip"

	kindNames = "csta, cisco, app, ivr and sip"

	serveAny = "  serve = \"any\" # followers serve clients too\n"

	// appClient names the client and the token that a new cluster's app_listener gets.
	appClient = "app"
)

// listener is a kind of listener block.
type listener struct {
	Kind, Purpose string
	Port          int
	settings      string // further lines of the block
}

var listenerKinds = []listener{
	{csta, "T-Servers and other CSTA clients", 1040, serveAny + "  # encoding = \"ber\" # for clients that use ASN.1 instead of XML\n"},
	{cisco, "Cisco GED-188 clients", 42027, ""},
	{app, "Applications that use the JSON API", 8480, ""},
	{ivr, "IVRs and load balancers", 7700, ""},
	{sip, "PBXs and phones that send SIP registrations", 5060, ""},
}

// hasSessions reports whether the listener's clients stay on one connection until it fails.
func (l listener) hasSessions() bool { return l.Kind == csta || l.Kind == cisco }

// parseListeners is parseKinds for linkd init, which has no flags for a SIP listener's PBXs.
func parseListeners(text string) ([]listener, error) {
	if slices.Contains(list(text), sip) {
		return nil, invalid("add a SIP listener afterwards, with linkd edit --add-listener sip")
	}
	return parseKinds(text)
}

// parseKinds reads a list of kinds, and drops repeated ones.
func parseKinds(text string) (all []listener, err error) {
	for _, kind := range list(text) {
		i := slices.IndexFunc(listenerKinds, func(l listener) bool { return l.Kind == kind })
		if i < 0 {
			return nil, invalid("%q is not one of %s", kind, kindNames)
		}
		if !slices.Contains(all, listenerKinds[i]) {
			all = append(all, listenerKinds[i])
		}
	}
	return all, nil
}

// Block is the listener's text in a configuration file.
func (l listener) Block(name, sw string) string {
	return fmt.Sprintf("# %s connect here.\n%s_listener %s {\n  address = \":%d\"\n  switch = %s\n%s}\n", l.Purpose, l.Kind, config.Quote(name), l.Port, config.Quote(sw), l.settings)
}

// switchListener is a new cluster's listener for one switch.
type switchListener struct {
	listener
	name string
	sw   *draft
}

// switchListeners returns a listener of each requested kind for each switch.
func (d *draft) switchListeners() (all []switchListener) {
	for _, kind := range d.listeners {
		for i, sw := range d.switches() {
			l := switchListener{kind, kind.Kind, sw}
			l.Port += i * sitePortStep
			if ber := sw.probedBER(); kind.Kind == csta && ber != "" {
				l.settings = serveAny + ber
			}
			if d.Island {
				l.name += "-" + sw.name
			}
			all = append(all, l)
		}
	}
	return all
}

// placed is a listener that a file has.
type placed struct {
	kind string
	clients.Place
}

// addressOn is the listener's address for clients, on a node whose ports are shifted.
func (l placed) addressOn(host string, shift int) string {
	bound, port := splitAddress(l.Address)
	if isLoopback(bound) {
		host = bound
	}
	return joinAddress(host, port+shift)
}

// listenersOf returns the listeners of a file that an edge can have too.
func listenersOf(c *config.Config) (all []placed) {
	for _, l := range c.ClientPorts() {
		all = append(all, placed{strings.TrimSuffix(l.Block, "_listener"), *l.Place})
	}
	for _, l := range c.Apps {
		l.Switch = strings.Join(l.Served(), ", ")
		all = append(all, placed{app, l.Place})
	}
	for _, l := range c.IVRs {
		all = append(all, placed{ivr, l.Place})
	}
	return all
}

// allListenersOf includes the SIP listeners.
func allListenersOf(c *config.Config) []placed {
	all := listenersOf(c)
	for _, l := range c.SIP {
		all = append(all, placed{sip, clients.Place{Name: l.Name, Address: l.Address, Switch: l.Switch}})
	}
	return all
}

// onlySwitch returns the switch that a file is about.
func onlySwitch(c *config.Config) (string, error) {
	var names []string
	for _, sw := range c.Switches {
		names = append(names, sw.Name)
	}
	for _, l := range listenersOf(c) {
		names = append(names, l.Switch)
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) != 1 {
		return "", invalid("the file names %d switches: choose the listener's with --switch", len(names))
	}
	return names[0], nil
}

// addListener appends a listener to a file's text, unless the file has one of that kind for the
// switch. An empty sw stands for the file's only switch.
func addListener(text []byte, l listener, sw string) ([]byte, error) {
	c, err := config.Parse(fileName, text)
	if err != nil {
		return nil, withoutPositions(err)
	}
	if sw == "" {
		if sw, err = onlySwitch(c); err != nil {
			return nil, err
		}
	}
	name, used := l.Kind, []string{c.Node.RaftListen, c.Node.APIListen, c.Node.HTTPListen}
	for _, o := range allListenersOf(c) {
		if o.kind == l.Kind && o.Switch == sw {
			return text, nil
		} else if o.Name == l.Kind {
			name = l.Kind + "-" + sw
		}
		used = append(used, o.Address)
	}
	if slices.ContainsFunc(used, func(address string) bool { _, port := splitAddress(address); return port == l.Port }) {
		return nil, invalid("the node already uses port %d: add this listener with linkd edit --add-listener %s --port PORT", l.Port, l.Kind)
	}
	return slices.Concat(bytes.TrimRight(text, "\n"), []byte("\n\n"+l.Block(name, sw))), nil
}

// hostFor returns the address at which clients reach a node. A node's own may be loopback, although
// its listeners accept connections from other hosts.
func (s *System) hostFor(ctx context.Context, host string, known []auth.Known) string {
	if !isLoopback(host) {
		return host
	}
	remote := len(known) == 0
	for _, k := range known {
		remote = remote || len(k.Addresses) == 0
		for _, address := range k.Addresses {
			address, _, _ = strings.Cut(address, "/")
			for _, ip := range s.addresses(ctx, address) {
				if from := s.source(ip); !ip.IsLoopback() && from.IsValid() && !from.IsLoopback() {
					return from.String()
				}
				remote = remote || !ip.IsLoopback()
			}
		}
	}
	if !remote {
		return host
	}
	for _, name := range s.names {
		if ip, err := netip.ParseAddr(name); err == nil && ip.IsGlobalUnicast() {
			return name
		}
	}
	if len(s.names) > 0 && !isLoopback(s.names[0]) {
		return s.names[0]
	}
	return "THIS-HOST"
}
