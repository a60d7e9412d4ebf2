package api

import (
	"crypto/tls"
	"errors"

	"github.com/holdline/holdline/transport/lib/tlsfiles"
)

// ClientTLS reads what a client needs: the CA that signed the nodes'
// certificates (empty: the system's roots) and, if the nodes want one, its own
// certificate and key. All three empty give nil: plain HTTP.
func ClientTLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	if caFile == "" && certFile == "" && keyFile == "" {
		return nil, nil
	}
	if (certFile == "") != (keyFile == "") {
		return nil, errors.New("a client certificate needs both its certificate file and its key file")
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	var err error
	if caFile != "" {
		if cfg.RootCAs, err = tlsfiles.Authorities(caFile); err != nil {
			return nil, err
		}
	}
	if certFile != "" {
		pair, err := tlsfiles.Pair(certFile, keyFile)
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}
