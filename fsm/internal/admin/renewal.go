package admin

import (
	"bytes"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// RenewToken postpones a token's expiry, even if that has passed. It never shortens a token's life, so a
// command that is proposed again cannot undo a later one.
func (t *Operators) RenewToken(c *fsmpb.RenewToken) state.Result {
	old, ok := t.Tokens.Get(c.Name)
	switch {
	case t.Level < state.LevelTokenRenewal:
		return state.Refuse("operation", "serviceNotSupported", "renewing a token needs feature level %d: upgrade all nodes first", state.LevelTokenRenewal)
	case !ok || !bytes.Equal(old.Hash, c.Hash):
		return state.Refuse("operation", "objectNotKnown", "token %.40q was removed or replaced: see linkctl token list", c.Name)
	case old.Revoked:
		return state.Refuse("operation", "requestIncompatibleWithObject", "token %s is revoked, and cannot be renewed: replace it with linkctl token create", c.Name)
	case c.EndsMs > old.EndsMs:
		t.tokenTable.Edit(old, func(n *fsmpb.Token) { n.EndsMs, n.RenewedMs = c.EndsMs, t.Now().WallMS })
	}
	return state.Result{}
}

// removeExpiredTokens keeps those that a client lists for a renewal, unless their room is needed.
func (t *Operators) removeExpiredTokens() {
	keepRenewable := t.Level >= state.LevelTokenRenewal && t.Tokens.Len() < maxTokens
	for _, token := range slices.Collect(t.Tokens.Values()) {
		if token.EndsMs > t.TimeMS || keepRenewable && t.awaitsRenewal(token) {
			continue
		}
		t.tokenTable.Delete(token.Name)
	}
}

func (t *Operators) awaitsRenewal(expired *fsmpb.Token) bool {
	if expired.Revoked {
		return false
	}
	for c := range t.Clients.Values() {
		if slices.Contains(c.Tokens, expired.Name) {
			return true
		}
	}
	return false
}
