package fsm_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestScenariosAtTheFirstLevel(t *testing.T) { fsmtest.RunAtFirstLevel(t) }

func TestClientWithApplicationRightsNeedsTheirLevel(t *testing.T) {
	for c, want := range map[*fsm.Client]uint32{
		{Dns: []string{"1"}}: fsm.LevelOperators, {Tokens: []string{"t"}}: fsm.LevelApplicationRights, {Destinations: []string{"1"}}: fsm.LevelApplicationRights,
		{Groups: []string{"1"}}: fsm.LevelClientGroups, {May: []string{"delegate"}}: fsm.LevelDelegation,
	} {
		if got := fsm.Needs(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}}); got != want {
			t.Errorf("%v needs level %d, want %d", c, got, want)
		}
	}
}
