package drill

import (
	"context"
	"io"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
)

// The drill of linkd dev, with the command's defaults.
func TestDevDrill(t *testing.T) {
	o := SceneOptions{Rate: 20, Agents: 200}
	if testing.Short() || detectsRaces() { // With the race detector, the clients fall behind that load on a busy machine.
		o = SceneOptions{Rate: 8, Agents: 40}
	}
	passDrill(t, o)
}

func detectsRaces() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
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

func TestDemoHasATServerOnEachOfTwoEdges(t *testing.T) {
	short.Skip(t)
	for name, o := range map[string]SceneOptions{"default": {}, "BER and phones at each site": {BER: true, Sites: true}} {
		t.Run(name, func(t *testing.T) {
			testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
				o.Linkd, o.Protocol, o.Agents, o.Platform = linkd, CSTA, 10, bed
				want := []string{"e1 east tservers", "e2 west tservers"}
				if o.BER {
					want[1] = "e2 west ber"
				}
				var got []string
				err := Dev(t.Context(), DevOptions{Out: io.Discard, SceneOptions: o, Show: func(ctx context.Context, s *Scene) (err error) {
					got, err = placesOfTServers(ctx, s)
					return err
				}})
				if err != nil || !slices.Equal(got, want) {
					t.Errorf("got %q and error %v, want %q", got, err, want)
				}
			})
		})
	}
}

func placesOfTServers(ctx context.Context, s *Scene) (places []string, _ error) {
	r, err := s.Cluster.Operators()["n1"].Status(ctx, connect.NewRequest(new(apipb.StatusRequest)))
	if err != nil {
		return nil, err
	}
	for _, c := range r.Msg.Clients {
		if c.Kind == "csta" {
			places = append(places, strings.Join([]string{c.Node, c.Site, c.Listener}, " "))
		}
	}
	return places, nil
}

func passDrill(t *testing.T, o SceneOptions) {
	o.Linkd, o.Protocol, o.Seed = linkd, CSTA, 1
	var out strings.Builder
	err := Dev(t.Context(), DevOptions{Out: &out, Drill: true, SceneOptions: o})
	if err != nil || !strings.Contains(out.String(), "relay: ") {
		t.Fatalf("%v\n%s", err, &out)
	}
}
