package placer

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/linkd/links/placement"
)

// Options give a Placer its node. All fields must be set.
type Options struct {
	NodeID string
	Local  Local
	Peers  Peers
	Policy placement.Policy
	Tasks  *work.Tasks
	Logger hclog.Logger
}

// Peers are the cluster's other nodes, which its methods name by their IDs. Only the methods that take a
// context may block.
type Peers interface {
	// Survey passes a request to a node's Placer.Respond, and returns the response.
	Survey(ctx context.Context, node string, request []byte) ([]byte, error)
	// TransferLeadership makes a node the Raft leader. If it succeeds, this node's term ends shortly afterwards.
	TransferLeadership(ctx context.Context, node string) error

	// IsVoter reports whether a node, which may be this one, is a Raft voter.
	IsVoter(node string) bool
	// Advancing reports whether a node has recently stored this leader's entries. A transfer to it that has
	// failed is then worth repeating.
	Advancing(node string) bool
	// Detoured reports whether this node reaches a node only through a third one.
	Detoured(node string) bool
	// Ended reports whether a node's process is known to have exited, so that its links are closed.
	Ended(node string) bool
	// Unheard reports whether a node has missed its Raft heartbeats. That is known only of this node's
	// leader or followers, in this term or the last.
	Unheard(node string) bool
}

// Local is the placer's own node.
type Local interface {
	View() *fsm.State
	// LogMS is the present log time.
	LogMS() int64
	// Busy and SlowDisk are reported as the fields of placement.Path with those names.
	Busy() bool
	SlowDisk() bool
	// Links returns a snapshot of all links. Those of the needed switches have health.WithBacklog.
	Links(needed []string) Links
	// Expected lists the links that have health.Status.CoversIfResumed.
	Expected() []string
	// Apply does what a survey asks of the links.
	Apply(placement.Survey)
	// Retry ends the pauses of a switch's links between two attempts.
	Retry(sw string)
}

// Placer is one node's part in placement. It is safe for concurrent use.
type Placer struct {
	o Options
	// policy belongs to the goroutine of the present term.
	policy placement.Policy
	term   atomic.Pointer[term] // nil: this node surveys no members
	// busyReport is when a member last reported that it is busy; nil: never.
	busyReport atomic.Pointer[time.Time]
	// room has the result of HasRoom, by switch. It outlasts the term.
	room sync.Map
}

// New returns the placer of a follower.
func New(o Options) *Placer { return &Placer{o: o, policy: o.Policy} }

// Lead surveys and decides in the background until ctx ends. The returned function waits for that.
func (p *Placer) Lead(ctx context.Context, number uint64) (wait func()) {
	if p.o.Local.View().Island() != nil {
		return func() {}
	}
	t := newTerm(ctx, p, number)
	p.term.Store(t)
	var running sync.WaitGroup
	running.Go(func() { t.run(ctx) })
	return func() {
		p.term.Store(nil)
		running.Wait()
	}
}

// Leads reports whether this node surveys the members.
func (p *Placer) Leads() bool { return p.term.Load() != nil }

// Consult returns after a new survey and its consequences, for a switch that is about to be claimed with
// a gap. ctx has ended if leadership moved. planned is true if the last leader gave leadership away.
// It waits for silent standbys on the given links, and for voters that may return with the switch.
func (p *Placer) Consult(ctx context.Context, sw *fsm.Switch, planned bool, links []string) error {
	t := p.term.Load()
	if t == nil {
		return ctx.Err()
	}
	t.abandoned.Store(sw.Name, abandonment{sw.Epoch, planned})
	return t.awaitExpected(ctx, func() bool { return t.expectsEvents(sw.Name, links) })
}

// ConsultAbout is Consult for one of a switch's separate servers. It reports whether leadership moved.
func (p *Placer) ConsultAbout(link string) (moved bool) {
	t := p.term.Load()
	if t == nil {
		return false
	}
	t.returning.Store(link, nil)
	defer t.returning.Delete(link)
	return t.awaitExpected(t.leading, func() bool { return t.expects([]string{link}) }) != nil
}

