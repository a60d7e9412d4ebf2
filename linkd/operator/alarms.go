package operator

import (
	"context"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/stored"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Alarms implements the call of this name.
func (s *Service) Alarms(context.Context, *connect.Request[apipb.AlarmsRequest]) (*connect.Response[apipb.AlarmsResponse], error) {
	v := s.o.Replica.View()
	r := &apipb.AlarmsResponse{Applied: s.applied(v)}
	for a := range v.Alarms() {
		r.Alarms = append(r.Alarms, alarmInfo(v, a))
	}
	r.Alarms = append(r.Alarms, localAlarms(s.o.NoLeader, s.o.DiskStalled)...)
	return connect.NewResponse(r), nil
}

func alarmInfo(v *fsm.State, a *fsm.Alarm) *apipb.AlarmInfo {
	return &apipb.AlarmInfo{
		Id: a.Id, Name: a.Name, Object: a.Object, Health: a.Health, Text: a.Text, Todo: stored.Text(a.Todo), RaisedMs: v.WallMS(a.RaisedMs), ClearedMs: v.WallMS(a.ClearedMs),
	}
}

// localAlarms collects the alarms that a node keeps outside the Raft log. A source may be nil.
func localAlarms(sources ...func() *apipb.AlarmInfo) (all []*apipb.AlarmInfo) {
	for _, source := range sources {
		if source != nil && source() != nil {
			all = append(all, source())
		}
	}
	return all
}
