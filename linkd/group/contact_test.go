package group

import (
	"strings"
	"testing"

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
