package signon_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

func TestScenariosAtTheFirstLevel(t *testing.T) { fsmtest.RunAtFirstLevel(t) }
