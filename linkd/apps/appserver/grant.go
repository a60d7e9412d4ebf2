package appserver

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const (
	grantPrefix  = "holdline_dn." // no other token has a dot
	maxGrantLife = 12 * time.Hour
	clockSkew    = 5 * time.Minute // between the node that signs and the one that verifies
)

// grant is the content of a short-lived token. The token is the grant and its signature, so the
// cluster stores nothing for it. DESIGN.md has the reasons.
type grant struct {
	auth.Delegation
	Parent    string `json:"parent"` // name of the application token that created it
	Switch    string `json:"switch"`
	CreatedMS int64  `json:"created_ms"`
	ExpiresMS int64  `json:"expires_ms"`

	HistoryFromMS int64 `json:"history_from_ms,omitempty"` // see appevent.Viewer
}

// device tells the grant's DN from one with its number on another switch.
func (g *grant) device() string { return g.Switch + "\t" + g.DN }

// current reports whether a grant is within its life, by this node's clock.
func (g *grant) current() bool {
	now := time.Now()
	return g.CreatedMS <= now.Add(clockSkew).UnixMilli() && now.UnixMilli() < g.ExpiresMS
}

// privateKey derives an application token's key. The Raft log lacks the secret, and the token's holder
// the salt, so neither can sign alone.
func privateKey(secret, salt []byte) ed25519.PrivateKey {
	mac := hmac.New(sha256.New, secret)
	mac.Write(salt)
	return ed25519.NewKeyFromSeed(mac.Sum(nil))
}

// sign returns the token of a grant.
func (g *grant) sign(key ed25519.PrivateKey) string {
	content := encode(g)
	return grantPrefix + base64.RawURLEncoding.EncodeToString(append(ed25519.Sign(key, content), content...))
}

// parseGrant reads a token without its prefix. The grant is not to be trusted before signedBy is true.
func parseGrant(text string) (g *grant, signedBy func(*fsmpb.SigningKey) bool, ok bool) {
	b, err := base64.RawURLEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || len(b) < ed25519.SignatureSize {
		return nil, nil, false
	}
	signature, content := b[:ed25519.SignatureSize], b[ed25519.SignatureSize:]
	g = new(grant)
	return g, func(k *fsmpb.SigningKey) bool { return k != nil && ed25519.Verify(k.PublicKey, content, signature) }, json.Unmarshal(content, g) == nil
}
