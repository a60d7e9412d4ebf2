package raftnet

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/lib/textfile"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// TLSFiles names a node's certificate, its key and the authority that signed
// every node's certificate, all PEM. The certificate's common name or one of its
// DNS names is the node ID; it must permit both client and server use. Files
// that changed are read again at the next handshake; files that can't be used
// then leave the former ones in force.
type TLSFiles struct {
	Cert, Key, CA string
}

// Check says why a node can't use the files.
func (f TLSFiles) Check(nodeID string) error {
	own, err := f.read()
	if err != nil {
		return err
	}
	if names := tlsfiles.Names(own.cert.Leaf); !slices.Contains(names, nodeID) {
		return fmt.Errorf("certificate %s is for %s, but must name the node ID %s", f.Cert, strings.Join(names, ", "), nodeID)
	}
	var chain []*x509.Certificate
	for _, der := range own.cert.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if err := own.believe(tls.ConnectionState{PeerCertificates: chain}, use); err != nil {
			return fmt.Errorf("verify certificate %s against CA %s: %w", f.Cert, f.CA, err)
		}
	}
	return nil
}

// read gives what the files hold now.
func (f TLSFiles) read() (credentials, error) {
	cert, err := tlsfiles.Pair(f.Cert, f.Key)
	if err != nil {
		return credentials{}, err
	}
	roots, err := tlsfiles.Authorities(f.CA)
	if err != nil {
		return credentials{}, err
	}
	return credentials{cert: cert, believe: func(state tls.ConnectionState, use x509.ExtKeyUsage) error {
		if len(state.PeerCertificates) == 0 {
			return errors.New("the peer presented no certificate")
		}
		between := x509.NewCertPool()
		for _, c := range state.PeerCertificates[1:] {
			between.AddCert(c)
		}
		_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{use}})
		return err
	}}, nil
}

// SecretFrom says where the secrets stand that all nodes of a cluster have, see package
// secret: in a file, which is read again when it has changed, or in Text itself.
type SecretFrom struct{ File, Text string }

// Check says why a node can't use the secrets.
func (s SecretFrom) Check() error {
	_, err := s.read()
	return err
}

// ForOperators makes what the node shows to operators.
func (s SecretFrom) ForOperators() ([]tls.Certificate, error) {
	return made(s, secret.ForOperators)
}

// ForSIP makes the key by which the node knows what it wrote into SIP messages.
func (s SecretFrom) ForSIP() ([]byte, error) { return made(s, secret.ForSIP) }

// Fingerprints identify the secrets, in their order.
func (s SecretFrom) Fingerprints() ([]string, error) { return made(s, secret.Fingerprints) }

// made makes something of the secrets.
func made[T any](s SecretFrom, of func(string) (T, error)) (keys T, err error) {
	text, where := s.Text, "the cluster secret"
	if s.File != "" {
		data, err := textfile.Read(s.File)
		if err != nil {
			return keys, fmt.Errorf("read the cluster secret: %w", err)
		}
		text, where = string(data), s.File
	}
	if keys, err = of(text); err != nil {
		return keys, fmt.Errorf("%s: %w", where, err)
	}
	return keys, nil
}

func (s SecretFrom) read() (credentials, error) {
	keys, err := made(s, secret.Read)
	if err != nil {
		return credentials{}, err
	}
	return credentials{cert: keys.Cert, believe: func(state tls.ConnectionState, _ x509.ExtKeyUsage) error { return keys.Believe(state) }}, nil
}

// ReadTLS looks now whether the TLS files changed, and logs what came of it; else
// that happens at the next handshake.
func (p *Port) ReadTLS() {
	if p.ids != nil {
		p.ids.Now()
	}
}

// credentials are what this node shows, and whom it believes.
type credentials struct {
	cert    tls.Certificate
	believe func(state tls.ConnectionState, use x509.ExtKeyUsage) error
}

// identity is this node's credentials, kept up to date with the files that they are in.
type identity struct {
	*tlsfiles.Latest[credentials]
	personal bool // a certificate is one node's; else who is believed may be any node
}

// identify gives the node's identity; nil if it has none.
func (c *Config) identify() (*identity, error) {
	read, files := (func() (credentials, error))(nil), []string(nil)
	switch {
	case c.TLS != nil:
		read, files = c.TLS.read, []string{c.TLS.Cert, c.TLS.Key, c.TLS.CA}
	case c.Secret != nil:
		read = c.Secret.read
		if c.Secret.File != "" {
			files = []string{c.Secret.File}
		}
	default:
		return nil, nil
	}
	latest, err := tlsfiles.Follow(c.Logger, read, files...)
	if err != nil {
		return nil, fmt.Errorf("raftnet: %w", err)
	}
	return &identity{latest, c.TLS != nil}, nil
}

// config is for both ends. They check each other themselves, also for the use that the
// other one makes of its certificate: the name to expect is a node ID, which the hello
// gives, not a host name.
func (id *identity) config(use x509.ExtKeyUsage) *tls.Config {
	own := id.Now()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own.cert},
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true,
		VerifyConnection:       func(state tls.ConnectionState) error { return own.believe(state, use) },
		SessionTicketsDisabled: true, // a resumed session would outlive its authority
	}
}

// names are the node IDs that the other end's certificate vouches for; nil: any.
func (id *identity) names(c *tls.Conn) []string {
	if !id.personal {
		return nil
	}
	return tlsfiles.Names(c.ConnectionState().PeerCertificates[0])
}
