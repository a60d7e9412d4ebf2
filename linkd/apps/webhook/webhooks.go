package webhook

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/prometheus/client_golang/prometheus"
)

// A message needs a person once it has failed for alarmAfter, or has waited for maxDelay.
const (
	alarmAfter = 10 * time.Second
	maxDelay   = 5 * time.Minute
)

// switchPoll is how often the leader looks for changed webhooks and switches.
const switchPoll = time.Second

// Deps is what Webhooks needs of its node.
type Deps struct {
	Replica replica.Changing
	Log     proposer.Log
	Dial    func(ctx context.Context, address string) (net.Conn, error)
	// Hold has an unprovisioned device monitored: see subscriber.Subscriber.Hold. It may be nil.
	Hold    func(client, sw, device string) (release func(), ok bool)
	Metrics prometheus.Registerer
	Logger  hclog.Logger

	Activity *activity.Register // may be nil
}

// Webhooks are those of a node's file.
type Webhooks struct {
	d          Deps
	deliveries *prometheus.CounterVec

	mu       sync.Mutex
	all      []Options                          // replaced, never changed
	releases []func()                           // of the devices that all holds
	failures map[string]*atomic.Pointer[report] // by queue
}

// New registers the webhooks' metrics.
func New(all []Options, d Deps) (*Webhooks, error) {
	w := &Webhooks{d: d, failures: make(map[string]*atomic.Pointer[report]), deliveries: prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "holdline", Subsystem: "webhook", Name: "attempts_total", Help: "Attempts to deliver a webhook, by result.",
	}, []string{"webhook", "result"})}
	if err := errors.Join(d.Metrics.Register(w.deliveries), d.Metrics.Register(backlogGauges{w})); err != nil {
		return nil, fmt.Errorf("set up webhook metrics: %w", err)
	}
	w.Configure(all)
	return w, nil
}

// Configure replaces the webhooks. Those that stay the same are not interrupted.
func (w *Webhooks) Configure(all []Options) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, release := range w.releases { // a device stays monitored for some minutes
		release()
	}
	w.all, w.releases = all, nil
	if w.d.Hold == nil {
		return
	}
	hold := func(client, sw, device string) (func(), bool) {
		release, ok := w.d.Hold(client, sw, device)
		if ok {
			w.releases = append(w.releases, release)
		}
		return release, ok
	}
	for _, o := range all {
		if err := o.Hold(hold); err != nil {
			w.d.Logger.Warn("cannot monitor the unprovisioned DNs that applications requested", "error", err)
		}
	}
}

func (w *Webhooks) configured() []Options {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.all
}

// backlogGauges has one gauge for each configured webhook.
type backlogGauges struct{ w *Webhooks }

var backlogDesc = desc("backlog", "Events queued for a webhook's receiver.")

func desc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("holdline_webhook_"+name, help, []string{"webhook"}, nil)
}

func (backlogGauges) Describe(out chan<- *prometheus.Desc) { out <- backlogDesc }

func (g backlogGauges) Collect(out chan<- prometheus.Metric) {
	v := g.w.d.Replica.View()
	for _, o := range g.w.configured() {
		var events uint64
		for _, part := range o.Parts(v) {
			events += backlog(v, part.Name)
		}
		out <- prometheus.MustNewConstMetric(backlogDesc, prometheus.GaugeValue, float64(events), o.Name)
	}
}

func backlog(v *fsm.State, name string) uint64 {
	w, ok := v.Webhook(name)
	if !ok {
		return 0
	}
	events := uint64(len(w.Pending)) + w.HeldEvents
	if j, _ := v.Journal(w.Switch); w.Filter == nil {
		return events + j.Events.Last - max(w.Position, v.QueueFloor(w))
	}
	for range v.Queued(w, w.Position) {
		events++
	}
	return events
}

// EntryOverhead is the bytes that BacklogMemory counts for a journal entry beside its event.
const EntryOverhead = 80

// BacklogMemory estimates the bytes of memory that the queues and their switches' journals occupy.
func BacklogMemory(v *fsm.State) (total uint64) {
	counted := make(map[string]bool)
	for _, w := range slices.AppendSeq(slices.Collect(v.Webhooks()), v.Archives()) {
		total += w.Kept.GetBytes() + w.Kept.GetEvents()*EntryOverhead
		if j, ok := v.Journal(w.Switch); ok && !counted[w.Switch] {
			counted[w.Switch] = true
			total += j.Events.Bytes + (j.Events.Last-j.Events.Floor)*EntryOverhead
		}
	}
	return total
}

// delivery is the goroutine that sends one queue. A queue has one at a time.
type delivery struct {
	part   Options
	retire context.CancelFunc
	ended  atomic.Bool
}

