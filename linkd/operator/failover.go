package operator

import (
	"context"
	"slices"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/failover/failoverlog"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// Failover implements the call of this name: the newest takeover that any node
// remembers, and on request the history.
func (s *Service) Failover(ctx context.Context, req *connect.Request[apipb.FailoverRequest]) (*connect.Response[apipb.FailoverResponse], error) {
	v := s.o.Replica.View()
	r := &apipb.FailoverResponse{Applied: s.applied(v), Failover: s.lastFailover()}
	if req.Msg.History {
		r.History = s.ownFailovers()
	}
	if req.Msg.Local {
		return connect.NewResponse(r), nil
	}
	s.coreOthers(ctx, v, func(ctx context.Context, id string, node apipbconnect.OperatorClient) func() {
		answer, err := node.Failover(ctx, connect.NewRequest(&apipb.FailoverRequest{Local: true, History: req.Msg.History}))
		return func() {
			if err != nil {
				r.Unreachable = append(r.Unreachable, id)
				return
			}
			r.History = append(r.History, answer.Msg.History...)
			if answer.Msg.Failover.GetTerm() > r.Failover.GetTerm() {
				r.Failover = answer.Msg.Failover
			}
		}
	})
	slices.Sort(r.Unreachable)
	failoverlog.CountGaps(v, r.Failover.GetTerm(), r.Failover.GetGaps())
	if req.Msg.History {
		r.History = failoverlog.Merge(v, r.History)
		r.GapHistory = gapHistory(v, r.History)
	}
	return connect.NewResponse(r), nil
}

func gapHistory(v *fsm.State, failovers []*apipb.PastFailover) *apipb.GapHistory {
	h := &apipb.GapHistory{Gaps: failoverlog.Gaps(v, failovers)}
	for a := range v.Alarms() {
		if a.Name == finding.ClientLostEvents.Name {
			h.ClientLosses = append(h.ClientLosses, alarmInfo(v, a))
		}
	}
	return h
}

func (s *Service) ownFailovers() []*apipb.PastFailover {
	if s.o.Failovers == nil {
		return nil
	}
	return failoverlog.Summarise(s.o.NodeID, s.o.Failovers())
}

// electedMS returns when this node was elected for a term, or 0 if that is unknown.
func (s *Service) electedMS(term uint64) int64 {
	if s.o.Failover == nil {
		return 0
	}
	if t, ok := s.o.Failover(); ok && t.Term == term {
		return t.ElectedAt().UnixMilli()
	}
	return 0
}

// lastFailover is this node's own; nil if it never led.
func (s *Service) lastFailover() *apipb.FailoverInfo {
	t, ok := s.o.Failover()
	if !ok {
		return nil
	}
	began := t.Marks[0].At
	info := &apipb.FailoverInfo{Node: s.o.NodeID, Term: t.Term, Kind: string(t.Kind), BeganMs: began.UnixMilli()}
	for _, m := range t.Marks {
		info.Steps = append(info.Steps, &apipb.FailoverStep{Step: string(m.Step), Switch: m.Switch, AfterUs: m.At.Sub(began).Microseconds()})
	}
	for _, g := range t.Gaps {
		info.Gaps = append(info.Gaps, &apipb.FailoverGap{Switch: g.Switch, Devices: uint64(g.Devices)})
	}
	return info
}
