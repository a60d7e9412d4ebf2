package fsm_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestScenariosAtTheFirstLevel(t *testing.T) { fsmtest.RunAtFirstLevel(t) }

func TestClientWithApplicationRightsNeedsTheirLevel(t *testing.T) {
	for c, want := range map[*fsm.Client]uint32{
		{Dns: []string{"1"}}: fsm.LevelOperators, {Tokens: []string{"t"}}: state.LevelApplicationRights, {Destinations: []string{"1"}}: state.LevelApplicationRights,
		{Groups: []string{"1"}}: state.LevelClientGroups, {May: []string{"delegate"}}: state.LevelDelegation,
	} {
		if got := fsm.Needs(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}}); got != want {
			t.Errorf("%v needs level %d, want %d", c, got, want)
		}
	}
}
