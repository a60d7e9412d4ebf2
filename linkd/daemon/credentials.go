package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/holdline/holdline/transport/raftnet"
)

// credentials are the certificates that the operator API presents.
type credentials struct {
	// certificates has the node's own certificate first, if it has one. Those derived from the
	// cluster secret follow, because older tokens pin their key. It is nil if there are none.
	certificates *tlsfiles.Latest[[]tls.Certificate]
	hasOwn       bool // the configuration has an https or tls block
	https        bool // it has an https block, which also applies to the health port
}

// loadCredentials reads the certificates, and follows later changes of their files.
func loadCredentials(c *config.Config, log hclog.Logger) (*credentials, error) {
	var cert, key string
	clusterSecret := c.Secret()
	switch {
	case c.HTTPS != nil:
		cert, key = c.HTTPS.Cert, c.HTTPS.Key
	case c.TLS != nil:
		cert, key = c.TLS.Cert, c.TLS.Key
	case clusterSecret == nil:
		return new(credentials), nil
	}
	files := []string{cert, key}
	if clusterSecret != nil {
		files = append(files, clusterSecret.File)
	}
	files = slices.DeleteFunc(files, func(f string) bool { return f == "" })
	latest, err := tlsfiles.Follow(log, func() ([]tls.Certificate, error) { return readCertificates(cert, key, clusterSecret) }, files...)
	if err != nil {
		return nil, err
	}
	return &credentials{certificates: latest, hasOwn: c.HTTPS != nil || c.TLS != nil, https: c.HTTPS != nil}, nil
}

func readCertificates(cert, key string, clusterSecret *raftnet.SecretFrom) (all []tls.Certificate, err error) {
	if cert != "" {
		own, err := tlsfiles.Pair(cert, key)
		if err != nil {
			return nil, err
		}
		all = append(all, own)
	}
	if clusterSecret != nil {
		derived, err := clusterSecret.ForOperators()
		if err != nil {
			return nil, err
		}
		all = append(all, derived...)
	}
	return all, nil
}

// absent reports whether the operator API runs without TLS, and therefore without authentication.
func (c *credentials) absent() bool { return c.certificates == nil }

// pin is the key fingerprint for new tokens. It is nil for a node with its own certificate.
func (c *credentials) pin() ([]byte, error) {
	switch {
	case c.absent():
		return nil, errors.New("this node's API has no authentication, so tokens have no effect: " + diagnose.SecretRemedy)
	case c.hasOwn:
		return nil, nil
	}
	return api.Pin(c.certificates.Now()[0].Leaf), nil
}

// tlsConfig is nil if the credentials are absent.
func (c *credentials) tlsConfig() *tls.Config {
	if c.absent() {
		return nil
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: c.choose}
}

// choose returns the certificate that the client's token pins, or else the first that it supports.
func (c *credentials) choose(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	all := c.certificates.Now()
	for i := range all {
		if api.PinnedName(api.Pin(all[i].Leaf)) == hello.ServerName {
			return &all[i], nil
		}
	}
	for i := range all {
		needsEd25519 := all[i].Leaf != nil && all[i].Leaf.PublicKeyAlgorithm == x509.Ed25519
		if !needsEd25519 || slices.Contains(hello.SignatureSchemes, tls.Ed25519) {
			return &all[i], nil
		}
	}
	return &all[0], nil
}

// followSecrets follows the fingerprints of the cluster secrets. It returns nil if the node has none.
func followSecrets(c *config.Config) (tokensecret.Secrets, error) {
	from := c.Secret()
	if from == nil {
		return nil, nil
	}
	var files []string
	if from.File != "" {
		files = []string{from.File}
	}
	latest, err := tlsfiles.Follow(hclog.NewNullLogger(), from.Fingerprints, files...) // the Raft port logs each change
	return latest.Now, err
}
