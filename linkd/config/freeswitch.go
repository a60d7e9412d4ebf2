package config

import (
	"cmp"
	"crypto/tls"
	"net"

	"github.com/holdline/holdline/linkd/drivers/freeswitch"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// FreeSWITCH returns the block of a FreeSWITCH; nil for any other switch.
func (s *Switch) FreeSWITCH() *freeswitch.Settings {
	own, _ := s.block().(*freeswitch.Settings)
	return own
}

// SharedTLS returns the switch block's TLS configuration for a link; nil if that block does not ask for TLS.
func (s *Switch) SharedTLS(l Link) (*tls.Config, error) {
	own := s.cstaSettings()
	if !own.TLS {
		return nil, nil
	}
	secure, err := tlsfiles.Client(own.CAFile, own.CertFile, own.KeyFile)
	if err == nil {
		host, _, _ := net.SplitHostPort(l.Address) // the setting's form has one
		secure.ServerName = cmp.Or(own.ServerName, host)
	}
	return secure, err
}
