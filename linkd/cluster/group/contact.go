package group

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// repeated are the lines that Raft writes again and again for as long as a member
// can't be reached, or a node is cut off, and for each stream that ends. What they are
// about is said once, when it begins and when it ends: by contact, and by watchLeader
// ("isolated").
var repeated = []string{
	"failed to heartbeat to", "failed to appendEntries to", "failed to contact", "failed to pipeline appendEntries",
	"failed to start pipeline replication to", "pipelining replication", "aborting pipeline replication", "failed to make requestVote RPC",
	"entering candidate state", "pre-vote campaign failed, waiting for election timeout", "Election timeout reached, restarting election",
	"rejecting pre-vote request since we have a leader", "rejecting vote request since we have a leader",
	"failed to decode incoming command", "failed to accept connection",
	"appendEntries rejected, sending older logs", "failed to get previous log", // a member that was away catches up
	"unable to get address for server, using fallback address", // one was removed
}

// Terse is Raft's logger: what would be repeated is there at level debug.
type Terse struct{ hclog.Logger }

func (l Terse) Info(text string, args ...any)  { l.write(l.Logger.Info, text, args) }
func (l Terse) Warn(text string, args ...any)  { l.write(l.Logger.Warn, text, args) }
func (l Terse) Error(text string, args ...any) { l.write(l.Logger.Error, text, args) }

func (l Terse) write(as func(string, ...any), text string, args []any) {
	if slices.Contains(repeated, text) {
		as = l.Debug
	}
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg.(type) {
		case *raft.Raft, raft.ConfigurationChangeCommand: // JSON would have {} and a number
			args[i] = fmt.Sprint(arg)
		}
	}
	as(text, args...)
}

// silence is which members don't answer the leader, and since when.
type silence struct {
	mu   sync.Mutex
	gone map[raft.ServerID]time.Time
	// removed is when each ID last left the membership under this leader. Raft's replication to that
	// member can report a failure after the ID has joined again, and would never report its end.
	removed map[raft.ServerID]time.Time
}

// Silent tells whether a member doesn't answer this one, which leads, and since when.
func (g *Group) Silent(id string) (since time.Time, is bool) {
	g.silence.mu.Lock()
	defer g.silence.mu.Unlock()
	since, is = g.silence.gone[raft.ServerID(id)]
	return since, is
}

// contact notes and logs, on the leader, when a member is no longer reached and when it is
// again.
func (g *Group) contact() *raft.Observer {
	g.silence.reset()
	return raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		g.silence.observe(o.Data, g.log)
		return false // nobody reads the observations
	})
}

func (s *silence) reset() {
	s.gone = make(map[raft.ServerID]time.Time)
	s.removed = make(map[raft.ServerID]time.Time)
}

func (s *silence) observe(observation any, log hclog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch seen := observation.(type) {
	case raft.FailedHeartbeatObservation:
		if _, known := s.gone[seen.PeerID]; !known && !seen.LastContact.Before(s.removed[seen.PeerID]) {
			s.gone[seen.PeerID] = seen.LastContact
			log.Warn("member unreachable", "member", seen.PeerID, "last_contact", seen.LastContact)
		}
	case raft.ResumedHeartbeatObservation:
		if _, known := s.gone[seen.PeerID]; known {
			delete(s.gone, seen.PeerID)
			log.Info("member reachable again", "member", seen.PeerID)
		}
	case raft.PeerObservation: // another disk, or none: nobody will say that it resumed
		delete(s.gone, seen.Peer.ID)
		if seen.Removed {
			s.removed[seen.Peer.ID] = time.Now()
		}
	case raft.LeaderObservation:
		s.reset() // the next leader says it again
	}
}
