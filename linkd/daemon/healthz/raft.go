package healthz

import (
	"strings"

	armon "github.com/armon/go-metrics"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// raftSeries takes what Raft reports, by Raft's name for it. What isn't in it is
// dropped: most of it is of no use to an operator, and much is reported for each
// entry.
type raftSeries map[string]func(value float64, labels []armon.Label)

func newRaftSeries(reg prometheus.Registerer) raftSeries {
	with := promauto.With(reg)
	count := func(name, help string) func(float64, []armon.Label) {
		c := with.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
		return func(n float64, _ []armon.Label) { c.Add(n) }
	}
	share := func(name, help string) func(float64, []armon.Label) {
		g := with.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
		return func(n float64, _ []armon.Label) { g.Set(n) }
	}
	// Raft measures in milliseconds.
	took := func(name, help string, labels ...string) func(float64, []armon.Label) {
		h := with.NewHistogramVec(prometheus.HistogramOpts{
			Name: name, Help: help, Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5},
		}, labels)
		return func(ms float64, given []armon.Label) {
			values := make([]string, len(labels))
			for i := range min(len(labels), len(given)) {
				values[i] = given[i].Value
			}
			h.WithLabelValues(values...).Observe(ms / 1000)
		}
	}
	return raftSeries{
		"raft.state.leader":                  count("raft_state_leader_total", "Times that this node became leader."),
		"raft.state.candidate":               count("raft_state_candidate_total", "Elections that this node started."),
		"raft.commitTime":                    took("raft_commit_seconds", "On the leader: time from an entry's proposal to its commit."),
		"raft.leader.lastContact":            took("raft_leader_last_contact_seconds", "On the leader: time since the last contact with a majority, at each lease check."),
		"raft.candidate.electSelf":           took("raft_candidate_vote_seconds", "Time that a candidate took to store its own vote and request the others' votes."),
		"raft.replication.appendEntries.rpc": took("raft_append_entries_seconds", "On the leader: round-trip time of AppendEntries to a follower.", "peer"),
		"raft.replication.heartbeat":         took("raft_heartbeat_seconds", "On the leader: round-trip time of a heartbeat to a follower.", "peer"),
		"raft.thread.main.saturation":        share("raft_thread_main_busy_ratio", "Fraction of time that Raft's main thread is busy."),
		"raft.thread.fsm.saturation":         share("raft_thread_fsm_busy_ratio", "Fraction of time that the thread that applies entries is busy."),
	}
}

func (s raftSeries) take(key []string, n float32, labels []armon.Label) {
	if f := s[strings.Join(key, ".")]; f != nil {
		f(float64(n), labels)
	}
}

// raftSeries is an armon.MetricSink. None of the series is a gauge of Raft's.
func (s raftSeries) SetGauge([]string, float32)                                   {}
func (s raftSeries) SetGaugeWithLabels([]string, float32, []armon.Label)          {}
func (s raftSeries) EmitKey([]string, float32)                                    {}
func (s raftSeries) IncrCounter(key []string, n float32)                          { s.take(key, n, nil) }
func (s raftSeries) IncrCounterWithLabels(k []string, n float32, l []armon.Label) { s.take(k, n, l) }
func (s raftSeries) AddSample(key []string, n float32)                            { s.take(key, n, nil) }
func (s raftSeries) AddSampleWithLabels(k []string, n float32, l []armon.Label)   { s.take(k, n, l) }
