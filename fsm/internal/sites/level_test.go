package sites_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestScenariosAtTheHighestLevel(t *testing.T) { fsmtest.RunAtHighestLevel(t) }
