package registrar

import (
	"crypto/tls"
	"net/netip"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// Options are a port for SIP.
type Options struct {
	Name    string `hcl:"name,label" form:"name"`
	Address string `hcl:"address" form:"listen" default:":5060"` // for UDP and TCP
	Switch  string `hcl:"switch,required" form:"name"`           // whose DNs register
	// PBXs are the addresses that are believed, and where phones' requests may go.
	PBXs []string `hcl:"pbxs,required" form:"prefix"`
	// Registrar is the PBX that phones register with through this node; empty: they don't.
	Registrar string `hcl:"registrar" form:"ip_port"`
	TLS       *TLS   `hcl:"tls,block"`
}

// TLS is a further port, for phones that speak TLS. Changed files are read again at the next
// handshake.
type TLS struct {
	Address string `hcl:"address" form:"listen" default:":5061"`
	Cert    string `hcl:"cert,required"`
	Key     string `hcl:"key,required"`
}

// Secure is the address for TLS; empty: there is none.
func (o Options) Secure() string {
	if o.TLS == nil {
		return ""
	}
	return o.TLS.Address
}

// Trusts tells whether an address is a PBX's.
func (o Options) Trusts(ip netip.Addr) bool { return within(o.PBXs, ip) }

// within tells whether an address is one of a list of addresses and prefixes.
func within(list []string, ip netip.Addr) bool {
	for _, text := range list {
		if one, err := netip.ParseAddr(text); err == nil && one.Unmap() == ip {
			return true
		}
		if some, err := netip.ParsePrefix(text); err == nil && some.Contains(ip) {
			return true
		}
	}
	return false
}

// Check says why the files can't be used.
func (t TLS) Check() error {
	_, err := tlsfiles.Pair(t.Cert, t.Key)
	return err
}

// follow gives settings for a port that reads the files again when they change.
func (t *TLS) follow(log hclog.Logger) (*tls.Config, error) {
	if t == nil {
		return nil, nil
	}
	read := func() (*tls.Certificate, error) {
		pair, err := tlsfiles.Pair(t.Cert, t.Key)
		return &pair, err
	}
	latest, err := tlsfiles.Follow(log, read, t.Cert, t.Key)
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return latest.Now(), nil }}, nil
}
