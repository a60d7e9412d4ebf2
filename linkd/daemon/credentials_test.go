package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/tlsfiles"
	"github.com/holdline/holdline/transport/raftnet/authority"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// A certificate of its own, given to a node later, takes nobody's token away.
func TestTokensOutliveACertificate(t *testing.T) {
	t.Setenv(config.SecretVariable, secret.New())
	load := func(c *config.Config) (*credentials, string) {
		loaded, err := loadCredentials(c, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		pin, err := loaded.pin()
		if err != nil {
			t.Fatal(err)
		}
		return loaded, api.PinnedName(pin)
	}
	_, before := load(new(config.Config))
	ca, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Issue(t.TempDir(), "n1", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _ := load(&config.Config{HTTPS: &config.HTTPS{Cert: files.Cert, Key: files.Key}})
	for name, own := range map[string]bool{before: false, "n1": true, "": true} {
		c, err := loaded.tlsConfig().GetCertificate(&tls.ClientHelloInfo{ServerName: name, SignatureSchemes: []tls.SignatureScheme{tls.ECDSAWithP256AndSHA256, tls.Ed25519}})
		if err != nil || (api.PinnedName(api.Pin(c.Leaf)) == before) == own {
			t.Errorf("who asks for %q is shown the wrong certificate: %v", name, err)
		}
	}
}

// Browsers don't take the key that tokens name.
func TestOperatorsAreShownAKeyThatTheyTake(t *testing.T) {
	shown, err := tlsfiles.Follow(hclog.NewNullLogger(), func() ([]tls.Certificate, error) { return secret.ForOperators(secret.New()) })
	if err != nil {
		t.Fatal(err)
	}
	loaded := &credentials{certificates: shown}
	for want, takes := range map[x509.PublicKeyAlgorithm][]tls.SignatureScheme{
		x509.Ed25519: {tls.ECDSAWithP256AndSHA256, tls.Ed25519}, x509.ECDSA: {tls.ECDSAWithP256AndSHA256, tls.PSSWithSHA256},
	} {
		c, err := loaded.tlsConfig().GetCertificate(&tls.ClientHelloInfo{SignatureSchemes: takes})
		if err != nil || c.Leaf.PublicKeyAlgorithm != want {
			t.Errorf("who takes %v is shown %v, %v", takes, c.Leaf.PublicKeyAlgorithm, err)
		}
	}
}
