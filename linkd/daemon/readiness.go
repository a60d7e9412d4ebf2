package daemon

import (
	"crypto/tls"
	"slices"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/daemon/healthz"
)

// stage is how far a node has started or stopped. Its text follows the node's name in a status.
type stage string

const (
	starting       stage = "is starting"
	awaitingPeers  stage = "is waiting for the other nodes"
	awaitingLeader stage = "is waiting for a leader"
	registered     stage = ""
	stopping       stage = "is stopping"
)

// stages is their order.
var stages = []stage{starting, awaitingPeers, awaitingLeader, registered, stopping}

// member is the part of node.Node that readiness depends on.
type member interface {
	Role() group.Role
	Drained(id string) bool
	AwaitsUpgrade() bool
}

// readiness decides the results of the node's health checks. An island passes them all.
type readiness struct {
	config   *config.Config
	member   member
	isIsland func() bool

	mu    sync.Mutex
	stage stage // only advances
}

func newReadiness(c *config.Config, m member, isIsland func() bool) *readiness {
	return &readiness{config: c, member: m, isIsland: isIsland, stage: starting}
}

// enter advances to a stage, unless the node has passed it.
func (r *readiness) enter(s stage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.Index(stages, s) > slices.Index(stages, r.stage) {
		r.stage = s
	}
}

func (r *readiness) current() stage {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stage
}

// waiting describes the stage of a node that is starting or stopping. Otherwise it is empty.
func (r *readiness) waiting() []string {
	switch s := r.current(); {
	case s == registered:
		return nil
	case s == awaitingLeader && r.member.AwaitsUpgrade():
		return []string{"is waiting for the other members to be upgraded"}
	case s == awaitingLeader && r.member.Role().LeaderKnown():
		return []string{"is catching up with the Raft log"}
	default:
		return []string{string(s)}
	}
}

// notReady is why /readyz fails, or empty.
func (r *readiness) notReady() []string {
	waiting := r.waiting()
	switch {
	case r.isIsland():
		return nil
	case len(waiting) > 0:
		return waiting
	case !r.member.Role().LeaderKnown():
		return append([]string{"has no contact with a leader"}, diagnose.ForeignAddress(r.config)...)
	}
	return nil
}

// notServing is why /servez fails, and listeners with serve = "any" report disabled. Unlike notReady,
// it stays empty during an election, so that a proxy keeps the connections of the surviving nodes.
func (r *readiness) notServing() []string {
	waiting, role := r.waiting(), r.member.Role()
	switch {
	case r.isIsland():
		return nil
	case len(waiting) > 0:
		return waiting
	case !role.Live():
		return []string{"is isolated"}
	case r.member.Drained(r.config.Node.ID) && !role.Leading():
		return []string{"is drained"}
	}
	return nil
}

// healthServer is the part that serves the health checks and the metrics.
func healthServer(res *resources, r *readiness, log hclog.Logger) part {
	var server *healthz.Server
	p := step("health checks and metrics", func() {
		port := res.ports.http
		if res.credentials.https {
			port = tls.NewListener(port, res.credentials.tlsConfig())
		}
		server = healthz.Start(port, r.notReady, res.metrics, log.Named("health"))
		server.Serving(r.notServing)
	})
	p.stop = func() error { return server.Close() }
	return p
}
