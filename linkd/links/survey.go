package links

import (
	"context"
	"errors"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/health"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/placer"
)

// This file shows the node's links to its placer, and does what surveys ask of them.

// A path is dead after so many surveys in a row in which only other links have responded: on the leader
// and for a selected connection, and for a follower's standby.
const (
	surveysToClose        = 4
	surveysToCloseStandby = 8
)

var (
	errPathDead = errors.New("the switch does not respond on this link, but does on another")
	errYielded  = errors.New("closed to free an association for the leader's link")
)

// Surveyed handles a request that the leader sent with Peers.Survey.
func (m *Manager) Surveyed(ctx context.Context, request []byte) ([]byte, error) {
	return m.placer.Respond(ctx, request)
}

// Reachable lists the switches to which this node has a link that works, and can be the cluster's.
func (m *Manager) Reachable() (switches []string) {
	for sw, p := range m.placer.Answer(placement.Survey{}) {
		if sw != placement.Expected && !p.Tunnelled {
			switches = append(switches, sw)
		}
	}
	slices.Sort(switches)
	return switches
}

// localLinks implements placer.Local.
type localLinks struct{ *Manager }

func (m localLinks) View() *fsm.State { return m.o.Group.View() }
func (m localLinks) LogMS() int64     { return m.o.Group.NowMS() }
func (m localLinks) Busy() bool       { return m.o.Group.Busy() }
func (m localLinks) SlowDisk() bool   { return m.o.Group.SlowDisk() }

func (m localLinks) Links(needed []string) placer.Links {
	all := make(placer.Links)
	for _, l := range m.all() {
		cfg, detail := l.config.Load(), health.Brief
		if slices.Contains(needed, cfg.Switch) {
			detail = health.WithBacklog
		}
		shown := placer.Link{
			Switch: cfg.Switch, Status: l.status(detail), Dialling: l.dialler.summary(),
			Site: cfg.settings.Site, Cold: l.cold(), Spares: min(cfg.settings.Spares, m.share(cfg.sw)-1),
		}
		if c := l.current.Load(); c != nil {
			shown.Epoch = c.duty.Load().epoch
			shown.Via = c.via
			shown.Path.Tunnelled = c.via != ""
			c.describeServers(&shown.Path)
		}
		all[l.name] = shown
	}
	return all
}

func (m localLinks) Retry(sw string) {
	for _, l := range m.linksTo(sw) {
		l.retry()
	}
}

// retry shortens the pause of a link that is down, unless the switch has rejected its login.
func (l *link) retry() {
	if l.info().State == Down && l.dialler.lastFailure() != denied {
		l.hurry(soon)
	}
}

func (m localLinks) Apply(s placement.Survey) {
	if s.LogMS != 0 {
		m.o.Group.LeaderTime(s.LogMS)
	}
	m.serveStandby(s)
	if s.Release != nil {
		m.released.add(s.Release)
	}
	m.notePlans(s.Standbys)
	for _, c := range m.connections() {
		c.applySurvey(s)
	}
}

func (c *connection) applySurvey(s placement.Survey) {
	sw := c.config.Switch
	if sw == s.Yield && !c.link.m.leads() && c.health.Role() != health.Selected {
		c.close(errYielded)
		return
	}
	c.compareSilence(s)
	c.reportIfAhead()
	if others, ok := s.Switches[sw]; ok {
		c.compare(others)
	}
	if s.Term == 0 && slices.Contains(s.Needed, sw) {
		c.health.Examiner.TestHeadroom()
	}
	if c.silence.IsSilent() { // it has a probe outstanding, and keeps its driver's tolerance
		return
	}
	if slices.Contains(s.Probe, sw) && (slices.Contains(s.Needed, sw) || !c.proof.Traits().CostlyProbes) {
		c.health.Probes.Send()
	}
}

// compare closes the connection if the activity of other links shows that its path is dead. After an
// outage of all links, it may still resume.
func (c *connection) compare(others placement.Activity) {
	m := c.link.m
	surveys := surveysToClose
	if c.health.Role().StandsBy() && !m.leads() {
		surveys = surveysToCloseStandby * m.patience()
	}
	if c.health.Probes.Compare(others, surveys) {
		m.wg.Go(func() { c.abort(errPathDead) })
	}
}
