package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/clients/auth"
)

// MaxBuckets bounds a series: a day in minutes, and the hour of a change of the clocks.
const MaxBuckets = 1500

// Period is a span of wall time. It includes FromMS and excludes ToMS, and 0 leaves an end open.
type Period struct{ FromMS, ToMS int64 }

func (p Period) has(ms int64) bool { return p.FromMS <= ms && ms < cmp.Or(p.ToMS, math.MaxInt64) }

// Question selects the queues and the visits of a report.
type Question struct {
	Rights []string // as in appevent.Viewer
	Queues []string // by device ID, within Rights; empty: all that are
	Period
	ThresholdMS int64
	IntervalMS  int64 // of the series; 0: there is none. It needs FromMS
	// Zone makes an interval of whole days follow its calendar. nil: a day has 24 hours.
	Zone *time.Location
}

// Queues is the response of /v1/queues. openapi.json describes its fields.
type Queues struct {
	Time     string `json:"time"`
	SwitchUp bool   `json:"switch_up"`
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	Coverage
	ThresholdMS int64    `json:"threshold_ms"`
	Queues      []*Queue `json:"queues"`
	Total       Total    `json:"total"`
	Series      []Bucket `json:"series,omitempty"`
}

// Queue has the figures of one queue.
type Queue struct {
	Name        string `json:"queue"`
	DisplayName string `json:"display_name,omitempty"`
	Backlog
	Agents Staff `json:"agents"`
	Figures
	Switch string `json:"switch"`
}

// Total has the figures of all listed queues.
type Total struct {
	Backlog
	Figures
}

// Bucket has the figures of all listed queues in one interval.
type Bucket struct {
	From string `json:"from"`
	Figures
	Complete bool `json:"complete"`

	period Period
}

// Queues answers a question at a wall time. An error is that of ctx, or names the part of the question that
// is wrong. live are the switch's calls in LiveCalls.
func (x *Index) Queues(ctx context.Context, v *fsm.State, live []*fsmpb.CallRecord, nowMS int64, q Question) (*Queues, error) {
	j, _ := v.Journal(x.sw)
	r := &Queues{
		Time: appevent.Time(nowMS), SwitchUp: appevent.Viewer{Switch: x.sw}.SwitchUp(v), ThresholdMS: q.ThresholdMS, Queues: []*Queue{},
		From: appevent.Time(q.FromMS), To: appevent.Time(q.ToMS), Coverage: CoverageOf(j, q.Period),
	}
	// An earlier visit may be kept while others of its time are gone.
	counted := Period{max(q.FromMS, j.GetCoveredMs()), q.ToMS}
	var err error
	if r.Series, err = q.buckets(nowMS); err != nil {
		return nil, err
	}
	count := func(queue *Queue, x *visit) {
		if queue == nil || !counted.has(x.enteredMS) {
			return
		}
		queue.Figures.add(x, q.ThresholdMS)
		r.Total.Figures.add(x, q.ThresholdMS)
		if len(r.Series) > 0 { // the leader's clock may be ahead of this node's
			i := sort.Search(len(r.Series)-1, func(i int) bool { return x.enteredMS < r.Series[i].period.ToMS })
			r.Series[i].add(x, q.ThresholdMS)
		}
	}

	ended, err := x.at(ctx, v)
	if err != nil {
		return nil, err
	}
	b, err := q.board(v, x.sw, ended.queues, live)
	if err != nil {
		return nil, err
	}
	byID := make([]*Queue, len(ended.queues))
	for id, name := range ended.queues {
		byID[id] = b[appevent.QueueID(v, x.sw, name)]
	}
	for i := range ended.visits {
		count(byID[ended.visits[i].queue], &ended.visits[i])
	}
	queueID := queueIDs(v, x.sw)
	for c, stay := range visitsOf(live) {
		if queue := b[queueID(stay.Queue)]; queue != nil {
			queue.Backlog.add(c, stay, nowMS)
			r.Total.Backlog.add(c, stay, nowMS)
			count(queue, new(visitOf(stay)))
		}
	}
	b.countAgents(v, x.sw)

	for _, name := range slices.Sorted(maps.Keys(b)) {
		d, _ := v.Device(x.sw, name)
		if queue := b[name]; d.GetProvisioned() || len(q.Queues) > 0 || queue.Offered+queue.Waiting > 0 {
			queue.finish()
			queue.Switch, queue.DisplayName = x.sw, d.GetDisplayName()
			r.Queues = append(r.Queues, queue)
		}
	}
	r.Total.finish()
	for i := range r.Series {
		r.Series[i].finish()
		r.Series[i].Complete = !slices.ContainsFunc(r.Gaps, func(g Gap) bool { return g.overlaps(r.Series[i].period) })
	}
	return r, nil
}

// board returns the queues that a question selects: provisioned ones, and others that calls have visited.
func (q Question) board(v *fsm.State, sw string, visited []string, live []*fsmpb.CallRecord) (board, error) {
	b, queueID := provisioned(v, sw), queueIDs(v, sw)
	for _, name := range visited {
		b.queue(queueID(name))
	}
	for _, x := range visitsOf(live) {
		b.queue(queueID(x.Queue))
	}
	for _, name := range q.Queues {
		if b[name] == nil {
			return nil, fmt.Errorf("queue %q is unknown: provision it as a DN of kind acd", name)
		}
	}
	maps.DeleteFunc(b, func(name string, _ *Queue) bool {
		return len(q.Queues) > 0 && !slices.Contains(q.Queues, name) || len(q.Rights) > 0 && !auth.Covers(v, sw, q.Rights, name)
	})
	return b, nil
}

// buckets returns the empty series of a question. An open period has them up to now.
func (q Question) buckets(nowMS int64) (series []Bucket, err error) {
	if q.IntervalMS == 0 {
		return nil, nil
	}
	endMS := cmp.Or(q.ToMS, nowMS+1)
	for n := 0; q.bucketStart(n) < endMS; n++ {
		if n == MaxBuckets {
			return nil, fmt.Errorf("interval gives more than %d buckets: choose a longer one, or a later from", MaxBuckets)
		}
		p := Period{q.bucketStart(n), q.bucketStart(n + 1)}
		series = append(series, Bucket{From: appevent.Time(p.FromMS), period: p})
	}
	return series, nil
}

// bucketStart is the wall time at which the n-th bucket begins.
func (q Question) bucketStart(n int) int64 {
	const dayMS = 24 * 60 * 60 * 1000
	if q.Zone == nil || q.IntervalMS%dayMS != 0 || n == 0 {
		return q.FromMS + int64(n)*q.IntervalMS
	}
	from := time.UnixMilli(q.FromMS).In(q.Zone)
	start := from.AddDate(0, 0, n*int(q.IntervalMS/dayMS))
	if from.Hour() == 0 && start.Hour() == 23 { // the clocks skip this midnight, so the day begins when they change
		_, start = start.ZoneBounds()
	}
	return start.UnixMilli()
}
