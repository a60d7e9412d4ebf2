package subscriber

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/group/instant"
)

func TestSubscriptionsWaitForTheLevelAndTheSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := instant.NewPBX(t, 0, fsm.LevelJournal-1)
		fixed := func(*fsm.State) []*fsmpb.Subscription {
			return []*fsmpb.Subscription{{Switch: instant.Switch}, {Switch: "later"}}
		}
		go New("n1", fixed, p.Member, p.Member, hclog.NewNullLogger()).Run(t.Context())
		want := func(n int) {
			t.Helper()
			time.Sleep(2 * checkEvery)
			if got := p.View().Subscriptions("n1").GetItems(); len(got) != n {
				t.Fatalf("got %v, want %d", got, n)
			}
		}
		want(0)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.LevelJournal}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.LevelJournal}}})
		want(1)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "later"}}}})
		want(2)
	})
}

func TestStartWithoutListenersDeletesNothingDuringAnUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := instant.NewPBX(t, 0, levelLastingJournals-1)
		items := []*fsmpb.Subscription{{Switch: instant.Switch, Url: "http://n1"}, {Switch: instant.Switch, Webhook: "crm", Backlog: 50_000}}
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_Subscribe{Subscribe: &fsmpb.Subscriptions{Node: "n1", Items: items}}})
		go New("n1", nil, p.Member, p.Member, hclog.NewNullLogger()).Run(t.Context())
		want := func(subscriptions int) {
			t.Helper()
			time.Sleep(2 * checkEvery)
			_, journal := p.View().Journal(instant.Switch)
			_, queue := p.View().Webhook("crm")
			if got := p.View().Subscriptions("n1").GetItems(); !journal || !queue || len(got) != subscriptions {
				t.Fatalf("journal %v, queue %v, subscriptions %v; want both and %d", journal, queue, got, subscriptions)
			}
		}
		want(2)
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: levelLastingJournals}}}})
		p.Must(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: levelLastingJournals}}})
		want(0)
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
