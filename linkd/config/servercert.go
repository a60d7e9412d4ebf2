package config

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Certificate is what one of a node's ports presents to clients.
type Certificate struct {
	Block     string // the configuration block, such as "app_listener crm"
	Cert, Key string // PEM files
	Host      string // the name or IP address that the node advertises for the port
	// ForApplications marks an app_listener. Its clients fail over to Host, which its url can override.
	// The clients of other ports may be configured with another name for the host.
	ForApplications bool
}

// AdvertisedHost returns the host of a listen address, or nodeHost if that stands for all addresses.
func AdvertisedHost(listen, nodeHost string) string {
	host, _, _ := net.SplitHostPort(listen)
	ip, _ := netip.ParseAddr(host)
	if host == "" || ip.IsUnspecified() {
		return nodeHost
	}
	return host
}

// Mismatch describes a certificate that is not valid for Host. It is empty for a valid one, for an
// unknown Host, and for unusable files, which other checks report.
func (c Certificate) Mismatch() string {
	pair, err := tlsfiles.Pair(c.Cert, c.Key)
	if err != nil || c.Host == "" || pair.Leaf.VerifyHostname(c.Host) == nil {
		return ""
	}
	names := slices.Clone(pair.Leaf.DNSNames)
	for _, ip := range pair.Leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return fmt.Sprintf("a certificate in %s that does not match the advertised address %s (it names %s)",
		c.Block, c.Host, cmp.Or(strings.Join(names, ", "), "no host"))
}

// NamesNode reports whether the certificate was issued for a node: it is valid for the node's host, or has
// its ID as a name or as the first label of one. It is false for unusable files.
func (c Certificate) NamesNode(id, host string) bool {
	pair, err := tlsfiles.Pair(c.Cert, c.Key)
	if err != nil {
		return false
	}
	hasID := func(name string) bool { return strings.HasPrefix(strings.ToLower(name)+".", strings.ToLower(id)+".") }
	return pair.Leaf.VerifyHostname(host) == nil || slices.ContainsFunc(pair.Leaf.DNSNames, hasID)
}

// Remedy is the advice for a mismatch.
func (c Certificate) Remedy() string {
	replace := fmt.Sprintf("replace %s with a certificate that has %s in its subjectAltName", c.Cert, c.Host)
	if c.ForApplications {
		return replace + ", or set the listener's url to a name that it has"
	}
	return replace + ", unless all clients connect by a name that it has"
}
