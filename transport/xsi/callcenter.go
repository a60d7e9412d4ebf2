package xsi

import (
	"context"
	"net/http"
	"net/url"
)

// ACD controls the calls that wait in one call center's queue (Xsi-Actions, §3.5.10). Like User, it
// never sends a request again that may have been obeyed.
type ACD struct {
	server *server
	calls  string // path
}

// ACD returns the control of a call center's calls.
func (c *Client) ACD(id string) ACD {
	return ACD{&c.server, actionsPath + "/callcenter/" + url.PathEscape(id) + "/calls"}
}

// ACDQueue lists the calls in a call center's queue.
type ACDQueue struct {
	Entries []QueueEntry `xsi:"queueEntries>queueEntry!"`
}

// Queue lists the calls (§3.5.10.1).
func (a ACD) Queue(ctx context.Context) ([]QueueEntry, error) {
	q, err := ask[*ACDQueue](ctx, a.server, request{method: http.MethodGet, path: a.calls})
	if err != nil {
		return nil, err
	}
	return q.Entries, nil
}

// Release ends a queued call (§3.5.10.2).
func (a ACD) Release(ctx context.Context, callID string) error {
	return a.server.tell(ctx, request{method: http.MethodDelete, path: a.calls + "/" + url.PathEscape(callID), setsState: true})
}

// BlindTransfer sends a queued call to a number (§3.5.10.3).
func (a ACD) BlindTransfer(ctx context.Context, callID, number string) error {
	return a.server.tell(ctx, request{method: http.MethodPut, path: a.calls + "/" + url.PathEscape(callID) + "/BlindTransfer", query: query("phoneno", number)})
}
