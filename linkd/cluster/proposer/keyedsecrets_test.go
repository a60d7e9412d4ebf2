package proposer_test

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

func TestKeyedSecretIsForgottenWithItsOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pbx := grouptest.NewPBX(t, fsm.MaxLevel, fsm.MaxLevel, "1001")
		p := proposer.New(proposer.Options{View: pbx.View})
		c := &fsmpb.Command{Kind: &fsmpb.Command_KeyedRequest{KeyedRequest: &fsmpb.KeyedRequest{
			Switch: grouptest.Switch, Client: "client:crm", Key: "k", AskedMs: pbx.NowMS(), Secret: 7,
			Body: &fsmpb.KeyedRequest_Request{Request: &fsmpb.Request{Service: fsmpb.Service_GENERATE_DIGITS, First: &fsmpb.Conn{Call: 9, Device: "1001"}, Secret: true}},
		}}}
		if err := p.KeepSecret(c, []byte("1234")); err != nil {
			t.Fatal(err)
		}
		if n := p.PendingSecrets(); n != 1 {
			t.Errorf("%d secrets are kept before the command is applied, want 1", n)
		}
		pbx.Must(c) // The call does not exist, so the request has its outcome at once.
		if n := p.PendingSecrets(); n != 0 {
			t.Errorf("%d secrets are kept after the outcome, want 0", n)
		}
	})
}
