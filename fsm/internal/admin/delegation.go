package admin

import (
	"bytes"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

const signingKeyBytes = 32 // of the salt, and of the public key

// putSigningKey gives an application token its signing key. The first key stays, because tokens may
// already be signed with it.
func (t *Operators) putSigningKey(in *fsmpb.Token) state.Result {
	switch old, ok := t.Tokens.Get(in.Name); {
	case !ok || !old.Application || !bytes.Equal(old.Hash, in.Hash):
		return state.Refuse("operation", "objectNotKnown", "signing key: there is no application token %.40q with that hash", in.Name)
	case len(in.SigningKey.Salt) != signingKeyBytes || len(in.SigningKey.PublicKey) != signingKeyBytes:
		return state.Refuse("operation", "invalidParameterValue", "signing key of token %s: the salt and the key must have %d bytes", in.Name, signingKeyBytes)
	case old.SigningKey == nil:
		t.tokenTable.Edit(old, func(n *fsmpb.Token) { n.SigningKey = proto.CloneOf(in.SigningKey) })
	}
	return state.Result{}
}
