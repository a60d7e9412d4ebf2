package setup

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/config"
)

// addListener adds the listener that the flags request, if any. An empty sw stands for the file's only switch.
func (e *editor) addListener(ctx context.Context, sw string) error {
	if e.changes.Listener == "" {
		return nil
	}
	kinds, err := parseKinds(e.changes.Listener)
	if err != nil || len(kinds) != 1 {
		return cmp.Or(err, invalid("--add-listener takes one of %s", kindNames))
	}
	// Nodes that share a host differ by one in each port.
	own, ownPort := splitAddress(e.file.Node.RaftAdvertise)
	l := kinds[0]
	for _, p := range e.file.Cluster.Peers {
		if host, port := splitAddress(p.Address); host == own && port < ownPort {
			l.Port++
		}
	}
	l.Port = cmp.Or(e.changes.Port, l.Port)
	if l.Kind == sip {
		l.settings, err = e.sipSettings(ctx, sw)
		if err != nil {
			return err
		}
	}
	e.text, err = addListener(e.text, l, sw)
	return err
}

// sipSettings returns the lines that name the PBXs of a SIP listener.
func (e *editor) sipSettings(ctx context.Context, sw string) (lines string, err error) {
	if e.file.IsEdge() {
		return "", invalid("a SIP listener belongs on the voters: run this on their hosts")
	}
	pbxs := list(e.changes.PBXs)
	if e.changes.Registrar != "" {
		registrar, err := netip.ParseAddrPort(e.changes.Registrar)
		if err != nil {
			return "", invalid("--registrar is %q: write an IP address with a port, such as 10.0.2.5:5060", e.changes.Registrar)
		}
		lines = "  registrar = " + config.Quote(registrar.String()) + " # the phones' registrations are proxied to it\n"
		if len(pbxs) == 0 {
			pbxs = []string{registrar.Addr().String()}
		}
	}
	if len(pbxs) == 0 {
		pbxs, err = e.linkHosts(ctx, sw)
	}
	return "  pbxs = " + quoteAll(pbxs) + " # trusted senders, and the only call destinations\n" + lines, err
}

// linkHosts returns the IP addresses of a switch's links. The cluster's links count before the file's, which
// may be outdated.
func (e *editor) linkHosts(ctx context.Context, name string) (ips []string, err error) {
	c, err := config.Parse(e.path, e.text) // it includes a switch that is being added
	if err != nil {
		return nil, withoutPositions(err)
	}
	if name == "" {
		name, err = onlySwitch(c)
		if err != nil {
			return nil, err
		}
	}
	switches := c.Switches
	if cluster, err := clusterConfig(ctx, e.node); err == nil {
		switches = append(cluster.Switches, switches...)
	}
	sw := findSwitch(switches, name)
	if sw == nil {
		return nil, errNoSwitch(name)
	}
	for _, link := range sw.Links {
		host, _ := splitAddress(link.Address)
		for _, ip := range e.sys.addresses(ctx, host) {
			ips = append(ips, ip.String())
		}
	}
	if len(ips) == 0 {
		return nil, invalid("the IP addresses of switch %s are unknown: specify --pbxs", name)
	}
	slices.Sort(ips)
	return slices.Compact(ips), nil
}

func (e *editor) printListeners(ctx context.Context) {
	kind := e.changes.Listener
	own, _ := splitAddress(e.file.Node.RaftAdvertise)
	for _, l := range allListenersOf(e.file) {
		if l.kind == kind {
			e.printf("Listener %s is at %s.\n", l.Name, l.addressOn(e.sys.hostFor(ctx, own, nil), 0))
		}
	}
	linkctl := e.linkctl(e.file.Node.APISocket)
	const authorise = "Authorise each new client once, on any node:\n  %s client add %s NAME\n"
	switch kind {
	case sip:
		for _, l := range e.file.SIP {
			e.printf("Listener %s trusts the PBXs at %s.\n", l.Name, strings.Join(l.PBXs, ", "))
		}
		e.printf("Let each DN's service follow its registration, on any node:\n  %s dn set DN service_from=register\n", linkctl)
	case app:
		e.printf(authorise, linkctl, "--token")
	default:
		e.printf(authorise, linkctl, "--addresses IP")
	}
}
