package setup

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/transport/api"
)

// The package's service uses these on every host.
const (
	serviceConfig = "/etc/holdline"
	serviceData   = "/var/lib/holdline"
	serviceGroup  = "holdline"
	// Further nodes of a host are instances of holdline@.service. Each has a directory named after
	// its ID in serviceConfig, and one in serviceData with this suffix.
	instancesSuffix = "-nodes"
)

// System is the host on which linkd init runs.
type System struct {
	In       io.Reader
	Out      io.Writer
	Terminal Terminal   // nil: no questions are asked
	Sockets  api.Dialer // reaches the sockets of running nodes; nil: the operating system

	dial   func(ctx context.Context, address string) (net.Conn, error)
	lookup func(ctx context.Context, host string) []netip.Addr
	// source is this host's address on the route to an address.
	source func(to netip.Addr) netip.Addr
	names  []string // this host's name and addresses

	configDir, dataDir string // of the service
	root, systemd      bool
	group              int    // of the service; -1: none
	sudoer             *owner // who ran sudo, if anyone did
}

// NewSystem describes this host and process.
func NewSystem(in io.Reader, out io.Writer) *System {
	s := &System{
		In: in, Out: out, Terminal: openTerminal(in, out), lookup: lookup, source: source,
		dial: func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		},
		configDir: serviceConfig, dataDir: serviceData, root: os.Geteuid() == 0, group: -1,
		systemd: exists("/run/systemd/system") && (exists("/usr/lib/systemd/system/holdline.service") || exists("/etc/systemd/system/holdline.service")),
	}
	if name, err := os.Hostname(); err == nil {
		s.names = append(s.names, strings.ToLower(name))
	}
	addresses, _ := net.InterfaceAddrs() // without them, this host is treated like any other
	for _, a := range addresses {
		if n, ok := a.(*net.IPNet); ok {
			s.names = append(s.names, n.IP.String())
		}
	}
	if g, err := user.LookupGroup(serviceGroup); err == nil && s.root {
		s.group, _ = strconv.Atoi(g.Gid)
	}
	uid, err := strconv.Atoi(os.Getenv("SUDO_UID"))
	if gid, gidErr := strconv.Atoi(os.Getenv("SUDO_GID")); err == nil && gidErr == nil && s.root {
		s.sudoer = &owner{uid, gid}
	}
	return s
}

// unit returns the service that runs a configuration file; empty if none does.
func (s *System) unit(path string) string {
	switch dir := filepath.Dir(path); {
	case filepath.Base(path) != fileName:
	case dir == s.configDir:
		return "holdline"
	case filepath.Dir(dir) == s.configDir:
		return "holdline@" + filepath.Base(dir)
	}
	return ""
}

func (s *System) isLocal(host string) bool { return isLoopback(host) || slices.Contains(s.names, host) }

// addresses returns the IP addresses of a host; none if its name cannot be resolved.
func (s *System) addresses(ctx context.Context, host string) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}
	}
	return s.lookup(ctx, host)
}

func lookup(ctx context.Context, host string) []netip.Addr {
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i := range ips {
		ips[i] = ips[i].Unmap()
	}
	return ips
}

// source consults the routing table. Connecting a UDP socket sends nothing.
func source(to netip.Addr) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, 9)))
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap().WithZone("")
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
