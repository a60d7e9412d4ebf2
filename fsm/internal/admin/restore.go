package admin

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// RestoreTokens stores a backup's tokens in place of those of their names: all of them, or none.
func (t *Operators) RestoreTokens(tokens []*fsmpb.Token) state.Result {
	count := t.Tokens.Len()
	for _, in := range tokens {
		if !wellFormed(in) {
			return state.Refuse("operation", "invalidParameterValue", "restore token %.40q: its name, hash, role or key is invalid", in.Name)
		}
		if t.Tokens.At(in.Name) == nil {
			count++
		}
	}
	if count > maxTokens {
		return state.Refuse("operation", "resourceLimitExceeded", "restore tokens: the cluster would have %d, and the limit is %d", count, maxTokens)
	}
	for _, in := range tokens {
		t.tokenTable.Put(proto.CloneOf(in))
	}
	return state.Result{}
}

func wellFormed(t *fsmpb.Token) bool {
	hasRole := t.Role >= fsmpb.Role_READER && t.Role <= fsmpb.Role_ADMIN
	validKey := t.SigningKey == nil || len(t.SigningKey.PublicKey) == signingKeyBytes
	return state.ValidName(t.Name) && len(t.Hash) == tokenHash && hasRole != t.Application && validKey
}
