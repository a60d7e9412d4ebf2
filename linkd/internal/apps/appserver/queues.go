package appserver

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/apps/report"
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
			return nil, unavailable("node %s is stopping: try another node", s.d.Node)
		}
	}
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
		if refusal := q.client.May(q.v, q.sw, clients.MayMonitor, clients.Object{Device: queue}); refusal != nil {
			return nil, forbidden("%s", refusal.Text)
		}
		question.Queues = append(question.Queues, q.v.DeviceID(q.sw, queue))
	}
	if q.v.Level() < fsm.LevelVisits {
		return nil, unavailable("the cluster runs as version 0.%d and queue figures need 0.%d: upgrade all nodes", q.v.Level(), fsm.LevelVisits)
	}
	var all *report.Queues
	nowMS := s.nowMS(q.v)
	for _, sw := range q.scope {
		switch figures, err := s.sources.of(sw).index.Queues(q.v, nowMS, question); {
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
