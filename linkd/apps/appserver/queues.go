package appserver

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const defaultThreshold = 20 * time.Second

// reporting lets only some requests compute at once, so that many wallboards leave CPUs for events.
func (s *Server) reporting(h handler) handler {
	return func(q *request) (any, *problem) {
		select {
		case s.reports <- struct{}{}:
			defer func() { <-s.reports }()
			return h(q)
		case <-q.Context().Done():
			return nil, s.cancelled()
		}
	}
}

// cancelled is the problem of a request whose context has ended. Only a client of a stopping node receives it.
func (s *Server) cancelled() *problem {
	return unavailable("node %s is stopping: try another node", s.d.Node)
}

// queues reports the figures of the queues within the client's dns.
func (s *Server) queues(q *request) (any, *problem) {
	values, bad := q.query("queue", "from", "to", "threshold", "interval", "time_zone")
	if bad != nil {
		return nil, bad
	}
	p := &parameters{Values: values}
	question := report.Question{
		Rights: q.client.Setup.GetDns(), Period: p.period(), Zone: p.zone(),
		ThresholdMS: p.milliseconds("threshold", defaultThreshold), IntervalMS: p.milliseconds("interval", 0),
	}
	if p.Has("interval") && !p.Has("from") {
		p.reject("interval needs from")
	}
	queues := p.numbers("queue")
	if p.problem != nil {
		return nil, p.problem
	}
	for _, queue := range queues {
		if refusal := q.client.May(q.v, q.sw, auth.MayMonitor, auth.Object{Device: queue}); refusal != nil {
			return nil, forbidden("%s", refusal.Text)
		}
		question.Queues = append(question.Queues, q.v.DeviceID(q.sw, queue))
	}
	var all *report.Queues
	nowMS, live := s.nowMS(q.v), report.LiveCalls(q.v)
	for _, sw := range q.scope {
		switch figures, err := s.sources.index(sw).Queues(q.Context(), q.v, live[sw], nowMS, question); {
		case q.Context().Err() != nil:
			return nil, s.cancelled()
		case err != nil:
			return nil, invalid("%v", err)
		case all == nil:
			all = figures
		default:
			all.Add(figures)
		}
	}
	return all, nil
}

// nowMS is the cluster's wall time.
func (s *Server) nowMS(v *fsm.State) int64 { return v.WallMS(s.d.Replica.NowMS()) }
