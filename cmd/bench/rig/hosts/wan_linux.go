package hosts

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/vishvananda/netlink"
)

// Sites makes n hosts with a round trip of rtt between any two, and of half that to this process.
// Like Network, it can be called only once, and only inside a namespace of this process's own.
func Sites(ctx context.Context, n int, rtt time.Duration) (_ *WAN, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: %w", ErrNone, err)
		}
	}()
	own, err := tunnel(ctx, WANGateway, WANSwitch)
	if err != nil {
		return nil, err
	}
	router := &line{device: own}
	lines := map[netip.Addr]*line{netip.MustParseAddr(WANGateway): router, netip.MustParseAddr(WANSwitch): router}
	var w *WAN
	var all []*Host
	for i := range n {
		ip := netip.MustParseAddr(fmt.Sprint(wanSubnet, 11+i))
		ns, err := namespace()
		if err != nil {
			return nil, err
		}
		l := &line{delay: rtt / 4}
		if err := within(ns, func() (err error) { l.device, err = tunnel(ctx, ip.String()); return err }); err != nil {
			return nil, fmt.Errorf("create host %d: %w", i+1, err)
		}
		lines[ip], all = l, append(all, &Host{
			Address: ip.String(),
			enter:   func(f func() error) error { return within(ns, f) },
			vanish:  func(gone bool) error { w.change(func() { w.gone[ip] = gone }); return nil },
		})
	}
	w = newWAN(ctx, lines)
	w.Hosts = all
	return w, nil
}

// tunnel makes a TUN device in the thread's namespace. It is closed when ctx ends.
func tunnel(ctx context.Context, ips ...string) (*os.File, error) {
	const name = "wan0"
	if err := up("lo"); err != nil {
		return nil, err
	}
	tun := &netlink.Tuntap{LinkAttrs: attrs(name), Mode: netlink.TUNTAP_MODE_TUN, Flags: netlink.TUNTAP_NO_PI, Queues: 1, NonPersist: true}
	if err := netlink.LinkAdd(tun); err != nil {
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	context.AfterFunc(ctx, func() { tun.Fds[0].Close() })
	for _, ip := range ips {
		if err := address(name, ip); err != nil {
			return nil, err
		}
	}
	return tun.Fds[0], nil
}
