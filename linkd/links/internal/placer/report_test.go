package placer

import (
	"reflect"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/internal/cluster/placement"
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
