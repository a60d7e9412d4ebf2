package appserver

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"google.golang.org/protobuf/proto"
)

// archivePath is the prefix of the requests that need the right archive.
const archivePath = "/v1/archive"

// Bounds of an archive's backlog, in calls.
const minArchiveBacklog, maxArchiveBacklog = 1000, 1_000_000

const archiveCommitWait = 5 * time.Second

// archiveSwitches is GET /v1/archive.
func (s *Server) archiveSwitches(q *request) (any, *problem) {
	_, p := q.query()
	return map[string]any{"switches": q.scope}, p
}

// archiveReader places a request's client at a cursor in one switch's journal.
func (s *Server) archiveReader(q *request, cursor string) (*report.ArchiveReader, *problem) {
	switch {
	case len(q.scope) > 1:
		return nil, fail(http.StatusBadRequest, "switch_required", "an archive reads one switch at a time: add ?switch=NAME to the URL")
	case q.v.Island() != nil:
		return nil, unavailable("node %s serves an island: try another node", s.d.Node)
	}
	r, err := report.NewArchiveReader(q.v, appevent.Viewer{Switch: q.sw, Rights: q.client.Setup.Dns}, q.client.Setup.Name, cursor)
	switch {
	case errors.Is(err, report.ErrBehind):
		return nil, unavailable("node %s is behind the cursor: try another node", s.d.Node)
	case err != nil:
		return nil, invalid("%v", err)
	}
	return r, nil
}

// archiveRecords is GET /v1/archive/records.
func (s *Server) archiveRecords(q *request) (any, *problem) {
	values, p := q.query("after")
	if p != nil {
		return nil, p
	}
	r, p := s.archiveReader(q, values.Get("after"))
	if p != nil {
		return nil, p
	}
	return r.Page(), nil
}

// acknowledge is PUT /v1/archive/cursor.
func (s *Server) acknowledge(q *request) (any, *problem) {
	var b struct {
		Cursor  string `json:"cursor"`
		Backlog uint32 `json:"backlog"`
	}
	_, body, p := readControl(q)
	if p == nil {
		p = decode(body, &b)
	}
	if p != nil {
		return nil, p
	}
	if b.Backlog < minArchiveBacklog || b.Backlog > maxArchiveBacklog {
		return nil, invalid("backlog must be %d to %d calls", minArchiveBacklog, maxArchiveBacklog)
	}
	r, p := s.archiveReader(q, b.Cursor)
	if p != nil {
		return nil, p
	}
	progress := r.Progress(b.Backlog)
	if proto.Equal(progress, q.v.ArchiveQueue(progress.Client, q.sw).Archive) {
		return b, nil
	}
	ctx, cancel := context.WithTimeout(q.Context(), archiveCommitWait)
	defer cancel()
	if _, err := s.d.Log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_ArchiveProgress{ArchiveProgress: progress}}); err != nil {
		return nil, unavailable("the cursor is not committed (%v): repeat the request", err)
	}
	return b, nil
}
