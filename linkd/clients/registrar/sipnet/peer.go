package sipnet

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// Peer is from whom a message came, or to whom one goes.
type Peer struct {
	Transport string // udp, tcp or tls
	Address   netip.AddrPort
}

// String is the peer in letters that may stand in a Via and as the user of a URI:
// udp-10.0.0.7-5060.
func (p Peer) String() string {
	return fmt.Sprintf("%s-%s-%d", p.Transport, strings.ReplaceAll(p.Address.Addr().String(), ":", "_"), p.Address.Port())
}

// ParsePeer reads what String wrote.
func ParsePeer(text string) (p Peer, ok bool) {
	parts := strings.Split(text, "-")
	if len(parts) != 3 || parts[0] != "udp" && parts[0] != "tcp" && parts[0] != "tls" {
		return p, false
	}
	ip, err := netip.ParseAddr(strings.ReplaceAll(parts[1], "_", ":"))
	port, bad := strconv.ParseUint(parts[2], 10, 16)
	return Peer{parts[0], netip.AddrPortFrom(ip, uint16(port))}, err == nil && bad == nil && port > 0 && ip.Zone() == ""
}
