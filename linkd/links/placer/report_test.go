package placer

import (
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/placement"
)

func TestNodeReportsTheBetterOfItsLinks(t *testing.T) {
	older := placement.Path{Links: []string{"a"}, Standby: time.Minute, Gap: true, Tunnelled: true, Starting: true}
	proven := placement.Path{Links: []string{"b"}, Standby: time.Second, Proven: true, RTT: time.Millisecond}
	want := placement.Path{Links: []string{"a", "b"}, Standby: time.Minute, Proven: true, RTT: time.Millisecond}
	for _, got := range []placement.Path{best(older, proven), best(proven, older)} {
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestSteadyTimeDoesNotSpanAnOutage(t *testing.T) {
	const s = time.Second
	fresh := placement.Activity{Event: placement.Never, Heard: 0, Steady: s}
	for name, c := range map[string]struct {
		old  placement.Activity
		want time.Duration
	}{
		"last heard before the new connection": {placement.Activity{Event: 3 * s, Heard: 3 * s, Steady: time.Hour}, s},
		"heard beside it":                      {placement.Activity{Event: 3 * s, Heard: s / 2, Steady: time.Hour}, time.Hour},
	} {
		want := placement.Activity{Event: 3 * s, Steady: c.want}
		for _, got := range []placement.Activity{latest(c.old, fresh), latest(fresh, c.old)} {
			if got != want {
				t.Errorf("%s: got %+v, want %+v", name, got, want)
			}
		}
	}
}

func TestSilentStandbysLastEventIsRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, received := &term{lastEvents: make(map[string]time.Time)}, time.Now()
		for _, switches := range []map[string]placement.Activity{{"sw": {}}, {"sw": {Event: time.Minute}}, nil} {
			leader.noteEvents(placement.Survey{Switches: switches})
			time.Sleep(time.Second)
			if got := leader.lastEvents["sw"]; !got.Equal(received) {
				t.Errorf("after a survey with %v, the last event is at %v, want %v", switches, got, received)
			}
		}
	})
}
