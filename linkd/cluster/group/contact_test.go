package group

import (
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func TestRaftLogLinesNameTheirValues(t *testing.T) {
	var out strings.Builder
	log := Terse{hclog.New(&hclog.LoggerOptions{JSONFormat: true, Output: &out})}
	log.Info("updating configuration", "command", raft.RemoveServer, "follower", new(raft.Raft))
	if got := out.String(); !strings.Contains(got, `"command":"RemoveServer"`) || !strings.Contains(got, "[Follower]") {
		t.Errorf("logged %s", got)
	}
}

func TestLateFailureOfARemovedMemberSparesItsSuccessor(t *testing.T) {
	var s silence
	s.reset()
	log, edge := hclog.NewNullLogger(), raft.Server{ID: "e1"}
	late := raft.FailedHeartbeatObservation{PeerID: edge.ID, LastContact: time.Now().Add(-time.Second)}
	s.observe(raft.PeerObservation{Peer: edge, Removed: true}, log)
	s.observe(raft.PeerObservation{Peer: edge}, log)
	s.observe(late, log)
	if len(s.gone) != 0 {
		t.Error("the new member counts as unreachable")
	}
	s.observe(raft.FailedHeartbeatObservation{PeerID: edge.ID, LastContact: time.Now()}, log)
	if len(s.gone) != 1 {
		t.Error("its own failure is ignored")
	}
}
