package ctl

import (
	"context"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// withClients is a cluster with one client, whose Apply gives a fixed review.
type withClients struct {
	*fake
	review  *apipb.ApplyResponse
	applied chan *apipb.ApplyRequest
}

func (withClients) Export(context.Context, *connect.Request[apipb.ExportRequest]) (*connect.Response[apipb.ExportResponse], error) {
	return connect.NewResponse(&apipb.ExportResponse{Text: "client \"ts\" {\n  addresses = [\"192.0.2.1\"]\n}\n\nswitch \"pbx\" {\n}\n"}), nil
}

func (w withClients) Apply(_ context.Context, q *connect.Request[apipb.ApplyRequest]) (*connect.Response[apipb.ApplyResponse], error) {
	if !q.Msg.DryRun {
		w.applied <- q.Msg
	}
	return connect.NewResponse(w.review), nil
}

func TestClientAddChangesNoOtherClient(t *testing.T) {
	add := &apipb.SetupChange{Action: "add", What: `client "crm"`}
	for name, tc := range map[string]struct {
		changes         []*apipb.SetupChange
		errors          []string
		code            int
		says            string
		applies, tokens int
	}{
		"new":           {changes: []*apipb.SetupChange{add}, applies: 1, tokens: 1},
		"repeated":      {tokens: 1},
		"name is taken": {changes: []*apipb.SetupChange{{Action: "change", What: add.What}}, code: exitFailed, says: "exists with other settings"},
		"stale export":  {changes: []*apipb.SetupChange{add, {Action: "remove", What: `client "new"`}}, code: exitFailed, says: "try again"},
		"bad value":     {errors: []string{"client:2:9: may is wrong"}, code: exitUsage, says: "linkctl: may is wrong"},
	} {
		t.Run(name, func(t *testing.T) {
			w := withClients{newFake(), &apipb.ApplyResponse{Changes: tc.changes, Errors: tc.errors, MadeFor: 17}, make(chan *apipb.ApplyRequest, 1)}
			r := run(t, []string{serve(t, w)}, "client", "add", "--token", "--may", "monitor,${x}", "crm")
			r.want(t, tc.code, tc.says)
			if len(w.applied) != tc.applies || w.times("CreateToken") != tc.tokens || strings.HasPrefix(r.out, "holdline_") != (tc.tokens == 1) {
				t.Fatalf("%d changes, %d tokens, output %q", len(w.applied), w.times("CreateToken"), r.out)
			}
			if tc.applies == 0 {
				return
			}
			const want = `client "crm" { may = ["monitor", "$${x}"] tokens = ["crm"] } client "ts" { addresses = ["192.0.2.1"] }`
			if q := <-w.applied; strings.Join(strings.Fields(q.Text), " ") != want || q.MadeFor != 17 {
				t.Errorf("applied for %d:\n%s", q.MadeFor, q.Text)
			}
		})
	}
}

func TestClientAddNeedsAnIdentity(t *testing.T) {
	run(t, []string{serve(t, newFake())}, "client", "add", "crm").want(t, exitUsage, "--addresses")
}

func TestClientAddLimitsQueuesAndPrintsWarnings(t *testing.T) {
	review := &apipb.ApplyResponse{
		Changes:  []*apipb.SetupChange{{Action: "add", What: `client "desk"`}},
		Warnings: []string{`client: warning: client "old" can join any queue`},
	}
	w := withClients{newFake(), review, make(chan *apipb.ApplyRequest, 1)}
	r := run(t, []string{serve(t, w)}, "client", "add", "--token", "--dns", "1000", "--groups", "7000,sales", "desk")
	r.want(t, 0, `linkctl: warning: client "old" can join any queue`)
	if len(w.applied) != 1 || strings.Contains(r.out, "warning") {
		t.Fatalf("%d changes, output %q", len(w.applied), r.out)
	}
	if text := strings.Join(strings.Fields((<-w.applied).Text), " "); !strings.Contains(text, `groups = ["7000", "sales"]`) {
		t.Errorf("applied %s", text)
	}
}
