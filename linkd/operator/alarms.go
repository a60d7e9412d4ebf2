package operator

import (
	"context"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Alarms implements the call of this name.
func (s *Service) Alarms(context.Context, *connect.Request[apipb.AlarmsRequest]) (*connect.Response[apipb.AlarmsResponse], error) {
	v := s.o.Replica.View()
	r := &apipb.AlarmsResponse{Applied: s.applied(v)}
	for a := range v.Alarms() {
		r.Alarms = append(r.Alarms, &apipb.AlarmInfo{
			Id: a.Id, Name: a.Name, Object: a.Object, Health: a.Health, Text: a.Text, Todo: stored.Text(a.Todo), RaisedMs: v.WallMS(a.RaisedMs), ClearedMs: v.WallMS(a.ClearedMs),
		})
	}
	if own := s.o.NoLeader(); own != nil {
		r.Alarms = append(r.Alarms, own)
	}
	return connect.NewResponse(r), nil
}
