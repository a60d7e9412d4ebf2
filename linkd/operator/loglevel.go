package operator

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/operator/logbook"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"google.golang.org/protobuf/proto"
)

// LogLevel implements the call of this name, on one node or on all.
func (s *Service) LogLevel(ctx context.Context, req *connect.Request[apipb.LogLevelRequest]) (*connect.Response[apipb.LogLevelResponse], error) {
	q, r := req.Msg, &apipb.LogLevelResponse{}
	v := s.o.Replica.View()
	if _, known := v.Node(q.Node); q.Node != "" && q.Node != s.o.NodeID && !known {
		return nil, unknownNode(s.o.Replica.View(), q.Node)
	}
	if err := logbook.Check(cmp.Or(q.Level, logbook.OfFile)); err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	if q.Node == "" || q.Node == s.o.NodeID {
		level := s.o.Logbook.Level()
		if q.Level != "" {
			if err := level.Set(q.Level, time.Duration(q.ForMs)*time.Millisecond); err != nil {
				return nil, connect.NewError(connect.CodeInvalidArgument, err)
			}
			s.o.Logger.Info("log level set", "log_level", q.Level)
		}
		now, file, until := level.Now()
		own := &apipb.NodeLogLevel{Node: s.o.NodeID, Level: now, File: file}
		if !until.IsZero() {
			own.UntilMs = until.UnixMilli()
		}
		r.Nodes = append(r.Nodes, own)
	}
	if q.Local {
		return connect.NewResponse(r), nil
	}
	own := proto.CloneOf(q)
	own.Local = true
	s.others(ctx, v, func(ctx context.Context, id string, node apipbconnect.OperatorClient) func() {
		if q.Node != "" && q.Node != id {
			return func() {}
		}
		answer, err := node.LogLevel(ctx, connect.NewRequest(own))
		return func() {
			if err != nil {
				r.Nodes = append(r.Nodes, &apipb.NodeLogLevel{Node: id, Error: api.Attempt{Err: err}.Reason()})
			} else {
				r.Nodes = append(r.Nodes, answer.Msg.Nodes...)
			}
		}
	})
	slices.SortFunc(r.Nodes, func(a, b *apipb.NodeLogLevel) int { return strings.Compare(a.Node, b.Node) })
	return connect.NewResponse(r), nil
}
