package admin_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func renewToken(name, secret string, ends int64) *fsmpb.Command {
	hash := sha256.Sum256([]byte(secret))
	return &fsmpb.Command{Kind: &fsmpb.Command_RenewToken{RenewToken: &fsmpb.RenewToken{Name: name, Hash: hash[:], EndsMs: ends}}}
}

func TestRenewalRevivesAnExpiredTokenButNoRevokedOne(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(putToken("crm", "a", r.Now+10))
	if r.M.View().Level() < state.LevelTokenRenewal {
		r.Refused(renewToken("crm", "a", r.Now+20), "operation", "serviceNotSupported")
		return // TestScenariosAtTheHighestLevel runs the rest
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsmpb.Client{Name: "desk", Tokens: []string{"crm"}}}}})
	r.Now += 20
	r.Ok(putToken("other", "b", r.Now+10)) // this removes expired tokens
	r.Refused(renewToken("crm", "b", r.Now+100), "operation", "objectNotKnown")
	want := r.Now + 100
	r.Ok(renewToken("crm", "a", want))
	r.Ok(renewToken("crm", "a", want-50))
	if token, _ := r.M.View().Token("crm"); token.EndsMs != want {
		t.Errorf("the token expires at %d, want %d", token.EndsMs, want)
	}
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "crm"}}})
	r.Refused(renewToken("crm", "a", want+50), "operation", "requestIncompatibleWithObject")
}

func TestDisplayNameIsStoredFromItsLevel(t *testing.T) {
	r := fsmtest.NewStand(t)
	put := func(name string) *fsmpb.Command {
		return fsmtest.PutDevices(false, &fsmpb.DeviceSetup{Id: "2001", DisplayName: name})
	}
	r.Ok(put("Ada"))
	v := r.M.View()
	d, _ := v.Device("pbx", "2001")
	if stored := d.DisplayName == "Ada"; stored != (v.Level() >= fsm.Needs(put("Ada"))) {
		t.Errorf("at level %d the name is %q", v.Level(), d.DisplayName)
	}
	if v.Level() >= state.LevelDisplayNames {
		r.Refused(put(strings.Repeat("a", 256)), "operation", "invalidParameterValue")
	}
}
