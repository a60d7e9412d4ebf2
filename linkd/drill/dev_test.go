package drill

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/internal/testkit/short"
	"github.com/holdline/holdline/linkd/internal/testkit/testbed"
)

// The drill of linkd dev, with the command's defaults.
func TestDevDrill(t *testing.T) {
	passDrill(t, SceneOptions{Rate: short.Or(8.0, 20), Agents: short.Or(40, 200)})
}

func TestDevDrillInBER(t *testing.T) {
	short.Skip(t)
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		passDrill(t, SceneOptions{BER: true, Rate: 8, Agents: 40, Platform: bed})
	})
}

func TestDevDrillFindsStuckCallsWithoutTheResync(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		o := SceneOptions{Linkd: linkd, Protocol: CSTA, Seed: 1, Rate: 8, Agents: 40, Platform: bed, Plant: plantable}
		var out strings.Builder
		err := Dev(t.Context(), DevOptions{Out: &out, Drill: true, SceneOptions: o})
		if err == nil || !strings.Contains(out.String(), "which ended at the switch") {
			t.Errorf("the drill returned %v, want a stuck call\n%s", err, &out)
		}
	})
}

func passDrill(t *testing.T, o SceneOptions) {
	o.Linkd, o.Protocol, o.Seed = linkd, CSTA, 1
	var out strings.Builder
	err := Dev(t.Context(), DevOptions{Out: &out, Drill: true, SceneOptions: o})
	if err != nil || !strings.Contains(out.String(), "relay: ") {
		t.Fatalf("%v\n%s", err, &out)
	}
}
