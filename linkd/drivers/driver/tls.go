package driver

import (
	"crypto/tls"

	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// TLSApplied is the option that puts the switch block's TLS settings into effect for protocols other
// than CSTA. Releases below feature level 12 stored those settings and ignored them, and an upgrade
// must not cut a working link.
const TLSApplied = "tls_applied"

// switchTLS are the stored TLS settings of the switch block.
type switchTLS struct {
	On         bool   `option:"csta_tls"`
	ServerName string `option:"tls_server_name"`
	Applied    bool   `option:"tls_applied"`
}

// TLS returns the client configuration for a link, or nil if it is not encrypted. on and caFile are the
// settings of the protocol's own block, which the switch block's override. If the result has no ServerName,
// the driver must verify the link's host.
func (l *Link) TLS(on bool, caFile string) (config *tls.Config, err error) {
	if l.WrapTLS == nil {
		return l.loadTLS(on, caFile)
	}
	return l.WrapTLS(func() (*tls.Config, error) { return l.loadTLS(on, caFile) })
}

func (l *Link) loadTLS(on bool, caFile string) (config *tls.Config, err error) {
	s := setting.Of[switchTLS](l.Options)
	if !s.Applied {
		s = switchTLS{}
	}
	switch {
	case s.On && l.Files["tls_ca"] != "":
		caFile = l.Files["tls_ca"]
	case !s.On && !on:
		return nil, nil
	}
	var cert, key string
	if s.On {
		cert, key = l.Files["tls_cert"], l.Files["tls_key"]
	}
	if config, err = tlsfiles.Client(caFile, cert, key); err == nil {
		config.ServerName = s.ServerName
	}
	return config, err
}
