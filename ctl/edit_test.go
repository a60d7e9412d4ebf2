package ctl

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// exportWatcher notes which export an edit asks for, and ends the edit.
type exportWatcher struct {
	*fake
	withoutDNs atomic.Bool
}

func (w *exportWatcher) Export(_ context.Context, q *connect.Request[apipb.ExportRequest]) (*connect.Response[apipb.ExportResponse], error) {
	w.withoutDNs.Store(q.Msg.WithoutDns)
	return nil, connect.NewError(connect.CodeFailedPrecondition, errors.New("asked"))
}

func TestOnlyTheRemovalOfASwitchReadsTheDNs(t *testing.T) {
	w := &exportWatcher{fake: newFake()}
	node := []string{serve(t, w)}
	for _, args := range [][]string{
		{"client", "add", "--token", "crm"}, {"switch", "remove", "pbx"}, {"links", "move", "a", "192.0.2.1:1"}, {"trial", "end", "pbx"},
	} {
		r := run(t, node, args...)
		if want := args[0] != "switch"; w.withoutDNs.Load() != want || !strings.Contains(r.err, "asked") {
			t.Errorf("%v: without DNs: %t, want %t: %s", args, !want, want, r.err)
		}
	}
}
