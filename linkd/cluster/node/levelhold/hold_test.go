package levelhold

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
)

func TestOnlyAVoterOffersLess(t *testing.T) {
	held, err := Parse(fmt.Sprint(fsm.OldestLevel))
	got := []uint32{Offered(held, false), Offered(held, true), Offered(0, false)}
	if err != nil || !slices.Equal(got, []uint32{fsm.OldestLevel, fsm.MaxLevel, fsm.MaxLevel}) {
		t.Errorf("a voter, an edge and a voter without a hold offer %v: %v", got, err)
	}
}

func TestMistypedHoldIsAnError(t *testing.T) {
	for _, value := range []string{"0.15", "true", "150", "14", "0", "-15", " "} {
		if level, err := Parse(value); err == nil {
			t.Errorf("%q is level %d", value, level)
		}
	}
}

func TestLeftoverHoldNamesItsRemedy(t *testing.T) {
	_, err := Parse(fmt.Sprint(fsm.OldestLevel - 1))
	if err == nil || !strings.Contains(err.Error(), "finish that upgrade first; otherwise remove the variable") {
		t.Errorf("got %v, want the remedies for a held cluster and for a leftover variable", err)
	}
}
