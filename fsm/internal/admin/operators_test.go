package admin_test

import (
	"crypto/sha256"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func putToken(name, secret string, ends int64) *fsmpb.Command {
	hash := sha256.Sum256([]byte(secret))
	return &fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: &fsmpb.PutToken{Token: &fsmpb.Token{Name: name, Role: fsmpb.Role_READER, Hash: hash[:], EndsMs: ends}}}}
}

func TestTokens(t *testing.T) {
	r := fsmtest.NewStand(t)
	revoke := func(name string) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: name}}}
	}
	of := func(secret string) (name string, counts bool) {
		hash := sha256.Sum256([]byte(secret))
		token, ok := r.M.View().TokenOf(hash[:])
		return token.GetName(), ok && fsm.Counts(token, r.Now)
	}
	r.Refused(putToken("", "a", r.Now+10), "operation", "invalidParameterValue")
	r.Refused(putToken("late", "a", r.Now), "operation", "invalidParameterValue")
	r.Refused(revoke("ada"), "operation", "objectNotKnown")
	r.Ok(putToken("ada", "a", r.Now+10))
	r.Ok(putToken("ada", "a", r.Now+10)) // proposed again
	r.Refused(putToken("ada", "b", r.Now+10), "operation", "requestIncompatibleWithObject")
	if name, counts := of("a"); name != "ada" || !counts {
		t.Errorf("the token is %q's, counts: %t", name, counts)
	}
	if name, _ := of("b"); name != "" {
		t.Errorf("a secret that nobody has is %q's", name)
	}
	r.Ok(revoke("ada"))
	if name, counts := of("a"); name != "ada" || counts {
		t.Errorf("the revoked token is %q's, counts: %t", name, counts)
	}
	r.Ok(putToken("ada", "b", r.Now+10))
	r.Now += 10
	if name, counts := of("b"); name != "ada" || counts {
		t.Errorf("the token that ended is %q's, counts: %t", name, counts)
	}
	r.Ok(putToken("bob", "c", r.Now+10))
	if _, ok := r.M.View().Token("ada"); ok {
		t.Error("a token that ended is kept")
	}
}

func TestTokenIsBoundToSecretsOnce(t *testing.T) {
	r := fsmtest.NewStand(t)
	bind := func(token string, secrets ...string) *fsmpb.Command {
		c := putToken("ada", token, 0)
		c.GetPutToken().Token.Secrets = secrets
		return c
	}
	r.Ok(putToken("ada", "a", r.Now+10))
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelTokenSecrets - 1 })
	r.Refused(bind("a", "early"), "operation", "invalidParameterValue")
	r.In(func(t *machine.Layers) { t.Txn.Level = state.LevelTokenSecrets })
	r.Refused(bind("another", "x"), "operation", "invalidParameterValue")
	r.Ok(bind("a", "old"))
	r.Ok(bind("a", "new"))
	if token, _ := r.M.View().Token("ada"); !slices.Equal(token.Secrets, []string{"old"}) || !fsm.Counts(token, r.Now) {
		t.Errorf("the token is %v", token)
	}
}

func TestActions(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Quick = true
	note := func(a *fsmpb.Action) uint64 {
		return r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_NoteAction{NoteAction: &fsmpb.NoteAction{Action: a}}}).ID
	}
	id := note(&fsmpb.Action{Who: "ada", What: strings.Repeat("ü", admin.MaxAuditText)})
	note(&fsmpb.Action{Id: id, Who: "eve", Outcome: "done"})
	a := slices.Collect(r.M.View().ActionsAfter(0))
	if len(a) != 1 || a[0].Who != "ada" || a[0].Outcome != "done" || a[0].TimeMs != r.Now || len(a[0].What) > admin.MaxAuditText || !utf8.ValidString(a[0].What) {
		t.Errorf("noted: %v", a)
	}
	if once := note(&fsmpb.Action{Who: "bob", Key: 7}); note(&fsmpb.Action{Who: "eve", Key: 9}) == once || note(&fsmpb.Action{Who: "bob", Key: 7}) != once {
		t.Error("an action that is proposed again is another one")
	}
	for range admin.MaxActions {
		note(&fsmpb.Action{Who: "bob"})
	}
	a = slices.Collect(r.M.View().ActionsAfter(0))
	if len(a) != admin.MaxActions || a[0].Id != id+3 {
		t.Errorf("%d actions from %d on", len(a), a[0].Id)
	}
	note(&fsmpb.Action{Id: id, Outcome: "too late"}) // changes nothing
	fsmtest.CheckRestored(t, r.M)
}
