package operator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func addClient(p *grouptest.PBX, name string, may ...string) {
	p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: name, Tokens: []string{name}, May: may}}}})
}

func TestClientListCombinesTheNodesAndTheState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		addClient(p, "crm")
		addClient(p, "tv")
		addClient(p, "db", "archive")
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n2", Level: fsm.MaxLevel}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n2", Items: []*fsmpb.Subscription{{Switch: grouptest.Switch, Webhook: "tv", Backlog: 1000}}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: "db", Switch: grouptest.Switch, Backlog: 1000}}})
		missCalls(p, 2)
		observed := []*apipb.ClientInfo{
			{Name: "crm", Configured: true, Kind: "application", Node: "n3", State: clientRejected, SeenMs: 9, RejectedMs: 9, Rejection: "forbidden"},
			{Name: "crm", Configured: true, Kind: "application", Node: "n1", State: clientConnected, Connections: 2, Lag: 5},
			{Name: "crm", Configured: true, Kind: "application", Node: "e1", State: clientConnected, Connections: 1},
			{Name: "removed", Configured: true, Kind: "csta", Node: "n1", State: clientIdle},
			{Name: "10.0.0.9", Kind: "cisco", Node: "n1", State: clientRejected},
		}
		var got []string
		for _, r := range combineClients(p.View(), "n2", observed, nil) {
			got = append(got, fmt.Sprintf("%s|%s|%s|%s|%d|%s", r.Name, r.Kind, r.State, r.Node, r.Lag, r.Rejection))
		}
		want := []string{
			"10.0.0.9|cisco|rejected|n1|0|", "crm|application|connected|e1|0|", "crm|application|connected|n1|5|forbidden",
			"db|archive|idle||2|", "tv|application|idle||0|", "tv|webhook|idle|n2|6|",
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
	})
}

func TestInvalidTokenIsAFindingOnlyWhileItIsInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, s := recordingPBX(t, new(fsmpb.Settings)), New(Options{Activity: new(activity.Register)})
		token := &fsm.Token{Name: "crm", Application: true, Hash: make([]byte, 32), EndsMs: time.Now().UnixMilli()}
		addClient(p, "crm")
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: &fsmpb.Restore{Tokens: []*fsm.Token{token}}}})
		expect := func(situation, want string) {
			t.Helper()
			got := ""
			for _, f := range s.rejectedTokens(p.View()) {
				got += f.Health
			}
			if got != want {
				t.Errorf("%s: the findings are %q, want %q", situation, got, want)
			}
		}
		expect("expired and unused", "")
		s.o.Activity.TokenRejected(token, "10.0.0.9:1")
		time.Sleep(2 * activity.Recent)
		expect("expired and used", finding.Degraded)
		renew := &fsmpb.RenewToken{Name: "crm", Hash: token.Hash, EndsMs: 1 << 60}
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_RenewToken{RenewToken: renew}})
		expect("renewed", "")
		time.Sleep(time.Second)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "crm"}}})
		s.o.Activity.TokenRejected(token, "10.0.0.9:1")
		expect("revoked and used", finding.Degraded)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "crm"}}})
		expect("its client is removed", finding.OK)
		time.Sleep(2 * activity.Recent)
		expect("no longer used", "")
	})
}