// AwaitedCover returns the node to which leadership will move once its standby covers a switch, or "".
func (p *Placer) AwaitedCover(sw string) (node string) {
	if t := p.term.Load(); t != nil {
		if wait := t.awaited.Load(); wait != nil && wait.sw == sw {
			return wait.node
		}
	}
	return ""
}

// LastEvent returns when any member last received an event of a switch, by the surveys of this term; zero: unknown.
func (p *Placer) LastEvent(sw string) time.Time {
	t := p.term.Load()
	if t == nil {
		return time.Time{}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastEvents[sw]
}

// HasRoom reports whether the switch last allowed enough other nodes a hot standby with all monitors.
// This node's link then takes nothing that another leader needs.
func (p *Placer) HasRoom(sw string) bool {
	room, _ := p.room.Load(sw)
	return room == true
}

func (p *Placer) noteRoom(c *placement.Cluster) {
	for _, sw := range c.Switches {
		limited, standbys := false, 0
		for _, m := range c.Others {
			limited = limited || m.Report[sw.Name].Limited
			if m.Report[sw.Name].Standby > 0 {
				standbys++
			}
		}
		// Every majority without this node includes one of so many.
		if limited || standbys >= max(1, (len(c.Others)+1)/2) {
			p.room.Store(sw.Name, !limited)
		}
	}
}

// Overloaded reports whether events or returning clients wait on this node or, by the last surveys, on another.
func (p *Placer) Overloaded() bool {
	reported := p.busyReport.Load()
	return reported != nil && time.Since(*reported) < placement.SurveyLimit || p.o.Local.Busy()
}

func (p *Placer) noteLoad(r placement.Report) {
	for _, path := range r {
		if path.Busy {
			p.busyReport.Store(new(time.Now()))
			return
		}
	}
}

// TunnelNodes lists the other nodes, first those that respond and have a link to the switch. It leaves out
// those behind a detour, so that a link depends on one other node at most.
func (p *Placer) TunnelNodes(sw string) []string {
	var linked, responding, silent []string
	for n := range p.o.Local.View().CoreNodes() {
		report, _ := p.lastReport(n.Id)
		_, hasLink := report[sw]
		switch {
		case n.Id == p.o.NodeID, p.o.Peers.Ended(n.Id), p.o.Peers.Detoured(n.Id):
		case hasLink:
			linked = append(linked, n.Id)
		case report != nil:
			responding = append(responding, n.Id)
		default:
			silent = append(silent, n.Id)
		}
	}
	return slices.Concat(linked, responding, silent)
}

// HasLink reports whether a member has just reported a working link to a switch.
func (p *Placer) HasLink(node, sw string) bool {
	report, _ := p.lastReport(node)
	_, has := report[sw]
	return has
}

// FollowerCovers reports whether a possible leader has reported, since some time, a hot standby whose monitors
// are older than that. awaited is true if such a report may still come.
func (p *Placer) FollowerCovers(sw string, since time.Time) (covers, awaited bool) {
	for n := range p.o.Local.View().CoreNodes() {
		report, at := p.lastReport(n.Id)
		switch path := report[sw]; {
		case n.Drained, !p.o.Peers.IsVoter(n.Id):
		case path.Standby == 0, path.Limited, path.Starting:
		case path.Standby < at.Sub(since)+time.Second:
		case at.After(since):
			return true, false
		default:
			awaited = true
		}
	}
	return false, awaited
}

// lastReport returns a member's last direct report and the time of its request; nil if none is fresh.
func (p *Placer) lastReport(node string) (placement.Report, time.Time) {
	t := p.term.Load()
	if t == nil {
		return nil, time.Time{}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.sources[route{to: node}]; s.fresh() {
		return s.report, s.at
	}
	return nil, time.Time{}
}
