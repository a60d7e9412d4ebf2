package daemon

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/host"
)

// environmentOf is that of a node with a role and an empty data directory.
func environmentOf(t *testing.T, role string) *environment {
	var file config.Config
	file.Node.ID, file.Node.Role, file.Node.DataDir = "n1", role, t.TempDir()
	return newEnvironment(Options{Host: host.System(), Config: &file, Logger: hclog.NewNullLogger()})
}

func TestVoterOffersOnlyItsHeldLevel(t *testing.T) {
	const held = fsm.MaxLevel - 1
	for role, want := range map[string]uint32{"voter": held, "edge": fsm.MaxLevel} {
		env := environmentOf(t, role)
		env.heldLevel = held
		if got := nodeOptions(env, nil, nil, nil).Self.Level; got != want {
			t.Errorf("the %s offers level %d, want %d", role, got, want)
		}
	}
}
