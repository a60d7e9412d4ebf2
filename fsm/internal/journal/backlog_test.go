package journal_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestEachQueueKeepsWhatItsFilterSelects(t *testing.T) {
	type types = []fsmpb.JournalEvent_Type
	queues := []struct {
		name   string
		filter *fsmpb.EventFilter
		want   uint64
	}{
		{"all", nil, 9},
		{"ends", &fsmpb.EventFilter{Types: types{fsmpb.JournalEvent_ENDED}}, 2},
		{"desk", &fsmpb.EventFilter{Dns: []string{"A*"}}, 3},
		{"joins", &fsmpb.EventFilter{Types: types{fsmpb.JournalEvent_STARTED}, Dns: []string{"B"}}, 1},
		{"idle", &fsmpb.EventFilter{Dns: []string{"C"}}, 0},
	}
	var items []*fsmpb.Subscription
	for _, q := range queues {
		items = append(items, &fsmpb.Subscription{Switch: "pbx", Webhook: q.name, Backlog: 100_000, Filter: q.filter})
	}
	r := subscribed(t, items...)
	missCalls(r, 1)
	say(r, `Q: Queued x/Q calling=55 called=Q
		Q: Diverted x/Q to=B
		B: Delivered x/B calling=55 called=Q
		B: Established x/B calling=55 called=Q
		B: ConnectionCleared x/B`)
	v := r.M.View()
	for _, q := range queues {
		w, _ := v.Webhook(q.name)
		if got := len(slices.Collect(v.Queued(w, 0))); got != int(q.want) {
			t.Errorf("queue %s has %d of the events %s, want %d", q.name, got, events(r), q.want)
		}
	}
	setLimits(r, &fsmpb.Settings{CallRetentionMs: 60_000})
	v = r.Pass(120_000).M.View()
	for _, q := range queues {
		w, _ := v.Webhook(q.name)
		if lost := v.QueueFloor(w) > 0; lost != (q.want > 0) || fsmtest.Data(r.M).JournalEntries.Len() > 0 {
			t.Errorf("after call_retention, queue %s has %v", q.name, w.Kept)
		}
	}
}

func TestJournalKeepsAnArchivesBacklogWhileItsClientExists(t *testing.T) {
	r := subscribed(t)
	setLimits(r, &fsmpb.Settings{CallRecords: 2})
	progress := func(calls uint64) *fsmpb.Command {
		return &fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: &fsmpb.ArchiveProgress{Client: "db", Switch: "pbx", Backlog: 5, Calls: calls}}}
	}
	if r.Apply(progress(0))[0].Err == nil {
		t.Error("an unknown client got a backlog")
	}
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsmpb.Client{Name: "db", Tokens: []string{"db"}, May: []string{"archive"}}}}})
	must(r, progress(0))
	missCalls(r, 6)
	wantKept(r, "[2 3 4 5 6]")
	must(r, progress(4))
	missCalls(r, 1)
	wantKept(r, "[5 6 7]")
	must(r, &fsmpb.Command{Kind: &fsmpb.Command_DeleteClient{DeleteClient: &fsmpb.DeleteClient{Name: "db"}}})
	missCalls(r, 1)
	wantKept(r, "[7 8]")
}

func TestOneNodesFileCannotNarrowAQueue(t *testing.T) {
	r := subscribed(t, &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 900, Filter: &fsmpb.EventFilter{Dns: []string{"B"}}})
	narrow := &fsmpb.EventFilter{Types: []fsmpb.JournalEvent_Type{fsmpb.JournalEvent_ENDED}, Dns: []string{"A"}}
	r.Apply(fsmtest.Subscribe("n2", &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 100, Filter: narrow})...)
	if w, _ := r.M.View().Webhook("crm"); w.Backlog != 900 || len(w.Filter.Types) != 0 || !slices.Equal(w.Filter.Dns, []string{"A", "B"}) {
		t.Errorf("with both files: %v", w)
	}
	r.Apply(fsmtest.Subscribe("n1")...)
	if w, _ := r.M.View().Webhook("crm"); w.Backlog != 100 || len(w.Filter.Types) != 1 {
		t.Errorf("with the second file: %v", w)
	}
}
