package appserver

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/cluster/replica"
)

const (
	// cursorHeader has a response's place in the journal. A client that sends it back never reads an
	// older state, on whichever node.
	cursorHeader = "Holdline-Cursor"
	lagWait      = 2 * time.Second // for a node that is behind that place
)

// awaitSeen advances a request's view to the cursor in its header, and reports the view's place in
// the response. A cursor from another epoch, such as an island's, does not compare and is ignored.
func (s *Server) awaitSeen(w http.ResponseWriter, q *request) *problem {
	if text := q.Header.Get(cursorHeader); text != "" {
		seen, ok := appevent.ParseCursors(text)
		if !ok {
			return invalid("the %s header must have a value that a response or an event's ID had", cursorHeader)
		}
		ctx, cancel := context.WithTimeout(q.Context(), lagWait)
		defer cancel()
		_, err := replica.WaitFor(ctx, s.d.Replica, func(v *fsm.State) bool {
			if !slices.ContainsFunc(q.scope, func(sw string) bool { return s.servingSwitch(v, sw) != nil }) {
				q.v = v
				q.setScope(q.scope)
			}
			return !slices.ContainsFunc(q.end(), func(own appevent.Cursor) bool { return seen.Of(own.Origin).Number > own.Number })
		})
		if err != nil {
			return unavailable("node %s is behind the %s header: try another node", s.d.Node, cursorHeader)
		}
	}
	w.Header().Set(cursorHeader, q.end().String())
	return nil
}
