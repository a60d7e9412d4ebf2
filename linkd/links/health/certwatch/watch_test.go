package certwatch

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
	"time"
)

// issue makes a certificate. Without an issuer it is an authority.
func issue(t *testing.T, name string, days int, issuer *tls.Certificate) tls.Certificate {
	public, key, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotAfter: time.Now().AddDate(0, 0, days),
		IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Leaf, public, issuer.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	leaf, _ := x509.ParseCertificate(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

// serve returns a connection to a server with a certificate.
func serve(t *testing.T, c tls.Certificate) net.Conn {
	here, there := net.Pipe()
	t.Cleanup(func() { there.Close() })
	go tls.Server(there, &tls.Config{Certificates: []tls.Certificate{c}, SessionTicketsDisabled: true}).Handshake()
	return here
}

func TestExpiryFollowsTheRenewalOfEachCertificate(t *testing.T) {
	ca := issue(t, "ca", 30, nil)
	own := issue(t, "own", 20, &ca)
	var w Watch
	want := func(name string) {
		t.Helper()
		if c, err := w.Expiry(); err != nil || c == nil || c.Subject.CommonName != name {
			t.Fatalf("%s does not expire first (error: %v)", name, err)
		}
	}
	config, _ := w.Config(func() (*tls.Config, error) {
		roots := x509.NewCertPool()
		roots.AddCert(ca.Leaf)
		return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{own}}, nil
	})
	config.ServerName = "pbx"
	if err := tls.Client(serve(t, issue(t, "pbx", 10, &ca)), config).Handshake(); err != nil {
		t.Fatal(err)
	}
	want("pbx")
	if err := w.Recheck(t.Context(), serve(t, issue(t, "pbx", 900, &ca)), "pbx:1"); err != nil {
		t.Fatal(err)
	}
	want("own")
	own = issue(t, "own", 900, &ca)
	want("ca")
	ca = issue(t, "another", 900, nil)
	if _, err := w.Expiry(); err == nil {
		t.Error("an authority that does not vouch for the switch passes")
	}
}
