package admin_test

import (
	"bytes"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestTokenKeepsItsFirstSigningKey(t *testing.T) {
	fsmtest.SingleRun(t, "it raises the feature level")
	r := fsmtest.NewStand(t)
	raise := func(level uint32) {
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Level: level}}}})
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}})
	}
	create := func(secret string) *fsmpb.Command {
		c := putToken("crm", secret, r.Now+10)
		c.GetPutToken().Token.Role, c.GetPutToken().Token.Application = fsmpb.Role_NOBODY, true
		return c
	}
	bind := func(name, secret string, key []byte) *fsmpb.Command {
		c := putToken(name, secret, 0)
		c.GetPutToken().Token.SigningKey = &fsmpb.SigningKey{Salt: key, PublicKey: key}
		return c
	}
	stored := func() []byte {
		token, _ := r.M.View().Token("crm")
		return token.GetSigningKey().GetPublicKey()
	}
	first, second := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	if got := fsm.Needs(bind("crm", "a", first)); got != state.LevelDelegation {
		t.Errorf("a signing key needs level %d, want %d", got, state.LevelDelegation)
	}
	raise(state.LevelDelegation - 1)
	r.Ok(create("a"))
	r.Ok(putToken("ada", "o", r.Now+10))
	r.Refused(bind("crm", "a", second), "operation", "invalidParameterValue")
	raise(state.LevelDelegation)
	r.Refused(bind("ada", "o", first), "operation", "objectNotKnown")
	r.Refused(bind("crm", "b", first), "operation", "objectNotKnown")
	r.Refused(bind("crm", "a", first[1:]), "operation", "invalidParameterValue")
	r.Ok(bind("crm", "a", first))
	r.Ok(bind("crm", "a", second))
	if !bytes.Equal(stored(), first) {
		t.Errorf("the key is %x, want the first", stored())
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "crm"}}})
	r.Ok(create("b"))
	if stored() != nil {
		t.Error("a new token has the key of the revoked token of its name")
	}
}
