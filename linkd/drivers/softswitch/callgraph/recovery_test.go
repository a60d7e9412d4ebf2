package callgraph

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// phones returns a directory in which each channel's name is an unmonitored DN.
func phones() Directory {
	return Directory{
		Dialect: Dialect{
			Parse:   func(name string) NameParts { return NameParts{Endpoint: name} },
			Compare: strings.Compare,
		},
		Wanted: func(string) bool { return false },
		DN:     func(name string) string { return name },
		Kind:   func(string) fsmpb.DeviceKind { return fsmpb.DeviceKind_STATION },
	}
}

func TestCallerAwaitsRecoveryOnceItsCallIsAnswered(t *testing.T) {
	for name, test := range map[string]struct {
		answered bool
		waits    bool
	}{
		"answered": {true, true},
		"ringing":  {false, false},
	} {
		g := New(phones())
		g.Emit = func(*fsmpb.Fact) {}
		var caller *Channel
		g.Apply(time.Unix(100, 0), func() {
			caller = g.See(Sighting{ID: "a", Name: "1001", Number: "1001", Phase: PhaseCalling})
			g.Create(caller, "default", "1002", true)
			called := g.See(Sighting{ID: "b", Name: "1002", Number: "1002", Phase: PhaseRinging})
			g.Create(called, "default", "", false)
			g.BeginDial(caller, called, "1002")
			if test.answered {
				called.Phase = PhaseUp
				g.EndDial(caller, called, DialResult{Answered: true})
			}
		})
		g.AwaitRecovery(New(g.Directory), time.Minute, nil)
		if waits := g.Channels["a"] != nil && caller.presence == dormant; waits != test.waits {
			t.Errorf("%s: the caller waits: %v, want %v", name, waits, test.waits)
		}
	}
}
