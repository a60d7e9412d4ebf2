package subscriber

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestSubscriptionsWaitForTheSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := grouptest.NewPBX(t, 0, fsm.MaxLevel)
		fixed := func(*fsm.State) []*fsmpb.Subscription {
			return []*fsmpb.Subscription{{Switch: grouptest.Switch}, {Switch: "later"}}
		}
		go New("n1", fixed, p.Member, p.Member, hclog.NewNullLogger()).Run(t.Context())
		want := func(n int) {
			t.Helper()
			time.Sleep(2 * checkEvery)
			if got := p.View().Subscriptions("n1").GetItems(); len(got) != n {
				t.Fatalf("got %v, want %d", got, n)
			}
		}
		want(1)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "later"}}}})
		want(2)
	})
}

func TestStartWithoutListenersKeepsJournalsAndQueues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := grouptest.NewPBX(t, 0, fsm.MaxLevel)
		items := []*fsmpb.Subscription{{Switch: grouptest.Switch, Url: "http://n1"}, {Switch: grouptest.Switch, Webhook: "crm", Backlog: 50_000}}
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: items}}})
		go New("n1", nil, p.Member, p.Member, hclog.NewNullLogger()).Run(t.Context())
		time.Sleep(2 * checkEvery)
		_, journal := p.View().Journal(grouptest.Switch)
		_, queue := p.View().Webhook("crm")
		if got := p.View().Subscriptions("n1").GetItems(); !journal || !queue || len(got) != 0 {
			t.Fatalf("journal %v, queue %v, subscriptions %v; want both, and no subscriptions", journal, queue, got)
		}
	})
}

func TestHoldsAreLimitedPerClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New("n1", nil, nil, nil, hclog.NewNullLogger())
		holds := func(client, id string) bool {
			release, ok := s.Hold(client, "pbx", id)
			if ok {
				release()
			}
			return ok
		}
		for i := range maxOfClient {
			holds("greedy", strconv.Itoa(i))
		}
		if holds("greedy", "x") || !holds("greedy", "0") || !holds("other", "y") {
			t.Error("the limit does not apply to the greedy client's new devices alone")
		}
		time.Sleep(2 * deviceLife)
		if s.wanted(fsm.New().View()); !holds("greedy", "x") {
			t.Error("expired holds still count")
		}
	})
}
