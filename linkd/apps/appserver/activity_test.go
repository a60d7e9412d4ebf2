package appserver

import (
	"io"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
)

func (r *rig) report(client string) activity.Report {
	pass(0)
	return r.s.d.Activity.Reports()[activity.Client{Kind: activity.Application, Name: client, Configured: true}]
}

func TestOnlyAStalledStreamHasLag(t *testing.T) {
	inBubble(t, func(r *rig) {
		stalled := r.send("GET /v1/events", r.client(&fsm.Client{Name: "slow"}))
		r.stream("?dn=1002", r.client(&fsm.Client{Name: "filtered"}))
		r.call("x", "1001")
		if slow, filtered := r.report("slow"), r.report("filtered"); slow.Lag != 4 || filtered.Lag != 0 {
			t.Errorf("the lags are %d and %d, want 4 and 0", slow.Lag, filtered.Lag)
		}
		go func() { _, _ = io.Copy(io.Discard, stalled.Body) }()
		if got := r.report("slow"); got.Lag != 0 || got.Connections != 1 {
			t.Errorf("after it has read: %+v", got)
		}
	})
}

func TestExpiredTokenIsRecordedAndWorksAfterItsRenewal(t *testing.T) {
	inBubble(t, func(r *rig) {
		crm := r.client(&fsm.Client{Name: "crm"})
		stored, _ := r.View().Token("crm")
		token := &fsm.Token{Name: "crm", Application: true, Hash: stored.Hash, EndsMs: time.Now().Add(time.Second).UnixMilli()}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: &fsmpb.Restore{Tokens: []*fsm.Token{token}}}})
		r.stream("", crm)
		pass(3 * checkEvery)
		r.want(r.do("GET /v1/calls", crm), "401", "linkctl token renew")
		r.want(r.report("crm").Rejection, "token crm expired")
		if _, used := r.s.d.Activity.RejectedUse(token); !used || r.s.d.Activity.Streams() != 0 {
			t.Errorf("its use is recorded: %t; %d streams are open", used, r.s.d.Activity.Streams())
		}
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RenewToken{RenewToken: &fsmpb.RenewToken{Name: "crm", Hash: token.Hash, EndsMs: 1 << 60}}})
		r.want(r.do("GET /v1/calls", crm), `200 {"calls"`)
		r.do("GET /v1/calls?5550100=1", crm)
		r.want(r.report("crm").Rejection, "GET /v1/calls: 400", "!5550100")
	})
}
