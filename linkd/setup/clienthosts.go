package setup

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
)

// clientHost is one host of a client.
type clientHost struct{ client, address string }

// clientHosts lists the clients' single addresses. A prefix or a loopback address names no host.
func (d *draft) clientHosts() (hosts []clientHost) {
	for _, k := range d.clients {
		for _, address := range k.Addresses {
			if ip, err := netip.ParseAddr(address); err == nil && !ip.IsLoopback() {
				hosts = append(hosts, clientHost{k.Name, address})
			}
		}
	}
	return hosts
}

// localNode returns the node on a client's host, or nil.
func (d *draft) localNode(ctx context.Context, h clientHost) *node {
	for _, n := range d.layout.nodes {
		for _, ip := range d.sys.addresses(ctx, n.host) {
			if ip.String() == h.address {
				return n
			}
		}
	}
	return nil
}

// exposedHosts lists the hosts of CSTA clients that would wait for their keepalive after the loss of a
// voter's host, although the cluster survives it.
func (d *draft) exposedHosts(ctx context.Context) []clientHost {
	l := d.layout
	canFailOver := !l.inPlace && len(l.voters()) > 1 && !d.Island
	if !canFailOver || !d.hasListener(csta) || len(l.proxies) > 0 {
		return nil
	}
	return slices.DeleteFunc(d.clientHosts(), func(h clientHost) bool { return d.localNode(ctx, h) != nil })
}

// askProtection gives each exposed host an edge or a proxy. These questions come last, and the end of
// input skips them, so that scripted answers that lack them still work.
func (d *draft) askProtection(ctx context.Context) error {
	hosts := d.exposedHosts(ctx)
	if !d.interview || len(hosts) == 0 {
		return nil
	}
	d.printf("\nIf a node's host dies, its T-Servers receive nothing until their keepalive expires.\n")
	d.printf("Answer y for an edge, which removes that wait, n for HAProxy, which shortens it to 3 s, or skip.\n")
	for _, h := range hosts {
		if slices.Contains(d.layout.proxies, h.address) {
			continue // an earlier answer has put HAProxy there
		}
		protect, err := d.chooseProtection(ctx, h)
		if errors.Is(err, errCancelled) && ctx.Err() == nil {
			break
		}
		if err != nil {
			return err
		}
		if err := protect(ctx, h); err != nil {
			return err
		}
	}
	return cmp.Or(d.layout.checkServiceUnused(d.sys), d.checkUnused(d.layout))
}

// protection adds an edge or a proxy for a host to the layout.
type protection func(context.Context, clientHost) error

func (d *draft) chooseProtection(ctx context.Context, h clientHost) (chosen protection, err error) {
	prompt := "Does " + h.address + " (" + h.client + ") run Linux, and may it hold the cluster secret and call data? (y/n/skip)"
	err = d.ask(ctx, question{prompt: prompt, fallback: "y", accept: func(answer string) error {
		switch strings.ToLower(answer) {
		case "y", "yes":
			chosen = d.askEdge
		case "n", "no":
			chosen = d.askProxy
		case "s", "skip":
			chosen = func(context.Context, clientHost) error { return nil }
		default:
			return invalid("answer y, n or skip")
		}
		return nil
	}})
	return chosen, err
}

func (d *draft) askEdge(ctx context.Context, h clientHost) error {
	add := func(edge string) error {
		o := d.Options
		o.Edges += "," + edge
		return d.replan(o)
	}
	if d.layout.nodes[0].site == "" || d.Site != "" {
		return add(h.address)
	}
	return d.ask(ctx, question{prompt: "Site of " + h.address, fallback: d.layout.nearestSite(h.address), accept: func(site string) error {
		if !isSiteName(site) {
			return invalid("a site has letters, digits, '.', '_' and '-'")
		}
		return add(site + "=" + h.address)
	}})
}

func (d *draft) askProxy(ctx context.Context, h clientHost) error {
	prompt := "IP address of HAProxy's host: the client's own if it runs Linux, or else one at its site"
	return d.ask(ctx, question{prompt: prompt, fallback: h.address, accept: func(answer string) error {
		o := d.Options
		o.HAProxy += "," + answer
		return d.replan(o)
	}})
}

// replan adopts other options and their layout, unless they are invalid.
func (d *draft) replan(o Options) error {
	l, err := newLayout(o, d.sys, nil)
	if err != nil {
		return err
	}
	d.Options, d.layout = o, l
	return nil
}

// printConnections prints the addresses to which the clients connect.
func (d *draft) printConnections(ctx context.Context) {
	if d.Island {
		d.printSiteConnections(ctx)
		return
	}
	for _, kind := range d.listeners {
		if kind.hasSessions() && d.printOwnAddresses(ctx, kind) {
			continue
		}
		d.printf("%s connect to %s.\n", kind.Purpose, d.sharedAddresses(ctx, kind))
	}
	var exposed []string
	for _, h := range d.exposedHosts(ctx) {
		exposed = append(exposed, h.client)
	}
	if len(exposed) > 0 {
		d.printf("Note: if a node's host dies, its clients receive nothing until their keepalive expires.\n")
		d.printf("Protect %s with --edges or --haproxy (docs/guides/tserver.md).\n", strings.Join(slices.Compact(exposed), ", "))
	}
}

// printOwnAddresses prints an address for each client whose host has an edge or a proxy, and then those
// for other clients. It prints nothing, and returns false, if there is no such host.
func (d *draft) printOwnAddresses(ctx context.Context, kind listener) bool {
	var lines []string
	for _, h := range d.clientHosts() {
		n := d.localNode(ctx, h)
		if n != nil && n.role == edge {
			lines = append(lines, h.client+": "+joinAddress(h.address, kind.Port+n.shift)+", the edge on its host")
		} else if slices.Contains(d.layout.proxies, h.address) {
			lines = append(lines, h.client+": only "+joinAddress(h.address, kind.Port)+", HAProxy on its host")
		}
	}
	if len(lines) == 0 {
		return false
	}
	d.printf("%s connect to:\n  %s\n  others: %s\n", kind.Purpose, strings.Join(lines, "\n  "), d.sharedAddresses(ctx, kind))
	return true
}

// sharedAddresses lists a listener's addresses for any client: those of its proxies, or else of the nodes.
func (d *draft) sharedAddresses(ctx context.Context, kind listener) string {
	var addresses []string
	if kind.hasSessions() && len(d.layout.proxies) > 0 {
		for _, host := range d.layout.proxies {
			addresses = append(addresses, joinAddress(host, kind.Port))
		}
		return "HAProxy at " + strings.Join(addresses, " or ")
	}
	for _, n := range d.layout.serving() {
		addresses = append(addresses, joinAddress(d.sys.hostFor(ctx, n.host, d.clients), kind.Port+n.shift))
	}
	return strings.Join(addresses, ", ")
}
