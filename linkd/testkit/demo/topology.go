package demo

import (
	"context"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
)

// topology is the part of the operator API's data that the page draws.
type topology struct {
	Links    []*apipb.LinkInfo    `json:"links,omitempty"`
	Sessions []*apipb.SessionInfo `json:"sessions,omitempty"`
}

// readTopology queries each running node directly, because a request for the whole cluster would wait
// for a lost one.
func (d *Demo) readTopology(ctx context.Context) (t topology) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, node := range d.answering() {
		links, err := node.Links(ctx, connect.NewRequest(&apipb.LinksRequest{Local: true}))
		if err == nil {
			t.Links = append(t.Links, links.Msg.Links...)
		}
		if t.Sessions != nil {
			continue
		}
		sessions, err := node.Sessions(ctx, connect.NewRequest(new(apipb.SessionsRequest)))
		if err == nil {
			t.Sessions = sessions.Msg.Sessions
		}
	}
	slices.SortFunc(t.Links, func(a, b *apipb.LinkInfo) int { return strings.Compare(a.Name, b.Name) })
	return t
}
