package node

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// worstLag proposes through a node every 10 ms for 10 s, and returns the node's highest lag and
// the age of its oldest pending command.
func (v *stalling) worstLag(id string) (lag, oldest time.Duration) {
	n := v.nodes[id]
	for i := range 1000 {
		go func() {
			// Only the wait matters here.
			_, _ = n.Log().Propose(v.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: fmt.Sprint("s", i%10)}}}})
		}()
		time.Sleep(10 * time.Millisecond)
		lag, oldest = max(lag, n.Lag()), max(oldest, n.Log().Oldest())
	}
	return lag, oldest
}

func TestSilentLeaderIsNoLag(t *testing.T) {
	withStalling(t, func(v *stalling) {
		v.net.Cut("n1", "n2")
		v.net.Cut("n1", "n3")
		for _, h := range v.hosts { // commands are still pending when the successor is known
			h.writeTime.Store(int64(20 * time.Millisecond))
		}
		if lag, oldest := v.worstLag("n2"); lag >= 250*time.Millisecond || oldest < time.Second {
			v.t.Errorf("lag %v while a command waited for %v", lag, oldest)
		}
	})
}

func TestSlowDisksAreLag(t *testing.T) {
	for _, id := range []string{"n1", "n2"} {
		withStalling(t, func(v *stalling) {
			for _, h := range v.hosts {
				h.writeTime.Store(int64(time.Second))
			}
			if lag, oldest := v.worstLag(id); lag < time.Second {
				v.t.Errorf("%s: lag %v while a command waited for %v", id, lag, oldest)
			}
		})
	}
}
