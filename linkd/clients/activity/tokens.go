package activity

import (
	"bytes"
	"maps"
	"time"

	"github.com/holdline/holdline/fsm"
)

// TokenMemory is how long the use of an invalid token is remembered. A browser's EventSource does not try
// again after a rejection, and a nightly job only on the next day.
const TokenMemory = 25 * time.Hour

// TokenUse is the last time that a token was presented although it was no longer valid.
type TokenUse struct {
	Peer string
	At   time.Time
	hash []byte
}

// TokenRejected records the use of a token that has expired, is revoked, or is bound to a retired secret.
func (r *Register) TokenRejected(t *fsm.Token, peer string) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.prepare()
	maps.DeleteFunc(r.tokens, func(_ string, u TokenUse) bool { return time.Since(u.At) > TokenMemory })
	r.tokens[t.Name] = TokenUse{Peer: peer, At: time.Now(), hash: t.Hash}
}

// RejectedUse returns the last rejected use of a token. Uses before its renewal, and those of an earlier
// token with its name, do not count.
func (r *Register) RejectedUse(t *fsm.Token) (use TokenUse, ok bool) {
	if r == nil {
		return use, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	use, ok = r.tokens[t.Name]
	return use, ok && bytes.Equal(use.hash, t.Hash) && use.At.UnixMilli() > t.RenewedMs
}