// Lead sends the webhooks until ctx ends. It is a duty of the leader of a term.
func (w *Webhooks) Lead(ctx context.Context, term uint64) error {
	var running sync.WaitGroup
	defer running.Wait()
	started := make(map[string]*delivery) // by queue
	for ; ctx.Err() == nil; clock.Sleep(ctx, switchPoll) {
		maps.DeleteFunc(started, func(_ string, d *delivery) bool { return d.ended.Load() })
		wanted := make(map[string]Options)
		for _, o := range w.configured() {
			for _, part := range o.Parts(w.d.Replica.View()) {
				wanted[part.Name] = part
				if started[part.Name] != nil {
					continue
				}
				inUse, retire := context.WithCancel(ctx)
				d := &delivery{part: part, retire: retire}
				started[part.Name] = d
				running.Go(func() {
					w.send(ctx, inUse, term, o.Name, &part)
					d.ended.Store(true)
				})
			}
		}
		for queue, d := range started {
			if !reflect.DeepEqual(d.part, wanted[queue]) {
				d.retire()
			}
		}
	}
	return nil
}

// send delivers one part of a webhook: see sender.run.
func (w *Webhooks) send(ctx, inUse context.Context, term uint64, name string, part *Options) {
	deliveries := w.deliveries.MustCurryWith(prometheus.Labels{"webhook": name})
	for inUse.Err() == nil {
		s := &sender{o: part, d: w.d, log: w.d.Logger.With("webhook", part.Name), deliveries: deliveries, report: w.failure(part.Name)}
		s.run(ctx, inUse, term)
	}
}

// failure is where a queue's sender reports its failing lanes.
func (w *Webhooks) failure(queue string) *atomic.Pointer[report] {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failures[queue] == nil {
		w.failures[queue] = new(atomic.Pointer[report])
	}
	return w.failures[queue]
}

// Trouble is a webhook that needs a person.
type Trouble struct{ Webhook, Condition, Remedy string }

// Troubles lists the webhooks that this node cannot deliver, or could not if it led.
func (w *Webhooks) Troubles(leading bool) (all []Trouble) {
	v := w.d.Replica.View()
	var own []Options
	for _, o := range w.configured() {
		own = append(own, o.Parts(v)...)
		for _, sw := range o.Switches {
			if _, ok := v.Switch(sw); !ok && sw != auth.AllSwitches {
				o.Switch = sw
				own = append(own, o)
			}
		}
	}
	for _, o := range own {
		_, err := o.CheckFiles()
		_, hasSwitch := v.Switch(o.Switch)
		q, _ := v.Webhook(o.Name)
		switch f := w.failure(o.Name).Load(); {
		case err != nil:
			all = append(all, Trouble{o.Name, "cannot use " + err.Error(), "correct the file; it is reloaded without a restart"})
		case !hasSwitch && v.ClusterID() != "" && !v.Seeding():
			all = append(all, Trouble{o.Name, fmt.Sprintf("has webhook %s for switch %s, which is not configured in the cluster", o.Name, o.Switch), "add the switch with linkctl apply, or correct the webhook block"})
		case f != nil && time.Since(f.since) >= alarmAfter:
			condition := fmt.Sprintf("cannot deliver webhook %s (%v)", o.Name, f.err)
			if len(f.subjects) > 0 {
				condition += ": the receiver fails events of " + strings.Join(f.subjects, ", ")
			}
			if f.more > 0 {
				condition += fmt.Sprintf(" and %d more", f.more)
			}
			if q != nil && overflowed(v, q) {
				condition += ", and its backlog has dropped events"
			}
			all = append(all, Trouble{o.Name, condition, "check the receiver; events wait in the backlog meanwhile"})
		case leading && q != nil && v.Island() == nil && (overflowed(v, q) || delayed(v, q)):
			condition := fmt.Sprintf("delivers webhook %s more than %.0f minutes late", o.Name, maxDelay.Minutes())
			if overflowed(v, q) {
				condition = fmt.Sprintf("delivers webhook %s so late that its backlog has dropped events", o.Name)
			}
			all = append(all, Trouble{o.Name, condition, "make the receiver faster, raise concurrency, or narrow events and dns"})
		}
	}
	for q := range v.Webhooks() {
		if leading && isConfigured(v, q) && !slices.ContainsFunc(own, func(o Options) bool { return o.Name == q.Name && o.Switch == q.Switch }) {
			all = append(all, Trouble{q.Name, fmt.Sprintf("(leader) lacks webhook %s, which other nodes have, so its events are not delivered", q.Name),
				"put the webhook block into every voter's file, or remove it from all, and reload those nodes"})
		}
	}
	return all
}

// isConfigured reports whether a node's file has a queue's webhook. If not, the queue is left to expire.
func isConfigured(v *fsm.State, q *fsmpb.Webhook) bool {
	for n := range v.Nodes() {
		if slices.ContainsFunc(v.Subscriptions(n.Id).GetItems(), func(x *fsmpb.Subscription) bool { return x.Webhook == q.Name }) {
			return true
		}
	}
	return false
}

func overflowed(v *fsm.State, w *fsmpb.Webhook) bool {
	return fsm.Delivered(w) < v.QueueFloor(w)
}

// delayed reports whether the first event that a webhook has not taken up has waited for maxDelay.
func delayed(v *fsm.State, w *fsmpb.Webhook) bool {
	for x := range v.Queued(w, w.Position) {
		return v.WallMS(v.TimeMS())-fsm.EventOf(x).TimeMs > maxDelay.Milliseconds()
	}
	return false
}
