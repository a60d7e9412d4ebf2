package api

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

const (
	bearer      = "Bearer "
	tokenPrefix = "holdline_" // by which scanners find one that got lost
	secretBytes = 32
	pinBytes    = 16
)

// Token settles both directions: its secret part shows the nodes who asks, and its pin is the
// key that a node must show. Without a pin the node needs a certificate that is trusted here.
type Token struct{ Secret, Pin []byte }

// NewToken draws a token for a cluster whose nodes show the key of a pin.
func NewToken(pin []byte) Token {
	t := Token{Secret: make([]byte, secretBytes), Pin: pin}
	_, _ = rand.Read(t.Secret) // it never fails
	return t
}

func (t Token) String() string {
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(append(bytes.Clone(t.Secret), t.Pin...))
}

// ParseToken reads what String wrote. Its error doesn't repeat any of it.
func ParseToken(text string) (Token, error) {
	text, ok := strings.CutPrefix(strings.TrimSpace(text), tokenPrefix)
	b, err := base64.RawURLEncoding.DecodeString(text)
	if !ok || err != nil || len(b) != secretBytes && len(b) != secretBytes+pinBytes {
		return Token{}, fmt.Errorf("invalid token: tokens come from linkctl token create and begin with %s", tokenPrefix)
	}
	return Token{Secret: b[:secretBytes], Pin: b[secretBytes:]}, nil
}

// bearerSecret returns the secret of an Authorization header, which has either a whole token
// as linkctl prints it or only its secret. It returns nil if there is no Bearer credential.
func bearerSecret(header string) []byte {
	if len(header) < len(bearer) || !strings.EqualFold(header[:len(bearer)], bearer) {
		return nil
	}
	text := strings.TrimSpace(header[len(bearer):])
	if t, err := ParseToken(text); err == nil {
		return t.Secret
	}
	secret, _ := base64.RawURLEncoding.DecodeString(text)
	return secret
}

// Pin is what tokens have of a certificate's key.
func Pin(cert *x509.Certificate) []byte {
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return sum[:pinBytes]
}

// PinnedName is the server name by which a client says which key it expects: while a new
// secret takes an old one's place, nodes have both.
func PinnedName(pin []byte) string { return hex.EncodeToString(pin) }

// errOtherKey: the node is another cluster's, or its secret was replaced.
var errOtherKey = errors.New("its key does not match the token: the token is from another cluster or predates a secret rotation; run linkctl token create on a node's host")

// pinned has a client believe the key of the pin, and nothing else.
func (t Token) pinned(conf *tls.Config) *tls.Config {
	if conf == nil {
		conf = new(tls.Config)
	}
	if len(t.Pin) == 0 {
		return conf
	}
	conf = conf.Clone()
	conf.MinVersion, conf.ServerName, conf.InsecureSkipVerify = tls.VersionTLS13, PinnedName(t.Pin), true
	conf.VerifyConnection = func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 || !bytes.Equal(Pin(s.PeerCertificates[0]), t.Pin) {
			return errOtherKey
		}
		return nil
	}
	return conf
}

// shown adds a token to all requests. It goes over TLS only: the client's endpoints see to that.
type shown struct {
	*http.Transport
	token Token
}

// RoundTrip implements http.RoundTripper.
func (s shown) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", bearer+base64.RawURLEncoding.EncodeToString(s.token.Secret))
	return s.Transport.RoundTrip(r)
}
